/**
 * Checks the directives, commands, modules and data types that a Redis or Valkey server uses
 * against Starling's own tables.
 */
import { assert } from '../../common/base/assert.ts';
import { bytesOf, errorOf, listOf } from '../../common/replies/reply.ts';
import { listed } from '../../common/replies/units.ts';
import { Config } from '../../database/engine/config/config.ts';
import { argumentsOf } from '../../database/engine/config/config-set.ts';
import { moduleCommands } from '../../database/engine/modules.ts';
import { registeredTypes } from '../../database/types/registry.ts';
import { adminFamilies, families } from '../../server/families.ts';
import {
  isSentinel,
  isStarling,
  type Node,
  setting,
  type Transport,
  upstreamOf,
} from './rules/node.ts';
import { merged, type Risk, type Unchecked } from './rules/report.ts';

export interface Migration {
  readonly findings: readonly Risk[];
  readonly notChecked: readonly Unchecked[];
  readonly notes: readonly string[];
}

const namesMax = 12;
const sampleKeys = 1000;
const coreTypes = ['none', 'string', 'list', 'set', 'zset', 'hash', 'stream'];

export async function checkMigration(
  transport: Transport,
  nodes: readonly Node[],
): Promise<Migration> {
  const servers = nodes.filter(
    (node) => node.state === 'read' && !isStarling(node) && !isSentinel(node),
  );
  const findings: Risk[] = [];
  const notChecked: Unchecked[] = [];
  const unknown = new Set<string>();
  for (const node of servers) {
    const add = (what: string, names: readonly string[], fix: string): void => {
      if (names.length === 0) return;
      const text = `Starling does not support these ${what}: ${listed(names, namesMax)}.`;
      findings.push({ rule: 'migration', level: 'warn', nodes: [node.address], text, fix });
    };
    const skip = (reason: string) =>
      notChecked.push({ rules: ['migration'], nodes: [node.address], reason });
    const types = await foreignTypes(transport, node).catch(() => undefined);
    if (types === undefined) skip('The types of the keys could not be read with SCAN and TYPE.');
    if (node.config === undefined) skip('The directives could not be read with CONFIG GET.');
    add('settings', refusedSettings(node, unknown), "Change them in Starling's configuration.");
    add('commands', foreignCommands(node), 'Stop using them before you migrate.');
    add(
      'modules',
      await foreignModules(transport, node),
      'Remove them and their data before you migrate.',
    );
    add('data types', types ?? [], 'Delete or convert those keys before you migrate.');
  }
  const notes: string[] = [];
  const isAllRead = nodes.every(({ state }) => state === 'read');
  if (servers.length > 0 && isAllRead && findings.length + notChecked.length === 0) {
    notes.push('The settings, commands and data types in use would work on Starling.');
  }
  if (servers.some(({ info }) => info.text('process_supervised') === 'systemd')) {
    notes.push("Redis's systemd unit needs a drop-in for Starling: docs/operations/debian.md.");
  }
  if (unknown.size > 0) {
    notes.push(
      'Starling does not start if the configuration file sets one of these: ' +
        `${[...unknown].sort().join(', ')}.`,
    );
  }
  return { findings: merged(findings, 'nodes'), notChecked: merged(notChecked, 'nodes'), notes };
}

/** Adds the directives that Starling lacks to `unknown`. CONFIG GET lists them even if unset. */
function refusedSettings(node: Node, unknown: Set<string>): string[] {
  const config = new Config({ directory: '/', changeDirectory: (path) => ({ path }), log() {} });
  const refused = setting(node, 'syslog-enabled') === 'yes' ? ['syslog-enabled'] : [];
  for (const [name, value] of node.config ?? []) {
    if (value === '') continue;
    const entry = config.find(name);
    if (entry === undefined) unknown.add(name);
    else if (typeof config.give(entry.slot, argumentsOf(entry, value), 'file') === 'object')
      refused.push(name);
  }
  return refused.sort();
}

function foreignCommands({ info }: Node): string[] {
  const noServer = (): never => {
    assert(false, 'doctor: only the names of the commands are used');
  };
  const known = new Set(
    [...families, ...adminFamilies(noServer)]
      .flat()
      .flatMap(({ name, subcommands }) => [
        name,
        ...subcommands.map((sub) => `${name}|${sub.name}`),
      ]),
  );
  return (
    [...info.rows('cmdstat_')]
      // Modules call their own internal commands, whose names have a leading underscore.
      .filter(([name, row]) => Number(row.get('calls')) > 0 && !/(?:^|\.)_/.test(name))
      .filter(([name]) => !known.has(name.toLowerCase()))
      .map(([name]) => name.toUpperCase().replace('|', ' '))
      .sort()
  );
}

async function foreignModules(transport: Transport, { address, info }: Node): Promise<string[]> {
  const [reply] = await transport.ask(address, [['INFO', 'modules']]);
  const names = bytesOf(reply).match(/(?<=^module:name=)[^,]+/gm) ?? [];
  // Valkey's modules have the names of Redis's, but other formats. Its Lua is a module too.
  const isValkey = info.text('valkey_version') !== '';
  return names.filter((name) => (isValkey ? name !== 'lua' : moduleCommands(name) === undefined));
}

/** Samples each database of a primary. Returns undefined if a command is refused. */
async function foreignTypes(transport: Transport, node: Node): Promise<string[] | undefined> {
  if (upstreamOf(node) !== undefined) return [];
  const found = new Set<string>();
  for (const index of [...node.info.rows('db').keys()].filter((name) => /^\d+$/.test(name))) {
    const select = index === '0' ? [] : [['SELECT', index]];
    const scanned = await transport.ask(node.address, [
      ...select,
      ['SCAN', '0', 'COUNT', String(sampleKeys)],
    ]);
    const keys = listOf(listOf(scanned.at(-1))[1]);
    const types = await transport.ask(node.address, [
      ...select,
      ...keys.map((key) => ['TYPE', bytesOf(key)]),
    ]);
    if ([...scanned, ...types].some(errorOf)) return undefined;
    for (const type of types.slice(select.length)) found.add(bytesOf(type));
  }
  const known = [...coreTypes, ...registeredTypes.map(({ name }) => name)];
  return [...found].filter((type) => !known.includes(type)).sort();
}
