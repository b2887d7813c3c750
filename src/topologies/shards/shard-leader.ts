/**
 * The work of a shard's leader. It holds nothing that the next leader needs: whatever must survive
 * is in the shard's state, and the rest is begun again.
 */

import { assert } from '../../common/base/assert.ts';
import { releaseSlots } from '../cluster/slot-migration/slot-data.ts';
import { SlotSet } from '../cluster/slot-set.ts';
import { clonedState, conversionRefusal, firstState, uncreated } from './first-state.ts';
import type { ShardGroup, ShardHost } from './host.ts';
import { Joining } from './joining.ts';
import { LinkedSlots } from './linked-slots.ts';
import { ClusterKey } from './links/cluster-key.ts';
import { Gossip } from './links/gossip.ts';
import { ShardIdentity } from './links/identity.ts';
import { Logins } from './links/logins.ts';
import { QueryLinks } from './links/query-links.ts';
import { logChanges } from './log-changes.ts';
import { reviewPlan } from './map/plan.ts';
import { countOf, problemLengthMax, type ShardMap, withMemberList } from './map/shard-map.ts';
import type { ShardState } from './map/shard-state.ts';
import { currentMembers } from './members.ts';
import { Imports } from './moves/imports.ts';
import { Moves } from './moves/moves.ts';
import { Relay } from './pubsub/relay.ts';
import { SettingsChanges } from './settings/settings-changes.ts';
import { SettingsSync } from './settings/settings-sync.ts';
import type { Shard } from './shard.ts';
import { Survey } from './survey.ts';

export class ShardLeader {
  readonly shard: Shard;
  readonly server: ShardHost;
  readonly raft: ShardGroup;
  readonly logins: Logins = new Logins(this);
  readonly gossip: Gossip = new Gossip(this);
  readonly identity: ShardIdentity;
  readonly key: ClusterKey = new ClusterKey(this);
  readonly moves: Moves = new Moves(this);
  readonly imports: Imports = new Imports(this);
  readonly joining: Joining = new Joining(this);
  readonly queries: QueryLinks = new QueryLinks(this);
  readonly relay: Relay;
  readonly settings: SettingsSync = new SettingsSync(this);
  readonly changes: SettingsChanges = new SettingsChanges(this);
  /** Why the group is not a shard yet, or does not act as one. */
  obstacle = '';
  hasEnded = false;
  /** Runs after RAFT RECOVER. */
  #survey: Survey | undefined;
  readonly #scheduled = new Set<object>();
  readonly #linked = new LinkedSlots();

  constructor(shard: Shard) {
    this.shard = shard;
    this.server = shard.server;
    this.raft = shard.raft;
    this.identity = new ShardIdentity(this);
    this.relay = new Relay(this);
  }

  /** The state and the map. Only for work that begins after the shard has joined its cluster. */
  get state(): ShardState {
    return this.shard.state as ShardState;
  }

  get map(): ShardMap {
    const { map } = this.state;
    assert(map !== undefined, 'shard: it has joined its cluster');
    return map;
  }

  get nowMs(): number {
    return this.server.engine.monotonicUs() / 1000;
  }

  /** Runs `work` as an event of its own, unless this leader has ended by then. */
  after(ms: number, work: () => void): void {
    const { clock } = this.server.platform;
    const run = (): void => {
      if (!this.hasEnded) this.raft.event(work);
    };
    if (ms <= 0) clock.soon(run);
    else clock.after(Math.ceil(ms), run);
  }

