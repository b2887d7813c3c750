/**
 * The building blocks of the value readers. A reader is a generator that yields commands and gets
 * their replies, so that the reads of many keys can share a pipeline.
 */
import { errorOf, type Reply } from '../../common/replies/reply.ts';
import type { Words } from '../inspection/client.ts';
import type { Digest } from './digest.ts';

export type Steps<Result = void> = Generator<readonly Words[], Result, readonly Reply[]>;
export type Reader = (key: string, digest: Digest) => Steps;

/** An error reply, for example because the key has changed its type or may not be read. */
export class Refused extends Error {}

export const pieceBytes = 64 * 1024;
const pageFirst = 4;
const pageMax = 512;
const pageGrowth = 8;

export function checked(reply: Reply): Reply {
  const error = errorOf(reply);
  if (error !== undefined) throw new Refused(error);
  return reply;
}

export function isUnknownCommand(reply: Reply): boolean {
  return errorOf(reply)?.startsWith('ERR unknown command') === true;
}

export function* ask(...words: readonly (string | number)[]): Steps<Reply> {
  const [reply] = yield [words.map(String)];
  return checked(reply);
}

/** Returns undefined if the server lacks the command. */
export function* askIfKnown(words: Words): Steps<Reply | undefined> {
  const [reply] = yield [words];
  return isUnknownCommand(reply) ? undefined : checked(reply);
}

/** Chooses how many elements to ask for, so that a page has about `pieceBytes`. */
export class PageSize {
  count = pageFirst;

  adapt(page: Reply): void {
    const fitting = Math.ceil((this.count * pieceBytes) / sizeOf(page));
    this.count = Math.min(fitting, this.count * pageGrowth, pageMax);
  }
}

/** The approximate size of a reply in bytes. */
export function sizeOf(reply: Reply): number {
  const framing = 8;
  if (typeof reply === 'string') return framing + reply.length;
  return Array.isArray(reply) ? reply.reduce((sum, item) => sum + sizeOf(item), framing) : framing;
}

export interface Range {
  /** The number of elements at the start. It ends the read of a value that keeps growing. */
  readonly length: number;
  /** Returns the elements after the first `done`, of which `last` is the last. */
  page(count: number, last: Reply | undefined, done: number): Steps<readonly Reply[]>;
}

/** Adds the elements of an ordered collection. */
export function* addRange(digest: Digest, { length, page }: Range): Steps {
  const size = new PageSize();
  let last: Reply | undefined;
  for (let done = 0; done < length;) {
    const elements = yield* page(Math.min(size.count, length - done), last, done);
    if (elements.length === 0) return;
    for (const element of elements) digest.add(element);
    size.adapt(elements);
    last = elements.at(-1);
    done += elements.length;
  }
}

/** Versions print the same double with different digits. */
export function canonicalNumber(text: string): string {
  const value = Number(text);
  return Number.isNaN(value) ? text.toLowerCase() : String(value);
}
