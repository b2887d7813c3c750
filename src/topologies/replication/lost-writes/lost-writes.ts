/**
 * Extracts the writes in the backlog from a given offset to the end. These are the *lost writes*: a
 * server discards them when it syncs with a primary whose history diverged at that offset.
 *
 *     backlog   …│ SET a 1 │ PING │ SELECT 3 │ SET b 2 │
 *                ^ landmark: database 0        ^ end
 *
 * The backlog can start in the middle of a command, and commands do not name their database.
 * Parsing therefore starts at a *landmark*: an offset at which a unit (a command or a transaction)
 * begins and the database is known.
 *
 * (1) Landmarks are sorted by offset. Consecutive landmarks with the same database are at least
 *     `bytesBetween` bytes apart.
 */

import { assert } from '../../../common/base/assert.ts';
import { ByteQueue } from '../../../common/base/byte-queue.ts';
import { latin1, writeLatin1 } from '../../../common/base/bytes.ts';
import type { KeptRequest } from '../../../database/engine/args.ts';
import type { Command } from '../../../database/engine/command.ts';
import type { Registry } from '../../../database/engine/registry/registry.ts';
import { type Backlog, bytesFrom } from '../backlog.ts';
import { RequestReader } from './request-reader.ts';

interface Checkpoint {
  readonly offset: number;
  /** The database selected at `offset`. Negative if the next command is a SELECT. */
  readonly database: number;
}

/** The base of the offsets in a ledger's header. */
export const offsetRadix = 36;
const multiRequest = '*1\r\n$5\r\nMULTI\r\n';
/** Has room for a SELECT or a position. */
const scratch = new Uint8Array(128);
const bytesBetween = 16 * 1024;
/** At most this much of the stream is examined. */
const bytesMax = 64 * 1024 * 1024;

export class Landmarks {
  readonly #checkpoints: Checkpoint[] = [];

  /** Records that a unit begins at `offset`. */
  pass(offset: number, database: number): void {
    const last = this.#checkpoints.at(-1);
    assert(last === undefined || last.offset <= offset, 'landmarks: offsets do not decrease');
    if (last !== undefined && last.database === database && offset - last.offset < bytesBetween) {
      return;
    }
    this.#checkpoints.push({ offset, database });
  }

  /** Drops all landmarks when the stream is replaced. */
  reset(): void {
    this.#checkpoints.length = 0;
  }

  /** Drops the landmarks before `start`. */
  trim(start: number): void {
    let count = 0;
    while (count < this.#checkpoints.length && this.#checkpoints[count].offset < start) count++;
    if (count > 0) this.#checkpoints.splice(0, count);
  }

  /**
   * Returns the last landmark at or before `offset`. If there is none, returns the first landmark.
   */
  near(offset: number): Checkpoint | undefined {
    return this.#checkpoints.findLast((each) => each.offset <= offset) ?? this.#checkpoints[0];
  }
}

export interface LostWrites {
  /** The requests in RESP, with SELECT where needed. */
  readonly text: string;
  /** The end position of each unit (a command or a transaction), as in `ledger-file.ts`. */
  readonly positions: string;
  /** The number of write commands. */
  readonly commands: number;
  /** The offset at which the histories diverged. */
  readonly divergedAt: number;
  readonly divergedId: string;
  /** The first offset that could be examined for lost writes. */
  readonly firstOffset: number;
  readonly endOffset: number;
}

/** A replication ID and an offset in that stream. */
export interface StreamPosition {
  readonly id: string;
  readonly offset: number;
}

/**
 * A transaction that replays lost writes includes a PING whose argument lists those writes. The
 * argument starts with this prefix; see `ledger-file.ts`.
 */
export const replayMark = 'starling:replayed ';

/** Returns true if a command counts as a lost write. `end` is its end offset in the stream. */
export type Choice = (command: Command, request: KeptRequest, end: number) => boolean;

/** Collects write commands, inserting SELECT where needed. */
export class Collector {
  readonly #requests = new ByteQueue();
  readonly #positions = new ByteQueue();
  #last: StreamPosition | undefined;
  #commands = 0;
  readonly #registry: Registry;
  readonly #chooses: Choice;
  #database: number;
  #selected = -1;
  /** A pending MULTI, emitted only if the transaction contains something to keep. */
  #hasMulti = false;
  #isInTransaction = false;

