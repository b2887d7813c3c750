/** Describes all that a server stores, including hidden keys, regardless of the encodings. */
import { latin1 } from '../../src/common/base/bytes.ts';
import { Digester } from '../../src/database/engine/digest.ts';
import type { Keyspace } from '../../src/storage/keyspace/keyspace.ts';
import { Element } from '../../src/storage/structures/element.ts';
import { HashCursor } from '../../src/storage/values/hash-cursor.ts';
import { SetCursor } from '../../src/storage/values/set-cursor.ts';
import { expiryOf, isNoEvict, typeOf, types } from '../../src/storage/values/value.ts';
import { commandsOf } from './data.ts';
import type { Node } from './stage.ts';

/** A description for each key. */
export type Contents = Map<string, string>;

export function contentsOf(node: Node): Contents {
  const { keyspace } = node.server.engine;
  const { arena } = keyspace;
  const digester = new Digester(keyspace);
  const contents: Contents = new Map();
  const streams: string[] = [];
  for (const db of keyspace.databases) {
    const found: number[] = [];
    for (let place = 0; place >= 0;) place = db.traversal.collect(place, found, 'stored');
    for (const ref of found) {
      const key = keyspace.keyOf(ref);
      const name = `${latin1(key, 0, key.length)}${db.index === 0 ? '' : ` in db${db.index}`}`;
      const value = elementsOf(keyspace, ref).sort().join() || digester.value(ref);
      contents.set(name, `${value} until ${expiryOf(arena, ref)} ${isNoEvict(arena, ref)}`);
      if (db.index === 0 && typeOf(arena, ref) === types.stream) streams.push(name);
    }
  }
  // The digest of a stream does not cover its groups.
  const questions = streams.flatMap((key) => commandsOf('XINFO GROUPS @; XPENDING @ g0', key));
  const [, ...replies] = node.askAll([['READONLY'], ...questions]);
  for (const [i, key] of streams.entries()) {
    contents.set(`${key} groups`, String(replies.slice(2 * i, 2 * i + 2)));
  }
  return contents;
}

/** Unlike a digest, this covers the deadlines of fields. It is empty for the other types. */
function elementsOf({ arena, values }: Keyspace, ref: number): string[] {
  const elements: string[] = [];
  const type = typeOf(arena, ref);
  if (type === types.string) {
    const value = new Element();
    values.records.readString(ref, value);
    // As in Redis, PFCOUNT caches its result in the value, also on a replica.
    elements.push(textOf(value).replace(/^(HYLL.{4}).{8}/s, '$1'));
  } else if (type === types.hash) {
    const cursor = new HashCursor(arena);
    for (cursor.begin(ref); cursor.next();) {
      elements.push(`${textOf(cursor.field)}=${textOf(cursor.value)}@${cursor.time}`);
    }
  } else if (type === types.set) {
    const cursor = new SetCursor(arena);
    for (cursor.begin(ref); cursor.next();)
      elements.push(`${textOf(cursor.member)}@${cursor.time}`);
  } else if (type === types.zset) {
    const { cursor } = values.zsets;
    for (let isThere = cursor.seek(ref, 0); isThere; isThere = cursor.next()) {
      elements.push(`${textOf(cursor.member)}=${cursor.score()}`);
    }
  }
  return elements;
}

function textOf({ bytes, end, start }: Pick<Element, 'bytes' | 'start' | 'end'>): string {
  return latin1(bytes, start, end);
}
