/**
 * Keeps two servers from writing one AOF. Both would acknowledge writes, and a rewrite by either
 * would delete the files of the other.
 *
 * The lock is named after the AOF, so servers with different file names can share a directory.
 *
 * If the lock cannot be created at all, the server warns and runs without it.
 *
 * (1) A server holds the lock while `appendonly` is on or a rewrite runs.
 */

import { type Done, Failure } from '../../../common/platform/failure.ts';
import { type Lock, type Locks, lockedCode } from '../../../common/platform/locks.ts';
import type { Config } from '../../engine/config/config.ts';
import type { EngineLog } from '../../engine/engine.ts';

export interface LockHost {
  readonly config: Config;
  readonly locks: Locks;
  readonly log: EngineLog;
}

export class AofLock {
  readonly #host: LockHost;
  #lock: Lock | undefined;
  /** The value of `dir` for which the lock was taken or found to be unavailable. */
  #directory: string | undefined;

  constructor(host: LockHost) {
    this.#host = host;
  }

  /** Fails if another server has the AOF. */
  take(done: Done<undefined>): void {
    this.#host.locks.take(this.#path, this.address, (result) => {
      const refusal = this.#adopt(result);
      done(refusal && new Failure(refusal.code, withAdvice(refusal)));
    });
  }

  /**
   * Like `take`, but also logs a refusal. After CONFIG SET dir, it exchanges the lock for the one
   * in the new directory.
   */
  takeNow(): Failure | undefined {
    const { config, locks, log } = this.#host;
    if (this.#directory === config.directory()) return undefined;
    const refusal = this.#adopt(locks.takeNow(this.#path, this.address));
    if (refusal !== undefined) log('warning', withAdvice(refusal));
    return refusal;
  }

  /** True if `take` has failed because of a server with the same port or Unix socket. */
  isHeldAtOwnAddress({ message }: Failure): boolean {
    return message.includes(`(${this.address})`);
  }

  /** True between taking and releasing, even if the file system has no locks. */
  get isTaken(): boolean {
    return this.#directory !== undefined;
  }

  /**
   * Describes what has happened to the lock if it no longer excludes other servers. The answer may
   * be up to `ageUsMax` old.
   */
  loss(ageUsMax = 0): string | undefined {
    if (this.#lock?.isHeld(ageUsMax) !== false) return undefined;
    return `the lock ${this.#path} in ${this.#directory} was deleted or moved`;
  }

  /** Returns once a server whose lock was deleted can no longer append. */
  excludeEarlierHolder(): void {
    this.#lock?.outlastEarlierAnswers();
  }

  release(): void {
    this.#lock?.release();
    this.#lock = undefined;
    this.#directory = undefined;
  }

  get #name(): string {
    const { config } = this.#host;
    return `${config.text('appenddirname')}/${config.text('appendfilename')}`;
  }

  /** The lock is outside the AOF directory, because backup scripts copy that directory. */
  get #path(): string {
    return `.${this.#name.replace('/', '-')}.lock`;
  }

  /** Identifies this server to others in the same directory. */
  get address(): string {
    const { config } = this.#host;
    const port = config.integer('port') || config.integer('tls-port');
    return port === 0 ? `socket ${config.text('unixsocket')}` : `port ${port}`;
  }

  #adopt(result: Lock | Failure): Failure | undefined {
    const { config, log } = this.#host;
    const aof = `append only file ${this.#name} in ${config.directory()}`;
    if (result instanceof Failure && result.code === lockedCode) {
      return new Failure(lockedCode, `The ${aof} is in use by ${result.message}`);
    }
    this.release();
    this.#directory = config.directory();
    const advice = 'Make sure that no other server uses it.';
    if (result instanceof Failure) {
      log('warning', `WARNING: Can't lock the ${aof}: ${result.message}. ${advice}`);
      return undefined;
    }
    this.#lock = result;
    if (result.sharedFileSystem !== undefined) {
      const why = `is on ${result.sharedFileSystem}, so other machines do not see its lock`;
      log('warning', `WARNING: The ${aof} ${why}. ${advice}`);
    }
    return undefined;
  }
}

function withAdvice({ message }: Failure): string {
  return `${message}. Stop that server, or use another dir or appenddirname.`;
}
