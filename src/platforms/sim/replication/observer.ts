/**
 * Inspects every server after every event, and reports violated invariants. Labels such as I2 refer
 * to the list of invariants in docs/internals/simulation.md. For each replication ID, the observer
 * records the expected replication stream (`streams.ts`). A stream's owner is the primary that
 * writes to it, and a position is a stream and an offset.
 *
 * (1) The observer only reads a server's replication ID, offset, backlog and data set. It changes
 *     nothing and draws no random numbers.
 * (2) A server without a backlog has no replication position to check.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import type { Server } from '../../../server/server.ts';
import type { Backlog } from '../../../topologies/replication/backlog.ts';
import type { History } from '../../../topologies/replication/history.ts';
import { getAck } from '../../../topologies/replication/primary/producer.ts';
import type { Transfer } from '../../../topologies/replication/replica/transfer.ts';
import { Observer } from '../harness/observer.ts';
import { dataOf } from './data.ts';
import type { Member } from './member.ts';
import {
  isSamePosition,
  leadsTo,
  positionOf,
  type Stream,
  type StreamPosition,
  Streams,
} from './streams.ts';

/** A server's state at its last inspection. */
class LastSeen {
  backlog: Backlog | undefined;
  stream: Stream | undefined;
  /** The latest RDB transfer to the server. */
  transfer: Transfer | undefined;
  id = '';
  offset = 0;
  isReplica = false;
  /** The offset at which the server's backlog began. */
  bornAt = 0;
  /** The highest offset that the server has ever reached in each stream. */
  readonly peaks = new Map<Stream, number>();
}

/**
 * Data sets are compared at one offset out of every `compareEvery`. All servers use the same
 * offsets.
 */
const compareEvery = 32;
const star = 42;
const ack = 'REPLCONF\r\n$3\r\nACK\r\n';
/** Maximum size of an ACK, including its optional arguments. */
const ackBytesMax = 120;

export class ReplicationObserver extends Observer<Member> {
  readonly streams = new Streams();
  readonly #lastSeen = new Map<Member, LastSeen>();
  readonly #data = new Map<string, { readonly word: string; readonly whose: string }>();

  lastSeenOf(member: Member): LastSeen {
    let seen = this.#lastSeen.get(member);
    if (seen === undefined) {
      seen = new LastSeen();
      this.#lastSeen.set(member, seen);
    }
    return seen;
  }

  override check(member: Member): void {
    // Include what a server did in its final event before exiting.
    const server = member.latest;
    if (server === undefined) return;
    const seen = this.lastSeenOf(member);
    const { history, isReplica } = server.replication;
    const { backlog, id } = history;
    seen.transfer = server.replication.link?.transfer ?? seen.transfer;
    this.#noteOffer(member, server);
    const isSame = backlog === seen.backlog && id === seen.id && isReplica === seen.isReplica;
    if (isSame && (backlog === undefined || backlog.end === seen.offset)) return;
    if (backlog !== undefined) {
      if (backlog !== seen.backlog) this.#begins(member, seen, server, backlog);
      else if (id !== seen.id) this.#isRenamed(member, seen, history);
      const { end } = backlog;
      if (end > seen.offset) this.#grows(member, seen, backlog, end, !isReplica);
      this.#compare(member, seen, server);
    }
    seen.backlog = backlog;
    seen.id = id;
    seen.isReplica = isReplica;
  }

