/**
 * Loads a data set into a running server. The data is first read into a separate keyspace, so
 * invalid input leaves the server unchanged.
 */

import { isUint8Array } from 'node:util/types';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { RdbReader } from '../../../database/persistence/rdb/rdb-reader.ts';
import { addKeys } from '../../../server/image.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import type { Server } from '../../../server/server.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { addressText } from '../../../tools/client/address.ts';
import type { Data, LoadOptions, LoadSource } from '../index.ts';
import { changed, type Holder, inEvent, keyspaceFor, type Turns } from './change.ts';
import { fileBytes, reasonOf, serverBytes, serverOf } from './sources.ts';
import { rdbOf } from './values.ts';

/** The loader yields to the event loop after this many bytes. */
const pieceBytes = 1024 * 1024;

export async function loadInto(
  holder: Holder,
  source: LoadSource,
  options: LoadOptions,
): Promise<void> {
  const { database } = options;
  const { server } = holder;
  if (database !== undefined) checkDatabase(server, database);
  if (isUint8Array(source)) await take(holder, [source], { name: 'the bytes', database });
  else if (typeof source === 'string' || source instanceof URL) {
    const endpoint = serverOf(String(source), options);
    if (endpoint !== undefined) {
      const only = database ?? (Number.isNaN(endpoint.database) ? undefined : endpoint.database);
      const name = unicodeText(addressText(endpoint.address));
      await take(holder, serverBytes(endpoint), { name, database: only });
    } else await take(holder, fileBytes(source), { name: String(source), database });
  } else {
    const bytes = rdbOf(source as Data, database ?? 0, server.platform.clock.nowMs());
    await take(holder, [bytes], { name: 'the values', database });
  }
}

/** Converts values at once, and returns a function that stores them without waiting. */
export function prepareLoad(holder: Holder, data: Data, database: number): () => void {
  checkDatabase(holder.server, database);
  const bytes = rdbOf(data, database, holder.server.platform.clock.nowMs());
  return () => {
    const { arenas, server } = holder;
    const keyspace = keyspaceFor(server, arenas.take());
    try {
      const reader = readerInto(keyspace, []);
      reader.feed(bytes, 0, bytes.length);
      while (reader.step(pieceBytes) === 'more');
      finish(reader);
      inEvent(server, () => addKeys(server, keyspace));
    } finally {
      arenas.giveBack(keyspace.arena);
    }
  };
}

function checkDatabase({ engine }: Server, database: number): void {
  const { databases } = engine.keyspace;
  if (databases[database] !== undefined) return;
  throw new TypeError(
    `load: database ${database} is out of range; the server has ${databases.length}`,
  );
}

interface Origin {
  /** Names the source in error messages. */
  readonly name: string;
  /** If set, only this database is loaded. */
  readonly database: number | undefined;
}

async function take(
  holder: Holder,
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  { database, name }: Origin,
): Promise<void> {
  const { arenas, server, turns } = holder;
  const keyspace = keyspaceFor(server, arenas.take());
  try {
    const libraries = await read(keyspace, pieces, turns);
    for (const db of keyspace.databases) {
      if (database !== undefined && db.index !== database) keyspace.empty(db, false);
    }
    keepOwnSlots(server, keyspace);
    await changed(holder, () => {
      const requests = new OwnRequests(server);
      for (const code of libraries) requests.run('FUNCTION', 'LOAD', 'REPLACE', code);
      addKeys(server, keyspace);
    });
  } catch (error) {
    throw new Error(`load: ${name}: ${reasonOf(error)}`, { cause: error });
  } finally {
    arenas.giveBack(keyspace.arena);
  }
}

/** On a cluster node, drops the keys of slots that the node does not own. */
function keepOwnSlots({ cluster, shard }: Server, keyspace: Keyspace): void {
  const view = (cluster ?? shard?.routing)?.cluster;
  if (view === undefined) return;
  const { myself, slots } = view;
  for (const db of keyspace.databases) {
    for (let slot = 0; db.size > 0 && slot < slots.owners.length; slot++) {
      if (slots.owners[slot] === myself || db.sizeOfSlot(slot) === 0) continue;
      keyspace.emptySlot(db, slot, Number.POSITIVE_INFINITY);
    }
  }
}

/** Reads an RDB file into `keyspace` and returns the source code of its function libraries. */
async function read(
  keyspace: Keyspace,
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  turns: Turns,
): Promise<readonly string[]> {
  const libraries: string[] = [];
  const reader = readerInto(keyspace, libraries);
  for await (const piece of pieces) {
    reader.feed(piece, 0, piece.length);
    while (reader.step(pieceBytes) === 'more') await turns.next();
    if (reader.error !== undefined) break;
  }
  finish(reader);
  return libraries;
}

function readerInto(keyspace: Keyspace, libraries: string[]): RdbReader {
  return new RdbReader({
    keyspace,
    nowMs: keyspace.nowMs,
    dropsExpired: true,
    checksSum: true,
    sanitizes: true,
    replaces: false,
    library: (code) => {
      libraries.push(code);
      return undefined;
    },
  });
}

function finish(reader: RdbReader): void {
  reader.end();
  if (reader.error !== undefined) throw new Error(unicodeText(reader.error.lines.join(' ').trim()));
}
