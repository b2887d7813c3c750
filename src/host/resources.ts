/**
 * Ends a server that shares the application's thread, as the exit of a thread would.
 *
 * (1) After `stop`, no callback of the server runs, and it starts no disk operation.
 * (2) Its locks are released only when its jobs and disk operations have ended.
 */

import type { Clock } from '../common/platform/clock.ts';
import type { Disk, File } from '../common/platform/disk.ts';
import { type Done, Failure, failure } from '../common/platform/failure.ts';
import type { Lock, Locks } from '../common/platform/locks.ts';
import type { Mount } from '../common/platform/mount.ts';
import type { Connection, Listening, Network } from '../common/platform/network.ts';
import type { Platform } from '../common/platform/platform.ts';
import type { Threads } from '../common/platform/threads.ts';

type Method = (...args: unknown[]) => unknown;

const connectionsMin = 64;
const fileMethods = ['write', 'readAt', 'sync', 'datasync', 'truncate', 'close'].flatMap((name) => [
  name,
  `${name}Now`,
]);

export class Resources {
  readonly #closers = new Set<() => void>();
  readonly #locks = new Set<Lock>();
  /** A connection does not report its end here, so the garbage collector decides. */
  #connections: WeakRef<Connection>[] = [];
  #connectionsMax = connectionsMin;
  #pending = 0;
  #isOver = false;
  #stopped: (() => void) | undefined;

  get isOver(): boolean {
    return this.#isOver;
  }

