/**
 * Records the first writes of a primary that has started without a backlog. The primary may have
 * replicas that it does not know of. If one of them replaces it, these writes begin its ledger.
 *
 * (1) The record ends where the replication stream begins, and no replica receives it.
 * (2) The record is given up before it exceeds `bytesMax`, or its share of the memory limit.
 * (3) It is not part of `used_memory`, which would otherwise count a new server's keys twice.
 */

import { joinBytes } from '../../../common/base/bytes.ts';
import { objectArray } from '../../../common/base/shapes.ts';
import type { Args } from '../../../database/engine/args.ts';
import { type FeedPart, FeedStream, type StreamClock } from '../../../database/engine/feed.ts';
import type { ReplicationHost } from '../host.ts';
import { Collector, type LostWrites } from './lost-writes.ts';
import { RequestReader } from './request-reader.ts';

const bytesMax = 16_000_000;
/** The record is kept in pieces, because copying it to a larger buffer would delay the clients. */
const pieceBytesMin = 32 * 1024;
const memoryShareMax = 1 / 128;
/** The least that RESP adds to an argument. */
const framingBytes = 6;

export class EarlyWrites {
  /** True if there may be writes that are in neither this record nor the replication stream. */
  isIncomplete = false;
  readonly #server: ReplicationHost;
  #stream: BoundedStream | undefined;
  #isRecording = false;
  #id: string | undefined;

  constructor(server: ReplicationHost) {
    this.#server = server;
  }

  get isFull(): boolean {
    return this.#stream?.isFull === true;
  }

  get heldBytes(): number {
    return this.#stream?.heldBytes ?? 0;
  }

  begin(): void {
    const { engine, platform } = this.#server;
    const shareBytes = platform.host.memoryLimitBytes('known') * memoryShareMax || bytesMax;
    this.#stream = new BoundedStream(engine.keyspace, Math.min(shareBytes, bytesMax));
    this.#isRecording = true;
    this.#server.feed.add(this.#stream);
    this.#server.feedChanged();
  }

  /** Records a command that is not propagated. */
  add(database: number, args: Args): void {
    if (this.#isRecording) this.#stream?.add(database, args);
  }

  /** See (1). */
  end(): void {
    if (this.#stream === undefined || !this.#isRecording) return;
    this.#isRecording = false;
    this.#stream.unitEnds(true);
    this.#server.feed.remove(this.#stream);
    this.#server.feedChanged();
    if (this.isFull) this.discard();
  }

  discard(): void {
    if (this.#stream === undefined) return;
    this.isIncomplete ||= this.#isRecording || this.heldBytes > 0 || this.isFull;
    this.end();
    this.#server.engine.keyspace.arena.droppedBytes += this.heldBytes;
    this.#stream = undefined;
  }

  /** Returns the recorded writes followed by `later`, the writes of the replication stream. */
  before(later: LostWrites | undefined): LostWrites | undefined {
    if (this.#stream === undefined || this.heldBytes === 0) return later;
    this.#id ??= this.#server.randomId();
    const id = this.#id;
    const collector = new Collector(this.#server.engine.registry, 0);
    const request = new RequestReader(this.#stream.joined());
    while (request.next()) collector.pass(request, true, { id, offset: request.end });
    const { commands, positions, text } = collector.result;
    return {
      ...(later ?? { divergedAt: 0, divergedId: id, firstOffset: 0, endOffset: 0 }),
      commands: commands + (later?.commands ?? 0),
      positions: positions + (later?.positions ?? ''),
      text: text + (later?.text ?? ''),
    };
  }
}

class BoundedStream extends FeedStream {
  override takesMessages = true;
  override readonly maySkip = true;
  isFull = false;
  /** What busy scripts have moved out of the buffer. */
  #suspendedBytes = 0;
  readonly #pieces: Uint8Array[] = objectArray();
  readonly #limitBytes: number;

  constructor(clock: StreamClock, limitBytes: number) {
    super(clock);
    this.#limitBytes = limitBytes;
  }

  get heldBytes(): number {
    return this.takenBytes + this.length;
  }

  joined(): Uint8Array {
    return joinBytes([...this.#pieces, this.bytes.subarray(0, this.length)]);
  }

  override unitEnds(isAtomic: boolean): boolean {
    const hasCommands = super.unitEnds(isAtomic);
    if (this.length >= pieceBytesMin) {
      this.#pieces.push(this.bytes.slice(0, this.length));
      this.taken(this.length);
    }
    return hasCommands;
  }

  override add(database: number, args: Args): void {
    let size = args.count * framingBytes;
    for (let i = 0; i < args.count; i++) size += args.length(i);
    if (this.#fits(size)) super.add(database, args);
  }

  override addParts(database: number, parts: readonly FeedPart[]): void {
    let size = parts.length * framingBytes;
    for (const part of parts) size += typeof part === 'number' ? 0 : part.length;
    if (this.#fits(size)) super.addParts(database, parts);
  }

  override addEncoded(database: number, source: Uint8Array, start: number, end: number): void {
    if (this.#fits(end - start)) super.addEncoded(database, source, start, end);
  }

  override holdUnit(): void {
    const { length } = this;
    super.holdUnit();
    this.#suspendedBytes += length - this.length;
  }

  #fits(size: number): boolean {
    this.isFull ||= this.heldBytes + this.#suspendedBytes + size > this.#limitBytes;
    return !this.isFull;
  }
}
