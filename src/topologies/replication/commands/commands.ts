/** The replication commands. They parse their arguments and call `ReplicationMachine`. */
import { parseInt64 } from '../../../common/base/number.ts';
import type { Args } from '../../../database/engine/args.ts';
import { isSentinel } from '../../../database/engine/clients/sentinel-client.ts';
import { type CommandDefinition, family } from '../../../database/engine/command.ts';
import type { Context } from '../../../database/engine/context.ts';
import { fail, replyErrors } from '../../../database/engine/reply-error.ts';
import type { Session } from '../../../database/engine/session.ts';
import { type GroupSource, groupReplicaOfRefusal } from '../group-source.ts';
import { idLength } from '../history.ts';
import type { FailoverPlan, FailoverTarget } from '../primary/failover.ts';
import { type Preferences, readPreferences } from '../primary/preferences.ts';
import type { Takeover } from '../replica/takeover.ts';
import { type RollbackState, semiSyncMark } from '../restart/rollback.ts';
import { replicationRows } from './rows.ts';

export interface RoleReplyReplica {
  readonly address: string;
  readonly port: number;
  readonly offset: number;
}

/** The reply of ROLE. */
export type RoleReply =
  | {
      readonly is: 'primary';
      readonly offset: number;
      readonly replicas: readonly RoleReplyReplica[];
    }
  | {
      readonly is: 'replica';
      readonly host: string;
      readonly port: number;
      readonly state: string;
      /** -1 while the replica is not connected to its primary. */
      readonly offset: number;
    };

/** The fsyncs that WAITAOF requires. */
export interface DiskRequirement {
  readonly isLocal: boolean;
  readonly replicas: number;
}

/** The server operations that these commands need. */
export interface ReplicationMachine {
  role(): RoleReply;
  /**
   * Makes this server a replica of `host:port`. Returns false if it already replicates from there.
   */
  replicateFrom(session: Session, host: string, port: number): boolean;
  /** Becomes a primary. */
  promote(session: Session): void;
  /** Starts a failover to a replica, or returns an error reply. */
  failOver(plan: FailoverPlan): string | undefined;
  /** Returns false if no failover is in progress. */
  abortFailover(): boolean;
  readonly isFailingOver: boolean;
  /**
   * Returns an error reply if we refuse PSYNC FAILOVER, with which our primary asks us to take
   * over. `id` is the replication ID in the request.
   */
  takeoverRefusal(id: string): string | undefined;
  readonly takeover: Pick<Takeover, 'acknowledged' | 'requested' | 'syncRequested'>;
  /** Returns an error reply if replicas cannot sync with this server at present. */
  syncRefusal(): string | undefined;
  /** Returns true if a partial resync of stream `id` from `offset` (1-based) is possible. */
  canPartialResync(id: string, offset: number): boolean;
  /**
   * Makes the session a replica. `wanted` holds the arguments of PSYNC, and is undefined for SYNC.
   */
  sync(
    session: Session,
    wanted: { readonly id: string; readonly offset: number } | undefined,
  ): void;
  /** Logs a PSYNC with an invalid offset. */
  logInvalidPsync(session: Session): void;
  preferences(session: Session): Preferences;
  /** Handles REPLCONF ACK. `syncedOffset` is the fsynced AOF offset, or -1 if not given. */
  acknowledged(session: Session, offset: number, syncedOffset: number): void;
  /** The reply to REPLCONF INFO, from a replica that may not run INFO. */
  info(): string;
  /** Handles REPLCONF ROLLBACK, from a replica that has more data than this server. */
  rollbackReported(session: Session, state: RollbackState): void;
  /** Handles REPLCONF GETACK from our primary. */
  acknowledge(isSemiSync: boolean): void;
  /**
   * Replies with the number of replicas that have acknowledged the session's writes. The reply is
   * sent when that number reaches `replicas` or the timeout expires (0 means no timeout).
   */
  waitFor(session: Session, replicas: number, timeoutMs: number): void;
  /** True if `appendonly` is enabled. */
  readonly hasLog: boolean;
  /** Like `waitFor`, but waits for fsyncs. */
  waitForDisks(session: Session, required: DiskRequirement, timeoutMs: number): void;
  readonly isReplica: boolean;
  readonly isCluster: boolean;
  readonly isRaftMember: boolean;
  readonly groupSource: GroupSource | undefined;
  /** Our node ID; undefined outside a cluster. */
  readonly nodeId: string | undefined;
}

