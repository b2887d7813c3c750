/** What one side has under a key, and how two such readings differ. */
import { bytesOf, numberOf } from '../../common/replies/reply.ts';
import { coreReaders } from './core-readers.ts';
import { Digest } from './digest.ts';
import { moduleReaders, summaryReaders } from './module-readers.ts';
import { ask, checked, isUnknownCommand, Refused, type Steps } from './steps.ts';

export interface Reading {
  readonly type: string;
  /** Unix time, or negative if there is no TTL. */
  readonly expiresMs: number;
  readonly digest: string;
  readonly details?: Digest['details'];
  /** The digest of DUMP, for a type whose contents no other command returns. */
  readonly serialized?: string;
  readonly error?: string;
}

export type Mismatch =
  'only-first' | 'only-second' | 'type' | 'value' | 'ttl' | 'unreadable' | 'opaque';

export const absent: Reading = { type: 'none', expiresMs: -2, digest: '' };

const readers = new Map(Object.entries({ ...coreReaders, ...moduleReaders }));
const summaries = new Map(Object.entries(summaryReaders));
/** The RDB version and the checksum. */
const dumpFooterBytes = 10;

export function* readKey(key: string): Steps<Reading> {
  try {
    const [typeReply, expiry] = yield [
      ['TYPE', key],
      ['PEXPIRETIME', key],
    ];
    const type = bytesOf(checked(typeReply));
    if (type === absent.type) return absent;
    const expiresMs = isUnknownCommand(expiry)
      ? yield* expiryByTtl(key)
      : numberOf(checked(expiry));
    const digest = new Digest();
    const reader = readers.get(type) ?? summaries.get(type);
    if (reader !== undefined) yield* reader(key, digest);
    const reading = { type, expiresMs, digest: digest.text, details: digest.details };
    if (readers.has(type)) return reading;
    digest.add(bytesOf(yield* ask('DUMP', key)).slice(0, -dumpFooterBytes));
    return { ...reading, serialized: digest.text };
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    return { ...absent, error: error.message };
  }
}

/** For servers before Redis 7.0. */
function* expiryByTtl(key: string): Steps<number> {
  const ttlMs = numberOf(yield* ask('PTTL', key));
  return ttlMs < 0 ? ttlMs : Date.now() + ttlMs;
}

export function* keyExists(key: string): Steps<boolean> {
  const [reply] = yield [['EXISTS', key]];
  return reply === 1;
}

export function mismatchOf(
  first: Reading,
  second: Reading,
  tolerated: { readonly ttlMs: number; readonly details: readonly string[] },
): Mismatch | undefined {
  if (first.error !== undefined || second.error !== undefined) return 'unreadable';
  if (first.type !== second.type) {
    if (first.type === absent.type) return 'only-second';
    return second.type === absent.type ? 'only-first' : 'type';
  }
  if (first.digest !== second.digest) return 'value';
  for (const [name, value] of first.details ?? []) {
    if (value !== (second.details?.get(name) ?? value) && !tolerated.details.includes(name))
      return 'value';
  }
  const onlyOneExpires = first.expiresMs < 0 !== second.expiresMs < 0;
  if (onlyOneExpires || Math.abs(first.expiresMs - second.expiresMs) > tolerated.ttlMs)
    return 'ttl';
  return first.serialized === second.serialized ? undefined : 'opaque';
}
