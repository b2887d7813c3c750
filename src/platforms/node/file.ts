/**
 * An open file. Asynchronous calls are queued, because the `File` interface guarantees that they
 * run in order, whereas libuv's thread pool would run them concurrently.
 *
 * (1) A file that is written has two descriptors. Writes need O_APPEND, or they would leave a hole
 *     after a truncation, and Windows refuses to truncate through such a descriptor.
 */
import * as fs from 'node:fs';
import type { File } from '../../common/platform/disk.ts';
import type { Done, Failure } from '../../common/platform/failure.ts';
import { attempt, attemptVoid, failureOf } from './failures.ts';
import { syncs } from './permissions.ts';

type Work = (finished: () => void) => void;

export class NodeFile implements File {
  #number: number;
  /** The descriptor without O_APPEND; see (1). */
  readonly #plain: number | undefined;
  readonly #closed: (() => void) | undefined;
  readonly #waiting: Work[] = [];
  #isBusy = false;

  constructor([number, plain]: readonly [number, plain?: number], closed?: () => void) {
    this.#number = number;
    this.#plain = plain;
    this.#closed = closed;
  }

  /** True if this is the file with these stats, and no call is in progress. */
  isIdleOn({ dev, ino }: fs.BigIntStats): boolean {
    const own = fs.fstatSync(this.#number, { bigint: true });
    return !this.#isBusy && own.dev === dev && own.ino === ino;
  }

  /** Replaces the descriptor of an idle file that is only read. */
  continueWith(number: number): void {
    const old = this.#number;
    this.#number = number;
    fs.closeSync(old);
  }

  #enqueue(work: Work): void {
    this.#waiting.push(work);
    if (!this.#isBusy) this.#next();
  }

  readonly #next = (): void => {
    const work = this.#waiting.shift();
    this.#isBusy = work !== undefined;
    if (work !== undefined) work(this.#next);
  };

  #enqueueVoid(done: Done<undefined>, work: (then: fs.NoParamCallback) => void): void {
    this.#enqueue((finished) =>
      work((error) => {
        finished();
        done(error ? failureOf(error) : undefined);
      }),
    );
  }

  write(bytes: Uint8Array, start: number, end: number, done: Done<undefined>): void {
    this.#enqueueVoid(done, (then) => this.#writeOn(bytes, start, end, then));
  }

  /** Continues after short writes until all bytes are written. */
  #writeOn(bytes: Uint8Array, start: number, end: number, then: fs.NoParamCallback): void {
    fs.write(this.#number, bytes, start, end - start, null, (error, count) => {
      if (error || start + count === end) then(error);
      else this.#writeOn(bytes, start + count, end, then);
    });
  }

  writeNow(bytes: Uint8Array, start: number, end: number): number | Failure {
    return attempt(() => fs.writeSync(this.#number, bytes, start, end - start, null));
  }

  readAt(
    position: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    done: Done<number>,
  ): void {
    this.#enqueue((finished) =>
      fs.read(this.#number, bytes, start, end - start, position, (error, count) => {
        finished();
        done(error ? failureOf(error) : count);
      }),
    );
  }

  readAtNow(position: number, bytes: Uint8Array, start: number, end: number): number | Failure {
    return attempt(() => fs.readSync(this.#number, bytes, start, end - start, position));
  }

  sync(done: Done<undefined>): void {
    this.#enqueueVoid(done, (then) => syncs.fsync(this.#number, then));
  }

  syncNow(): Failure | undefined {
    return attemptVoid(() => syncs.fsyncSync(this.#number));
  }

  datasync(done: Done<undefined>): void {
    this.#enqueueVoid(done, (then) => syncs.fdatasync(this.#number, then));
  }

  datasyncNow(): Failure | undefined {
    return attemptVoid(() => syncs.fdatasyncSync(this.#number));
  }

  truncate(sizeBytes: number, done: Done<undefined>): void {
    this.#enqueueVoid(done, (then) => fs.ftruncate(this.#plain ?? this.#number, sizeBytes, then));
  }

  truncateNow(sizeBytes: number): Failure | undefined {
    return attemptVoid(() => fs.ftruncateSync(this.#plain ?? this.#number, sizeBytes));
  }

  close(done: Done<undefined>): void {
    this.#closed?.();
    this.#enqueueVoid(done, (then) => {
      // Both start at once, so that a synchronous call that waits for the file is not stuck.
      const numbers = this.#numbers;
      const errors: (Error | null)[] = [];
      for (const number of numbers) {
        fs.close(number, (error) => {
          if (errors.push(error) === numbers.length) then(errors.find(Boolean) ?? null);
        });
      }
    });
  }

  closeNow(): Failure | undefined {
    this.#closed?.();
    return this.#numbers.map((number) => attemptVoid(() => fs.closeSync(number))).find(Boolean);
  }

  get #numbers(): number[] {
    return this.#plain === undefined ? [this.#number] : [this.#number, this.#plain];
  }
}
