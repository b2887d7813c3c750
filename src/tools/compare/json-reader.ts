/**
 * Reads a JSON document in pieces.
 *
 * (1) Together, the pieces are the text of JSON.GET. Servers report different sizes, and so divide
 *     a document differently, but the digest is the same.
 */
import { createHash, type Hash } from 'node:crypto';
import { bytesOf, listOf, numberOf, type Reply } from '../../common/replies/reply.ts';
import type { Digest } from './digest.ts';
import { ask, checked, pieceBytes, Refused, type Steps } from './steps.ts';

/** An array or an object. */
interface Container {
  readonly brackets: string;
  readonly length: number;
  /** Returns the paths that select these children, each with the text that precedes its values. */
  select(from: number, to: number): { path: string; label: string }[];
}

const sizesAtOnce = 512;
const depthMax = 16;
/** Matches the names that need no escapes, which servers treat differently in a path. */
const plainName = /^[ !#-[\]-~\x80-\xff]+$/;

export function* readJson(key: string, digest: Digest): Steps {
  const hash = createHash('sha256');
  // A server that does not report the size is asked for the whole document.
  const [sizes] = yield [['JSON.DEBUG', 'MEMORY', key, '$']];
  if (numberOf(listOf(sizes)[0]) > pieceBytes) yield* addLarge(hash, key, '$', 0);
  else hash.update(bytesOf(yield* ask('JSON.GET', key)), 'latin1');
  digest.add(hash.digest('hex'));
}

function* addLarge(hash: Hash, key: string, at: string, depth: number): Steps {
  const container = depth < depthMax ? yield* containerAt(key, at) : undefined;
  if (container === undefined) {
    hash.update(matchesOf(yield* ask('JSON.GET', key, at)), 'latin1');
    return;
  }
  const { brackets, length, select } = container;
  hash.update(brackets[0]);
  for (let done = 0; done < length;) {
    const end = Math.min(length, done + sizesAtOnce);
    const replies = yield select(done, end).map(({ path }) => ['JSON.DEBUG', 'MEMORY', key, path]);
    const sizes = replies.flatMap((reply) => listOf(checked(reply)).map(numberOf));
    if (sizes.length !== end - done) throw new Refused('it changes faster than it can be read');
    for (const { bytes, count } of piecesOf(sizes)) {
      const parts = select(done, done + count);
      if (done > 0) hash.update(',');
      done += count;
      if (bytes > pieceBytes) {
        hash.update(parts[0].label, 'latin1');
        yield* addLarge(hash, key, parts[0].path, depth + 1);
        continue;
      }
      const texts = yield parts.map(({ path }) => ['JSON.GET', key, path]);
      hash.update(parts.map(({ label }, i) => label + matchesOf(texts[i])).join(), 'latin1');
    }
  }
  hash.update(brackets[1]);
}

/** Groups neighbors. A piece with more than `pieceBytes` has only one child. */
function piecesOf(sizes: readonly number[]): { bytes: number; count: number }[] {
  const pieces: { bytes: number; count: number }[] = [];
  for (const bytes of sizes) {
    const last = pieces.at(-1);
    if (last !== undefined && last.bytes + bytes <= pieceBytes) {
      last.bytes += bytes;
      last.count++;
    } else {
      pieces.push({ bytes, count: 1 });
    }
  }
  return pieces;
}

/** Returns undefined if the value cannot be divided. */
function* containerAt(key: string, path: string): Steps<Container | undefined> {
  const [length] = listOf(yield* ask('JSON.ARRLEN', key, path));
  if (typeof length === 'number') {
    return {
      brackets: '[]',
      length,
      select: (from, to) => [{ path: `${path}[${from}:${to}]`, label: '' }],
    };
  }
  const names = listOf(listOf(yield* ask('JSON.OBJKEYS', key, path))[0]).map(bytesOf);
  if (names.length === 0 || !names.every((name) => plainName.test(name))) return undefined;
  return {
    brackets: '{}',
    length: names.length,
    select: (from, to) =>
      names.slice(from, to).map((name) => ({ path: `${path}["${name}"]`, label: `"${name}":` })),
  };
}

/** JSON.GET returns the matches of a path as an array. */
function matchesOf(reply: Reply): string {
  return bytesOf(checked(reply)).slice(1, -1);
}