  track(real: Platform): Platform {
    const { http } = real;
    return {
      ...real,
      clock: this.#clock(real.clock),
      disk: this.#disk(real.disk),
      mount: real.mount && this.#mount(real.mount),
      locks: this.#guardedLocks(real.locks),
      network: this.#network(real.network),
      threads: this.#threads(real.threads),
      ...(http && {
        http: { listen: (at, site, done) => http.listen(at, site, this.#listening(done)) },
      }),
    };
  }

  /** Returns a function that undoes this call, and returns false if it is too late for that. */
  add(close: () => void): () => boolean {
    if (this.#isOver) close();
    else this.#closers.add(close);
    return () => this.#closers.delete(close) && !this.#isOver;
  }

  keep(connection: Connection): void {
    if (this.#isOver) abandon(connection);
    if (this.#connections.push(new WeakRef(connection)) < this.#connectionsMax) return;
    this.#connections = this.#connections.filter((one) => one.deref() !== undefined);
    this.#connectionsMax = connectionsMin + 2 * this.#connections.length;
  }

  stop(stopped: () => void): void {
    this.#isOver = true;
    this.#stopped = stopped;
    this.#pending++;
    for (const close of this.#closers) close();
    this.#closers.clear();
    for (const connection of this.#connections.splice(0).map((one) => one.deref())) {
      if (connection !== undefined) abandon(connection);
    }
    this.#ended();
  }

  releaseLocks(): void {
    for (const lock of this.#locks) lock.release();
  }

  #ended(): void {
    if (--this.#pending > 0 || !this.#isOver) return;
    this.releaseLocks();
    this.#stopped?.();
    this.#stopped = undefined;
  }

  /** Counts an operation until the returned callback is called. */
  #awaited<Result>(done: (result: Result) => void): (result: Result) => void {
    this.#pending++;
    return (result) => {
      try {
        if (!this.#isOver) done(result);
      } finally {
        this.#ended();
      }
    };
  }

  #clock(real: Clock): Clock {
    return {
      ...real,
      after: (delayMs, run) => {
        const timer = real.after(delayMs, () => {
          if (forget()) run();
        });
        const forget = this.add(() => timer.cancel());
        return {
          cancel() {
            forget();
            timer.cancel();
          },
        };
      },
      soon: (run) =>
        real.soon(() => {
          if (!this.#isOver) run();
        }),
    };
  }

  /** The synchronous methods of `Disk` and `File` end in `Now`. The others take a callback. */
  #guarded<Real extends object>(real: Real, names: readonly string[]): Real {
    const methods = names.map((name): [string, Method] => {
      const method = (Reflect.get(real, name) as Method).bind(real);
      const later: Method = (...args) =>
        method(
          ...args.map((one) => (typeof one === 'function' ? this.#awaited(one as Method) : one)),
        );
      const call = name.endsWith('Now') ? method : later;
      return [name, (...args) => (this.#isOver ? failure('ECANCELED') : call(...args))];
    });
    return Object.fromEntries(methods) as Real;
  }

  #disk(real: Disk): Disk {
    const opened = (file: File | Failure): File | Failure => {
      if (file instanceof Failure) return file;
      const guarded = this.#guarded(file, fileMethods);
      const forget = this.add(() => file.close(this.#awaited(() => {})));
      return {
        ...guarded,
        close(done) {
          forget();
          guarded.close(done);
        },
        closeNow() {
          forget();
          return guarded.closeNow();
        },
      };
    };
    const disk: Disk = {
      ...real,
      open: (path, how, done, mode) => real.open(path, how, (file) => done(opened(file)), mode),
      openNow: (path, how) => opened(real.openNow(path, how)),
    };
    return this.#guarded(disk, Object.keys(disk));
  }

  /** Its calls are not awaited, because they may never complete. */
  #mount(real: Mount): Mount {
    this.add(() => real.reset?.());
    return {
      call: (name, request, { done, progressed }) => {
        const ended: typeof done = (result) => (this.#isOver ? undefined : done(result));
        if (!this.#isOver) real.call(name, request, { done: ended, progressed });
      },
      keep: (isKept) => real.keep?.(isKept && !this.#isOver),
      reset: (done) => real.reset?.(done && this.#awaited<void>(done)),
    };
  }

  #guardedLocks(real: Locks): Locks {
    const kept = (result: Lock | Failure): Lock | Failure => {
      if (!(result instanceof Failure)) this.#locks.add(result);
      return result;
    };
    const locks: Locks = {
      take: (path, detail, done) => real.take(path, detail, (result) => done(kept(result))),
      takeNow: (path, detail) => kept(real.takeNow(path, detail)),
    };
    return this.#guarded(locks, Object.keys(locks));
  }

  #listening(done: Done<Listening>): Done<Listening> {
    return (result) => {
      if (result instanceof Failure) {
        if (!this.#isOver) done(result);
        return;
      }
      const forget = this.add(() => result.close());
      const close = (): void => {
        if (forget()) result.close();
      };
      if (!this.#isOver) done({ port: result.port, close });
    };
  }

  #network(real: Network): Network {
    return {
      resolve: (name, done) => real.resolve(name, done),
      secure: (settings) => real.secure(settings),
      batchWrites: (work) => real.batchWrites(work),
      listen: (at, accepted, done) => {
        const accept = (connection: Connection): void => {
          this.keep(connection);
          if (!this.#isOver) accepted(connection);
        };
        real.listen(at, accept, this.#listening(done));
      },
      connect: (to, handler, done) =>
        real.connect(to, handler, (result) => {
          if (!(result instanceof Failure)) this.keep(result);
          if (!this.#isOver) done(result);
        }),
    };
  }

  #threads(real: Threads): Threads {
    return {
      run: (kind, data, owner, done) => {
        if (this.#isOver) return failure('ECANCELED');
        const ended = this.#awaited(done);
        const reported: typeof owner.reported = (message) => {
          if (!this.#isOver) owner.reported(message);
        };
        const job = real.run(kind, data, { reported }, (result) => {
          forget();
          ended(result);
        });
        if (job instanceof Failure) this.#ended();
        const forget = job instanceof Failure ? () => {} : this.add(() => job.cancel());
        return job;
      },
    };
  }
}

/** Closes a connection of a server that has stopped, without calling that server's code. */
export function abandon(connection: Connection): void {
  connection.handler = { received() {}, drained() {}, closed() {} };
  connection.destroy();
}
