/**
 * A ledger file holds the writes that a server lost when its history diverged from its new
 * primary's. They are stored as requests, as a client would send them. The first request lists the
 * position (replication ID and offset) of every write. That request is a PING, so that any server
 * accepts it (docs/formats/ledger.md).
 *
 *     PING "starling:lost aaaa…:700 aaaa…:jq,1f" ∙ SELECT 0 ∙ SET a 1 ∙ MULTI ∙ INCR b ∙ EXEC
 *
 * A *unit* is one atomic write: a command or a transaction. In the PING, `aaaa…:700` is the
 * position at which the histories diverged. `aaaa…:jq,1f` gives the offsets at which the units end,
 * in base 36: the first offset, and then the distance from each offset to the next.
 *
 * (1) If the PING is missing or lists the wrong number of units, the units have no positions.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { KeptRequest } from '../../../database/engine/args.ts';
import { IntRows, newBuffer } from '../../../storage/structures/int-rows.ts';
import { parsePosition } from './changed-keys.ts';
import { type LostWrites, offsetRadix, replayMark, type StreamPosition } from './lost-writes.ts';
import { RequestReader } from './request-reader.ts';

const namesMark = 'starling:lost ';

// A unit's range in the file, and the database that is selected at its start.
const startColumn = 0;
const endColumn = 1;
const databaseColumn = 2;
/** 1 if the unit has a replay mark. */
const repeatsColumn = 3;
/** Where the unit's replication ID starts in the header. */
const idColumn = 4;
const columns = 5;

/** An index of a ledger file. Units are numbered from 0, and are parsed again for each use. */
export class LedgerContent {
  /** Where the histories diverged, or undefined if the file does not record it. */
  readonly divergedAt: StreamPosition | undefined;
  readonly #units = new IntRows(columns);
  readonly #reader: RequestReader;
  readonly #offsets: Float64Array | undefined;
  #header = '';
  #lastId = { at: -1, id: '' };

  constructor(bytes: Uint8Array) {
    this.#reader = new RequestReader(bytes);
    this.#findUnits(new RequestReader(bytes));
    const [diverged] = this.#header.split(' ', 1);
    this.divergedAt = parsePosition(diverged);
    this.#offsets = this.#readPositions(diverged.length);
  }

  get units(): number {
    return this.#units.length;
  }

  /** Returns the unit's end position in its original stream, or undefined if unknown. */
  positionOf(unit: number): StreamPosition | undefined {
    if (this.#offsets === undefined) return undefined;
    const at = this.#units.get(unit, idColumn);
    if (at !== this.#lastId.at) {
      // V8 compares a copy several times faster than a slice of the header.
      const id = latin1Bytes(this.#header.slice(at, this.#header.indexOf(':', at)));
      this.#lastId = { at, id: latin1(id, 0, id.length) };
    }
    return { id: this.#lastId.id, offset: this.#offsets[unit] };
  }

  /** Visits the unit's requests, except SELECT. A request is valid only during its visit. */
  eachRequest(unit: number, visit: (request: RequestReader, database: number) => void): void {
    const request = this.#reader;
    let database = this.#units.get(unit, databaseColumn);
    request.end = this.#units.get(unit, startColumn);
    while (request.next(this.#units.get(unit, endColumn))) {
      if (request.is('select')) database = databaseOf(request);
      else if (request.count > 0) visit(request, database);
    }
  }

  /**
   * A unit that replays earlier lost writes can be lost too. For such a unit, this visits the lists
   * of the earlier writes, in the format of `ReplayedWrites.lines`.
   */
  eachRepeat(unit: number, visit: (line: string) => void): void {
    if (this.#units.get(unit, repeatsColumn) === 0) return;
    this.eachRequest(unit, (request) => {
      if (request.isMark(replayMark)) visit(request.argument.slice(replayMark.length));
    });
  }

  #findUnits(request: RequestReader): void {
    const units = this.#units;
    let database = 0;
    let open: { readonly start: number; readonly database: number } | undefined;
    let repeats = false;
    while (request.next()) {
      if (request.count === 0) continue;
      repeats ||= request.isMark(replayMark);
      if (request.isMark(namesMark)) {
        this.#header = request.argument.slice(namesMark.length);
      } else if (request.is('select')) {
        database = databaseOf(request);
      } else if (request.is('multi')) {
        open = { start: request.end, database };
      } else if (request.is('exec') === (open !== undefined)) {
        const unit = units.add();
        units.set(unit, startColumn, open?.start ?? request.start);
        units.set(unit, endColumn, request.end);
        units.set(unit, databaseColumn, open?.database ?? database);
        units.set(unit, repeatsColumn, repeats ? 1 : 0);
        open = undefined;
        repeats = false;
      }
    }
  }

  /** Returns the units' offsets, which the header lists from `from` on; see (1). */
  #readPositions(from: number): Float64Array | undefined {
    const header = this.#header;
    const offsets = new Float64Array(newBuffer(8 * this.units));
    let at = from;
    let idAt = 0;
    let offset = 0;
    for (let unit = 0; unit < offsets.length; unit++) {
      if (header[at] === ' ') {
        idAt = at + 1;
        offset = 0;
        at = header.indexOf(':', at);
        if (at < 0) return undefined;
      }
      const start = ++at;
      while (at < header.length && header[at] !== ',' && header[at] !== ' ') at++;
      offset += Number.parseInt(header.slice(start, at), offsetRadix);
      if (!Number.isSafeInteger(offset)) return undefined;
      offsets[unit] = offset;
      this.#units.set(unit, idColumn, idAt);
    }
    return at === header.length ? offsets : undefined;
  }
}

/** Returns the argument of a SELECT, or -1 if it is not a 32-bit integer. */
function databaseOf({ argument }: RequestReader): number {
  const database = Number(argument);
  return (database | 0) === database ? database : -1;
}

/** Returns the contents of the ledger file. */
export function ledgerText({ divergedAt, divergedId, positions, text }: LostWrites): string {
  const names = encodeRequest(['PING', `${namesMark}${divergedId}:${divergedAt}${positions}`]);
  return latin1(names, 0, names.length) + text;
}

/** Yields a file's requests, without the header. Each is valid until the next one. */
export function* ledgerRequests(bytes: Uint8Array): Generator<KeptRequest> {
  const request = new RequestReader(bytes);
  while (request.next()) if (request.count > 0 && !request.isMark(namesMark)) yield request;
}