/** The exclusive upper bound of a signed 64-bit integer. */
const int64Limit = 2 ** 63;
const portMax = 65_535;
const partialData =
  "ERR The group has only part of its master's data. Wait for the full sync, or delete that " +
  'part with REPLICAOF NO DATA';
const nothingToDiscard = 'ERR No full sync is in progress. Use REPLICAOF NO ONE';

export function replicationFamily(machine: ReplicationMachine): CommandDefinition[] {
  const replicaof = (ctx: Context): void => replicaOf(ctx, machine);
  return family(replicationRows, {
    failover: (ctx) => failover(ctx, machine),
    psync: (ctx) => psync(ctx, machine),
    replconf: (ctx) => replconf(ctx, machine),
    replicaof,
    role({ engine, reply, session }) {
      if (engine.gates.raft?.replyRole(session, reply) !== true) replyRole(reply, machine.role());
    },
    slaveof: replicaof,
    sync: (ctx) => sync(ctx, machine),
    wait: (ctx) => wait(ctx, machine),
    waitaof: (ctx) => waitAof(ctx, machine),
  });
}

/** FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds] [BEFORE unix-milliseconds] */
function failover({ args, reply, session }: Context, machine: ReplicationMachine): void {
  if (machine.isCluster) {
    fail('ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.');
  }
  if (machine.isRaftMember) fail('ERR FAILOVER not allowed in Raft mode.');
  if (args.count === 2 && args.is(1, 'abort')) {
    if (!machine.abortFailover()) fail('ERR No failover in progress.');
  } else {
    const refusal = machine.failOver(readFailover(args, isSentinel(session)));
    if (refusal !== undefined) fail(refusal);
  }
  reply.ok();
}

function readFailover(args: Args, isForSentinel: boolean): FailoverPlan {
  let target: FailoverTarget | undefined;
  let timeoutMs = 0;
  let isForced = false;
  let beforeMs: number | undefined;
  for (let i = 1; i < args.count; i++) {
    if (args.is(i, 'timeout') && i + 1 < args.count && timeoutMs === 0) {
      timeoutMs = args.integer(++i);
      if (timeoutMs <= 0) fail('ERR FAILOVER timeout must be greater than 0');
    } else if (args.is(i, 'to') && i + 2 < args.count && target === undefined) {
      target = { host: args.text(i + 1), port: args.integer(i + 2) };
      i += 2;
    } else if (args.is(i, 'before') && i + 1 < args.count && beforeMs === undefined) {
      beforeMs = args.integer(++i);
    } else if (args.is(i, 'force') && !isForced) {
      isForced = true;
    } else {
      fail(replyErrors.syntax);
    }
  }
  return { target, timeoutMs, isForced, isForSentinel, beforeMs };
}

/** REPLICAOF <host port | NO ONE> */
function replicaOf(ctx: Context, machine: ReplicationMachine): void {
  const { args, reply, session } = ctx;
  if (machine.isCluster) fail('ERR REPLICAOF not allowed in cluster mode.');
  if (machine.isRaftMember) {
    groupReplicaOf(ctx, machine.groupSource);
    return;
  }
  if (machine.isFailingOver) {
    // REPLICAOF from a Sentinel aborts our failover. The Sentinels have already chosen a primary,
    // and the replica that we are failing over to might be hung.
    if (!isSentinel(session)) fail('ERR REPLICAOF not allowed while failing over.');
    machine.abortFailover();
  }
  if (args.is(1, 'no') && args.is(2, 'one')) {
    machine.promote(session);
    reply.ok();
    return;
  }
  if (session.isReplica) fail('ERR Command is not valid when client is a replica.');
  const port = args.integerIn(2, 0, portMax, 'ERR Invalid master port');
  if (machine.replicateFrom(session, args.text(1), port)) reply.ok();
  else reply.simple('OK Already connected to specified master');
}

