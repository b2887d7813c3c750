/**
 * Predicts what the failure of a node, a machine or a zone does to a shard, by counting the votes
 * and the replicas that remain. An outage that the deployment is meant to survive is also a risk.
 */
import { counted } from '../replies/units.ts';
import { machineOf, type Node, setting } from './node.ts';
import type { Risk } from './report.ts';
import type { Shard, Watcher } from './shards.ts';

/** Nodes that can fail together. */
export interface Domain {
  readonly name: string;
  readonly nodes: readonly Node[];
}

export interface Outcome {
  readonly text: string;
  readonly risks?: readonly Risk[];
  /** The replicas that might be promoted. */
  readonly successors?: readonly Node[];
}

export function domainsOf(all: readonly Node[]): Domain[] {
  const running = all.filter(({ state }) => state !== 'silent');
  const shared = (kind: string, placeOf: (node: Node) => string): Domain[] =>
    [...new Set(running.map(placeOf))]
      .filter((place) => place !== '')
      .map((place) => ({
        name: `${kind} ${place}`,
        nodes: running.filter((node) => placeOf(node) === place),
      }));
  const zones = shared('zone', ({ info }) => info.text('availability_zone'));
  // A deployment in one zone is not meant to survive the loss of that zone.
  const places = [...shared('machine', machineOf), ...(zones.length > 1 ? zones : [])];
  return [
    ...running.map((node) => ({ name: node.address, nodes: [node] })),
    ...places.filter(({ nodes }) => nodes.length > 1),
  ];
}

/** Returns undefined if the shard's clients are not affected. */
export function outcomeOf(
  shard: Shard,
  lost: Domain,
  shards: readonly Shard[],
): Outcome | undefined {
  const { manager, primary, replicas, synced, watchers } = shard;
  if (manager === 'raft') return raftOutcome(shard, lost);
  if (lost.nodes.includes(primary)) return failover(shard, lost, shards);
  const losesReplica = replicas.some((node) => lost.nodes.includes(node));
  if (losesReplica && primary.state === 'silent') return { text: 'The primary is already down.' };
  const refusal = losesReplica && writeRefusal(primary, survivors(synced, lost).length);
  if (refusal) return { text: 'Writes fail, because too few replicas remain.', risks: [refusal] };
  const losesVoter = watchers.some(({ voters }) => voters.some((one) => lost.nodes.includes(one)));
  if (!losesVoter || canElect(watchers, lost)) return undefined;
  return {
    text: 'Service continues, but Sentinel cannot fail over.',
    risks: [sentinelQuorum(shard)],
  };
}

function survivors(nodes: readonly Node[], lost: Domain): Node[] {
  return nodes.filter((node) => !lost.nodes.includes(node));
}

const majorityOf = (count: number): number => Math.floor(count / 2) + 1;
const votesNeeded = ({ known, quorum }: Watcher): number => Math.max(quorum, majorityOf(known));

function canElect(watchers: readonly Watcher[], lost: Domain): boolean {
  return watchers.some((watcher) => {
    const left = survivors(watcher.voters, lost);
    // A Sentinel that was not read is assumed to have the view of one that was.
    const hasLeader = left.some((node) => node === watcher.node || node.watches === undefined);
    return hasLeader && left.length >= votesNeeded(watcher);
  });
}

function failover(shard: Shard, lost: Domain, shards: readonly Shard[]): Outcome {
  const { candidates, manager, synced, watchers } = shard;
  const successors = survivors(candidates, lost);
  if (successors.length === 0) {
    return { text: 'Outage: no replica can take over.', risks: noSuccessor(shard, lost) };
  }
  if (manager === 'sentinel' && !canElect(watchers, lost)) {
    return {
      text: 'Outage: too few Sentinels remain to fail over.',
      risks: [sentinelQuorum(shard)],
    };
  }
  const lacksVotes = manager === 'cluster' && clusterQuorum(shards, lost);
  if (lacksVotes)
    return { text: 'Outage: too few primaries remain to elect a replica.', risks: [lacksVotes] };
  const others = survivors(synced, lost).length - 1;
  const risks = successors.flatMap((node) => writeRefusal(node, others) ?? []);
  const then = risks.length === 0 ? '' : ' Writes then fail, because too few replicas remain.';
  return { text: takeoverText(shard, successors) + then, risks, successors };
}

