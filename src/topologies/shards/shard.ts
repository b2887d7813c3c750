/**
 * This member's group as a shard of a cluster; see docs/internals/shards.md. The class keeps the
 * shard's state in step with the log, and has a `ShardLeader` while this member leads.
 *
 * (1) Only the leader changes the state, and a change takes effect there at once, like a write.
 * (2) Other shards hear only of committed state. Requests carry `committed`, and replies pass the
 *     commit barrier.
 */

import { assert } from '../../common/base/assert.ts';
import type { Session } from '../../database/engine/session.ts';
import { type Sharding, shardSetting } from '../raft/host.ts';
import type { SettingOwner } from '../raft/settings/shared-settings.ts';
import type { SettingChange } from '../raft/storage/record.ts';
import { Admission } from './admission.ts';
import { ShardBackup } from './backup.ts';
import { firstState, foundingRefusal } from './first-state.ts';
import type { ShardGroup, ShardHost } from './host.ts';
import { rotationOf } from './links/cluster-key.ts';
import type { ShardMap } from './map/shard-map.ts';
import { phaseOf, type ShardPhase, type ShardState, withMap } from './map/shard-state.ts';
import { ownEndpoints } from './members.ts';
import { Outbox } from './pubsub/outbox.ts';
import { Routing } from './routing.ts';
import { ShardLeader } from './shard-leader.ts';

export class Shard implements Sharding, SettingOwner {
  readonly server: ShardHost;
  readonly raft: ShardGroup;
  readonly hasStartedEmpty: boolean;
  readonly routing: Routing;
  readonly outbox: Outbox;
  readonly admission = new Admission(this);
  readonly backup = new ShardBackup(this);
  /** The state that belongs to this member's data set. Undefined until the group is a shard. */
  state: ShardState | undefined;
  text: string | undefined;
  /** The slots that this member has given away in all its terms as the leader. */
  readonly moveTotals = { slots: 0, bytes: 0, failures: 0 };
  /** On the leader, the latest state that is committed. */
  committed: ShardState | undefined;
  /** Set while this member leads. */
  leader: ShardLeader | undefined;
  #hasHadMap = false;

  constructor(server: ShardHost, raft: ShardGroup) {
    this.server = server;
    this.raft = raft;
    this.hasStartedEmpty = raft.state.group === '';
    this.routing = new Routing(this);
    this.outbox = new Outbox(this);
    server.engine.gates.set('sharedSetting', true);
    raft.settings.own(shardSetting, this);
  }

  /** False in a new first shard, and after RAFT RECOVER until it has heard from all others. */
  get isVerified(): boolean {
    return this.state === undefined || this.state.group === this.raft.state.group;
  }

  /** True in a new first shard until SHARD CREATE, or until another new shard asks to join. */
  get awaitsCreation(): boolean {
    return this.state?.group === '' && this.state.expectedBy === undefined;
  }

  get phase(): ShardPhase {
    return phaseOf(this.state, this.isVerified);
  }

  // Changes, on the leader.

  /** Changes the state in this turn's entry. `committed` is called only on this leader. */
  change(state: ShardState, committed?: () => void): void {
    const { isLeading, leader: raftLeader, settings } = this.raft;
    assert(raftLeader !== undefined && isLeading, 'shard: only the leader changes the state');
    const text = JSON.stringify(state);
    if (text === this.text && committed === undefined) return;
    const before = this.state;
    assert(state.id === (before ?? state).id, 'shard: its ID never changes');
    assert(state.settings >= (before?.settings ?? 0), 'shard: its settings never go back');
    this.#use(state, text);
    this.backup.changed(before);
    settings.changed(shardSetting);
    raftLeader.afterCommit(() => {
      if (raftLeader.hasEnded) return;
      this.committed = state;
      if (committed !== undefined) this.leader?.after(0, committed);
    });
  }

  /** Takes over what another shard has committed. */
  merge(map: ShardMap): void {
    this.change(withMap(this.state as ShardState, map));
  }

  /** Changes the parts of the map that this shard writes, and then tells the other shards. */
  publish(map: ShardMap): void {
    const state = this.state as ShardState;
    if (map === state.map) return;
    this.change(withMap(state, map), () => this.leader?.gossip.announce());
  }

  // The shared setting.

  recorded(text: string | undefined): void {
    this.restore(text);
  }

  restore(text: string | undefined): void {
    if (text === this.text) return;
    this.#use(text === undefined ? undefined : (JSON.parse(text) as ShardState), text);
  }

  #use(state: ShardState | undefined, text: string | undefined): void {
    const before = this.state;
    this.state = state;
    this.text = text;
    if (state?.map !== undefined && !this.#hasHadMap) this.#explainJoin(state, before);
    this.admission.review();
    this.routing.refresh();
    this.leader?.stateChanged(before);
  }

  /** Logs once that `cluster-join` joins nothing, unless it has just done so. */
  #explainJoin({ cluster }: ShardState, before: ShardState | undefined): void {
    this.#hasHadMap = true;
    if (this.kind !== 'joining' || (this.hasStartedEmpty && before !== undefined)) return;
    this.server.log.write(
      'notice',
      `This group is in cluster ${cluster}, so cluster-join only finds its shards if they ` +
        'have moved. To join another cluster, start all members with empty directories',
    );
  }

  // Called by Raft mode.

  get kind(): 'first' | 'joining' {
    return this.server.config.text('cluster-join') === '' ? 'first' : 'joining';
  }

  get announced(): string {
    return JSON.stringify(ownEndpoints(this.server));
  }

  found(group: string): SettingChange | string {
    const foundedMs = this.server.engine.keyspace.nowMs;
    // A first shard that has lost its directories looks like a new one, so it must not serve yet.
    // A restore that the operator has ordered is meant to begin a cluster.
    const { config } = this.server;
    const isOrdered = config.text('restore-from') !== '' && !config.bool('restore-if-empty');
    const state = firstState(this, this.kind === 'first' && !isOrdered ? '' : group);
    return foundingRefusal(this) ?? [shardSetting, JSON.stringify({ ...state, foundedMs })];
  }

  leaderChanged(): void {
    const { leader } = this;
    this.leader = undefined;
    leader?.end();
    this.committed = this.state;
    if (this.raft.leader !== undefined) this.leader = new ShardLeader(this);
    this.admission.review();
    this.routing.refresh();
  }

  get isRekeying(): boolean {
    if (this.state?.map === undefined) return false;
    const { groupKey, isRetiring, next } = rotationOf(this.state);
    return isRetiring || next.length > 0 || groupKey < (this.raft.state.keyGeneration ?? '');
  }

  get clearTextLinks(): number {
    return this.leader?.logins.clearTextCount ?? 0;
  }

  get hasTakenEdits(): boolean {
    return this.state?.edited?.includes(this.server.runId) === true;
  }

  sessionClosed(session: Session): void {
    this.leader?.logins.sessionClosed(session);
    if (this.leader?.imports.count) this.leader.imports.drop((one) => one.session === session);
  }

  tick(): void {
    this.admission.review();
    if (this.raft.isLeading && !this.raft.leaderRole.transfer.isRunning) this.leader?.tick();
  }
}