  /** Like `after`, unless the part's previous work has yet to run. */
  once(part: object, ms: number, work: () => void): void {
    if (this.#scheduled.has(part)) return;
    this.#scheduled.add(part);
    this.after(ms, () => {
      this.#scheduled.delete(part);
      work();
    });
  }

  log(level: 'notice' | 'warning', text: string): void {
    this.server.log.write(level, text);
  }

  tick(): void {
    const { committed, phase, server } = this.shard;
    if (server.engine.gates.busy !== undefined) return;
    if (phase === 'group') this.#convert();
    else if (this.state.group === (this.raft.state.clone?.from || undefined)) {
      this.shard.change(clonedState(this.state, this.raft.state));
    } else if (phase === 'joining') this.joining.tick();
    else if (committed?.map !== undefined) {
      this.identity.tick();
      this.gossip.tick();
      this.queries.tick();
      this.relay.tick();
      if (phase === 'removed' || !this.#speaksForShard()) return;
      this.settings.tick();
      // Without a member list, a new shard is not admitted.
      if (phase === 'syncing') return;
      if (phase === 'serving') this.#work();
      else this.#verify();
      this.#updateMemberList();
    }
  }

  /**
   * After RAFT RECOVER on a member that its group has removed, that group may still be serving.
   * The other shards have its member list, which this member must not replace.
   */
  #speaksForShard(): boolean {
    const { gossip, map, shard, state } = this;
    if (state.group === '') {
      const why = shard.awaitsCreation
        ? uncreated
        : 'another cluster expects its shard here; see the log';
      if (shard.awaitsCreation && why !== this.obstacle) this.log('notice', `Not serving: ${why}`);
      this.obstacle = why;
      return false;
    }
    this.obstacle = '';
    if (shard.phase !== 'recovering' || gossip.others.length === 0) return true;
    this.#survey ??= new Survey(this, state.id);
    this.#survey.advance();
    const isUnlisted = map.rosters[state.id]?.members.every(({ id }) => id !== shard.raft.state.id);
    if (!this.#survey.hasAnswer)
      this.obstacle = [this.#survey.problem, this.identity.refusal].filter(Boolean).join('. ');
    else if (isUnlisted) this.obstacle = 'the cluster lists other members, which may be serving';
    return this.obstacle === '';
  }

  #convert(): void {
    const refusal = conversionRefusal(this.shard, this.#linked);
    if (refusal === undefined) this.shard.change(firstState(this.shard, this.raft.state.group));
    else if (refusal !== this.obstacle) this.log('notice', `Not a shard yet: ${refusal}`);
    this.obstacle = refusal ?? '';
  }

  #work(): void {
    const { isController, lags } = this.settings;
    // The former controller must stay until its settings are here.
    if (isController && !lags) this.shard.publish(reviewPlan(this.map, this.state.unreachable));
    if (!this.moves.defersCleaning) this.imports.tick();
    this.moves.tick();
    this.key.tick();
  }

  /**
   * A recovered shard may have forgotten that it gave slots away, which the others know. It may
   * even have forgotten the shard that took them, so it gives such a shard time to get in touch.
   */
  #verify(): void {
    const msMin = this.server.config.integer('cluster-node-timeout');
    this.#survey ??= new Survey(this, this.state.id);
    const isHeard = this.#survey.advance() && this.nowMs - this.#survey.sinceMs >= msMin;
    if (isHeard && !this.settings.lags) this.trustState();
  }

  /** Makes a new first shard a cluster. */
  create(): void {
    assert(this.shard.awaitsCreation, 'shard: a cluster is created once');
    this.shard.change({ ...this.state, group: this.raft.state.group });
    this.obstacle = '';
    this.log('notice', `Created the cluster ${this.state.cluster}`);
    this.#updateMemberList();
  }

  /** Lets a recovered shard serve. */
  trustState(): void {
    this.shard.change({ ...this.state, group: this.raft.state.group });
    this.log('notice', 'The recovered shard serves its slots again');
  }

  #updateMemberList(): void {
    const { id, frozen } = this.state;
    const { map, shard } = this;
    const before = map.rosters[id];
    const members = currentMembers(shard, before?.members ?? []);
    // A removed shard deletes nothing, because after a forced removal it may have the only copy.
    const isEmpty =
      countOf(map.claims, id) === 0 && shard.server.engine.keyspace.databases[0].size === 0;
    const isDrained = isEmpty && frozen === undefined && shard.isVerified;
    const hasLeft = before?.hasLeft === true || (map.plan.draining.includes(id) && isDrained);
    const why = shard.isVerified
      ? this.settings.problem || this.moves.problem
      : this.#survey?.problem;
    const problem = (why ?? '').replace(/[^ -~]/g, '?').slice(0, problemLengthMax);
    const isSame = before?.members === members && before.hasLeft === hasLeft;
    if (members.length === 0 || (isSame && before.problem === problem)) return;
    shard.publish(withMemberList(map, id, { members, hasLeft, problem }));
  }

  /** May be called in the middle of a command. */
  stateChanged(before: ShardState | undefined): void {
    logChanges(this, before);
    this.relay.stateChanged(before);
    this.imports.stateChanged(before);
    this.redirectClients();
  }

  /** Deals with the clients that wait or listen on slots that may have left. */
  redirectClients(): void {
    this.once(this, 0, () => {
      const { routing, server } = this.shard;
      const { engine } = server;
      if (this.shard.state === undefined) return;
      for (const session of engine.blocking.keyCount === 0 ? [] : [...engine.sessions.values()]) {
        const refusal = routing.redirects.refusalOfWaiting(session);
        if (refusal !== undefined) engine.unblock(session, refusal);
      }
      const { claims = [] } = this.state.map ?? {};
      const overdue = (routing.isOverdue && this.state.frozen?.ranges) || [];
      const others = claims.filter(([first]) => !routing.owns(first));
      const foreign = new SlotSet();
      for (const [first, last] of [...others, ...overdue]) foreign.addRange(first, last);
      releaseSlots(engine, foreign);
      engine.waits.retry('handover');
    });
  }

  abortMoves(reason: string): void {
    this.moves.abort(reason);
    this.imports.drop(() => true);
  }

  end(): void {
    this.hasEnded = true;
    this.abortMoves('the leader has changed');
    this.joining.close();
    this.changes.close();
    this.gossip.close();
    this.identity.close();
    this.key.close();
    this.queries.close();
    this.relay.close();
    this.logins.closeAll();
  }
}
