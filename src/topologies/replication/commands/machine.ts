/** The server operations behind the replication commands, such as REPLICAOF, PSYNC and WAIT. */
import { asciiLower } from '../../../common/base/ascii.ts';
import { isSentinel } from '../../../database/engine/clients/sentinel-client.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { GroupSource } from '../group-source.ts';
import { isSameId } from '../history.ts';
import type { ReplicationHost } from '../host.ts';
import type { FailoverPlan } from '../primary/failover.ts';
import type { Preferences } from '../primary/preferences.ts';
import type { Takeover } from '../replica/takeover.ts';
import type { Replication } from '../replication.ts';
import type { RollbackState } from '../restart/rollback.ts';
import type { DiskRequirement, ReplicationMachine, RoleReply } from './commands.ts';

export class ServerReplication implements ReplicationMachine {
  readonly #server: () => ReplicationHost;

  constructor(server: () => ReplicationHost) {
    this.#server = server;
  }

  get isReplica(): boolean {
    return this.#replication.isReplica;
  }

  get isRaftMember(): boolean {
    return this.#replication.isRaftMember;
  }

  get groupSource(): GroupSource | undefined {
    return this.#replication.groupSource;
  }

  get isCluster(): boolean {
    return this.#server().config.bool('cluster-enabled');
  }

  get nodeId(): string | undefined {
    return this.#server().cluster?.cluster.myself.id;
  }

  get #replication(): Replication {
    return this.#server().replication;
  }

  role(): RoleReply {
    const { link, offset, replicas } = this.#replication;
    if (link !== undefined) {
      const { host, port, reportedState } = link;
      const isConnected = link.state === 'connected';
      return { is: 'replica', host, port, state: reportedState, offset: isConnected ? offset : -1 };
    }
    const online = [...replicas.all()].filter(({ isOnline }) => isOnline);
    return {
      is: 'primary',
      offset,
      replicas: online.map(({ ackOffset, host, port }) => ({
        address: host,
        port,
        offset: ackOffset,
      })),
    };
  }

  replicateFrom(session: Session, host: string, port: number): boolean {
    const { engine, log } = this.#server();
    const replication = this.#replication;
    const { link } = replication;
    const isSame = link?.port === port && asciiLower(link.host) === asciiLower(host);
    const acceptsRollback = link?.rollback.state !== undefined && !isSentinel(session);
    if (isSame && link.syncFailures.reason === undefined && !acceptsRollback) {
      log.write(
        'notice',
        'REPLICAOF would result into synchronization with the master we are already connected ' +
          'with. No operation performed.',
        'failover',
      );
      link.fence(0);
      return false;
    }
    replication.replicateFrom(host, port, isSentinel(session) ? 'failover' : 'operator');
    const asker = engine.describe(session);
    log.write(
      'notice',
      `REPLICAOF ${host}:${port} enabled (user request from '${asker}')`,
      'failover',
    );
    return true;
  }

  failOver(plan: FailoverPlan): string | undefined {
    return this.#replication.handover.begin(plan);
  }

  abortFailover(): boolean {
    return this.#replication.handover.abort('Failover manually aborted');
  }

  get isFailingOver(): boolean {
    return !this.#replication.handover.failover.isIdle;
  }

  takeoverRefusal(id: string): string | undefined {
    this.#server().log.write('notice', `Failover request received for replid ${id}.`, 'failover');
    if (!this.isReplica) return "ERR PSYNC FAILOVER can't be sent to a master.";
    if (!isSameId(id, this.#replication.history.id)) {
      return 'ERR PSYNC FAILOVER replid must match my replid.';
    }
    if (!this.#replication.isPromotable) return "ERR This replica does not have its master's data.";
    return undefined;
  }

  get takeover(): Takeover {
    return this.#replication.takeover;
  }

  promote(session: Session): void {
    const { engine, log } = this.#server();
    if (!this.isReplica) {
      this.#replication.isolation.reset();
      this.#replication.updateGuard();
      return;
    }
    this.#replication.promote();
    log.write(
      'notice',
      `MASTER MODE enabled (user request from '${engine.describe(session)}')`,
      'failover',
    );
  }

  syncRefusal(): string | undefined {
    const { link, startupData } = this.#replication;
    if (this.isFailingOver || startupData.awaitsFailover) {
      return "NOMASTERLINK Can't SYNC while failing over";
    }
    if (link === undefined || link.state === 'connected') return undefined;
    return "NOMASTERLINK Can't SYNC while not connected with my master";
  }

  canPartialResync(id: string, offset: number): boolean {
    return this.#replication.history.continuation(id, offset) === 'continue';
  }

  sync(
    session: Session,
    wanted: { readonly id: string; readonly offset: number } | undefined,
  ): void {
    this.#replication.startupData.syncRequested(session);
    this.#replication.replicas.requests.handle(session, wanted);
  }

  logInvalidPsync(session: Session): void {
    this.#replication.replicas.requests.logInvalidPsync(session);
  }

  preferences(session: Session): Preferences {
    return this.#replication.replicas.preferencesOf(session);
  }

  acknowledged(session: Session, offset: number, syncedOffset: number): void {
    const { handover, replicas, syncWrites, waits } = this.#replication;
    replicas.acknowledged(session, offset, syncedOffset);
    waits.check();
    syncWrites.acknowledged();
    handover.advance();
  }

  info(): string {
    return this.#server().replicationInfo();
  }

  rollbackReported(session: Session, state: RollbackState): void {
    this.#replication.startupData.rollbackReported(session, state);
  }

  acknowledge(isSemiSync: boolean): void {
    const { link } = this.#replication;
    if (link === undefined) return;
    if (link.state === 'connected') link.rollback.confirmsWrites = isSemiSync;
    link.answer();
  }

  get hasLog(): boolean {
    const { config, engine } = this.#server();
    return config.bool('appendonly') || engine.mode.isRaft;
  }

  waitFor(session: Session, replicas: number, timeoutMs: number): void {
    this.#replication.waits.ask(session, { replicas, isLocal: undefined }, timeoutMs);
  }

  waitForDisks(session: Session, condition: DiskRequirement, timeoutMs: number): void {
    this.#replication.waits.ask(session, condition, timeoutMs);
  }
}