/** REPLICAOF <host port | NO ONE | NO DATA>, on the leader of a Raft group. */
function groupReplicaOf(ctx: Context, source: GroupSource | undefined): void {
  const { args, engine, keyspace, reply, session } = ctx;
  if (source === undefined || session.isReplica) fail(groupReplicaOfRefusal);
  const request = `user request from '${engine.describe(session)}'`;
  const discards = args.is(2, 'data');
  if (args.is(1, 'no') && (discards || args.is(2, 'one'))) {
    if (source.isPartial !== discards) fail(discards ? nothingToDiscard : partialData);
    if (discards) {
      ctx.dirty(keyspace.emptyAll(true));
      ctx.propagateAs('FLUSHALL', 'ASYNC');
    }
    if (source.isFollowed) {
      source.stop();
      engine.log('notice', `MASTER MODE enabled (${request})`, 'failover');
    }
    reply.ok();
    return;
  }
  const port = args.integerIn(2, 0, portMax, 'ERR Invalid master port');
  const host = args.text(1);
  if (!/^[!-~]{1,255}$/.test(host)) fail('ERR Invalid master host');
  if (source.follow(host, port)) {
    engine.log('notice', `REPLICAOF ${host}:${port} enabled (${request})`, 'failover');
    reply.ok();
  } else reply.simple('OK Already connected to specified master');
}

/** PSYNC replicationid offset [FAILOVER] */
function psync({ args, session }: Context, machine: ReplicationMachine): void {
  if (session.isReplica) return;
  // Truncate to one character more than a valid ID, so that an overlong ID still fails to match.
  const id = args.text(1).slice(0, idLength + 1);
  const offset = parseInt64(args.bytes, args.start(2), args.end(2));
  if (args.count > 3 && args.is(3, 'failover')) {
    const refusal = machine.takeoverRefusal(args.text(1));
    if (refusal !== undefined) fail(refusal);
    if (machine.takeover.requested(session, Number(offset))) return;
  } else machine.takeover.syncRequested(session, id);
  // A partial resync is allowed while earlier replies are still unsent, but a full sync is not.
  const goesOn = offset !== undefined && machine.canPartialResync(id, Number(offset));
  refuseSync(machine, session, !goesOn && hasOutput(session));
  if (offset === undefined) {
    machine.logInvalidPsync(session);
    fail(replyErrors.notInteger);
  }
  machine.sync(session, { id, offset: Number(offset) });
}

/** SYNC */
function sync({ session }: Context, machine: ReplicationMachine): void {
  if (session.isReplica) return;
  refuseSync(machine, session, hasOutput(session));
  machine.sync(session, undefined);
}

function hasOutput({ carrier, reply }: Session): boolean {
  return reply.length > 0 || carrier.outputBytes > 0;
}

function refuseSync(machine: ReplicationMachine, session: Session, isTooEarly: boolean): void {
  const refusal = machine.syncRefusal();
  if (refusal !== undefined) fail(refusal);
  if (isTooEarly) fail('ERR SYNC and PSYNC are invalid with pending output');
  // A payload without keys must be sent diskless, which requires the EOF capability. Writing it to
  // disk would overwrite the RDB file that holds the complete data set.
  const { takesMarkedEnd, wantsNoKeys } = machine.preferences(session);
  if (wantsNoKeys && !takesMarkedEnd) fail('ERR Filtered replica requires EOF capability');
}

/** REPLCONF [option value ...] */
function replconf(ctx: Context, machine: ReplicationMachine): void {
  const { args, reply, session } = ctx;
  if (args.count % 2 === 0) fail(replyErrors.syntax);
  for (let i = 1; i < args.count; i += 2) {
    if (args.is(i, 'ack')) {
      acknowledged(ctx, i, machine);
      return;
    }
    if (args.is(i, 'getack')) {
      machine.acknowledge(args.is(i + 1, semiSyncMark));
      return;
    }
    if (args.is(i, 'info') && args.is(i + 1, 'replication')) {
      reply.bulkText(machine.info());
      return;
    }
    if (args.is(i, 'set-cluster-node-id')) setNodeId(ctx, i + 1, machine);
    else if (args.is(i, 'expect-cluster-node-id')) expectNodeId(args, i + 1, machine);
    else if (args.is(i, 'rollback'))
      machine.rollbackReported(session, rollbackStateAt(args, i + 1));
    else readPreferences(args, i, machine.preferences(session));
  }
  reply.ok();
}

