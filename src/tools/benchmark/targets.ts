/**
 * Finds the servers to benchmark: one server, or all primaries of a cluster. For each primary, it
 * finds hash tags that map to that primary's slots. It also reads the servers' configuration for
 * the report.
 */

import { unicodeText } from '../../common/base/byte-text.ts';
import { keySlot, slotCount } from '../../common/base/crc16.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { replyText } from '../cli/format.ts';
import { failure, print, printError } from '../cli/output.ts';
import { errorOf, NodeClient } from '../client/node-client.ts';
import { address } from '../cluster/description.ts';
import { findMembers, type Member, primariesOf } from '../cluster/members.ts';
import type { Target } from './client.ts';
import type { BenchmarkOptions } from './options.ts';

export interface Targets {
  readonly all: readonly Target[];
  /** The 3-character hash tags of each target. Empty outside a cluster. */
  readonly tags: readonly (readonly string[])[];
  /** The report's lines about the servers. */
  readonly description: readonly string[];
}

const letters = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';

export async function findTargets(options: BenchmarkOptions): Promise<Targets> {
  if (options.isCluster) return findPrimaries(options);
  const { host, port, socketPath } = options;
  const link = await NodeClient.open(options, options, socketPath);
  if (typeof link === 'string') throw failure(link);
  const settings = await askSettings(link);
  link.close();
  if (settings === undefined) printError('WARNING: Could not fetch server CONFIG');
  const target = socketPath === undefined ? { host: unicodeText(host), port } : undefined;
  return {
    all: [target ?? { path: unicodeText(socketPath ?? '') }],
    tags: [[]],
    description: (settings ?? []).map(([name, value]) => `host configuration "${name}": ${value}`),
  };
}

async function findPrimaries(options: BenchmarkOptions): Promise<Targets> {
  const members = await findMembers(options, options);
  const primaries = primariesOf(members.all).filter(({ slots }) => slots.size > 0);
  if (primaries.length < 2) throw failure(`Invalid cluster: ${primaries.length} node(s).`);
  const lines = primaries.map((node, i) => `Master ${i}: ${node.id} ${address(node)}\n`);
  print(`Cluster has ${primaries.length} master nodes:\n\n${lines.join('')}\n`);
  const description = [`cluster mode: yes (${primaries.length} masters)`];
  for (const [i, { link }] of primaries.entries()) {
    const settings = await askSettings(link);
    if (settings === undefined) continue;
    description.push(`node [${i}] configuration:`);
    for (const [name, value] of settings) description.push(`  ${name}: ${value || 'NONE'}`);
  }
  for (const { link } of members.all) link.close();
  return {
    all: primaries.map(({ host, port }) => ({ host: unicodeText(host), port })),
    tags: tagsOf(primaries),
    description,
  };
}

async function askSettings(link: NodeClient): Promise<(readonly [string, string])[] | undefined> {
  const names = ['save', 'appendonly'];
  const replies = await link.askAll(names.map((name) => ['CONFIG', 'GET', name]));
  const error = errorOf(replies[0]);
  if (error?.startsWith('NOAUTH') === true) throw failure(error);
  if (replies.some((reply) => reply.is !== 'array' || reply.items.length < 2)) return undefined;
  return names.map((name, i) => [name, settingOf(replies[i])] as const);
}

function settingOf(reply: Reply): string {
  return reply.is === 'array' ? (replyText(reply.items[1]) ?? '') : '';
}

/**
 * Returns, for each primary, one 3-character hash tag per slot that it owns. The few slots that no
 * such tag maps to are left out.
 */
function tagsOf(primaries: readonly Member[]): string[][] {
  const tags = primaries.map((): string[] => []);
  const seen = new Uint8Array(slotCount);
  const bytes = Buffer.alloc(3);
  for (let i = 0; i < letters.length ** 3; i++) {
    const places = [i, Math.floor(i / letters.length), Math.floor(i / letters.length ** 2)];
    const tag = places.map((place) => letters[place % letters.length]).join('');
    bytes.write(tag);
    const slot = keySlot(bytes, 0, bytes.length);
    if (seen[slot] !== 0) continue;
    seen[slot] = 1;
    const owner = primaries.findIndex(({ slots }) => slots.has(slot));
    if (owner >= 0) tags[owner].push(tag);
  }
  return tags;
}