function takeoverText({ manager }: Shard, successors: readonly Node[]): string {
  if (manager === 'operator') return 'Outage until you promote a replica.';
  if (manager === 'unknown')
    return 'A replica can take over. Whether that happens automatically was not checked.';
  // Sentinel promotes in a transaction with CONFIG REWRITE, which fails if CONFIG was renamed.
  if (manager === 'sentinel' && successors.some(({ config }) => config === undefined))
    return 'A replica takes over only if Sentinel can run CONFIG on it, which was not checked.';
  return 'A replica takes over automatically.';
}

function noSuccessor({ candidates, manager, primary, replicas }: Shard, lost: Domain): Risk[] {
  if (candidates.length > 0) {
    const text = `It shares ${lost.name} with its primary, and no other replica could take over.`;
    const fix = 'Run a replica on another machine, and in another zone if you use zones.';
    return [
      {
        rule: 'placement',
        level: 'warn',
        nodes: candidates.map(({ address }) => address),
        text,
        fix,
      },
    ];
  }
  if (replicas.length === 0 && (manager === 'operator' || manager === 'unknown')) return [];
  const eligible =
    manager === 'cluster' ? 'cluster-replica-no-failover no' : 'a replica-priority above 0';
  const fix = `Give it a replica that is in sync, is reachable, and has ${eligible}.`;
  const text = `Primary ${primary.address} has no replica to fail over to.`;
  return [{ rule: 'no-replica', level: 'warn', nodes: [primary.address], text, fix }];
}

function writeRefusal(primary: Node, replicas: number): Risk | undefined {
  const name = [
    ...(setting(primary, 'min-replicas-max-lag') === '0' ? [] : ['min-replicas-to-write']),
    ...(setting(primary, 'repl-sync-on-timeout') === 'fallback' ? [] : ['repl-sync-replicas']),
  ].find((one) => Number(setting(primary, one)) > replicas);
  if (name === undefined) return undefined;
  return {
    rule: 'min-replicas',
    level: 'warn',
    nodes: [primary.address],
    text: `With ${name} ${setting(primary, name)}, one failure leaves too few replicas for writes.`,
    fix: `Add a replica on another machine, or lower ${name}.`,
  };
}

function sentinelQuorum({ watchers }: Shard): Risk {
  const [watcher] = watchers;
  const { known, name, quorum, voters } = watcher;
  const fix =
    voters.length < known
      ? 'Start the missing Sentinels. If they no longer exist, run SENTINEL RESET ' +
        `${name} on each of the others, 30 seconds apart.`
      : quorum > majorityOf(known) && known > 2
        ? `Run SENTINEL SET ${name} quorum ${majorityOf(known)} on each Sentinel.`
        : 'Run at least 3 Sentinels, each on its own machine.';
  const text =
    `A failover of ${name} needs ${votesNeeded(watcher)} of ` +
    `${counted(known, 'Sentinel')}. One failure can leave fewer.`;
  return {
    rule: 'quorum',
    level: 'bad',
    nodes: watchers.map(({ node }) => node.address),
    text,
    fix,
  };
}

function clusterQuorum(shards: readonly Shard[], lost: Domain): Risk | undefined {
  const voters = shards.map(({ primary }) => primary);
  const needed = majorityOf(voters.length);
  if (survivors(voters, lost).filter(({ state }) => state !== 'silent').length >= needed)
    return undefined;
  return {
    rule: 'quorum',
    level: 'bad',
    nodes: voters.filter((node) => lost.nodes.includes(node)).map(({ address }) => address),
    text:
      `A failover needs the votes of ${needed} of ` +
      `${counted(voters.length, 'primary', 'primaries')}. One failure can leave fewer.`,
    fix: 'Run at least 3 primaries, with fewer than half of them on any machine or in any zone.',
  };
}

function raftOutcome({ primary, replicas, synced }: Shard, lost: Domain): Outcome | undefined {
  const voters = [primary, ...replicas];
  const nodes = voters.filter((node) => lost.nodes.includes(node)).map(({ address }) => address);
  if (nodes.length === 0) return undefined;
  const needed = majorityOf(voters.length);
  if (survivors([primary, ...synced], lost).length >= needed) {
    if (!lost.nodes.includes(primary)) return undefined;
    return { text: 'Another member becomes the leader, and no acknowledged write is lost.' };
  }
  const text =
    `The group needs ${needed} of ${counted(voters.length, 'voter')}. ` +
    'One failure can leave fewer.';
  const fix =
    'Keep at least 3 members in sync, with fewer than half of them on any machine or in any zone.';
  return {
    text: 'Outage: the Raft group has no majority.',
    risks: [{ rule: 'quorum', level: 'bad', nodes, text, fix }],
  };
}
