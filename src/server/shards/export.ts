/**
 * The source's side of one move. All its requests use one connection, and the import ends with it.
 *
 *   IMPORT ──▶ DATA: the snapshot, then the changes ──▶ freeze: commit `frozen`, send the rest
 *          ──▶ TAKE: the target commits its claims ──▶ its map releases the slots here
 *
 * (1) TAKE is sent only once `frozen` is committed. Every later leader then knows that the slots
 *     may be gone, and all that was copied is committed.
 * (2) The slots are frozen only when the target has committed nearly everything.
 * (3) The copy keeps the group from taking a snapshot, without which all writes would stop. It
 *     gives way if the target stalls.
 */
import { keySlot } from '../../base/crc16.ts';
import { givesAll, type ShardId } from '../../cluster/shards/shard-map.ts';
import {
  isInRanges,
  rangesOfSlots,
  type SlotRanges,
  slotRangesText,
} from '../../cluster/slot-migration/slot-ranges.ts';
import { slicedThreads } from '../../persistence/sliced-threads.ts';
import { SlotCopy } from '../cluster/slot-migration/slot-copy.ts';
import { DefinitionsCopy } from './definitions-copy.ts';
import type { Duties } from './duties.ts';
import { notItsTurn } from './imports.ts';
import { problemOf, ShardLink } from './shard-link.ts';

const pieceBytes = 256 * 1024;
/** This keeps the target's input below the smallest `client-query-buffer-limit`. */
const unansweredMax = 3;
const changedBytesMax = 256 * 1024 * 1024;
/** See (2). Under heavy writes the remainder stays larger, so each round allows this much more. */
const remainderBytes = 32 * 1024;
/** A target may pause writes for a long time, for example to take a snapshot. */
const replyMsMax = 60_000;
/** A change of `cluster-move-rate` takes effect within this time. */
const throttleMsMax = 100;
const askPeriodMs = 100;
export const planChanged = 'the plan has changed';

export class Export {
  readonly target: ShardId;
  readonly slots: readonly number[];
  readonly ranges: SlotRanges;
  phase: 'asking' | 'copying' | 'catching-up' | 'frozen' | 'taking' | 'ended' = 'asking';
  sentBytes = 0;
  readonly #duties: Duties;
  readonly #link: ShardLink;
  readonly #copy: SlotCopy;
  readonly #definitions: DefinitionsCopy;
  /** A piece of the snapshot must be released once it is sent. */
  readonly #queue: { readonly bytes: Uint8Array; readonly isOfSnapshot: boolean }[] = [];
  #pieces = 0;
  #unanswered = 0;
  #rounds = 0;
  /** When the latest piece was sent, and by how much the move was then ahead of its rate. */
  #sentMs = 0;
  #aheadBytes = 0;
  #isScheduled = false;
  #frozenMs = 0;

