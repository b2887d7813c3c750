/**
 * The TCP port that a process has asked for, whichever process is the owner.
 *
 * (1) A process keeps its first number, because the application has given that to its clients.
 * (2) For `port: 0`, the directory's latest number is preferred. A new process can then take over
 *     from the processes that still use it.
 * (3) A follower has an owner without a port open one. Followers take turns, because the second
 *     would close the port of the first.
 */
import { Failure } from '../../common/platform/failure.ts';
import { lockedCode } from '../../common/platform/locks.ts';
import { freePorts, isFreePort } from '../../host/ports.ts';
import { monotonicMs } from '../../platforms/node/timers.ts';
import type { Calls } from './calls.ts';
import { takeLock } from './data-directory.ts';
import { pause } from './pause.ts';
import { readRecord, writeRecord } from './records.ts';
import type { Settings } from './settings.ts';

const recordName = 'port.json';
const pollMs = 10;

export class TcpPort {
  /** Undefined if the process wants no port, and 0 until a free one has been chosen. */
  number: number | undefined;
  readonly #directory: string;
  readonly #timeoutMs: number;

  constructor(directory: string, { port, timeoutMs }: Settings) {
    this.number = port;
    this.#directory = directory;
    this.#timeoutMs = timeoutMs;
  }

  /** See (1) and (2). */
  async choose(): Promise<void> {
    if (this.number !== 0) return;
    const latest = Number(Reflect.get(readRecord(this.#directory, recordName) ?? {}, 'port'));
    this.number = (await isFreePort(latest)) ? latest : (await freePorts(1))[0];
  }

  /** Call before a server opens the port. */
  async claim(): Promise<void> {
    await this.choose();
    if (this.number !== undefined) writeRecord(this.#directory, recordName, { port: this.number });
  }

  /**
   * Returns why the owner does not listen on the port; see (3). `unlike` names the options in which
   * the owner may differ from this process. They may be what protects the port.
   */
  async askOwner(calls: Calls, unlike: readonly string[]): Promise<string | undefined> {
    if (this.number === undefined) return undefined;
    const deadlineMs = monotonicMs() + this.#timeoutMs;
    while (true) {
      const lock = await takeLock(this.#directory, 'port.lock');
      if (!(lock instanceof Failure)) return this.#ask(calls, unlike).finally(() => lock.release());
      if (lock.code !== lockedCode || monotonicMs() >= deadlineMs)
        return `which cannot be asked for a port: ${lock.message}`;
      await pause(pollMs);
    }
  }

  async #ask(calls: Calls, unlike: readonly string[]): Promise<string | undefined> {
    const theirs = Number(((await calls.call(['CONFIG', 'GET', 'port'], false)) as string[])[1]);
    if (this.number === 0) this.number = theirs;
    const advice = 'Stop that process, or give it the same options';
    if (theirs !== 0)
      return theirs === this.number ? undefined : `which listens on port ${theirs}. ${advice}`;
    if (unlike.length > 0)
      return `which has no port, and may differ in ${unlike.join(', ')}. ${advice}`;
    await this.claim();
    await calls.call(['CONFIG', 'SET', 'port', this.number], false);
    return undefined;
  }
}
