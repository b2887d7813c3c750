/**
 * REPLICAOF in Raft mode: the whole group replicates from an ordinary server, the source.
 *
 *   source ──PSYNC──▶ the leader's link ──▶ commands run on the leader ──▶ the Raft log
 *
 * The source's writes are logged like those of a client, so followers, snapshots, ordinary replicas
 * and backups need no special case. Only the leader has a link.
 *
 * (1) Every entry with changes from the source also holds the position after them.
 * (2) INFO reports, and the source is told, only a state that is committed.
 * (3) The group does not take over with a partial data set.
 * (4) Every member reports the replica role, because tools promote only a server that does. The
 *     source's Sentinels must neither promote the group nor send clients to it.
 */

import { asciiLower } from '../../../common/base/ascii.ts';
import { assert } from '../../../common/base/assert.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { InfoField } from '../../../database/engine/info/info.ts';
import type { GroupSource } from '../../replication/group-source.ts';
import type { Applier } from '../applier.ts';
import type { Router } from '../clients/router.ts';
import type { Leader } from '../leadership/leader.ts';
import type { LocalMember } from '../local-member.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import { SourceLink } from './source-link.ts';
import type { SourceState } from './source-state.ts';

const unblocked =
  'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)';

interface LoggedState {
  readonly index: number;
  readonly state: SourceState | undefined;
}

export interface ImportHost extends LocalMember {
  readonly applier: Pick<Applier, 'state'>;
  readonly router: Pick<Router, 'hasLeader'>;
  readonly settings: Pick<SharedSettings, 'changed' | 'own'>;
  readonly leader: Leader | undefined;
}

export class Import implements GroupSource {
  /** The state that belongs to this member's data set. Undefined if there is no source. */
  state: SourceState | undefined;
  committed: SourceState | undefined;
  readonly #raft: ImportHost;
  /** The states that this member has logged as the leader, until they are committed. */
  #logged: LoggedState[] = [];
  #link: SourceLink | undefined;

  constructor(raft: ImportHost) {
    this.#raft = raft;
    raft.host.replication.groupSource = this;
    raft.settings.own('source', this);
  }

  get isFollowed(): boolean {
    return this.state !== undefined;
  }

  get isPartial(): boolean {
    return this.state?.isPartial === true;
  }

  // Commands, which run on the leader.

  follow(host: string, port: number): boolean {
    const { engine } = this.#raft.host;
    const { isPartial, state } = this;
    const isSame = state?.port === port && asciiLower(state.host) === asciiLower(host);
    if (isSame && state.failure === undefined) return false;
    // A partial resync would only deliver the command that stopped replication again.
    const position = this.#link?.isStopped === true ? undefined : state?.position;
    this.#dropLink();
    this.change({ host, port, position, isPartial, isUp: false });
    // A blocked pop would consume what the source pushes.
    for (const session of [...engine.sessions.values()]) {
      if (session.blocked?.command.command.isWrite === true) engine.unblock(session, unblocked);
    }
    return true;
  }

  stop(): void {
    this.#dropLink();
    this.change(undefined);
  }

  /** Changes the state in the entry of the current turn; see (1). */
  change(state: SourceState | undefined): void {
    assert(this.#raft.leader !== undefined, 'import: only the leader changes the state');
    if (JSON.stringify(state) === this.text) return;
    this.#use(state);
    this.#raft.settings.changed('source');
  }

  // The shared setting.

  get text(): string | undefined {
    return this.state && JSON.stringify(this.state);
  }

  /** Called with the setting of a snapshot or an applied entry, or of an entry being appended. */
  recorded(text: string | undefined): void {
    const { leader, log } = this.#raft;
    if (leader !== undefined) {
      this.#logged.push({ index: log.lastIndex + 1, state: this.state });
      return;
    }
    this.restore(text);
    this.committed = this.state;
    this.#logged = [];
  }

  /** Undoes a change that is in no entry. */
  restore(text: string | undefined): void {
    this.#use(text === undefined ? undefined : JSON.parse(text));
  }

  #use(state: SourceState | undefined): void {
    const { isFollowed, isPartial } = this;
    this.state = state;
    if (isFollowed === this.isFollowed && isPartial === this.isPartial) return;
    this.#raft.host.replication.groupSourceChanged();
  }

  // The link.

  /** Called after every Raft event. */
  advance(): void {
    const { applier, consensus, leader } = this.#raft;
    if (applier.state !== 'ready') this.#logged.length = 0;
    while (this.#logged.length > 0 && this.#logged[0].index <= consensus.commitIndex) {
      this.committed = this.#logged.shift()?.state;
    }
    if (this.#link?.leader !== leader) this.#dropLink();
    if (this.state === undefined || leader?.isServing !== true) return;
    this.#link ??= new SourceLink(this.#raft, this, leader);
    this.#link.advance();
  }

  #dropLink(): void {
    this.#link?.drop();
    this.#link = undefined;
  }

  // The reported role; see (2) and (4).

  get #isUp(): boolean {
    return (
      this.committed?.isUp === true && this.state?.isUp === true && this.#raft.router.hasLeader
    );
  }

  /** Replies to ROLE and returns true if the group has a source. */
  replyRole(reply: ReplyWriter): boolean {
    if (this.committed === undefined) return false;
    const { host, isPartial, port, position } = this.committed;
    const waiting = isPartial ? 'sync' : 'connect';
    reply.array(5);
    reply.bulkText('slave');
    reply.bulkText(host);
    reply.integer(port);
    reply.bulkText(this.#isUp ? 'connected' : waiting);
    reply.integer(this.#isUp ? (position?.offset ?? 0) : -1);
    return true;
  }

  get infoFields(): InfoField[] | undefined {
    const { committed } = this;
    if (committed === undefined) return undefined;
    const { host, isPartial, port, position, failure } = committed;
    const fields: InfoField[] = [
      ['master_host', host],
      ['master_port', port],
      ['master_link_status', this.#isUp ? 'up' : 'down'],
      ['master_sync_in_progress', isPartial ? 1 : 0],
      ['slave_repl_offset', position?.offset ?? 0],
      ['slave_priority', 0],
      ['slave_read_only', 1],
      ['replica_announced', 0],
    ];
    if (failure !== undefined) fields.push(['master_link_setback', failure]);
    return fields;
  }
}
