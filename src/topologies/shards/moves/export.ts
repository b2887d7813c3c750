/**
 * Performs the source's side of one handover (handover.ts). All its requests use one connection,
 * and the import ends with it.
 *
 *   IMPORT ──▶ DATA: the snapshot, then the changes ──▶ freeze: commit `frozen`, send the rest
 *          ──▶ TAKE: the target commits its claims ──▶ its map releases the slots here
 *
 * (1) The slots are frozen only when the target has committed nearly everything.
 * (2) The copy keeps the group from taking a snapshot, without which all writes would stop. It
 *     gives way if the target stalls.
 */

import { assert } from '../../../common/base/assert.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { pieceBytes, SendWindow } from '../../../common/link/send-window.ts';
import { slicedThreads } from '../../../database/persistence/sliced-threads.ts';
import { SlotCopy } from '../../cluster/slot-migration/slot-copy.ts';
import {
  isInRanges,
  rangesOfSlots,
  type SlotRanges,
  slotRangesText,
} from '../../cluster/slot-migration/slot-ranges.ts';
import { codeOf, problemOf, ShardLink } from '../links/shard-link.ts';
import { givesAll, type ShardId } from '../map/shard-map.ts';
import type { ShardState } from '../map/shard-state.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { DefinitionsCopy } from './definitions-copy.ts';
import { HandoverSource, type SourceEvent } from './handover.ts';
import { notItsTurn } from './imports.ts';

const changedBytesMax = 256 * 1024 * 1024;
/** See (1). Under heavy writes the remainder stays larger, so each round allows this much more. */
const remainderBytes = 32 * 1024;
/** A round that takes a multiple of this time counts as several. */
const roundMs = 25;
/** A target may pause writes for a long time, for example to take a snapshot. */
const replyMsMax = 60_000;
/** A change of `cluster-move-rate` takes effect within this time. */
const throttleMsMax = 100;
const askPeriodMs = 100;

/** Returns the slots that suit a link. It is asked again once the link's round trip is known. */
type ChooseSlots = (roundTripMs: number) => readonly number[];

interface Batch {
  readonly slots: readonly number[];
  readonly ranges: SlotRanges;
  readonly handover: HandoverSource;
  readonly copy: SlotCopy;
}

export class Export {
  readonly target: ShardId;
  readonly window: SendWindow;
  /** At the end, `Moves` closes it or passes it to the next batch. */
  readonly link: ShardLink;
  sentBytes = 0;
  /** True if the target has had no memory for a piece. */
  isTooLarge = false;
  /** True if the plan no longer wants this move. */
  isCancelled = false;
  readonly #leader: ShardLeader;
  readonly #choose: ChooseSlots;
  #batch: Batch;
  readonly #definitions = new DefinitionsCopy();
  /** A piece of the snapshot must be released once it is sent. */
  readonly #queue: { readonly bytes: Uint8Array; readonly isOfSnapshot: boolean }[] = [];
  #pieces = 0;
  #rounds = 0;
  /** When the latest piece was sent, and by how much the move was then ahead of its rate. */
  #sentMs = 0;
  #aheadBytes = 0;
  #frozenMs = 0;

  /** Continues with the connection and the window of `previous`, which has the same target. */
  constructor(leader: ShardLeader, target: ShardId, choose: ChooseSlots, previous?: Export) {
    this.window = previous?.window ?? new SendWindow(leader.server.platform.clock);
    this.#leader = leader;
    this.target = target;
    this.#choose = choose;
    this.link = previous?.link ?? new ShardLink(leader, { peer: target, replyMsMax });
    this.#batch = this.#newBatch();
    this.#ask();
  }

  get slots(): readonly number[] {
    return this.#batch.slots;
  }

  get ranges(): SlotRanges {
    return this.#batch.ranges;
  }

