/** Detects problems (findings) that involve other nodes and that one node's INFO does not show. */
import { unicodeText } from '../../../common/base/byte-text.ts';
import { Info } from '../../../common/replies/info.ts';
import { counted, listed } from '../../../common/replies/units.ts';
import {
  type Finding,
  healthFindings,
  refusalFindings,
} from '../../../tools/doctor/rules/health-findings.ts';
import { groupFindings } from './raft.ts';
import { slotCount, slotsMax, stateText, type Topology, type TopologyNode } from './topology.ts';

const view = 'topology';

type NodeState = Pick<TopologyNode, 'address' | 'state'>;

const isDown = ({ state }: NodeState): boolean => state === 'failed' || state === 'suspected';

export function topologyFindings(topology: Topology): Finding[] {
  const { kind, missing, nodes } = topology;
  const found = topology.group ? groupFindings(topology) : [];
  // Without a cluster or Sentinel, a primary also counts as down if only the link to it is.
  const down = nodes.filter(
    (node) => isDown(node) && (kind !== 'server' || node.role === 'replica'),
  );
  found.push(...downFindings(down));
  // Do not warn about missing replicas in a deployment that has never had any.
  const hasReplicas = nodes.some(({ role }) => role === 'replica');
  if (kind !== 'raft' && kind !== 'server' && (down.length > 0 || hasReplicas)) {
    const covered = new Set(nodes.filter((node) => !isDown(node)).map(({ primary }) => primary));
    const alone = nodes
      .filter((node) => node.role === 'primary' && !isDown(node) && !covered.has(node.id))
      .filter(({ slots }) => kind !== 'cluster' || slotCount(slots) > 0);
    found.push(...noReplicaFindings(alone));
  }
  const known = new Set(down.map(({ address }) => address));
  const silent = missing.filter(({ node }) => !known.has(node));
  if (silent.length > 0) {
    const others = silent.length > 1 ? ` and ${counted(silent.length - 1, 'other node')}` : '';
    const text = `No status from ${silent[0].node}${others}: ${unicodeText(silent[0].why)}`;
    found.push({ level: 'warn', text, view });
  }
  return found;
}

/** With `cluster-require-full-coverage no`, such a cluster does not count as down. */
export function slotFindings({ kind, nodes }: Topology): Finding[] {
  const unserved = slotsMax - slotCount(nodes.flatMap(({ slots }) => slots));
  if (kind !== 'cluster' || unserved <= 0) return [];
  return [{ level: 'bad', text: `No node serves ${counted(unserved, 'slot')}.`, view }];
}

/** The failures that other nodes report. Nodes with the same failure share one finding. */
export function reportedFindings({ nodes }: Topology): Finding[] {
  const found = new Map<string, { finding: Finding; on: string[] }>();
  for (const { address, data = '' } of nodes) {
    const info = new Info(data);
    for (const finding of [...refusalFindings(info), ...healthFindings(info)]) {
      found.set(finding.text, { finding, on: [...(found.get(finding.text)?.on ?? []), address] });
    }
  }
  return [...found.values()].map(({ finding: { level, text }, on }) => ({
    level,
    text: `On ${listed(on)}: ${text}`,
    view,
  }));
}

/** False until every other node has reported its state, or is known not to. */
export function isSurveyed({ missing, nodes }: Topology): boolean {
  const silent = new Set(missing.map(({ node }) => node));
  return nodes.every(
    ({ address, data, isHere }) => isHere || data !== undefined || silent.has(address),
  );
}

function downFindings(nodes: readonly NodeState[]): Finding[] {
  const of = (state: NodeState['state'], level: Finding['level']): Finding[] => {
    const some = nodes.filter((node) => node.state === state);
    if (some.length === 0) return [];
    return [{ level, text: `${subject('Node', some, 'is', 'are')} ${stateText[state]}.`, view }];
  };
  return [...of('failed', 'bad'), ...of('suspected', 'warn')];
}

function noReplicaFindings(primaries: readonly { address: string }[]): Finding[] {
  if (primaries.length === 0) return [];
  const text = `${subject('Primary', primaries, 'has', 'have')} no replica to fail over to.`;
  return [{ level: 'warn', text, view }];
}

/** Returns the start of a sentence: `Node a:1 is`, or `Nodes a:1, b:1, c:1 and 2 more are`. */
function subject(
  noun: 'Node' | 'Primary',
  nodes: readonly { address: string }[],
  singular: string,
  plural: string,
): string {
  if (nodes.length === 1) return `${noun} ${nodes[0].address} ${singular}`;
  const names = listed(nodes.map(({ address }) => address));
  return `${noun === 'Node' ? 'Nodes' : 'Primaries'} ${names} ${plural}`;
}
