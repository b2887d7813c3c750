/** Cluster command handlers. They parse the arguments and pass the request to the state machine. */
import { keySlot, slotCount } from '../../common/base/crc16.ts';
import { normalAddress } from '../../common/base/ip-address.ts';
import { replyHelp } from '../../database/commands/help.ts';
import { wrongSubcommand } from '../../database/commands/wrong-subcommand.ts';
import { type CommandDefinition, family, type Handler } from '../../database/engine/command.ts';
import { untilNul } from '../../database/engine/config/c-text.ts';
import type { Context } from '../../database/engine/context.ts';
import { fail, replyErrors, wrongArity } from '../../database/engine/reply-error.ts';
import type { Session } from '../../database/engine/session.ts';
import { proofOf } from './admission.ts';
import type { Cluster } from './cluster.ts';
import type { ClusterView } from './cluster-view.ts';
import type { FanOut } from './fan-out/fan-out.ts';
import { helpLines } from './help.ts';
import type { BusLink } from './node.ts';
import type { Operator, SlotOrder } from './operator.ts';
import { clusterRows } from './rows.ts';
import { clusterScan, flushSlot, slotStats } from './slot-commands.ts';
import {
  cancelMigrations,
  listMigrations,
  type MigrationEnds,
  migrateSlots,
  syncSlots,
} from './slot-migration/commands.ts';
import { migration } from './slot-migration/redis-commands.ts';
import {
  type ClientView,
  infoText,
  nodesText,
  replyFields,
  replyLinks,
  replyShards,
  replySlots,
} from './topology.ts';

const busPortDistance = 10_000;
const portMax = 65_535;
const entriesShown = 10;

/** What the commands that only describe the cluster need. A cluster of Raft groups has it too. */
export interface ClusterReader {
  readonly cluster: ClusterView;
  readonly fanOut: Pick<FanOut, 'setScope'>;
  /** Six characters chosen at start-up that identify this server in CLUSTERSCAN cursors. */
  readonly scanMark: string;
  /** Number of links closed because their send buffer exceeded the limit. */
  readonly linksOverLimit: number;
  /** The exports and imports of slots that are running. Raft groups report theirs in INFO. */
  readonly slotMigrationCount?: number;
  readonly applicants?: RefusedNodes;
  viewOf(session: Session): ClientView;
}

/** Lets the client that creates a cluster know of the nodes that cannot join it. */
export interface RefusedNodes {
  noteCreator(session: Session): void;
  /** Returns the error for that client, if the creation cannot finish. */
  obstacleFor(session: Session): string | undefined;
}

/** The server's interface to its cluster state machine. */
export interface ClusterService extends ClusterReader {
  readonly cluster: Cluster;
  readonly ends: MigrationEnds;
  /** Runs `work` as an input to the state machine and performs the effects. */
  run(work: () => void): void;
  pendingBytes(link: BusLink): number;
  /** Writes nodes.conf. Returns an error message on failure. */
  save(): string | undefined;
}

type Act = (ctx: Context, service: ClusterService) => void;
type Read = (ctx: Context, reader: ClusterReader) => void;

const disabled = 'ERR This instance has cluster support disabled';

function noBus({ command }: Context): string {
  const refused = 'ERR Not allowed in a cluster of Raft groups';
  if (command.name === 'cluster|failover') return `${refused}: use RAFT TRANSFER`;
  return `${refused}: it has no cluster bus, and moves its slots itself. See SHARD HELP`;
}

/** Without cluster mode, READONLY is allowed only in Raft mode or after CLIENT CAPA redirect. */
function readsReplicas(is: boolean, inCluster: (act: Act) => Handler): Handler {
  const set = ({ reply, session }: Context): void => {
    session.readsReplicas = is;
    reply.ok();
  };
  return (ctx) => {
    const isAllowed = ctx.session.takesRedirects || ctx.engine.mode.isRaft;
    return isAllowed ? set(ctx) : inCluster(set)(ctx);
  };
}