  constructor(registry: Registry, database: number, chooses: Choice = () => true) {
    this.#registry = registry;
    this.#chooses = chooses;
    this.#database = database;
  }

  get result(): Pick<LostWrites, 'commands' | 'positions' | 'text'> {
    const [text, positions] = [this.#requests, this.#positions].map(({ bytes, end, start }) =>
      latin1(bytes, start, end),
    );
    return { commands: this.#commands, positions, text };
  }

  /** Takes the next request of the stream, which ends at `position`. */
  pass(request: RequestReader, isLost: boolean, position: StreamPosition): void {
    if (request.is('select')) {
      this.#database = Number(request.argument);
      return;
    }
    if (!isLost || request.count === 0) return;
    if (request.is('multi')) {
      this.#hasMulti = true;
      return;
    }
    if (request.is('exec')) {
      this.#hasMulti = false;
      if (!this.#isInTransaction) return;
      this.#isInTransaction = false;
    } else {
      const command = commandOf(this.#registry, request);
      const writes = command?.isWrite === true && this.#chooses(command, request, position.offset);
      if (!writes && !request.isMark(replayMark)) return;
      if (writes) this.#commands++;
      this.#begin();
    }
    this.#requests.append(request.input, request.start, request.end);
    if (!this.#isInTransaction) this.#endUnit(position);
  }

  /** Emits any pending SELECT and MULTI. */
  #begin(): void {
    if (this.#database !== this.#selected) append(this.#requests, selectRequest(this.#database));
    this.#selected = this.#database;
    if (!this.#hasMulti) return;
    append(this.#requests, multiRequest);
    this.#hasMulti = false;
    this.#isInTransaction = true;
  }

  #endUnit(position: StreamPosition): void {
    const { id, offset } = position;
    const from = this.#last?.id === id ? this.#last.offset : undefined;
    append(this.#positions, from === undefined ? ` ${id}:` : ',');
    append(this.#positions, (offset - (from ?? 0)).toString(offsetRadix));
    this.#last = position;
  }
}

function append(queue: ByteQueue, text: string): void {
  queue.append(scratch, 0, writeLatin1(text, scratch, 0));
}

export interface LostPart {
  readonly from: number;
  idAt(offset: number): string;
  readonly chooses?: Choice;
}

/** Returns the writes after offset `from`, as far as the backlog still has them. */
export function lostWrites(
  registry: Registry,
  backlog: Backlog,
  landmarks: Landmarks,
  { chooses, from, idAt }: LostPart,
): LostWrites {
  const endOffset = backlog.end;
  const diverged = { divergedAt: from, divergedId: idAt(from) };
  landmarks.trim(Math.max(backlog.start, endOffset - bytesMax));
  const mark = landmarks.near(from);
  if (mark === undefined) {
    const nothing = { text: '', commands: 0, positions: '' };
    return { ...nothing, ...diverged, firstOffset: endOffset, endOffset };
  }
  const collector = new Collector(registry, mark.database, chooses);
  const request = new RequestReader(bytesFrom(backlog, mark.offset));
  while (request.next()) {
    const offset = mark.offset + request.end;
    collector.pass(request, offset > from, { id: idAt(offset), offset });
  }
  return {
    ...collector.result,
    ...diverged,
    firstOffset: Math.max(from, mark.offset),
    endOffset,
  };
}

export function commandOf(
  registry: Registry,
  { bounds, bytes, count }: KeptRequest,
): Command | undefined {
  const command = registry.find(bytes, bounds[0], bounds[1]);
  if (command?.subcommandNames === undefined || count === 1) return command;
  return registry.findSubcommand(command, bytes, bounds[2], bounds[3]);
}

function selectRequest(database: number): string {
  const number = String(Math.max(0, database));
  return `*2\r\n$6\r\nSELECT\r\n$${number.length}\r\n${number}\r\n`;
}
