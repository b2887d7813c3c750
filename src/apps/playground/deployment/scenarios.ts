/**
 * The scripts of the guided scenarios. They are written for a reader who has never seen a failover,
 * so each introduces the terms that it uses. Every number in them is read from the run.
 *
 * (1) The visitor may let any time pass at an explanation. A text whose numbers change meanwhile is
 *     a function, and one that stops being true has `isOver`.
 */

import { leaderAmong } from '../../../api/testkit/groups/raft-members.ts';
import type { SimServer } from '../../../api/testkit/lab/server.ts';
import { bytesOf, listOf } from '../../../common/replies/reply.ts';
import { bytes, counted, grouped } from '../../../common/replies/units.ts';
import type { ScenarioName } from '../model/catalog.ts';
import { clientName, type Deployment } from './deployment.ts';
import {
  ask,
  eventOf,
  logged,
  pass,
  recovered,
  replyTo,
  type Script,
  type Steps,
} from './guide.ts';

export const scripts: Readonly<Record<ScenarioName, Script>> = {
  resync,
  'power-rdb': powerWithSnapshots,
  'power-aof': powerWithAof,
  failover,
  'partition-sentinel': partitionUnderSentinel,
  'partition-raft': partitionUnderRaft,
  'slot-move': slotMove,
};