/** `service` returns undefined without a cluster bus, and `reader` if cluster mode is disabled. */
export function clusterFamily(
  service: () => ClusterService | undefined,
  reader: () => ClusterReader | undefined,
): CommandDefinition[] {
  const inCluster = (act: Act): Handler => {
    return (ctx) => act(ctx, service() ?? fail(reader() === undefined ? disabled : noBus(ctx)));
  };
  const reading = (act: Read): Handler => {
    return (ctx) => act(ctx, reader() ?? fail(disabled));
  };
  return family(clusterRows, {
    asking: reading((ctx) => {
      ctx.session.isAsking = true;
      ctx.reply.ok();
    }),
    readonly: readsReplicas(true, inCluster),
    readwrite: readsReplicas(false, inCluster),
    clusterscan: reading(clusterScan),
    shardscope: reading((ctx, { fanOut }) => fanOut.setScope(ctx)),
    cluster: {
      addslots: inCluster(orders((ctx, operator) => operator.assign(slotsOf(ctx), true))),
      addslotsrange: inCluster(orders((ctx, operator) => operator.assign(rangesOf(ctx), true))),
      bumpepoch: inCluster(bumpEpoch),
      'count-failure-reports': inCluster(countReports),
      countkeysinslot: reading(countKeys),
      delslots: inCluster(orders((ctx, operator) => operator.assign(slotsOf(ctx), false))),
      delslotsrange: inCluster(orders((ctx, operator) => operator.assign(rangesOf(ctx), false))),
      failover: unlessStandaloneReplica(service, inCluster(orders(failOver))),
      flushslots: inCluster(orders((_ctx, operator) => operator.flush())),
      forget: inCluster(orders(({ args }, operator) => operator.forget(args.text(2)))),
      getkeysinslot: reading(listKeys),
      help: reading((ctx) => replyHelp(ctx, helpLines)),
      info: reading(({ reply }, { cluster, linksOverLimit, slotMigrationCount }) => {
        reply.verbatim('txt', infoText(cluster, linksOverLimit, slotMigrationCount));
      }),
      journal: inCluster(journal),
      keyslot: reading(({ args, reply }) => {
        reply.integer(keySlot(args.bytes, args.start(2), args.end(2)));
      }),
      links: inCluster(({ reply }, service) => {
        replyLinks(service.cluster, reply, (link) => service.pendingBytes(link));
      }),
      meet: inCluster(meet),
      nodes: reading(listNodes),
      replicas: reading(replicas),
      replicate: inCluster(empties(replicate)),
      reset: inCluster(empties(reset)),
      saveconfig: inCluster(({ reply }, service) => {
        const failure = service.save();
        if (failure !== undefined) fail(`ERR error saving the cluster node config: ${failure}`);
        reply.ok();
      }),
      'set-config-epoch': inCluster(setEpoch),
      setslot: inCluster(setSlot),
      slaves: reading(replicas),
      ...migrationHandlers(inCluster),
      ...viewHandlers(reading),
      syncslots: (ctx) => {
        // A replica without cluster mode ignores its primary's slot migration commands.
        if (service() !== undefined || !ctx.session.repeats) inCluster(syncSlots)(ctx);
      },
    },
  });
}

function viewHandlers(reading: (act: Read) => Handler) {
  return {
    flushslot: reading(flushSlot),
    'slot-stats': reading(slotStats),
    myid: reading(({ reply }, { cluster }) => reply.bulkText(cluster.myself.id)),
    myshardid: reading(({ reply }, { cluster }) => reply.bulkText(cluster.myself.shardId)),
    shards: reading(({ reply, session }, service) => {
      replyShards(service.cluster, reply, service.viewOf(session));
    }),
    slots: reading(({ reply, session }, service) => {
      replySlots(service.cluster, reply, service.viewOf(session));
    }),
  };
}

function migrationHandlers(inCluster: (act: Act) => Handler) {
  return {
    cancelslotmigrations: inCluster(cancelMigrations),
    getslotmigrations: inCluster(listMigrations),
    migrateslots: inCluster(migrateSlots),
    migration: inCluster(migration),
  };
}

/**
 * Turns an administrative operation, `give`, into a command handler. The handler replies with the
 * error that `give` returns, or with OK if there is none.
 */
function orders(give: (ctx: Context, operator: Operator) => string | undefined): Act {
  return (ctx, service) => {
    let refusal: string | undefined;
    service.run(() => {
      refusal = give(ctx, service.cluster.operator);
    });
    if (refusal !== undefined) fail(refusal);
    ctx.reply.ok();
  };
}

/**
 * Like `orders`, but propagates FLUSHALL if the command turned this node from a replica into a
 * primary, which discards the node's data.
 */
function empties(give: (ctx: Context, operator: Operator) => string | undefined): Act {
  return (ctx, service) => {
    const { myself } = service.cluster;
    const wasReplica = myself.isReplica;
    orders(give)(ctx, service);
    if (wasReplica && myself.isPrimary) ctx.propagateAs('FLUSHALL');
  };
}

// Arguments.

