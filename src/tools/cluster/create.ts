/**
 * `create`: builds a cluster from empty nodes. It assigns the slots, sends CLUSTER MEET, waits
 * until the nodes agree, and then configures the replicas.
 */
import { Prng } from '../../common/base/prng.ts';
import { counted } from '../../common/replies/units.ts';
import { SlotSet } from '../../topologies/cluster/slot-set.ts';
import { readAddress } from '../client/cluster-node.ts';
import { errorOf } from '../client/node-client.ts';
import {
  type Allocation,
  type Assignment,
  allocate,
  hostConflicts,
  primariesMin,
  primaryCount,
  separateHosts,
} from './allocation.ts';
import { checkCluster } from './check.ts';
import { address, slotText } from './description.ts';
import { requireEmpty } from './emptiness.ts';
import { meet, replicateFrom, waitForAgreement, waitForService } from './joining.ts';
import { findMembers, type Member, openNode, succeeded } from './members.ts';
import { printLine, stop } from './screen.ts';
import type { ToolContext } from './tool-context.ts';
import {
  canPlaceByZone,
  type LocatedMember,
  locate,
  shownZone,
  warnIfConfined,
  zonesOf,
} from './zones.ts';

const seeds = 2 ** 32;

export async function runCreate(context: ToolContext): Promise<boolean> {
  const nodes = await openEmptyNodes(context);
  const { replicas, zones } = context.options;
  checkSize(nodes.length, replicas);
  printLine('info', `>>> Performing hash slots allocation on ${nodes.length} nodes...`);
  const located = await locate(nodes, zones);
  const usesZones = canPlaceByZone(located);
  const allocation = allocate<Member>(usesZones ? located : nodes, replicas);
  showAllocation(allocation, replicas);
  const assignments = improve(allocation.assignments);
  showPlan(nodes, allocation, assignments);
  if (usesZones) showZones(located, allocation, assignments);
  if (!(await context.confirm('Can I set the above configuration?'))) return true;
  if (!(await shareSlots(allocation))) return false;
  await setEpochs(nodes);
  printLine('info', '>>> Sending CLUSTER MEET messages to join the cluster');
  for (const node of nodes.slice(1)) if (!(await meet(node, nodes[0]))) return false;
  await waitForAgreement(nodes);
  for (const { replica, primary } of assignments) await replicateFrom(replica, primary);
  await checkCluster(context, await findMembers(nodes[0], context.login));
  await waitForService(nodes);
  for (const { link } of nodes) link.close();
  return true;
}

async function openEmptyNodes({ options, login }: ToolContext): Promise<Member[]> {
  const nodes: Member[] = [];
  for (const word of options.words) {
    const endpoint = readAddress(word);
    if (endpoint === undefined) throw stop(`Invalid address format: ${word}`);
    const { node } = await openNode(endpoint, login);
    await requireEmpty(node);
    nodes.push(node);
  }
  return nodes;
}

function checkSize(nodes: number, replicas: number): void {
  if (primaryCount(nodes, replicas) >= primariesMin) return;
  throw stop(
    '*** ERROR: Invalid configuration for cluster creation.\n' +
      '*** Redis Cluster requires at least 3 master nodes.\n' +
      `*** This is not possible with ${nodes} nodes and ${replicas} replicas per node.\n` +
      `*** At least ${primariesMin * (replicas + 1)} nodes are required.`,
  );
}

function showAllocation({ shares, assignments, extraCount }: Allocation<Member>, replicas: number) {
  for (const [i, { first, last }] of shares.entries()) {
    printLine('plain', `Master[${i}] -> Slots ${first} - ${last}`);
  }
  for (const [i, { replica, primary }] of assignments.entries()) {
    if (i === assignments.length - extraCount && replicas > 0) {
      printLine('plain', 'Adding extra replicas...');
    }
    printLine('plain', `Adding replica ${address(replica)} to ${address(primary)}`);
  }
}

function improve(assignments: readonly Assignment<Member>[]): readonly Assignment<Member>[] {
  if (hostConflicts(assignments) === 0) return assignments;
  printLine('info', '>>> Trying to optimize slaves allocation for anti-affinity');
  const best = separateHosts(assignments, new Prng(Math.floor(Math.random() * seeds)));
  const hasNone = hostConflicts(best) === 0;
  const sharesHost = best.some(({ replica, primary }) => replica.host === primary.host);
  if (hasNone) printLine('success', '[OK] Perfect anti-affinity obtained!');
  else if (sharesHost) {
    printLine('warning', '[WARNING] Some slaves are in the same host as their master');
  } else if (best.some(sharesHostWithSibling)) {
    printLine('warning', '[WARNING] Some slaves of the same master are in the same host');
  }
  return best;
}

function sharesHostWithSibling(
  { primary, replica }: Assignment<Member>,
  index: number,
  all: readonly Assignment<Member>[],
): boolean {
  return all.some(
    (other, i) => i !== index && other.primary === primary && other.replica.host === replica.host,
  );
}

function showZones(
  nodes: readonly LocatedMember[],
  { shares }: Allocation<Member>,
  assignments: readonly Assignment<Member>[],
): void {
  const primaries = nodes.filter((node) => shares.some((share) => share.node === node));
  for (const zone of zonesOf(nodes)) {
    const [all, own] = [nodes, primaries].map((some) => some.filter((n) => n.zone === zone).length);
    const roles = `${counted(own, 'primary', 'primaries')}, ${counted(all - own, 'replica')}`;
    printLine('plain', `Zone ${shownZone(zone)}: ${roles}`);
  }
  for (const primary of primaries) {
    const own = assignments.filter((one) => one.primary === primary);
    warnIfConfined(
      primary,
      nodes.filter((node) => own.some(({ replica }) => replica === node)),
    );
  }
}

function showPlan(
  nodes: readonly Member[],
  { shares }: Allocation<Member>,
  assignments: readonly Assignment<Member>[],
): void {
  for (const node of nodes) {
    const share = shares.find((entry) => entry.node.id === node.id);
    const primary = assignments.find(({ replica }) => replica.id === node.id)?.primary;
    if (share !== undefined) {
      const slots = new SlotSet();
      for (let slot = share.first; slot <= share.last; slot++) slots.add(slot);
      printLine('plain', `M: ${node.id} ${address(node)}`);
      printLine('plain', `   slots:${slotText(slots)} (${slots.size} slots) master`);
    } else if (primary !== undefined) {
      printLine('plain', `S: ${node.id} ${address(node)}\n   replicates ${primary.id}`);
    }
  }
}

async function shareSlots({ shares }: Allocation<Member>): Promise<boolean> {
  for (const { node, first, last } of shares) {
    const slots = Array.from({ length: last - first + 1 }, (_, i) => first + i);
    const error = errorOf(await node.link.ask('CLUSTER', 'ADDSLOTS', ...slots));
    if (!succeeded(node, error)) return false;
  }
  printLine('info', '>>> Nodes configuration updated');
  return true;
}

/**
 * Gives each node a different config epoch, so that the nodes have no epoch collisions to resolve.
 */
async function setEpochs(nodes: readonly Member[]): Promise<void> {
  printLine('info', '>>> Assign a different config epoch to each node');
  await Promise.all(nodes.map(({ link }, i) => link.ask('CLUSTER', 'SET-CONFIG-EPOCH', i + 1)));
}