const writes = (count: number): string => counted(count, 'acknowledged write');
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} seconds`;
const nameOf = ({ machine }: SimServer): string => machine.name;
const keyCountOf = ({ server }: SimServer): number => server.engine.keyspace.databases[0].size;

function* resync(run: Deployment): Steps<string> {
  const [primary, replica] = run.servers.map(({ server }) => server.replication);
  const behind = (): string => bytes(primary.offset - replica.history.offset);
  const hasOverflowed = (): boolean =>
    (primary.history.backlog?.start ?? 0) > replica.history.offset;
  yield {
    text: `The client writes to node-1, the primary. The primary sends each write on to node-2, its
      replica, so that a second copy exists. The offset counts the bytes of those writes: while the
      two offsets are equal, the replica is up to date.`,
    button: 'Cut the replica off briefly',
  };
  run.inject('cut', 'node-2');
  yield* logged(run, /^Connection with master lost/);
  if (yield* partialSync(run, behind, hasOverflowed)) run.inject('cut', 'node-2');
  yield hasOverflowed;
  const mark = run.log.count;
  yield {
    text: () => `node-2 is now ${behind()} behind. The backlog has overflowed: to make room for new
      writes, the primary has dropped some that node-2 never received.`,
    button: 'Reconnect the replica',
    isOver: () => !run.isCut('node-2'),
  };
  run.inject('heal', 'node-2');
  yield* logged(run, /^MASTER <-> REPLICA sync: Finished with success/, mark);
  const keys = counted(keyCountOf(run.servers[1]), 'key');
  yield* pass(run, 500);
  return `The backlog no longer had what node-2 lacked, so the primary had to send a copy of all
    ${keys}, and node-2 replaced its data with it. This is a full sync. With gigabytes of data it is
    slow, so set repl-backlog-size large enough for the outages that you expect.`;
}

/** Returns false if the visitor has waited so long that a partial sync is no longer possible. */
function* partialSync(
  run: Deployment,
  behind: () => string,
  hasOverflowed: () => boolean,
): Steps<boolean> {
  const { backlog } = run.servers[0].server.replication.history;
  const held = (): string => bytes((backlog?.end ?? 0) - (backlog?.start ?? 0));
  yield {
    text: () => `node-2 has noticed that the link is dead. It is ${behind()} behind. The primary
      keeps its most recent writes in a buffer, the backlog, which now holds ${held()}. What
      node-2 has missed is still in it.`,
    button: 'Reconnect the replica',
    isOver: hasOverflowed,
  };
  if (hasOverflowed()) return false;
  run.inject('heal', 'node-2');
  const { line } = yield* logged(run, /^Partial resynchronization request .* accepted|^Unable to/);
  const [, sent] = /Sending (\d+)/.exec(line) ?? [];
  if (sent === undefined) return false;
  yield* pass(run, 500);
  yield {
    text: `node-2 told the primary its offset, and received only the missing ${bytes(Number(sent))}
      from the backlog. This is a partial sync. It is cheap, however large the database is.`,
    button: 'Cut it off for longer',
  };
  return true;
}

/** Restores the power, and returns how many more writes are lost than before. */
function* restorePower(run: Deployment): Steps<number> {
  const before = run.lost.length;
  run.inject('start', 'node-1');
  return (yield* recovered(run)) - before;
}

function* powerWithSnapshots(run: Deployment): Steps<string> {
  yield {
    text: `A server keeps its data in memory, which a power failure erases. This one protects the
      data only with snapshots: now and then, it saves all keys to an RDB file on its disk. It
      acknowledges a write, by replying OK, without waiting for the next snapshot.`,
    button: 'Save a snapshot',
  };
  const mark = run.log.count;
  yield* ask(run, 'node-1: BGSAVE', /started/);
  yield* logged(run, /^DB saved on disk/, mark);
  const [saved, savedMs] = [run.writer.acknowledged.length, run.nowMs];
  yield* pass(run, 4000);
  yield {
    text: () => `The snapshot is on the disk. In the ${seconds(run.nowMs - savedMs)} since then, the
      client has had ${writes(run.writer.acknowledged.length - saved)}. They exist only in memory.`,
    button: 'Cut the power',
  };
  run.inject('power', 'node-1');
  yield () => run.writer.problem !== '';
  yield {
    text: `The server is off, and the client's writes fail. These writes do not count as lost,
      because the client gets no OK and can repeat them.`,
    button: 'Restore the power',
  };
  const lost = yield* restorePower(run);
  return `The server has loaded the snapshot, and nothing newer. It has lost ${writes(lost)}, and
    the client was never told. With snapshots alone, a crash loses everything since the last one,
    which by default can be up to an hour ago.`;
}

function* powerWithAof(run: Deployment): Steps<string> {
  yield {
    text: `This server appends each write to a log on its disk, the append-only file (AOF), and
      replays the log when it starts. The operating system first holds such data in memory. Once a
      second, the server makes it flush the data to the disk: appendfsync everysec.`,
    button: 'Cut the power, and restore it',
  };
  yield* pass(run, 1500);
  run.inject('power', 'node-1');
  yield* pass(run, 1500);
  const lost = yield* restorePower(run);
  const outcome =
    lost === 0
      ? 'By luck, every acknowledged write had reached the disk.'
      : `It has lost ${writes(lost)} that had not reached the disk.`;
  yield {
    text: `The server has replayed its log. ${outcome} Only about the last second is at risk. With
      appendfsync always, the server flushes each write before it replies OK.`,
    button: 'Switch to appendfsync always',
  };
  yield* ask(run, 'node-1: CONFIG SET appendfsync always');
  yield* ask(run, 'node-1: CONFIG REWRITE');
  yield* pass(run, 2000);
  yield {
    text: 'Each reply now waits for the disk, so writes are slower. In return, OK means stored.',
    button: 'Cut the power again',
  };
  run.inject('power', 'node-1');
  yield* pass(run, 1500);
  const more = yield* restorePower(run);
  return `This power failure lost ${writes(more)}. Writes failed while the server was off, but the
    client saw those errors and could repeat them. To keep working during such an outage, you need a
    second server and a failover.`;
}

function* failover(run: Deployment): Steps<string> {
  // Without this latency, all stages of the failover would fall into one step of the clock.
  for (const { machine } of run.members) machine.lateMs = 12;
  yield {
    text: `The client writes to node-1, the primary, which copies its data to two replicas. If the
      primary fails, a replica has to take over: that is a failover. Three Sentinels arrange it.
      They store no data, but ping the servers and tell clients which one is the primary.`,
    button: 'Kill the primary',
  };
  const mark = run.log.count;
  const hasLogged = (pattern: RegExp) => () => eventOf(run, pattern, mark) !== undefined;
  run.inject('kill', 'node-1');
  const suspicion = yield* logged(run, /^\+sdown master/, mark);
  yield {
    text: `Writes are failing. node-1 has not answered the pings of ${suspicion.node} for 2 seconds,
      so that Sentinel marks it as subjectively down (SDOWN). One opinion is not enough, because the
      fault could be in the Sentinel's own network. It asks the others: "down?"`,
    button: 'Wait for their answers',
    isOver: hasLogged(/^\+odown master/),
  };
  const agreement = yield* logged(run, /^\+odown master/, mark);
  yield {
    text: `${agreement.node} has found that at least two of the three Sentinels, the quorum, cannot
      reach node-1. The primary is now objectively down (ODOWN). Next, the Sentinels vote, so that
      only one of them acts.`,
    button: 'Hold the vote',
    isOver: hasLogged(/^\+elected-leader/),
  };
  const { node: leader } = yield* logged(run, /^\+elected-leader/, mark);
  yield {
    text: `${leader} has a majority of the votes, and leads the failover. It will promote the
      replica with the most data, which is the one with the highest offset.`,
    button: 'Promote a replica',
    isOver: hasLogged(/^MASTER MODE enabled/),
  };
  const { node: promoted } = yield* logged(run, /^MASTER MODE enabled/, mark);
  const lost = yield* recovered(run);
  yield {
    text: `${promoted} is the new primary. The client has asked a Sentinel for its address, and is
      writing again, after an outage of ${seconds(run.writer.outageMs)}. The failover lost
      ${writes(lost)}. It would lose any write that node-1 had not yet sent to ${promoted}.`,
    button: 'Restart node-1',
  };
  run.inject('start', 'node-1');
  yield () => isInSync(run.servers[0]);
  return `node-1 came back believing that it was still the primary. The Sentinels have made it a
    replica of ${promoted}, so there are three copies again, and the group is ready for the next
    failure.`;
}

