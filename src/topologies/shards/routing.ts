/**
 * Decides which requests this member runs, from its shard's state.
 *
 * (1) Keys in slots that the shard does not own are hidden. They are being imported or deleted.
 * (2) A frozen slot may belong to the target already. The leader runs no command on it, and none
 *     that concerns all keys, until it knows. A follower answers stale reads as before.
 * (3) A write that names no key cannot be streamed to a target, so it aborts the moves. Search
 *     definitions reach the target in another way (definitions-copy.ts), and abort nothing.
 * (4) A removed shard would still admit a revoked password. It passes no query on
 *     (query-peers.ts), and messages only until it learns that the cluster's settings have changed.
 */

import { slotCount } from '../../common/base/crc16.ts';
import type { Args } from '../../database/engine/args.ts';
import type { ClusterHooks } from '../../database/engine/cluster-hooks.ts';
import { type Command, commandFlags } from '../../database/engine/command.ts';
import { kept } from '../../database/engine/gates/gate.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Handovers } from '../cluster/cluster-view.ts';
import type { ClusterReader } from '../cluster/commands.ts';
import type { FanOut } from '../cluster/fan-out/fan-out.ts';
import * as deferredFanOut from '../cluster/fan-out/fan-out.ts';
import { overdue, Redirects } from '../cluster/redirects.ts';
import { slotsOfRanges } from '../cluster/slot-migration/slot-ranges.ts';
import { SlotSet } from '../cluster/slot-set.ts';
import type { ClientView } from '../cluster/topology.ts';
import { uncreated } from './first-state.ts';
import { queryPeers } from './links/query-peers.ts';
import { MapView } from './map/map-view.ts';
import { isRemoved } from './map/shard-state.ts';
import { ownMember } from './members.ts';
import type { Shard } from './shard.ts';

const unverified = 'CLUSTERDOWN The cluster is down';
const outdated = 'CLUSTERDOWN This shard was removed from the cluster';
const otherDatabase = 'ERR This group has become a shard, which has only database 0';
const aboutKeys = commandFlags.write | commandFlags.readonly;

export class Routing implements ClusterReader, Handovers {
  readonly cluster: MapView;
  readonly redirects: Redirects;
  readonly scanMark: string;
  readonly linksOverLimit = 0;
  /** The slots that this shard does not own. */
  foreign: readonly number[] = [];
  isHolding = false;
  /** True once slots have been frozen for longer than clients should wait. */
  isOverdue = false;
  /** Changes whenever this member learns that slots have moved, in any shard. */
  layout = 0;
  readonly #shard: Shard;
  readonly #hooks: ClusterHooks;
  #frozen = new SlotSet();
  /** Describes the own and the frozen slots for which the keyspace hides keys. */
  #hiding = '';
  #claims = '';
  /** See (4). */
  #isOutdated = false;
  #fanOut: FanOut | undefined;

