/**
 * Loads a data set into a running server. The data is first read into a separate keyspace, so
 * invalid input leaves the server unchanged.
 */

import { statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isUint8Array } from 'node:util/types';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { RdbReader } from '../../../database/persistence/rdb/rdb-reader.ts';
import { aofHeadBytes, beginsAof } from '../../../host/data-file.ts';
import { addKeys } from '../../../server/image.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import type { Server } from '../../../server/server.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { addressText } from '../../../tools/client/address.ts';
import type { Data, LoadOptions, LoadSource } from '../index.ts';
import { type Aof, aofIn, rdbOfAof, singleFileAof } from './aof.ts';
import { changed, type Holder, inEvent, keyspaceFor, type Turns } from './change.ts';
import { emptyKeyspaceFor } from './fork.ts';
import { fileBytes, reasonOf, serverBytes, serverOf } from './sources.ts';
import { rdbOf } from './values.ts';

/** The loader yields to the event loop after this many bytes. */
const pieceBytes = 1024 * 1024;

interface Target extends Holder {
  /** Starts a standalone server that has only this server's modules, databases and time. */
  startTemporary(): Promise<Holder & { close(): Promise<void> }>;
}

export async function loadInto(
  holder: Target,
  source: LoadSource,
  options: LoadOptions,
): Promise<void> {
  const { database } = options;
  const { server } = holder;
  if (database !== undefined) checkDatabase(server, database);
  if (isUint8Array(source)) await takeFile(holder, source, { name: 'the bytes', database });
  else if (typeof source === 'string' || source instanceof URL) {
    const endpoint = serverOf(String(source), options);
    if (endpoint !== undefined) {
      const only = database ?? (Number.isNaN(endpoint.database) ? undefined : endpoint.database);
      const name = unicodeText(addressText(endpoint.address));
      await take(holder, (into) => read(into, serverBytes(endpoint), holder.turns), {
        name,
        database: only,
      });
    } else await takeFile(holder, source, { name: String(source), database });
  } else {
    const bytes = rdbOf(source as Data, database ?? 0, server.platform.clock.nowMs());
    await take(holder, (into) => read(into, [bytes], holder.turns), {
      name: 'the values',
      database,
    });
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

/** What an RDB file has besides its keys. */
interface Contents {
  /** The source code of its function libraries. */
  readonly libraries: readonly string[];
  readonly sizeBytes: number;
}

function takeFile(holder: Target, file: Uint8Array | string | URL, origin: Origin): Promise<void> {
  const { turns } = holder;
  const from = (at: number): Iterable<Uint8Array> =>
    isUint8Array(file) ? [file.subarray(at)] : fileBytes(file, at);
  const hasCommandAt = (at: number): boolean => {
    const [piece] = from(at);
    return piece !== undefined && beginsAof(piece.subarray(0, aofHeadBytes));
  };
  const readAof = async (into: Keyspace, aof: Aof): Promise<Contents> => {
    const temporary = await holder.startTemporary();
    const rdb = await rdbOfAof(temporary, aof).finally(() => temporary.close());
    return read(into, [rdb], turns);
  };
  const fill = async (into: Keyspace): Promise<Contents> => {
    if (!isUint8Array(file) && statSync(file, { throwIfNoEntry: false })?.isDirectory()) {
      return readAof(into, aofIn(typeof file === 'string' ? file : fileURLToPath(file)));
    }
    if (!hasCommandAt(0)) {
      const contents = await read(into, from(0), turns);
      if (!hasCommandAt(contents.sizeBytes)) {
        const [rest] = from(contents.sizeBytes);
        if (rest === undefined || rest.length === 0) return contents;
        throw new Error(
          `the file has other bytes than commands after offset ${contents.sizeBytes}`,
        );
      }
      into.become(emptyKeyspaceFor(holder.server));
    }
    return readAof(into, singleFileAof(from(0)));
  };
  return take(holder, fill, origin);
}

async function take(
  holder: Holder,
  fill: (keyspace: Keyspace) => Promise<Contents>,
  { database, name }: Origin,
): Promise<void> {
  const { arenas, server } = holder;
  const keyspace = keyspaceFor(server, arenas.take());
  try {
    const { libraries } = await fill(keyspace);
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

/** Reads an RDB file into `keyspace`. */
async function read(
  keyspace: Keyspace,
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  turns: Turns,
): Promise<Contents> {
  const libraries: string[] = [];
  const reader = readerInto(keyspace, libraries);
  for await (const piece of pieces) {
    reader.feed(piece, 0, piece.length);
    let progress = reader.step(pieceBytes);
    for (; progress === 'more'; progress = reader.step(pieceBytes)) await turns.next();
    if (progress !== 'hungry') break;
  }
  finish(reader);
  return { libraries, sizeBytes: reader.position };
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