function isInSync({ isStarted, server }: SimServer): boolean {
  return isStarted && server.replication.link?.state === 'connected';
}

function* partitionUnderSentinel(run: Deployment): Steps<string> {
  yield {
    text: `node-1 is the primary: it takes the client's writes, replies OK at once, and then copies
      them to two replicas. If it seems dead, the Sentinels promote a replica. But in a network
      partition, machines keep running and only cannot reach each other.`,
    button: 'Cut off the primary and the client',
  };
  const mark = run.log.count;
  for (const name of ['node-1', clientName]) run.inject('cut', name);
  const { node: promoted } = yield* logged(run, /^MASTER MODE enabled/, mark);
  yield () => run.lost.length > 0;
  yield* pass(run, 2000);
  yield {
    text: `To the Sentinels, node-1 looks dead, so they have promoted ${promoted}. Now there are two
      primaries. The client still reaches node-1, which still replies OK, but ${promoted} never
      receives those writes. Compare the numbers of keys.`,
    button: 'Heal the partition',
  };
  const [healedMs, earlier] = [run.nowMs, new Set(run.writer.acknowledged)];
  for (const name of ['node-1', clientName]) run.inject('heal', name);
  yield () => isInSync(run.servers[0]);
  const delay = seconds(run.nowMs - healedMs);
  const lost = yield* recovered(run);
  const late = grouped(run.lost.filter((number) => !earlier.has(number)).length);
  return `After another ${delay}, the Sentinels made node-1 a replica, and it replaced its data with
    that of ${promoted}. The partition lost ${writes(lost)}, although the client saw OK for each.
    Of these, ${late} came after the network healed: until the Sentinels told it otherwise, node-1
    still acted as a primary, and the client had no reason to leave it. The manual shows how to
    limit this loss, and how to replay the lost writes.`;
}

function* partitionUnderRaft(run: Deployment): Steps<string> {
  const old = leaderAmong(run.servers);
  yield {
    text: `Starling has a Raft mode, which Redis does not have. Three servers elect a leader, now
      ${nameOf(old)}, which handles all writes. It replies OK only when a majority, two of the
      three, has the write on disk. In a network partition, machines keep running but cannot reach
      each other.`,
    button: 'Cut off the leader and the client',
  };
  for (const name of [nameOf(old), clientName]) run.inject('cut', name);
  const { node: elected } = yield* logged(run, /^This member .* is the Raft leader/);
  // The new leader applies its log before it serves.
  yield () => run.servers.some((it) => it !== old && it.server.raft?.leader?.isServing);
  yield* pass(run, 50);
  const electedMs = run.nowMs;
  yield {
    text: `The other two servers no longer hear from ${nameOf(old)}. Together they are a majority,
      and ${elected} has won their vote. It has every write that was acknowledged, or it would not
      have been elected. ${nameOf(old)} may still call itself the leader, but alone it can
      acknowledge nothing.`,
    button: 'Watch the client',
    isOver: () => run.nowMs >= electedMs + 900,
  };
  yield* pass(run, 2000);
  const attempt = (): string => {
    const target = run.nameAt(run.writer.targets[0].address);
    const why = run.isCut(target) ? 'has no majority' : 'is beyond the partition';
    return `now it tries ${target}, which ${why}`;
  };
  yield {
    text: () => `${elected} leads the majority, but the client is on the other side, and gets no OK.
      It asks each server in turn; ${attempt()}. So far, ${counted(run.writer.failed, 'write')}
      failed, and the client knows it.`,
    button: 'Heal the partition',
  };
  for (const name of [nameOf(old), clientName]) run.inject('heal', name);
  yield () => old.server.raft?.whyUnready === undefined;
  const lost = yield* recovered(run);
  // Followers apply a write a little later than the leader.
  yield () => new Set(run.servers.map(keyCountOf)).size === 1;
  return `${nameOf(old)} has rejoined as a follower, and the client is writing again. It may use any
    server, because followers forward commands to the leader. The partition lost ${writes(lost)}.
    The price is that the client could not write while it was cut off, and that every write waits
    for a second server.`;
}