  get heldBytes(): number {
    return this.#queue.reduce(
      (sum, { bytes }) => sum + bytes.length,
      this.#batch.copy.changedBytes,
    );
  }

  #newBatch(): Batch {
    const leader = this.#leader;
    const slots = this.#choose(this.link.roundTripMs);
    const ranges = rangesOfSlots(slots);
    const handover = new HandoverSource({ target: this.target, ranges }, 'asking');
    const copy = new SlotCopy(leader.server, slots, {
      snapshotStarted() {},
      piece: (bytes) => {
        this.#queue.push({ bytes, isOfSnapshot: true });
        this.#advance();
      },
      copied: () => {
        this.#step({ is: 'copied' });
        leader.after(0, () => this.#advance());
      },
      lost: (reason) => this.end(reason),
    });
    return { slots, ranges, handover, copy };
  }

  #ask(): void {
    const leader = this.#leader;
    if (this.phase !== 'asking') return;
    const words = (): string[] => {
      assert(this.phase === 'asking', 'export: its slots are fixed once it has begun');
      this.#batch = this.#newBatch();
      return ['SHARDLINK', 'IMPORT', slotRangesText(this.#batch.ranges), leader.gossip.mapText];
    };
    this.link.ask(words, (reply) => {
      if (reply.is === 'error' && reply.text === notItsTurn)
        leader.after(askPeriodMs, () => this.#ask());
      else if (reply.is !== 'simple') this.end(problemOf(reply));
      else {
        this.window.limitBytes = Number(reply.text.split(' ')[1]) || 0;
        this.window.open(this.link.roundTripMs);
        this.#step({ is: 'accepted', hasKeys: this.#hasKeys });
      }
    });
  }

  get pausedMs(): number {
    return Math.round(this.#leader.nowMs - this.#frozenMs);
  }

  get phase(): HandoverSource['phase'] {
    return this.#batch.handover.phase;
  }

  get #hasKeys(): boolean {
    const [database] = this.#leader.server.engine.keyspace.databases;
    return this.slots.some((slot) => database.sizeOfSlot(slot) > 0);
  }

  #step(event: SourceEvent): void {
    const effect = this.#batch.handover.step(this.#leader.state, event);
    if (effect?.do === 'copy') this.#start();
    else if (effect?.do === 'freeze') this.#freeze(effect.state);
    else if (effect?.do === 'take') this.#take();
    else if (effect?.do === 'end') {
      this.#batch.copy.close();
      this.#leader.moves.ended(this, effect.problem);
    }
  }

  #start(): void {
    const { gates } = this.#leader.server.engine;
    // The changes of a slow script reach only the streams that existed when it began.
    if (gates.busy !== undefined) this.end('a script is running');
    else if (this.phase === 'copying')
      this.#batch.copy.start(slicedThreads(this.#leader.server.platform));
    else this.#batch.copy.collectChanges();
    this.#advance();
  }

  tick(): void {
    const { map } = this.#leader;
    const isFrozen = this.phase === 'frozen' || this.phase === 'taking';
    const isWanted =
      !map.plan.isPaused && givesAll(map.plan.goals, this.#batch.ranges, this.target);
    this.link.followLeader();
    if (this.#batch.copy.changedBytes > changedBytesMax) this.end('its keys change too quickly');
    else if (this.#delaysSnapshot) this.end('the target does not answer');
    else if (isFrozen && this.pausedMs > this.#timeoutMs) this.end('timed out');
    else if (isFrozen || isWanted) this.#advance();
    else {
      this.isCancelled = true;
      this.end('the plan has changed');
    }
  }

  get #timeoutMs(): number {
    return this.#leader.raft.transport.timeoutMs + 4 * this.window.roundTripMs;
  }

  /** See (2). */
  get #delaysSnapshot(): boolean {
    const { snapshots } = this.#leader.raft;
    if (this.phase !== 'copying' || this.window.hasRoom) return false;
    const isStalled = this.#leader.nowMs - this.#sentMs > this.#timeoutMs;
    return isStalled && (snapshots.isWanted || snapshots.backlogBytes >= snapshots.thresholdBytes);
  }

  #advance(): void {
    if (this.phase === 'catching-up' && this.#queue.length === 0 && this.window.isEmpty) {
      this.#catchUp();
    }
    while (this.phase !== 'ended' && this.#queue.length > 0 && this.window.hasRoom) {
      if (this.#queue[0].isOfSnapshot && this.#isThrottled()) return;
      this.#sendPiece();
    }
  }

  get #bytesPerMs(): number {
    return this.#leader.server.config.integer('cluster-move-rate') / 1000;
  }

  /** The time until `cluster-move-rate` allows the next piece of the snapshot. */
  get #waitMs(): number {
    if (this.#bytesPerMs === 0) return 0;
    return Math.max(0, this.#sentMs + this.#aheadBytes / this.#bytesPerMs - this.#leader.nowMs);
  }

  #isThrottled(): boolean {
    const waitMs = Math.min(this.#waitMs, throttleMsMax);
    if (waitMs < 1) return false;
    this.#leader.once(this, waitMs, () => this.#advance());
    return true;
  }

  #sendPiece(): void {
    const [{ bytes, isOfSnapshot }] = this.#queue.splice(0, 1);
    this.#aheadBytes = this.#waitMs * this.#bytesPerMs + bytes.length;
    this.#sentMs = this.#leader.nowMs;
    this.sentBytes += bytes.length;
    this.window.sent(bytes.length);
    this.link.ask(['SHARDLINK', 'DATA', this.#pieces++, bytes], (reply) => {
      this.window.acknowledged();
      this.isTooLarge ||= codeOf(reply) === 'OOM';
      if (reply.is === 'simple') this.#advance();
      else this.end(problemOf(reply));
    });
    if (isOfSnapshot) this.#batch.copy.release(1);
  }

  /** Called when the target has committed all that it was sent. */
  #catchUp(): void {
    const { raft, server } = this.#leader;
    const { gates, keyspace, pause } = server.engine;
    // A slow script or MIGRATE would change keys after the freeze.
    if (gates.busy !== undefined || gates.isOn('moving') || raft.leaderRole.transfer.isRunning)
      return;
    // The target would accept the writes that CLIENT PAUSE holds back here.
    if (pause.isActiveFor('client', keyspace.nowMs)) return;
    // The last piece counts toward the rate too, or small batches would not be throttled.
    if (this.#rounds === 0 && this.#isThrottled()) return;
    const copied = (why?: string): void => (why ? this.end(why) : this.#advance());
    if (!this.#definitions.isCurrent(this.#leader, this.target, copied)) return;
    const changes = this.#batch.copy.takeChanges();
    for (let at = 0; at < changes.length; at += pieceBytes) {
      this.#queue.push({ bytes: changes.subarray(at, at + pieceBytes), isOfSnapshot: false });
    }
    this.#rounds += Math.max(1, this.window.roundTripMs / roundMs);
    // The remainder must fit in the window, or TAKE could overtake it.
    if (changes.length > Math.min(this.#rounds * remainderBytes, this.window.bytes)) return;
    this.#step({ is: 'caughtUp' });
  }

  #freeze(state: ShardState): void {
    const { nowMs, server, shard } = this.#leader;
    const { tracking, watched } = server.engine;
    this.#frozenMs = nowMs;
    this.#batch.copy.close();
    // The target could not tell these clients when it changes a key that they cache or watch.
    if (tracking.isOn) tracking.emptied();
    watched.giveUp((key) => isInRanges(this.#batch.ranges, keySlot(key, 0, key.length)));
    shard.change(state, () => this.#step({ is: 'freezeCommitted' }));
  }

  #take(): void {
    const { gossip } = this.#leader;
    gossip.fetchMap(this.link, ['SHARDLINK', 'TAKE', this.#pieces, gossip.mapText], (problem) => {
      this.#step(problem === undefined ? { is: 'answered' } : { is: 'failed', problem });
    });
  }

  end(problem: string): void {
    this.#step({ is: 'failed', problem });
  }
}
