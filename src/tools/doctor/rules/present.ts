/** Decides whether the deployment works now. That needs an accepted write on every primary. */
import { listed } from '../../../common/replies/units.ts';
import { addressOf, isRaftMember, type Node, upstreamOf } from './node.ts';
import { raftMinimumFix, unmetMinimum } from './outages.ts';
import type { Present, Risk } from './report.ts';
import type { Shard } from './shards.ts';
import type { Survey } from './survey.ts';

const slotCount = 16_384;

const fixes: readonly (readonly [reason: RegExp, fix: string])[] = [
  [/^OOM/, 'Raise maxmemory, delete keys, or choose a maxmemory-policy that can evict them.'],
  [/^NOREPLICAS|replicas are/, 'Bring its replicas back in sync, or require fewer of them.'],
  [/^MISCONF/, 'Free or repair its disk. Its log has the cause.'],
  [/^CLUSTERDOWN|slot/, 'Start the missing nodes, and run starling-cli --cluster check.'],
  [/paused/, 'Unless a failover or a shutdown is running, run CLIENT UNPAUSE.'],
  [/no leader/, 'Start a majority of the members, and check the network between them.'],
];

export function writeRisks({ nodes }: Survey, shards: readonly Shard[]): Risk[] {
  return nodes.flatMap((node): Risk[] => {
    const reason = refusalOf(node, shards);
    if (reason === undefined) return [];
    const hasRaftMinimum = isRaftMember(node) && unmetMinimum(node, 0) !== undefined;
    const fix =
      hasRaftMinimum && reason.startsWith('NOREPLICAS')
        ? raftMinimumFix
        : (fixes.find(([pattern]) => pattern.test(reason))?.[1] ?? 'Read the log of that node.');
    const effect = upstreamOf(node) === undefined ? 'Writes fail now' : 'It cannot apply writes';
    return [
      { rule: 'writes', level: 'bad', nodes: [node.address], text: `${effect}: ${reason}.`, fix },
    ];
  });
}

/** The trial write has only one slot, and waits for no replica. */
function refusalOf(node: Node, shards: readonly Shard[]): string | undefined {
  if (node.writes?.is === 'no') return node.writes.reason;
  const shard = shards.find(({ primary }) => primary === node);
  if (shard === undefined) return undefined;
  const unassigned = slotCount - node.info.number('cluster_slots_assigned');
  if (unassigned > 0) return `no node serves ${unassigned} of the slots`;
  const minimum = unmetMinimum(node, shard.synced.length);
  const waits = minimum === 'repl-sync-replicas' && shard.manager !== 'raft';
  return waits ? `fewer than ${minimum} replicas are in sync` : undefined;
}

/** `troubles` are the findings about the present state. */
export function presentOf(
  { at, isComplete, nodes }: Survey,
  shards: readonly Shard[],
  troubles: readonly Risk[],
): Present {
  const primaries = shards.map(({ primary }) => primary);
  const named = nodes
    .flatMap(({ watches = [] }) => watches)
    .flatMap(({ primary }) => at.get(addressOf(primary)) ?? []);
  const owners = nodes
    .flatMap(({ cluster = [] }) => cluster.filter(({ slots }) => slots !== undefined))
    .flatMap(({ address }) => at.get(address) ?? []);
  const targets = [...new Set([...primaries, ...named, ...owners])];
  const imports = (node: Node): boolean => isRaftMember(node) && upstreamOf(node) !== undefined;
  const failing = targets.filter(
    (node) =>
      node.state === 'silent' ||
      refusalOf(node, shards) !== undefined ||
      (upstreamOf(node) !== undefined && !imports(node)),
  );
  if (failing.length > 0) {
    const where = listed(failing.map(({ address }) => address));
    return {
      status: 'failing',
      text: `The deployment does not work now: writes fail on ${where}.`,
    };
  }
  const isSpare = (node: Node): boolean => node.cluster !== undefined && !owners.includes(node);
  const isProven = targets.every(
    (node) => node.writes?.is === 'yes' || imports(node) || isSpare(node),
  );
  const hidesShards = targets.some(
    ({ cluster, info }) => info.text('cluster_enabled') === '1' && cluster === undefined,
  );
  if (targets.length === 0 || !isProven || hidesShards || !isComplete) {
    return { status: 'unknown', text: 'Whether the deployment works now was not checked.' };
  }
  const state = targets.every(imports)
    ? 'The Raft group is read-only now, because it imports data'
    : 'The deployment accepts writes now';
  const troubled = [...new Set(troubles.flatMap((risk) => risk.nodes))];
  if (troubled.length === 0) return { status: 'working', text: `${state}.` };
  return { status: 'degraded', text: `${state}, but has problems on ${listed(troubled)}.` };
}
