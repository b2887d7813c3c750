/**
 * Finds the writes that are on a restarted server but not on its new primary. The server's backlog
 * was lost in the restart, but its AOF has the same commands. Annotations in the AOF record the
 * positions of these commands in the replication stream.
 *
 *     *3 … SET a 1 ∙ #REPL:1000:0:aaaa… ∙ *3 … SET b 2 ∙ *1 … MULTI … EXEC ∙ *3 … SET c 3
 *                                                  ^ 1031            ^ 1112        ^ 1143
 *
 * (1) An annotation gives the end offset of the preceding unit (a command or a transaction). A unit
 *     without an annotation has the same length in the AOF as in the stream, so its offset can be
 *     computed.
 * (2) An annotation that follows another one, such as `#CUT`, gives a later offset. The stream may
 *     have grown by requests that are not in the AOF, so this is not the offset of any unit.
 * (3) Commands before the first annotation belong to no stream.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import type { Registry } from '../../../database/engine/registry/registry.ts';
import { endOf, type Lineage } from '../lineage.ts';
import { Collector, type LostWrites, type StreamPosition } from './lost-writes.ts';
import { RequestReader } from './request-reader.ts';

/**
 * An annotation usually has only the offset: `#REPL:1000`. Occasionally the full form is written,
 * which adds the database and the replication ID: `#REPL:1000:0:aaaa…`.
 */
const offsetAnnotationPattern = /^#REPL:(\d+)(?::(-?\d+):([0-9a-f]{40}))?\r\n$/;
const fullAnnotationPattern = /\n(?=#REPL:\d+:-?\d+:[0-9a-f]{40}\r\n)/g;
/**
 * Parsing starts at an annotation, but bytes within a stored value can look like one. At most this
 * many candidates are tried.
 */
const beginningsMax = 64;

/** A command or a transaction, with its end position in the stream. */
interface Unit {
  /** Where it is in the AOF, including a SELECT before it. */
  readonly start: number;
  readonly end: number;
  /** Its length in the stream, which has no annotations. */
  readonly length: number;
  /** The database that is selected at `start`. */
  readonly database: number;
  position: StreamPosition;
}

/** The last part of an AOF. `isWhole` is true if `bytes` holds the entire file. */
export interface LogTail {
  readonly bytes: Uint8Array;
  readonly isWhole: boolean;
}

/**
 * Returns the AOF's writes after the last position that this server's replication history shares
 * with `theirs`, the new primary's history. Returns undefined if the two have nothing in common.
 */
export function lostInLog(
  registry: Registry,
  tail: LogTail,
  theirs: Lineage,
): LostWrites | undefined {
  const { bytes, database } = readablePart(tail);
  /** The last unit that both servers have, or else the first one of a stream that both know. */
  let fork: Unit | undefined;
  let divergedAt = 0;
  let endOffset = 0;
  let collector: Collector | undefined;
  let stream: { readonly id: string; readonly sharedEnd: number | undefined } | undefined;
  const request = new RequestReader(bytes);
  for (const unit of unitsOf(bytes, database)) {
    const { id, offset } = unit.position;
    endOffset = offset;
    if (stream?.id !== id) stream = { id, sharedEnd: endOf(theirs, id) };
    const { sharedEnd } = stream;
    if (sharedEnd !== undefined && (fork === undefined || offset <= sharedEnd)) {
      fork = unit;
      divergedAt = Math.min(offset, sharedEnd);
      collector = undefined;
      if (offset <= sharedEnd) continue;
    }
    if (fork === undefined) continue;
    collector ??= new Collector(registry, unit.database);
    request.end = unit.start;
    while (request.next(unit.end)) collector.pass(request, true, unit.position);
  }
  if (fork === undefined) return undefined;
  const { id, offset } = fork.position;
  return {
    ...(collector ?? new Collector(registry, database)).result,
    divergedAt,
    divergedId: id,
    firstOffset: offset > divergedAt ? offset - fork.length : divergedAt,
    endOffset,
  };
}

/** Unless the tail is the whole file, parsing starts at its first full-form annotation. */
function readablePart({ bytes, isWhole }: LogTail): { bytes: Uint8Array; database: number } {
  if (isWhole) return { bytes, database: 0 };
  const text = latin1(bytes, 0, bytes.length);
  let tries = 0;
  for (const { index } of text.matchAll(fullAnnotationPattern)) {
    const part = bytes.subarray(index + 1);
    if (isComplete(part)) {
      const line = text.slice(index + 1, text.indexOf('\n', index + 1) + 1);
      return { bytes: part, database: Number(offsetAnnotationPattern.exec(line)?.[2]) };
    }
    if (++tries === beginningsMax) break;
  }
  return { bytes: new Uint8Array(0), database: 0 };
}

function isComplete(bytes: Uint8Array): boolean {
  const request = new RequestReader(bytes);
  while (request.end < bytes.length) if (!request.next()) return false;
  return true;
}

function* unitsOf(bytes: Uint8Array, firstDatabase: number): Generator<Unit> {
  const request = new RequestReader(bytes);
  let position: StreamPosition = { id: '', offset: 0 };
  let start = 0;
  let length = 0;
  let database = firstDatabase;
  let selected = firstDatabase;
  let isInTransaction = false;
  /** The latest unit, as long as no annotation has followed it. */
  let unannotated: Unit | undefined;
  while (request.next()) {
    const { end } = request;
    if (request.count === 0) {
      const found = offsetAnnotationPattern.exec(latin1(bytes, request.start, end));
      if (found !== null) {
        position = { id: found[3] ?? position.id, offset: Number(found[1]) };
        if (unannotated !== undefined) unannotated.position = position;
      }
      if (unannotated !== undefined) yield unannotated;
      unannotated = undefined;
      continue;
    }
    length += end - request.start;
    if (request.is('select')) {
      selected = Number(request.argument);
      continue;
    }
    isInTransaction = isInTransaction ? !request.is('exec') : request.is('multi');
    if (isInTransaction) continue;
    if (unannotated !== undefined) yield unannotated;
    position = { id: position.id, offset: position.offset + length };
    unannotated = { start, end, length, database, position };
    start = end;
    length = 0;
    database = selected;
  }
  if (unannotated !== undefined) yield unannotated;
}
