/** `import` loads keys from a standalone server; `backup` saves the cluster's data to files. */
import { writeFileSync } from 'node:fs';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { keySlot } from '../../common/base/crc16.ts';
import { Info } from '../../common/replies/info.ts';
import { askPassword } from '../cli/ask-password.ts';
import { replyText } from '../cli/format.ts';
import { saveDataSet } from '../cli/modes/rdb.ts';
import { print } from '../cli/output.ts';
import { fileName } from '../cli/words.ts';
import type { NodeAddress } from '../client/address.ts';
import { isReplica, readAddress } from '../client/cluster-node.ts';
import { errorOf, NodeClient, numberOf, textsOf } from '../client/node-client.ts';
import { messageOf } from '../failure.ts';
import { checkCluster } from './check.ts';
import { address, nodeJson } from './description.ts';
import { findMembers, type Member, primariesOf } from './members.ts';
import { printLine, stop } from './screen.ts';
import { migrateLogin } from './slot-mover.ts';
import { addressOf, type ToolContext } from './tool-context.ts';

const keysPerPage = 1000;

export async function runImport(context: ToolContext): Promise<boolean> {
  const endpoint = addressOf(context.options.words);
  const source = sourceOf(context);
  const way = `from ${address(source)} to cluster ${address(endpoint)}`;
  printLine('info', `>>> Importing data ${way}`);
  const members = await findMembers(endpoint, context.login);
  if (!(await checkCluster(context, members)).isSound) return false;
  const link = await openSource(context, source);
  const size = numberOf(await link.ask('DBSIZE'));
  printLine('warning', `*** Importing ${size} keys from DB 0`);
  const owners = ownersOf(members.all);
  let cursor = '0';
  do {
    const page = await link.ask('SCAN', cursor, 'COUNT', keysPerPage);
    if (page.is !== 'array') throw sourceError(source, errorOf(page) ?? 'no page of keys');
    cursor = replyText(page.items[0]) ?? '0';
    const keys = textsOf(page.items[1]);
    for (const [target, some] of byOwner(keys, owners)) {
      const error = errorOf(await link.ask(...migration(context, target, some)));
      if (error !== undefined) throw sourceError(source, error);
      for (const key of some) print(`Migrating ${key} to ${address(target)}: OK\n`);
    }
  } while (cursor !== '0');
  return true;
}

function sourceOf({ options }: ToolContext): NodeAddress {
  if (options.from === undefined) {
    throw stop("[ERR] Option '--cluster-from' is required for subcommand 'import'.");
  }
  const endpoint = readAddress(options.from);
  if (endpoint !== undefined) return endpoint;
  throw stop(
    '[ERR] Invalid --cluster-from host. You need to pass a valid address (ie. 120.0.0.1:7000).',
  );
}

async function openSource({ options }: ToolContext, endpoint: NodeAddress): Promise<NodeClient> {
  const password = options.asksFromPassword
    ? await askPassword('Please input import source node password: ')
    : options.fromPassword;
  const link = await NodeClient.open(endpoint, { user: options.fromUser, password });
  if (typeof link === 'string') throw stop(link);
  const info = await link.ask('INFO', 'cluster');
  const error = errorOf(info);
  if (error !== undefined) throw sourceError(endpoint, error);
  if (new Info(replyText(info) ?? '').number('cluster_enabled') !== 1) return link;
  throw stop('[ERR] The source node should not be a cluster node.');
}

function sourceError(endpoint: NodeAddress, error: string): Error | ReturnType<typeof stop> {
  return stop(`Source ${address(endpoint)} replied with error:\n${error}`);
}

function ownersOf(members: readonly Member[]): Map<number, Member> {
  const owners = new Map<number, Member>();
  for (const node of primariesOf(members)) {
    for (const [first, last] of node.slots.ranges()) {
      for (let slot = first; slot <= last; slot++) owners.set(slot, node);
    }
  }
  return owners;
}

function byOwner(
  keys: readonly string[],
  owners: ReadonlyMap<number, Member>,
): Map<Member, string[]> {
  const groups = new Map<Member, string[]>();
  for (const key of keys) {
    const owner = owners.get(keySlot(latin1Bytes(key), 0, key.length));
    if (owner === undefined) continue;
    const group = groups.get(owner);
    if (group === undefined) groups.set(owner, [key]);
    else group.push(key);
  }
  return groups;
}

function migration(
  { login, options }: ToolContext,
  target: Member,
  keys: readonly string[],
): (string | number)[] {
  return [
    ...['MIGRATE', target.host, target.port, '', 0, options.timeoutMs],
    ...migrateLogin(login),
    ...(options.copies ? ['COPY'] : []),
    ...(options.replaces ? ['REPLACE'] : []),
    'KEYS',
    ...keys,
  ];
}

/** Saves an RDB file for each primary, and the cluster's layout in `nodes.json`. */
export async function runBackup(context: ToolContext): Promise<boolean> {
  const [first, directory] = context.options.words;
  const members = await findMembers(addressOf([first]), context.login);
  const { isSound, errors } = await checkCluster(context, members);
  const path = (name: string): string => `${directory}${directory.endsWith('/') ? '' : '/'}${name}`;
  const nodes = members.all.map((node) => nodeJson(node, isSound ? 0 : errors));
  for (const node of members.all) {
    if (isReplica(node)) continue;
    printLine('info', `>>> Node ${address(node)} -> Saving RDB...`);
    const file = path(`redis-node-${node.host}-${node.port}-${node.id}.rdb`);
    await saveDataSet(node.link.connection, file);
  }
  const layout = path('nodes.json');
  printLine('info', `Saving cluster configuration to: ${layout}`);
  try {
    writeFileSync(fileName(layout), `[\n${nodes.join(',\n')}\n]`, 'latin1');
  } catch (error) {
    printLine('error', `Could not save nodes to: ${layout}: ${messageOf(error)}`);
    throw stop('[ERR] Failed to back cluster!');
  }
  if (!isSound) {
    const advice = "please be aware of it if you're going to restore this backup.";
    printLine('warning', `*** Cluster seems to have some problems, ${advice}`);
  }
  printLine('success', `[OK] Backup created into: ${directory}`);
  return true;
}