  constructor(shard: Shard) {
    const { engine, replication, runId } = shard.server;
    this.#shard = shard;
    this.scanMark = runId.slice(0, 6);
    this.cluster = new MapView(this, replication);
    this.redirects = new Redirects(this.cluster, engine, {
      readsWhenDown: false,
      publishesWhenDown: false,
      wasSuspended: false,
      viewOf: (session) => this.viewOf(session),
    });
    this.#hooks = {
      redirect: (session, command) => this.#refusalOf(session, command),
      standingRefusal: (isWrite) => {
        if (shard.admission.isClosed) return unverified;
        return this.isOverdue ? overdue : this.redirects.standingRefusal(isWrite);
      },
      slotOf: (command) => this.redirects.slotOf(command),
      isSlotOpen: () => false,
      needsSlot: (slot) => this.owns(slot) || shard.leader?.imports.has(slot) === true,
      fanOut: (ctx, query) => this.fanOut.run(ctx, query),
      shards: () => this.fanOut.shards,
      flushed() {},
      spread(isSharded, channel, message) {
        if (!isSharded) shard.outbox.add(channel, message);
      },
    };
    this.refresh();
  }

  get fanOut(): FanOut {
    const shard = this.#shard;
    this.#fanOut ??= new deferredFanOut.FanOut(shard.server, this.cluster, queryPeers(shard));
    return this.#fanOut;
  }

  viewOf(session: Session): ClientView {
    return this.#shard.server.viewOf(session);
  }

  owns(slot: number): boolean {
    return this.cluster.myself.head.slots.has(slot);
  }

  holds(slot: number): 'all' | 'overdue' | undefined {
    if (this.#shard.leader?.identity.isStarting) return 'all';
    if (!this.#frozen.has(slot)) return undefined;
    return this.isOverdue ? 'overdue' : 'all';
  }

  /** Must be called when the state or this member's role has changed. */
  refresh(): void {
    const { isVerified, raft, server, state } = this.#shard;
    const isLeader = raft.leader !== undefined;
    const frozen = slotsOfRanges((isLeader && state?.frozen?.ranges) || []);
    this.cluster.show(state, { member: ownMember(this.#shard), isLeader, isVerified });
    this.#frozen = new SlotSet();
    for (const slot of frozen) this.#frozen.add(slot);
    this.isHolding = frozen.length > 0 || this.#shard.leader?.identity.isStarting === true;
    this.isOverdue &&= this.isHolding;
    server.engine.cluster = state === undefined ? undefined : this.#hooks;
    this.#isOutdated = !!state?.map && isRemoved(state) && state.settings < state.map.settings;
    const claims = String(state?.map?.claims);
    if (claims !== this.#claims) this.layout++;
    this.#claims = claims;
    // In a large cluster, nearly all changes concern other shards.
    const hiding = JSON.stringify([state && this.cluster.myself.head.slots.ranges(), frozen]);
    if (hiding === this.#hiding) return;
    this.#hiding = hiding;
    const all = state === undefined ? [] : (state.map?.claims ?? [[0, slotCount - 1]]);
    const others = all.filter(([first]) => !this.owns(first));
    this.foreign = slotsOfRanges(others.map(([first, last]) => [first, last]));
    server.engine.keyspace.hideSlots(this.foreign.concat(frozen));
  }

  #refusalOf(session: Session, command: Command): string | undefined {
    const { flags, keySpecs, name } = command;
    const { admission, leader } = this.#shard;
    if (admission.isClosed && !admission.allows(command)) {
      return this.#shard.awaitsCreation ? `CLUSTERDOWN Not serving: ${uncreated}` : unverified;
    }
    if (this.#isOutdated && keySpecs.length === 0 && !admission.allows(command)) return outdated;
    // A script's commands pass no other gate.
    if (session.isScript && command.has('settings'))
      return leader?.changes.intercept(session, command);
    if (session.database !== 0 && (keySpecs.length > 0 || (flags & aboutKeys) !== 0)) {
      return otherDatabase;
    }
    if (keySpecs.length > 0) return this.redirects.refusalOf(session, command);
    const { transaction } = session;
    if (name !== 'exec') {
      if (transaction !== undefined || !concernsAllKeys(command)) return undefined;
      const { args } = this.#shard.server.engine.context;
      return this.#refusalForAllKeys(session, command, mayChangeKeys(command, args));
    }
    const refusal = this.redirects.refusalOf(session, command);
    const broad = transaction?.queue.commands.filter(concernsAllKeys) ?? [];
    if (refusal !== undefined || broad.length === 0) return refusal;
    const writes = broad.some(({ isWrite }) => isWrite);
    return this.#refusalForAllKeys(session, command, writes);
  }

  /** See (2) and (3). */
  #refusalForAllKeys(session: Session, command: Command, writes: boolean): string | undefined {
    const { leader, isVerified, server } = this.#shard;
    if (!isVerified) return unverified;
    if (!this.isHolding) {
      if (writes) leader?.abortMoves(`${command.name} may have changed its keys`);
      return undefined;
    }
    if (this.isOverdue || session.isScript) return overdue;
    server.engine.waits.begin(session, command, 'handover');
    return kept;
  }
}

function mayChangeKeys({ group, isWrite, name, traits }: Command, args: Args): boolean {
  if (group !== 'search') return isWrite;
  return name === 'ft._sync'
    ? args.count > 1 && args.is(1, 'purge')
    : traits.includes('drops_keys');
}

function concernsAllKeys({ flags, group, keySpecs, traits }: Command): boolean {
  if (keySpecs.length > 0 || group === 'scripting' || traits.includes('no_data')) return false;
  return (flags & aboutKeys) !== 0 || traits.includes('on_reader');
}
