/** Reads the core types in pieces, in a form that does not depend on their encoding. */
import type { Info } from '../../common/replies/info.ts';
import {
  bytesOf,
  fieldsOf,
  listOf,
  numberOf,
  pairsOf,
  type Reply,
} from '../../common/replies/reply.ts';
import type { Digest } from './digest.ts';
import { registersOf } from './hyperloglog.ts';
import {
  addRange,
  ask,
  askIfKnown,
  canonicalNumber,
  PageSize,
  pieceBytes,
  type Reader,
  Refused,
  type Steps,
} from './steps.ts';

const streamDetails = ['entries-added', 'max-deleted-entry-id', 'idmp-duration', 'idmp-maxsize'];

/** Keyed by the reply of TYPE. */
export const coreReaders: Readonly<Record<string, Reader>> = {
  *string(key, digest) {
    const first = bytesOf(yield* ask('GETRANGE', key, 0, pieceBytes - 1));
    const registers = registersOf(first);
    digest.add(registers === undefined ? first : [registers]);
    const length = first.length < pieceBytes ? 0 : numberOf(yield* ask('STRLEN', key));
    for (let at = pieceBytes; at < length; at += pieceBytes) {
      digest.add(yield* ask('GETRANGE', key, at, at + pieceBytes - 1));
    }
  },

  *list(key, digest) {
    yield* addRange(digest, {
      length: numberOf(yield* ask('LLEN', key)),
      *page(count, _, done) {
        return listOf(yield* ask('LRANGE', key, done, done + count - 1));
      },
    });
  },

  *zset(key, digest) {
    yield* addRange(digest, {
      length: numberOf(yield* ask('ZCARD', key)),
      *page(count, _, done) {
        const pairs = pairsOf(yield* ask('ZRANGE', key, done, done + count - 1, 'WITHSCORES'));
        return pairs.map(([member, score]) => [member, canonicalNumber(bytesOf(score))]);
      },
    });
  },

  hash: (key, digest) => scan(key, digest, true),
  set: (key, digest) => scan(key, digest, false),

  *stream(key, digest) {
    const info = fieldsOf(yield* ask('XINFO', 'STREAM', key));
    digest.add(info.get('last-generated-id'));
    for (const name of streamDetails) digest.addDetail(name, info.get(name));
    yield* addRange(digest, {
      length: numberOf(info.get('length')),
      *page(count, last) {
        return listOf(yield* ask('XRANGE', key, idAfter(last), '+', 'COUNT', count));
      },
    });
    const groups = listOf(yield* ask('XINFO', 'GROUPS', key)).map(fieldsOf);
    const readCounts = groups.map((group) => group.get('entries-read') ?? null);
    digest.addDetail('entries-read', readCounts);
    for (const group of groups) {
      const name = bytesOf(group.get('name'));
      digest.add([name, group.get('last-delivered-id')]);
      const consumers = listOf(yield* ask('XINFO', 'CONSUMERS', key, name));
      digest.addDetail(
        'consumers',
        consumers.map((consumer) => fieldsOf(consumer).get('name')),
      );
      yield* addRange(digest, {
        length: numberOf(group.get('pending')),
        *page(count, last) {
          const pending = listOf(yield* ask('XPENDING', key, name, idAfter(last), '+', count));
          // Delivery times and counts differ on a healthy replica.
          return pending.map((entry) => listOf(entry).slice(0, 2));
        },
      });
    }
  },
};

/** Returns the details in which a healthy replica of this server may differ from it. */
export function unreplicatedDetails(info: Info): string[] {
  if (info.text('starling_version') !== '') return [];
  const version = info.number('valkey_version') || info.number('redis_version');
  return version >= 8 ? ['consumers'] : ['consumers', 'entries-read'];
}

/** Exclusive ranges would need Redis 6.2. */
function idAfter(entry: Reply | undefined): string {
  if (entry === undefined) return '-';
  const [ms, sequence] = bytesOf(listOf(entry)[0]).split('-').map(BigInt);
  const next = (ms << 64n) + sequence + 1n;
  return `${next >> 64n}-${BigInt.asUintN(64, next)}`;
}

/** A scan repeats elements only if the table shrinks meanwhile. The next read then differs. */
function* scan(key: string, digest: Digest, isHash: boolean): Steps {
  const [scanCommand, lengthCommand, expiryCommand, keyword] = isHash
    ? ['HSCAN', 'HLEN', 'HPEXPIRETIME', 'FIELDS']
    : ['SSCAN', 'SCARD', 'SPEXPIRETIME', 'MEMBERS'];
  const size = new PageSize();
  let left: number | undefined;
  for (let cursor = '0'; ;) {
    const [next, page] = listOf(yield* ask(scanCommand, key, cursor, 'COUNT', size.count));
    const elements = isHash ? pairsOf(page) : listOf(page).map((member) => [member]);
    const names = elements.map(([name]) => bytesOf(name));
    const command = [expiryCommand, key, keyword, String(names.length), ...names];
    const expiries = names.length === 0 ? [] : listOf(yield* askIfKnown(command));
    for (const [i, element] of elements.entries()) {
      const hasExpired = expiries[i] === -2;
      if (!hasExpired) digest.addUnordered([element, expiries[i] ?? -1]);
    }
    cursor = bytesOf(next);
    if (cursor === '0') return;
    size.adapt(page);
    left ??= 2 * numberOf(yield* ask(lengthCommand, key));
    left -= elements.length;
    if (left < 0) throw new Refused('it changes faster than it can be read');
  }
}