  /** A replica that offers to take over names its future stream, and the first bytes of it. */
  #noteOffer(member: Member, { replication }: Server): void {
    const { offer } = replication.takeover;
    if (offer === undefined || this.streams.get(offer.newId) !== undefined) return;
    const parent = this.streams.get(offer.from.id);
    if (parent === undefined) return;
    const fork = { stream: parent, offset: offer.from.offset };
    const stream = this.streams.begin(offer.newId, member.run, fork);
    stream.append(getAck, 0, getAck.length);
    stream.promisedEnd = stream.end;
  }

  /**
   * Handles a new backlog. The server has either started a new replication history, or resumed an
   * existing history from a file or through a full sync.
   */
  #begins(member: Member, seen: LastSeen, { engine, replication }: Server, backlog: Backlog): void {
    const { history, isReplica } = replication;
    const { id, secondId, secondOffset } = history;
    const known = this.streams.get(id);
    seen.offset = backlog.start;
    if (known === undefined) {
      const before = this.streams.get(secondId);
      if (before !== undefined) seen.offset = secondOffset - 1;
      const begin = before === undefined ? backlog.start : { stream: before, offset: seen.offset };
      seen.stream = this.streams.begin(id, member.run, begin);
      // If the server had data that no recorded stream contains, replaying the stream cannot
      // reproduce its data set.
      const isEmpty = engine.keyspace.databases.every(({ size }) => size === 0);
      const isKnown = before === undefined ? isEmpty : seen.offset <= before.end;
      if (!isKnown) seen.stream.isWhole = false;
    } else {
      seen.stream = known;
      if (!isReplica && known.owner !== member.run) {
        this.report('I6', `${member.name} writes as ${id}, which is ${known.owner}`);
      }
    }
    seen.bornAt = seen.offset;
    this.#reached(seen);
  }

  /** Handles a change of replication ID, after a promotion of this server or of its primary. */
  #isRenamed(member: Member, seen: LastSeen, history: History): void {
    const { id, secondId, secondOffset } = history;
    const old = seen.stream as Stream;
    const leftAt = secondId === old.id ? secondOffset - 1 : seen.offset;
    const { backlog } = history;
    if (leftAt > seen.offset && backlog !== undefined) {
      this.#grows(member, seen, backlog, leftAt, !seen.isReplica);
    }
    const left: StreamPosition = { stream: old, offset: leftAt };
    const next = this.streams.get(id) ?? this.streams.begin(id, member.run, left);
    if (!isSamePosition(left, { stream: next, offset: leftAt })) {
      this.report('I4', `${member.name} continues as ${id} at ${leftAt}, but comes from ${old.id}`);
    }
    seen.stream = next;
    seen.offset = leftAt;
    this.#reached(seen);
  }

  /** Handles the bytes that have been added to the server's backlog, up to offset `end`. */
  #grows(member: Member, seen: LastSeen, backlog: Backlog, end: number, isPrimary: boolean): void {
    const stream = seen.stream as Stream;
    const isOwner = stream.owner === member.run && (isPrimary || !seen.isReplica);
    let at = Math.max(seen.offset, backlog.start);
    if (isOwner && at > stream.end) stream.skipTo(at);
    if (isOwner && Math.max(at, stream.promisedEnd) < stream.end) {
      this.report('I6', `${member.name} rewrites the stream after offset ${at} of ${stream.id}`);
    }
    while (at < end) {
      const { bytes, length, start } = backlog.blockAt(at);
      const isPromised = at < stream.promisedEnd;
      const until = Math.min(end, start + length, isPromised ? stream.promisedEnd : end);
      if (isOwner && !isPromised) stream.append(bytes, at - start, until - start);
      else this.#check(member, stream, at, bytes.subarray(at - start, until - start), isPrimary);
      at = until;
    }
    seen.offset = end;
    this.#reached(seen);
  }

  /** Checks that replicated bytes match what the stream's owner wrote. */
  #check(member: Member, stream: Stream, at: number, bytes: Uint8Array, isPrimary: boolean): void {
    let owner = stream;
    let end = at + bytes.length;
    while (owner.parent !== undefined && at < owner.parent.offset) {
      end = Math.min(end, owner.parent.offset);
      owner = owner.parent.stream;
    }
    const wrongAt = owner.differsAt(at, bytes, 0, end - at);
    if (wrongAt !== undefined) {
      const text = latin1(bytes, wrongAt - at, Math.min(bytes.length, wrongAt - at + 40));
      const what = `${member.name} differs from ${owner.owner} at ${wrongAt}: ${text}`;
      this.report(isPrimary ? 'I6' : 'I1', what);
    } else if (end < at + bytes.length) {
      this.#check(member, stream, end, bytes.subarray(end - at), isPrimary);
    }
  }

  #reached({ offset, peaks, stream }: LastSeen): void {
    if (stream !== undefined) peaks.set(stream, Math.max(peaks.get(stream) ?? 0, offset));
  }

  // Data sets.

  #compare(member: Member, seen: LastSeen, server: Server): void {
    const chosen = Math.imul(seen.offset, 0x9e3779b1) >>> 0;
    if (chosen % compareEvery === 0) this.compareData(member, server);
  }

  /** Checks that servers at the same stream position have the same data (I2). */
  compareData(member: Member, server: Server): void {
    const { replication } = server;
    const { backlog, stream } = this.lastSeenOf(member);
    // Skip a server that has no backlog, because it has no position. Also skip a server in the
    // middle of an event loop iteration, when its data may be ahead of its offset.
    if (backlog === undefined || backlog !== replication.history.backlog) return;
    if (stream === undefined || replication.stream.length > 0) return;
    const position = positionOf(stream, replication.history.offset);
    const key = `${position.stream.number} ${position.offset}`;
    const { lost, word } = dataOf(server.engine.keyspace);
    const other = this.#data.get(key);
    this.count('data sets compared');
    if (lost !== undefined) this.report('I2', `${member.run} does not find its key ${lost}`);
    if (other === undefined) this.#data.set(key, { word, whose: member.run });
    else if (other.word !== word) {
      const where = `${position.stream.id}:${position.offset}`;
      const what = `${member.run} has different data than ${other.whose} had at ${where}`;
      this.report('I2', `${what}: ${word}, not ${other.word}`);
    }
  }

  // Reported offsets.

  /** Checks that a replica never acknowledges an offset that it has not reached (I3). */
  sent(member: Member, bytes: Uint8Array): void {
    if (bytes.length > ackBytesMax || bytes[0] !== star) return;
    const text = latin1(bytes, 0, bytes.length);
    const at = text.indexOf(ack);
    if (at < 0) return;
    const told = Number(text.slice(at + ack.length).split('\r\n')[1]);
    const offset = member.server?.replication.history.offset ?? 0;
    if (told > offset) {
      this.report('I3', `${member.name} reports offset ${told}, but it is at ${offset}`);
    }
  }

  /** Returns how many servers have ever reached this position. */
  countAt(position: StreamPosition): number {
    let count = 0;
    for (const { peaks } of this.#lastSeen.values()) {
      const has = [...peaks].some(([stream, offset]) => leadsTo(position, { stream, offset }));
      if (has) count++;
    }
    return count;
  }
}
