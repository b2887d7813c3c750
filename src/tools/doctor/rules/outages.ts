/**
 * Predicts what the failure of a node, a machine or a zone does to a shard, by counting the votes
 * and the replicas that remain. An outage that the deployment is meant to survive is also a risk.
 * The count is optimistic. `predictions.ts` decides whether the evidence allows a promise.
 */
import { counted, span } from '../../../common/replies/units.ts';
import { machineOf, type Node, setting } from './node.ts';
import type { Risk } from './report.ts';
import type { Shard, Watcher } from './shards.ts';

/** Twice Sentinel's default. */
const detectionMsMax = 60_000;

/** Nodes that can fail together. */
export interface Domain {
  readonly name: string;
  readonly nodes: readonly Node[];
  /** For a zone, the nodes that may be in it too. */
  readonly unplaced?: readonly Node[];
}

export interface Outcome {
  readonly text: string;
  readonly risks?: readonly Risk[];
  /** The replicas that might be promoted. */
  readonly successors?: readonly Node[];
  /** The nodes on which a good outcome depends. */
  readonly actors?: readonly Node[];
  /** Replaces the text if one of the actors has a problem. */
  readonly hope?: string;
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
  const ownZone = ({ info }: Node): string => info.text('availability_zone');
  const machines = shared('machine', machineOf);
  // Sentinels rarely have a zone of their own.
  const zoneOf = new Map(
    machines.flatMap(({ nodes }) => {
      const names = [...new Set(nodes.map(ownZone))].filter((name) => name !== '');
      return nodes.map((node) => [node, names.length === 1 ? names[0] : ownZone(node)] as const);
    }),
  );
  const unplaced = running.filter((node) => zoneOf.get(node) === '');
  const zones = shared('zone', (node) => zoneOf.get(node) ?? '').map((zone) => ({
    ...zone,
    unplaced,
  }));
  // A deployment in one zone is not meant to survive the loss of that zone.
  const places: Domain[] = [...machines, ...(zones.length > 1 ? zones : [])];
  return [
    ...running.map((node) => ({ name: node.address, nodes: [node] })),
    ...places.filter((place) => place.nodes.length + (place.unplaced?.length ?? 0) > 1),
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
  if (refusal) return { text: tooFewReplicas, risks: [refusal] };
  const losesVoter = watchers.some(({ voters }) => voters.some((one) => lost.nodes.includes(one)));
  if (losesVoter && !canElect(watchers, lost)) {
    return { text: 'Sentinel can no longer fail over.', risks: [sentinelQuorum(shard)] };
  }
  const needsReplicas = primary.config === undefined || unmetMinimum(primary, 0) !== undefined;
  return losesReplica && needsReplicas
    ? continued([primary, ...survivors(synced, lost)])
    : undefined;
}

export const continues = 'Service continues.';
const tooFewReplicas = 'Writes fail, because too few replicas remain.';

function continued(actors: readonly Node[]): Outcome {
  return { text: continues, hope: 'Service may continue.', actors };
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
  const others = Math.max(0, survivors(synced, lost).length - 1);
  const risks = successors.flatMap((node) => writeRefusal(node, others) ?? []);
  const then = risks.length === 0 ? '' : ' Writes then fail, because too few replicas remain.';
  if (manager === 'operator') {
    return { text: `Outage until you promote a replica.${then}`, risks, successors };
  }
  const voters =
    manager === 'cluster'
      ? shards.map(({ primary }) => primary)
      : watchers.flatMap((watcher) => [...watcher.voters, ...watcher.servers]);
  const actors = [shard.primary, ...survivors([...shard.replicas, ...voters], lost)];
  const waitMs = Math.max(
    ...watchers.map(({ watch }) => Number(watch.primary.get('down-after-milliseconds'))),
    ...(manager === 'cluster' ? actors : []).map((one) =>
      Number(setting(one, 'cluster-node-timeout')),
    ),
  );
  const text =
    waitMs > detectionMsMax
      ? `Outage of up to ${span(waitMs / 1000)}, until the failure is detected.`
      : 'A replica takes over automatically.';
  return { text: text + then, hope: `A replica may take over.${then}`, actors, risks, successors };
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

/** Returns the directive that requires more replicas than these. */
export function unmetMinimum(primary: Node, replicas: number): string | undefined {
  return [
    ...(setting(primary, 'min-replicas-max-lag') === '0' ? [] : ['min-replicas-to-write']),
    ...(setting(primary, 'repl-sync-on-timeout') === 'fallback' ? [] : ['repl-sync-replicas']),
  ].find((one) => Number(setting(primary, one)) > replicas);
}

function writeRefusal(primary: Node, replicas: number): Risk | undefined {
  const name = unmetMinimum(primary, replicas);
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
      ? 'Start the missing Sentinels, or repair them. If they no longer exist, run SENTINEL RESET ' +
        `${name} on each of the others, 30 seconds apart.`
      : quorum > majorityOf(known) && known > 2
        ? `Run SENTINEL SET ${name} quorum ${majorityOf(known)} on each Sentinel.`
        : 'Run at least 3 Sentinels, with fewer than half of them on any machine or in any zone.';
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
  const remains = (node: Node): boolean => !lost.nodes.includes(node) && node.state !== 'silent';
  if (voters.filter(remains).length >= needed) return undefined;
  const movable = shards.filter(({ candidates, primary }) =>
    [primary, ...candidates].some(remains),
  );
  const lostVoters = voters.filter((node) => lost.nodes.includes(node));
  const canSpread = voters.length > 2 && lostVoters.length > 1 && movable.length >= needed;
  const rule = 'at least 3 primaries, with fewer than half of them on any machine or in any zone.';
  return {
    rule: 'quorum',
    level: 'bad',
    nodes: lostVoters.map(({ address }) => address),
    text:
      `A failover needs the votes of ${needed} of ` +
      `${counted(voters.length, 'primary', 'primaries')}. One failure can leave fewer.`,
    fix: canSpread
      ? `Run starling-cli --cluster spread HOST:PORT. A cluster needs ${rule}`
      : `Run ${rule}`,
  };
}

export const raftMinimumFix =
  'Set min-replicas-to-write to 0 on each member. It does not count members.';

/** Returns a risk for each of these members that would refuse writes as the leader. */
function leaderRefusals({ attached }: Shard, members: readonly Node[], lost: Domain): Risk[] {
  return members
    .flatMap((node) => writeRefusal(node, survivors(attached?.get(node) ?? [], lost).length) ?? [])
    .map((risk) => ({ ...risk, fix: raftMinimumFix }));
}

function raftOutcome(shard: Shard, lost: Domain): Outcome | undefined {
  const { attached, primary, replicas, synced } = shard;
  const voters = [primary, ...replicas];
  const nodes = voters.filter((node) => lost.nodes.includes(node)).map(({ address }) => address);
  const losesReplica = attached?.get(primary)?.some((node) => lost.nodes.includes(node));
  const refusals = losesReplica ? leaderRefusals(shard, [primary], lost) : [];
  const refused = refusals.length > 0 ? { text: tooFewReplicas, risks: refusals } : undefined;
  if (nodes.length === 0) return refused;
  const needed = majorityOf(voters.length);
  const actors = survivors([primary, ...synced], lost).filter(({ state }) => state !== 'silent');
  if (actors.length >= needed) {
    if (!lost.nodes.includes(primary)) return refused ?? continued(actors);
    const risks = leaderRefusals(shard, actors, lost);
    if (risks.length > 0) {
      return { text: 'Writes may fail, because the next leader has too few replicas.', risks };
    }
    return {
      text: 'Another member becomes the leader, and no acknowledged write is lost.',
      hope: 'Another member may become the leader.',
      actors: [primary, ...actors],
    };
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
