/**
 * Makes the application's `Date` show the time of a server's clock. Timers are not affected, so
 * advancing the clock by seven days does not fire seven days' worth of `setInterval` callbacks.
 *
 * (1) Only the global binding is replaced. The `Date` constructor itself is not modified, and the
 *     servers keep reading the system's clock.
 * (2) `Date` follows one clock at a time: the one that was linked last.
 */

/** A global object that has a `Date` property. Jest gives each test file its own global object. */
export interface DateScope {
  Date: DateConstructor;
}

const links = new WeakMap<DateScope, LinkedDate>();

const originals = new WeakMap<DateConstructor, DateConstructor>();

/** Returns the `Date` that `date` replaced, or `date` itself if it follows no server's clock. */
export function unlinked(date: DateConstructor): DateConstructor {
  return originals.get(date) ?? date;
}

export class LinkedDate {
  scope: DateScope = globalThis;
  #undo: (() => void) | undefined;

  link(nowMs: () => number): void {
    const { scope } = this;
    links.get(scope)?.unlink();
    links.set(scope, this);
    const original = scope.Date;
    let isLinked = true;
    // A fake-timer library may have saved the proxy below, and may reinstall it as `Date` after
    // `unlink`. In that case the proxy must report the real time.
    const now = (): number => (isLinked ? nowMs() : original.now());
    const linked: DateConstructor = new Proxy(original, {
      construct: (target, args, newTarget) =>
        Reflect.construct(
          target,
          args.length === 0 ? [now()] : args,
          newTarget === linked ? target : newTarget,
        ),
      apply: (target) => new target(now()).toString(),
      get: (target, name) => (name === 'now' ? now : Reflect.get(target, name)),
    });
    originals.set(linked, unlinked(original));
    scope.Date = linked;
    this.#undo = () => {
      isLinked = false;
      links.delete(scope);
      if (scope.Date === linked) scope.Date = original;
    };
  }

  unlink(): void {
    this.#undo?.();
    this.#undo = undefined;
  }
}
