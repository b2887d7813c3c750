/**
 * Kills a test's processes when it ends, and fails the test if one of them had failed unnoticed.
 *
 * (1) A process has failed if it exits with a status other than 0, or from a signal other than
 *     those with which tests stop it.
 * (2) Exits during the teardown do not count, because it removes directories and peers.
 * (3) The check is the test's last hook, because node:test skips the hooks after one that throws.
 */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import type { TestContext } from 'node:test';

const stopSignals = ['SIGKILL', 'SIGTERM', 'SIGINT'];
const logLengthMax = 4000;
const teardowns = new WeakMap<TestContext, Teardown>();

export class Teardown {
  readonly #t: TestContext;
  readonly #failures = new Map<ChildProcess, () => string>();
  #hasBegun = false;

  static of(t: TestContext): Teardown {
    return teardowns.get(t) ?? new Teardown(t);
  }

  private constructor(t: TestContext) {
    this.#t = t;
    teardowns.set(t, this);
    const after = t.after.bind(t);
    after(() => {
      this.#hasBegun = true;
    });
    let hooks = 0;
    t.after = (...hook) => {
      const position = ++hooks;
      after(...hook);
      after(() => {
        if (position < hooks || this.#failures.size === 0) return;
        assert.fail([...this.#failures.values()].map((report) => report()).join('\n'));
      });
    };
  }

  watch(child: ChildProcess): void {
    let log = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (bytes) => {
        log = (log + bytes).slice(-logLengthMax);
      });
    }
    child.on('exit', (code, signal) => {
      if (this.#hasBegun || code === 0 || stopSignals.includes(signal ?? '')) return;
      const command = child.spawnargs.join(' ');
      this.#failures.set(child, () => `${command} exited with ${signal ?? code}:\n${log}`);
    });
    this.#t.after(() => child.kill('SIGKILL'));
  }

  /** The test has been given the outcome of this process, and judges it itself. */
  excuse(child: ChildProcess): void {
    this.#failures.delete(child);
  }
}
