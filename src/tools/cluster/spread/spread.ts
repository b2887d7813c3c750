/**
 * `spread`: distributes the primaries evenly over zones and machines, by manual failovers.
 *
 * (1) Failovers run one at a time, because simultaneous elections can split the vote.
 * (2) Only failovers that the operator has confirmed are run. If one fails, others may have become
 *     useless or harmful, so the best subset of the remaining ones is planned.
 * (3) The command keeps no state. A repetition plans from the roles that it finds.
 */
import { counted } from '../../../common/replies/units.ts';
import { infoOf } from '../../client/node-client.ts';
import { checkCluster } from '../check.ts';
import { address } from '../description.ts';
import { agree, findMembers, type Member, type ShardNodes, shardsOf } from '../members.ts';
import { printLine, stop } from '../screen.ts';
import { addressOf, type ToolContext } from '../tool-context.ts';
import { type LocatedMember, locate, missingZones, warnIfConfined, zonesOf } from '../zones.ts';
import { FailoverRunner, syncObstacle, waitOut } from './failover.ts';
import { type Failover, planSpread, primariesAfter } from './plan.ts';
import { describeFailover, showPlan, warnOfMajorities } from './report.ts';

type Shard = ShardNodes<LocatedMember>;
type Plan = readonly Failover<LocatedMember>[];

/** Each failure can pause a shard's writes for seconds, and several suggest a common cause. */
const failuresMax = 3;

export async function runSpread(context: ToolContext): Promise<boolean> {
  const { options } = context;
  const shards = await findShards(context);
  const nodes = shards.flatMap(({ primary, replicas }) => [primary, ...replicas]);
  const missing = missingZones(nodes);
  if (missing !== undefined) throw stop(`[ERR] ${missing}`);
  const zoneCount = zonesOf(nodes).length;
  const over = zoneCount > 0 ? counted(zoneCount, 'zone') : 'machines, because no zones are known';
  printLine('info', `>>> Spreading ${counted(shards.length, 'primary', 'primaries')} over ${over}`);
  if (zoneCount > 1) for (const { primary, replicas } of shards) warnIfConfined(primary, replicas);
  const eligible = shards.map(({ primary, replicas }) => ({
    primary,
    replicas: replicas.filter(({ flags }) => !flags.includes('nofailover')),
  }));
  const ready = await Promise.all(eligible.map(withReadyReplicas));
  const plan = planSpread(ready);
  showPlan(nodes, shards, plan);
  if (options.simulates) {
    warnOfMajorities(nodes, primariesAfter(shards, plan));
    return true;
  }
  if (plan.length > 0 && !(await context.confirm('Can I run these failovers?'))) return false;
  const done = await runPlan(shards, plan, options.timeoutMs);
  if (done.length > 0) await awaitAgreement(nodes, options.timeoutMs);
  warnOfMajorities(nodes, primariesAfter(shards, done));
  return conclude(eligible, done);
}

/** Returns the shards that have slots. Ends the program unless the cluster is sound. */
async function findShards(context: ToolContext): Promise<Shard[]> {
  const { login, options } = context;
  const members = await findMembers(addressOf(options.words), login);
  const [{ link }] = members.all;
  if (infoOf(await link.askSoon('INFO', 'raft')).text('raft_role') !== '') {
    throw stop('[ERR] The shards are Raft groups. Place their leaders with raft-priority.');
  }
  if (!(await checkCluster(context, members, { quiet: true })).isSound) {
    throw stop('*** Please fix your cluster problems before spreading the primaries');
  }
  const known = infoOf(await link.askSoon('CLUSTER', 'INFO')).number('cluster_known_nodes');
  if (known > members.all.length) {
    const nodes = counted(known - members.all.length, 'failed or unreachable node');
    printLine('warning', `[WARNING] The plan leaves out ${nodes}.`);
  }
  const all = await locate(members.all, options.zones);
  return shardsOf(all).filter(({ primary }) => primary.slots.size > 0);
}

async function withReadyReplicas({ primary, replicas }: Shard): Promise<Shard> {
  const areReady = await Promise.all(
    replicas.map(async (replica) => {
      const obstacle = await syncObstacle({ primary, replica });
      if (obstacle === undefined) return true;
      printLine('warning', `[WARNING] The plan leaves out ${address(replica)}: ${obstacle}.`);
      return false;
    }),
  );
  return { primary, replicas: replicas.filter((_, i) => areReady[i]) };
}

/** Returns the failovers that have succeeded. */
async function runPlan(shards: readonly Shard[], plan: Plan, waitMs: number): Promise<Plan> {
  const runner = new FailoverRunner(primariesAfter(shards, []), waitMs);
  const done: Failover<LocatedMember>[] = [];
  let left = plan;
  for (let failures = 0; left.length > 0 && failures < failuresMax;) {
    const [failover, ...rest] = left;
    printLine('info', `>>> ${describeFailover(failover)}`);
    const obstacle = await runner.run(failover);
    if (obstacle !== undefined) {
      printLine('error', `[ERR] ${address(failover.replica)} was not promoted: ${obstacle}.`);
      failures++;
      left = bestSubset(primariesAfter(shards, done), rest);
      continue;
    }
    done.push(failover);
    left = rest;
    const delay = await runner.awaitDemotion(failover);
    if (delay === undefined) continue;
    printLine('error', `[ERR] ${address(failover.primary)} is no working replica yet: ${delay}.`);
    failures++;
  }
  return done;
}

/** See (2). */
function bestSubset(primaries: readonly LocatedMember[], failovers: Plan): Plan {
  return planSpread(
    primaries.map((primary) => ({
      primary,
      replicas: failovers.filter((one) => one.primary === primary).map(({ replica }) => replica),
    })),
  );
}

/** Lets a command that follows this one find a sound cluster. A node that is lost has no say. */
async function awaitAgreement(nodes: readonly Member[], waitMs: number): Promise<void> {
  const obstacle = await waitOut(waitMs, async () => {
    const replies = await Promise.all(nodes.map(({ link }) => link.askSoon('PING')));
    const isAgreed = await agree(nodes.filter((_, i) => replies[i].is !== 'error'));
    return isAgreed ? undefined : 'Some nodes do not know the new primaries yet.';
  });
  if (obstacle !== undefined) printLine('warning', `[WARNING] ${obstacle}`);
}

/** Returns false if failovers to replicas that were not ready would improve the result. */
function conclude(shards: readonly Shard[], done: Plan): boolean {
  const now = primariesAfter(shards, done).map((primary, i) => ({
    primary,
    replicas: [shards[i].primary, ...shards[i].replicas].filter((node) => node !== primary),
  }));
  const { length } = planSpread(now);
  if (length === 0) {
    printLine('success', '[OK] The primaries are spread as evenly as their replicas allow.');
  } else {
    const rest = `An even spread needs ${counted(length, 'more failover')}`;
    printLine('error', `[ERR] ${rest}. Run the command again when the replicas are ready.`);
  }
  return length === 0;
}