  constructor(duties: Duties, target: ShardId, slots: readonly number[]) {
    this.#duties = duties;
    this.target = target;
    this.slots = slots;
    this.ranges = rangesOfSlots(slots);
    this.#link = new ShardLink(duties, { peer: target, replyMsMax });
    this.#definitions = new DefinitionsCopy(duties, target);
    this.#copy = new SlotCopy(duties.shard.server, slots, {
      snapshotStarted() {},
      piece: (bytes) => {
        this.#queue.push({ bytes, isOfSnapshot: true });
        this.#advance();
      },
      copied: () => {
        this.phase = 'catching-up';
        duties.after(0, () => this.#advance());
      },
      lost: (reason) => this.end(reason),
    });
    this.#ask();
  }

  #ask(): void {
    const duties = this.#duties;
    if (this.phase !== 'asking') return;
    const words = ['SHARDLINK', 'IMPORT', slotRangesText(this.ranges), duties.gossip.mapText];
    this.#link.ask(words, (reply) => {
      if (reply.is === 'error' && reply.text === notItsTurn)
        duties.after(askPeriodMs, () => this.#ask());
      else if (reply.is !== 'simple') this.end(problemOf(reply));
      else if (this.phase === 'asking') this.#start();
    });
  }

  get pausedMs(): number {
    return Math.round(this.#duties.nowMs - this.#frozenMs);
  }

  #start(): void {
    const { gates, keyspace } = this.#duties.shard.server.engine;
    const hasKeys = this.slots.some((slot) => keyspace.databases[0].sizeOfSlot(slot) > 0);
    this.phase = hasKeys ? 'copying' : 'catching-up';
    // The changes of a slow script reach only the streams that existed when it began.
    if (gates.busy !== undefined) this.end('a script is running');
    else if (hasKeys) this.#copy.start(slicedThreads(this.#duties.shard.server.platform));
    else this.#copy.collectChanges();
    this.#advance();
  }

  tick(): void {
    const { map, shard } = this.#duties;
    const isFrozen = this.phase === 'frozen' || this.phase === 'taking';
    this.#link.followRoster();
    if (this.#copy.changedBytes > changedBytesMax) this.end('its keys change too quickly');
    else if (this.#delaysSnapshot) this.end('the target does not answer');
    else if (isFrozen && this.pausedMs > shard.raft.transport.timeoutMs) this.end('timed out');
    else if (
      !isFrozen &&
      (map.plan.isPaused || !givesAll(map.plan.goals, this.ranges, this.target))
    )
      this.end(planChanged);
    else this.#advance();
  }

  /** See (3). */
  get #delaysSnapshot(): boolean {
    const { transport, snapshots } = this.#duties.shard.raft;
    if (this.phase !== 'copying' || this.#unanswered < unansweredMax) return false;
    const isStalled = this.#duties.nowMs - this.#sentMs > transport.timeoutMs;
    return isStalled && (snapshots.isWanted || snapshots.backlogBytes >= snapshots.thresholdBytes);
  }

  #advance(): void {
    if (this.phase === 'catching-up' && this.#queue.length + this.#unanswered === 0) {
      this.#catchUp();
    }
    while (this.phase !== 'ended' && this.#queue.length > 0 && this.#unanswered < unansweredMax) {
      if (this.#queue[0].isOfSnapshot && this.#isThrottled()) return;
      this.#sendPiece();
    }
  }

  get #bytesPerMs(): number {
    return this.#duties.shard.server.config.integer('cluster-move-rate') / 1000;
  }

  /** The time until `cluster-move-rate` allows the next piece of the snapshot. */
  get #waitMs(): number {
    if (this.#bytesPerMs === 0) return 0;
    return Math.max(0, this.#sentMs + this.#aheadBytes / this.#bytesPerMs - this.#duties.nowMs);
  }

  #isThrottled(): boolean {
    const waitMs = Math.min(this.#waitMs, throttleMsMax);
    if (waitMs < 1) return false;
    if (this.#isScheduled) return true;
    this.#isScheduled = true;
    this.#duties.after(waitMs, () => {
      this.#isScheduled = false;
      this.#advance();
    });
    return true;
  }

  #sendPiece(): void {
    const [{ bytes, isOfSnapshot }] = this.#queue.splice(0, 1);
    this.#aheadBytes = this.#waitMs * this.#bytesPerMs + bytes.length;
    this.#sentMs = this.#duties.nowMs;
    this.sentBytes += bytes.length;
    this.#unanswered++;
    this.#link.ask(['SHARDLINK', 'DATA', this.#pieces++, bytes], (reply) => {
      this.#unanswered--;
      if (reply.is === 'simple') this.#advance();
      else this.end(problemOf(reply));
    });
    if (isOfSnapshot) this.#copy.release(1);
  }

  /** Called when the target has committed all that it was sent. */
  #catchUp(): void {
    const { nowMs, shard } = this.#duties;
    const { gates, keyspace, pause, tracking, watched } = shard.server.engine;
    // A slow script or MIGRATE would change keys after the freeze.
    if (
      gates.busy !== undefined ||
      gates.isOn('moving') ||
      shard.raft.leaderRole.transfer.isRunning
    )
      return;
    // The target would accept the writes that CLIENT PAUSE holds back here.
    if (pause.holdsFor('client', keyspace.nowMs)) return;
    // The last piece counts toward the rate too, or small batches would not be throttled.
    if (this.#rounds === 0 && this.#isThrottled()) return;
    if (!this.#definitions.isCurrent((why) => (why ? this.end(why) : this.#advance()))) return;
    const changes = this.#copy.takeChanges();
    for (let at = 0; at < changes.length; at += pieceBytes) {
      this.#queue.push({ bytes: changes.subarray(at, at + pieceBytes), isOfSnapshot: false });
    }
    if (changes.length > Math.min(++this.#rounds * remainderBytes, unansweredMax * pieceBytes))
      return;
    const { map, state } = this.#duties;
    if (!givesAll(map.claims, this.ranges, state.id)) {
      this.end('the slots have another owner');
      return;
    }
    const frozen = { target: this.target, ranges: this.ranges };
    this.phase = 'frozen';
    this.#frozenMs = nowMs;
    this.#copy.close();
    // The target could not tell these clients when it changes a key that they cache or watch.
    if (tracking.isOn) tracking.emptied();
    watched.giveUp((key) => isInRanges(this.ranges, keySlot(key, 0, key.length)));
    shard.change({ ...state, frozen }, () => this.#handOver());
  }

  /** See (1). */
  #handOver(): void {
    const duties = this.#duties;
    const { gossip } = duties;
    if (this.phase !== 'frozen') return;
    this.phase = 'taking';
    gossip.fetchMap(this.#link, ['SHARDLINK', 'TAKE', this.#pieces, gossip.mapText], (problem) => {
      this.end(problem ?? (duties.state.frozen && 'the target did not take the slots'));
    });
  }

  end(problem: string | undefined): void {
    if (this.phase === 'ended') return;
    this.phase = 'ended';
    this.#copy.close();
    this.#link.close();
    this.#duties.moves.ended(this, problem);
  }
}