function* slotMove(run: Deployment): Steps<string> {
  yield {
    text: `A cluster spreads its keys over several servers, the primaries. The replica below each is
      only a spare copy. A key's name puts it into one of 16,384 slots, and each slot belongs to one
      primary. Only the part in braces counts, so {user}:a and {user}:b share a slot.`,
    button: 'Store both keys',
  };
  const slot = yield* ask(run, 'node-1: CLUSTER KEYSLOT {user}:a', /^\d+$/);
  const [from, to] = [run.servers[1], run.servers[2]];
  const [source, target] = [nameOf(from), nameOf(to)];
  const idOf = ({ server }: SimServer) => server.cluster?.cluster.myself.id;
  yield* ask(run, `${source}: MSET {user}:a Ada {user}:b Bob`);
  const moved = yield* ask(run, 'node-1: GET {user}:a', /^MOVED/);
  yield {
    text: `The keys are in slot ${slot}, on ${source}. When node-1 was asked for one, it replied
      "${moved}": the slot belongs to that address. A client remembers this, and goes there from
      then on. To balance the load, you can move a slot while it is in use.`,
    button: `Start moving the slot to ${target}`,
  };
  const migrate = (key: string) => `${source}: MIGRATE ${to.host} ${to.port} ${key} 0 1000`;
  yield* ask(run, `${target}: CLUSTER SETSLOT ${slot} IMPORTING ${idOf(from)}`);
  yield* ask(run, `${source}: CLUSTER SETSLOT ${slot} MIGRATING ${idOf(to)}`);
  yield* ask(run, migrate('{user}:a'));
  yield* ask(run, `${source}: GET {user}:b`, /Bob/);
  const asked = yield* ask(run, `${source}: GET {user}:a`, /^ASK/);
  yield {
    text: `The slot is half moved. ${source} still serves {user}:b, but {user}:a has left, so it
      replied "${asked}": ask that address instead. Unlike MOVED, ASK applies to one command only,
      because other keys of the slot are still here.`,
    button: 'Follow the ASK',
  };
  yield* ask(run, `${target}: GET {user}:a`, /^MOVED/);
  yield* ask(run, `${target}: ASKING`);
  yield* ask(run, `${target}: GET {user}:a`, /Ada/);
  yield {
    text: `${target} does not own the slot yet, so it answered a plain GET with MOVED. After ASKING,
      which means "I was sent here", it returned the value. Client libraries do this for you.`,
    button: 'Finish the move',
  };
  // The client may have written to this slot too.
  const keys = yield* replyTo(run, `${source}: CLUSTER GETKEYSINSLOT ${slot} 100`, /^/);
  for (const key of listOf(keys).map(bytesOf)) yield* ask(run, migrate(key));
  for (const name of [target, source]) {
    yield* ask(run, `${name}: CLUSTER SETSLOT ${slot} NODE ${idOf(to)}`);
  }
  const final = yield* ask(run, `${source}: GET {user}:b`, /^MOVED/);
  const lost = yield* recovered(run);
  return `The slot now belongs to ${target}, and ${source} replies "${final}". The cluster never
    stopped: ${grouped(run.writer.failed)} of the client's writes failed, and the move lost
    ${writes(lost)}.`;
}
