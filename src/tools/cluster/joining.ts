/** The steps of joining a cluster: CLUSTER MEET, waiting for gossip, and CLUSTER REPLICATE. */
import { lookup } from 'node:dns/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { unicodeText } from '../../common/base/byte-text.ts';
import { isBefore } from '../../database/engine/version.ts';
import { print } from '../cli/output.ts';
import type { NodeAddress } from '../client/address.ts';
import type { ClusterNode } from '../client/cluster-node.ts';
import { errorOf, infoOf } from '../client/node-client.ts';
import { address } from './description.ts';
import { agree, askNodes, type Member, succeeded } from './members.ts';
import { printLine, stop } from './screen.ts';

const agreementEveryMs = 100;
const dotEveryMs = 1000;
const serviceMsMax = 10_000;
/** Unreachable nodes are listed each time this many progress dots have been printed. */
const dotsBeforeWarning = 20;
const busPortDistance = 10_000;
const proofsSince = '0.10.0';

/**
 * Makes `node` meet `member`. Redis, Valkey and earlier releases cannot prove a password to a
 * Starling member, but admit any node, so the member meets them instead.
 */
export async function meet(node: Member, member: Member): Promise<boolean> {
  const isReversed = !(await usesProofs(node)) && (await usesProofs(member));
  return isReversed ? sendMeet(member, node) : sendMeet(node, member);
}

async function usesProofs({ link }: Member): Promise<boolean> {
  const release = infoOf(await link.ask('INFO', 'server')).text('starling_version');
  return !isBefore(release, proofsSince);
}

/** CLUSTER MEET needs an IP address, so a host name is resolved first. */
async function sendMeet(node: Member, member: Member): Promise<boolean> {
  const host = await resolve(member);
  const hasUsualBusPort = member.busPort === member.port + busPortDistance;
  const busPort = hasUsualBusPort ? [] : [member.busPort];
  const reply = await node.link.ask('CLUSTER', 'MEET', host, member.port, ...busPort);
  return succeeded(node, errorOf(reply));
}

async function resolve({ host }: NodeAddress): Promise<string> {
  try {
    return (await lookup(unicodeText(host))).address;
  } catch {
    throw stop(`Invalid IP address or hostname specified: ${host}`);
  }
}

export async function replicateFrom(replica: Member, primary: Member): Promise<boolean> {
  const reply = await replica.link.ask('CLUSTER', 'REPLICATE', primary.id);
  return succeeded(replica, errorOf(reply));
}

/** Waits until all nodes have the same view of the cluster. */
export async function waitForAgreement(nodes: readonly Member[]): Promise<void> {
  printLine('plain', 'Waiting for the cluster to join');
  let nextDotMs = Date.now() + dotEveryMs;
  let dots = 0;
  while (!(await agree(nodes))) {
    await pause(agreementEveryMs);
    if (Date.now() < nextDotMs) continue;
    nextDotMs += dotEveryMs;
    print('.');
    dots++;
    if (dots % dotsBeforeWarning === 0) await showUnreachable(nodes);
  }
  print('\n');
}

/**
 * Waits until all nodes serve clients. As in Redis, nodes reply CLUSTERDOWN for a few seconds after
 * they have agreed on the slots.
 */
export async function waitForService(nodes: readonly Member[]): Promise<void> {
  const endMs = Date.now() + serviceMsMax;
  const serves = async ({ link }: Member): Promise<boolean> =>
    infoOf(await link.ask('CLUSTER', 'INFO')).text('cluster_state') === 'ok';
  while (!(await Promise.all(nodes.map(serves))).every(Boolean)) {
    if (Date.now() > endMs) {
      printLine('warning', '[WARNING] Some nodes are not ready to serve clients yet');
      return;
    }
    await pause(agreementEveryMs);
  }
}

/** Lists the nodes whose bus port other nodes cannot reach. */
async function showUnreachable(nodes: readonly Member[]): Promise<void> {
  const unreachable = new Map<string, { readonly node: ClusterNode; readonly from: string[] }>();
  const tables = await Promise.all(nodes.map(({ link }) => askNodes(link)));
  for (const [i, table] of tables.entries()) {
    if (typeof table === 'string') continue;
    for (const node of table) {
      const hasResponded = node.isConnected && !node.flags.includes('handshake');
      if (hasResponded || node.flags.includes('myself')) continue;
      const entry = unreachable.get(address(node)) ?? { node, from: [] };
      entry.from.push(address(nodes[i]));
      unreachable.set(address(node), entry);
    }
  }
  if (unreachable.size === 0) return;
  printLine('error', `\nWarning: ${unreachable.size} node(s) may be unreachable`);
  for (const { node, from } of unreachable.values()) {
    printLine('error', ` - The port ${node.busPort} of node ${node.host} may be unreachable from:`);
    for (const endpoint of from) printLine('error', `   ${endpoint}`);
  }
  printLine(
    'error',
    'Cluster bus ports must be reachable by every node.\n' +
      'Remember that cluster bus ports are different from standard instance ports.',
  );
}