function slotAt({ args }: Context, index: number): number {
  return args.integerIn(index, 0, slotCount - 1, 'ERR Invalid or out of range slot');
}

function slotsOf(ctx: Context): number[] {
  const slots: number[] = [];
  for (let i = 2; i < ctx.args.count; i++) slots.push(slotAt(ctx, i));
  return slots;
}

function rangesOf(ctx: Context): number[] {
  const { args, command } = ctx;
  if (args.count % 2 === 1) fail(wrongArity(command.name));
  const slots: number[] = [];
  for (let i = 2; i < args.count; i += 2) {
    const first = slotAt(ctx, i);
    const last = slotAt(ctx, i + 1);
    if (first > last) {
      fail(`ERR start slot number ${first} is greater than end slot number ${last}`);
    }
    // A list longer than `slotCount` must contain a duplicate slot, so stop extending it. The
    // duplicate makes the command fail later.
    for (let slot = first; slot <= last && slots.length <= slotCount; slot++) slots.push(slot);
  }
  return slots;
}

function atMost({ args }: Context, count: number): void {
  if (args.count > count) wrongSubcommand(args);
}

// Slots.

function countKeys({ args, db, keyspace, reply }: Context): void {
  const slot = args.integer(2);
  if (slot < 0 || slot >= slotCount) fail('ERR Invalid slot');
  reply.integer(keyspace.hidesSlot(slot) ? 0 : db.sizeOfSlot(slot));
}

function listKeys({ args, db, keyspace, reply }: Context): void {
  const slot = args.integer(2);
  const count = args.integer(3);
  if (slot < 0 || slot >= slotCount || count < 0) fail('ERR Invalid slot or number of keys');
  const found: number[] = [];
  db.traversal.collectSlot(slot, count, found);
  reply.array(found.length);
  for (const ref of found) {
    const key = keyspace.keyOf(ref);
    reply.bulk(key, 0, key.length);
  }
}

function setSlot(ctx: Context, service: ClusterService): void {
  const { cluster } = service;
  // A Valkey primary sends SETSLOT to its replicas before it applies the command itself.
  const isTold = ctx.session.isPrimary;
  if (cluster.myself.isReplica && !isTold) fail('ERR Please use SETSLOT only with masters.');
  const slot = slotAt(ctx, 2);
  const order = slotOrderOf(ctx);
  if (order === undefined) {
    fail('ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP');
  }
  orders((_ctx, operator) => {
    const refusal = operator.setSlot(slot, order);
    if (refusal === undefined || !isTold) return refusal;
    // Our primary's command probably failed because it names a node that we do not know yet. Gossip
    // will bring us up to date. Skipping the command is safe, because later replicated commands do
    // not depend on it.
    cluster.log('notice', `Ignoring the primary's command for slot ${slot}: ${refusal}`);
    return undefined;
  })(ctx, service);
}

function slotOrderOf({ args }: Context): SlotOrder | undefined {
  const to = args.word(3);
  const isMove = to === 'migrating' || to === 'importing' || to === 'node';
  const count = isMove ? 5 : 4;
  if ((!isMove && to !== 'stable') || args.count < count) return undefined;
  readTimeouts(args, count);
  return isMove ? { to, id: args.text(4) } : { to };
}

/** Validates and ignores Valkey's `TIMEOUT ms`. Starling does not wait for replicas here. */
function readTimeouts(args: Context['args'], from: number): void {
  for (let i = from; i < args.count; i += 2) {
    if (args.word(i) !== 'timeout') {
      fail('ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP');
    }
    if (i + 1 === args.count) fail('ERR Missing timeout value');
    const ms = args.integer(i + 1, 'ERR timeout is not an integer or out of range');
    if (ms < 0) fail('ERR timeout is negative');
  }
}

// Nodes.

function meet(ctx: Context, service: ClusterService): void {
  const { args, reply } = ctx;
  atMost(ctx, 5);
  const text = (index: number): string => untilNul(args.text(index));
  const port = args.integer(3, `ERR Invalid base port specified: ${text(3)}`);
  const busPort =
    args.count === 5
      ? args.integer(4, `ERR Invalid bus port specified: ${text(4)}`)
      : port + busPortDistance;
  const host = normalAddress(args.text(2));
  const isPort = (value: number): boolean => value > 0 && value <= portMax;
  if (host === undefined || !isPort(port) || !isPort(busPort)) {
    fail(`ERR Invalid node address specified: ${text(2)}:${text(3)}`);
  }
  const { members, myself, settings } = service.cluster;
  const ports = settings.hasTls ? { port: 0, tlsPort: port } : { port, tlsPort: 0 };
  service.run(() => members.meet({ host, ...ports, busPort }, proofOf(ctx.session, myself.id)));
  reply.ok();
}