/**
 * Records the replica's cluster node ID. An ID that we do not know yet is accepted, because gossip
 * about a new replica can arrive after its replication handshake.
 */
function setNodeId({ args, session }: Context, at: number, machine: ReplicationMachine): void {
  if (!machine.isCluster) fail('ERR This instance has cluster support disabled');
  if (args.length(at) !== idLength) fail(`ERR Unknown node ${args.text(at).slice(0, idLength)}`);
  machine.preferences(session).nodeId = args.text(at);
}

function rollbackStateAt(args: Args, at: number): RollbackState {
  if (args.is(at, 'failover')) return 'failover';
  return args.is(at, 'refused') ? 'refused' : fail(replyErrors.syntax);
}

function expectNodeId(args: Args, at: number, { nodeId }: ReplicationMachine): void {
  if (args.text(at) === nodeId) return;
  const self = nodeId === undefined ? 'not a cluster node' : `node ${nodeId}`;
  fail(`WRONGNODE This server is ${self}, not the replica's master`);
}

/** Handles REPLCONF ACK. An invalid offset is silently ignored, because ACK never gets a reply. */
function acknowledged({ args, session }: Context, at: number, machine: ReplicationMachine): void {
  if (!session.isReplica) machine.takeover.acknowledged(session);
  if (!session.isReplica) return;
  const offset = Number(args.text(at + 1));
  if (!Number.isSafeInteger(offset)) return;
  const hasSynced = args.count > at + 3 && args.is(at + 2, 'fack');
  const syncedOffset = hasSynced ? Number(args.text(at + 3)) : -1;
  machine.acknowledged(session, offset, Number.isSafeInteger(syncedOffset) ? syncedOffset : -1);
}

function replyRole(reply: Context['reply'], role: RoleReply): void {
  if (role.is === 'replica') {
    reply.array(5);
    reply.bulkText('slave');
    reply.bulkText(role.host);
    reply.integer(role.port);
    reply.bulkText(role.state);
    reply.integer(role.offset);
    return;
  }
  reply.array(3);
  reply.bulkText('master');
  reply.integer(role.offset);
  reply.array(role.replicas.length);
  for (const { address, offset, port } of role.replicas) {
    reply.array(3);
    reply.bulkText(address);
    reply.bulkInteger(port);
    reply.bulkInteger(offset);
  }
}

/** WAIT numreplicas timeout */
function wait({ args, nowMs, session }: Context, machine: ReplicationMachine): void {
  if (machine.isReplica) {
    fail(
      'ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if ' +
        'a replica is configured to be writable (which is not the default) writes to replicas ' +
        'are just local and are not propagated.',
    );
  }
  const replicas = args.integer(1);
  machine.waitFor(session, replicas, timeoutOf(args, 2, nowMs));
}

/** WAITAOF numlocal numreplicas timeout */
function waitAof({ args, nowMs, session }: Context, machine: ReplicationMachine): void {
  const local = args.integer(1);
  if (local !== 0 && local !== 1) fail('ERR value is out of range, value must between 0 and 1');
  const isLocal = local === 1;
  const replicas = args.integerIn(2, 0, Number.POSITIVE_INFINITY, replyErrors.notPositive);
  const timeoutMs = timeoutOf(args, 3, nowMs);
  if (machine.isReplica) {
    fail(
      'ERR WAITAOF cannot be used with replica instances. Please also note that writes to ' +
        'replicas are just local and are not propagated.',
    );
  }
  if (isLocal && !machine.hasLog) fail(replyErrors.noLogToWaitFor);
  machine.waitForDisks(session, { isLocal, replicas }, timeoutMs);
}

function timeoutOf(args: Args, index: number, nowMs: number): number {
  const timeoutMs = args.integer(index, 'ERR timeout is not an integer or out of range');
  if (timeoutMs < 0) fail(replyErrors.timeoutNegative);
  if (timeoutMs > int64Limit - nowMs) fail(replyErrors.timeoutOutOfRange);
  return timeoutMs;
}
