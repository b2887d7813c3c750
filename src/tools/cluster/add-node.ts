/** `add-node` and `del-node`: add a node to a cluster, or remove one. */
import type { Reply } from '../../common/resp/reply.ts';
import { replyText } from '../cli/format.ts';
import { isPrimary } from '../client/cluster-node.ts';
import { errorOf, numberOf } from '../client/node-client.ts';
import { checkCluster } from './check.ts';
import { address } from './description.ts';
import { requireEmpty } from './emptiness.ts';
import { meet, replicateFrom, waitForAgreement } from './joining.ts';
import {
  findMembers,
  type Member,
  openNode,
  primariesOf,
  replicaCountOf,
  replicasOf,
  shardsOf,
  succeeded,
} from './members.ts';
import { primaryForZone } from './replica-placement.ts';
import { printLine, stop } from './screen.ts';
import { addressOf, type ToolContext } from './tool-context.ts';
import { canPlaceByZone, type LocatedMember, locate, warnIfConfined } from './zones.ts';

export async function runAddNode(context: ToolContext): Promise<boolean> {
  const [first, ...rest] = context.options.words;
  const known = addressOf(rest);
  const endpoint = addressOf([first]);
  printLine('info', `>>> Adding node ${address(endpoint)} to cluster ${address(known)}`);
  const members = await findMembers(known, context.login);
  if (!(await checkCluster(context, members)).isSound) return false;
  const { node } = await openNode(endpoint, context.login);
  await requireEmpty(node);
  const primary = await choosePrimary(context, members.all, node);
  if (primary === undefined && !(await copyFunctions(members.all[0], node))) return false;
  const way = `to node ${address(node)} to make it join the cluster.`;
  printLine('info', `>>> Send CLUSTER MEET ${way}`);
  if (!(await meet(node, members.all[0]))) return false;
  if (primary !== undefined) {
    await waitForAgreement([...members.all, node]);
    printLine('info', `>>> Configure node as replica of ${address(primary)}.`);
    if (!(await replicateFrom(node, primary))) return false;
  }
  printLine('success', '[OK] New node added correctly.');
  return true;
}

/**
 * Returns the primary that the new node will replicate, or undefined if the node is being added as
 * a primary.
 */
async function choosePrimary(
  { options }: ToolContext,
  members: readonly Member[],
  added: Member,
): Promise<Member | undefined> {
  const { asReplica, primaryId, zones } = options;
  if (!asReplica) return undefined;
  const [node, ...others] = await locate([added, ...members], zones);
  const usesZones = canPlaceByZone([node, ...others]);
  let primary: LocatedMember | undefined;
  if (primaryId === undefined) {
    primary = usesZones
      ? primaryForZone(shardsOf(others), node)
      : leastReplicated(others, primariesOf(others));
    printLine('plain', `Automatically selected master ${address(primary)}`);
  } else primary = others.find(({ id }) => id === primaryId.toLowerCase());
  if (primary === undefined) throw stop(`[ERR] No such master ID ${primaryId}`);
  if (usesZones) warnIfConfined(primary, [node, ...replicasOf(others, primary)]);
  return primary;
}

/** Returns the primary with the fewest replicas. On a tie, the first in the list wins. */
function leastReplicated<M extends Member>(members: readonly M[], primaries: readonly M[]): M {
  const count = (node: Member): number => replicaCountOf(members, node);
  return primaries.reduce((best, node) => (count(node) < count(best) ? node : best));
}

/** Copies the cluster's functions to a new primary. A replica gets them through replication. */
async function copyFunctions(source: Member, target: Member): Promise<boolean> {
  printLine('info', '>>> Getting functions from cluster');
  const dump = await source.link.ask('FUNCTION', 'DUMP');
  const payload = replyText(dump);
  if (dump.is === 'error' || payload === undefined) {
    const reason = `(error = '${errorOf(dump) ?? 'NULL reply'}')`;
    const why = 'skip this step as Redis version do not support function command';
    printLine('info', `>>> Failed retrieving Functions from the cluster, ${why} ${reason}`);
    return true;
  }
  const endpoint = address(target);
  printLine('info', `>>> Send FUNCTION LIST to ${endpoint} to verify there is no functions in it`);
  const list = await target.link.ask('FUNCTION', 'LIST');
  if (hasFailed(list, 'Failed on CLUSTER LIST')) return false;
  if (list.is === 'array' && list.items.length > 0) {
    const advice = 'Use FUNCTION FLUSH and try again.';
    printLine(
      'error',
      `>>> New node already contains functions and can not be added to the cluster. ${advice}`,
    );
    return false;
  }
  printLine('info', `>>> Send FUNCTION RESTORE to ${endpoint}`);
  const restored = await target.link.ask('FUNCTION', 'RESTORE', payload);
  return !hasFailed(restored, 'Failed loading functions to the new node');
}

function hasFailed(reply: Reply, what: string): boolean {
  if (reply.is === 'error') printLine('error', `>>> ${what} (error = '${reply.text}')`);
  return reply.is === 'error';
}

export async function runDeleteNode(context: ToolContext): Promise<boolean> {
  const [first, id] = context.options.words;
  const endpoint = addressOf([first]);
  printLine('info', `>>> Removing node ${id} from cluster ${address(endpoint)}`);
  const { all, missing } = await findMembers(endpoint, context.login);
  const live = all.find((member) => member.id === id.toLowerCase());
  const node = live ?? missing.find((other) => other.id === id.toLowerCase());
  if (node === undefined) throw stop(`[ERR] No such node ID ${id}`);
  if (node.slots.size > 0 || (live !== undefined && isPrimary(live) && (await hasKeys(live)))) {
    const advice = 'Reshard data away and try again.';
    throw stop(`[ERR] Node ${address(node)} is not empty! ${advice}`);
  }
  printLine('info', '>>> Sending CLUSTER FORGET messages to the cluster...');
  const others = all.filter((member) => member !== node);
  for (const other of others) {
    if (other.primaryId === node.id && !(await replicateAnother(other, others))) return false;
    const error = errorOf(await other.link.ask('CLUSTER', 'FORGET', node.id));
    // If the removed node has only just joined, `other` may not know it yet.
    if (error?.includes('Unknown node') !== true && !succeeded(other, error)) return false;
  }
  if (live === undefined) {
    printLine('warning', '*** The deleted node is down. Reset it before you use it again.');
    return true;
  }
  printLine('info', '>>> Sending CLUSTER RESET SOFT to the deleted node.');
  return succeeded(node, errorOf(await live.link.ask('CLUSTER', 'RESET', 'SOFT')));
}

/** A node without slots can still hold keys from an interrupted migration. */
async function hasKeys({ link }: Member): Promise<boolean> {
  return numberOf(await link.ask('DBSIZE')) > 0;
}

async function replicateAnother(replica: Member, members: readonly Member[]): Promise<boolean> {
  const primary = leastReplicated(members, primariesOf(members));
  printLine('info', `>>> ${address(replica)} as replica of ${address(primary)}`);
  return replicateFrom(replica, primary);
}