function replicas({ args, reply, session }: Context, service: ClusterReader): void {
  const { cluster } = service;
  const node = cluster.members.get(args.text(2));
  if (node === undefined) fail(`ERR Unknown node ${untilNul(args.text(2))}`);
  if (node.isReplica) fail('ERR The specified node is not a master');
  const lines = nodesText(cluster, node.replicas, service.viewOf(session));
  reply.array(lines.length);
  for (const line of lines) reply.bulkText(line);
}

function countReports({ args, reply }: Context, { cluster }: ClusterService): void {
  const node = cluster.members.get(args.text(2));
  if (node === undefined) fail(`ERR Unknown node ${untilNul(args.text(2))}`);
  reply.integer(cluster.failures.reportsOf(node));
}

/**
 * Wraps `handler` so that a replica without cluster mode ignores CLUSTER FAILOVER from its primary.
 * A primary sends that command to its replicas when it shuts down.
 */
function unlessStandaloneReplica(
  service: () => ClusterService | undefined,
  handler: Handler,
): Handler {
  return (ctx) =>
    ctx.session.isPrimary && service() === undefined ? ctx.reply.ok() : handler(ctx);
}

/**
 * CLUSTER FAILOVER. The REPLICAID option is sent by a primary that is shutting down, and names the
 * replica that should take over.
 */
function failOver(ctx: Context, operator: Operator): string | undefined {
  const { args, session } = ctx;
  if (session.isPrimary && args.count === 5 && args.is(3, 'replicaid')) {
    operator.succeed(args.text(4));
    return undefined;
  }
  atMost(ctx, 3);
  const form = ctx.args.count === 2 ? 'plain' : ctx.args.word(2);
  const isForm = form === 'plain' ? ctx.args.count === 2 : form === 'force' || form === 'takeover';
  return isForm ? operator.failOver(form as 'plain' | 'force' | 'takeover') : replyErrors.syntax;
}

/** CLUSTER REPLICATE node-id | NO ONE */
function replicate({ args }: Context, operator: Operator): string | undefined {
  if (args.count === 3) return operator.replicate(args.text(2));
  const isNoOne = args.count === 4 && args.is(2, 'no') && args.is(3, 'one');
  return isNoOne ? operator.detach() : wrongSubcommand(args);
}

function reset(ctx: Context, operator: Operator): string | undefined {
  atMost(ctx, 3);
  const form = ctx.args.count === 2 ? 'soft' : ctx.args.word(2);
  if (form !== 'soft' && form !== 'hard') return replyErrors.syntax;
  return operator.reset(form === 'hard');
}

/**
 * CLUSTER JOURNAL [count]. Replies with the newest entries first. A count of -1 returns all
 * entries.
 */
function journal(ctx: Context, { cluster }: ClusterService): void {
  const { args, reply } = ctx;
  atMost(ctx, 3);
  const error = 'ERR count should be greater than or equal to -1';
  const count =
    args.count === 2 ? entriesShown : args.integerIn(2, -1, Number.POSITIVE_INFINITY, error);
  const entries = cluster.journal.latest(count === -1 ? Number.POSITIVE_INFINITY : count);
  reply.array(entries.length);
  for (const { atMs, detail, entryId, epoch, event, node } of entries) {
    replyFields(reply, [
      ['entry-id', entryId],
      ['timestamp-ms', atMs],
      ['event', event],
      ['node', node],
      ['epoch', epoch],
      ['detail', detail],
    ]);
  }
}

// Epochs.

function bumpEpoch({ reply }: Context, service: ClusterService): void {
  const { cluster } = service;
  let isBumped = false;
  service.run(() => {
    isBumped = cluster.bumpEpoch();
  });
  reply.simple(`${isBumped ? 'BUMPED' : 'STILL'} ${cluster.myself.configEpoch}`);
}

function setEpoch(ctx: Context, service: ClusterService): void {
  orders(({ args }, operator) => operator.setEpoch(args.integer(2)))(ctx, service);
  service.applicants?.noteCreator(ctx.session);
}

function listNodes({ reply, session }: Context, reader: ClusterReader): void {
  const { applicants, cluster } = reader;
  const obstacle = applicants?.obstacleFor(session);
  if (obstacle !== undefined) fail(obstacle);
  const lines = nodesText(cluster, cluster.members.all, reader.viewOf(session));
  reply.verbatim('txt', `${lines.join('\n')}\n`);
}
