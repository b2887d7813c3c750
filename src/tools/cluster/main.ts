/**
 * The entry point of the cluster tool, `starling-cli --cluster <command>`, and its table of
 * commands. The tool's messages match redis-cli's, because scripts depend on them. If a command
 * fails, the exit code is 1.
 */
import { likelyName } from '../../common/base/likely-name.ts';
import type { ClusterOptions } from '../cli/cluster-options.ts';
import { print, printError } from '../cli/output.ts';
import type { Login } from '../client/login.ts';
import { runAddNode, runDeleteNode } from './add-node.ts';
import { runCall, runSetTimeout } from './call.ts';
import { runCheck, runFix, runInfo } from './check.ts';
import { runCreate } from './create.ts';
import { runBackup, runImport } from './data.ts';
import { runJournal } from './journal.ts';
import { runRebalance, runReshard } from './reshard.ts';
import { runSpread } from './spread/spread.ts';
import { ToolContext } from './tool-context.ts';

interface CommandRow {
  readonly name: string;
  /** The number of arguments. A negative value -n means at least n. */
  readonly words: number;
  readonly usage: string;
  readonly options: readonly string[];
  readonly run: (context: ToolContext) => Promise<boolean>;
}

const anyNode = '<host:port> or <host> <port> - separated by either colon or space';
const zoneOption = 'zone <host1=zone1...hostN:portN=zoneN>';

const rows: readonly CommandRow[] = [
  {
    name: 'create',
    words: -2,
    usage: 'host1:port1 ... hostN:portN',
    options: ['replicas <arg>', zoneOption],
    run: runCreate,
  },
  {
    name: 'check',
    words: -1,
    usage: anyNode,
    options: ['search-multiple-owners'],
    run: runCheck,
  },
  { name: 'info', words: -1, usage: anyNode, options: [], run: runInfo },
  {
    name: 'fix',
    words: -1,
    usage: anyNode,
    options: ['search-multiple-owners', 'fix-with-unreachable-masters'],
    run: runFix,
  },
  {
    name: 'reshard',
    words: -1,
    usage: anyNode,
    options: [
      'from <arg>',
      'to <arg>',
      'slots <arg>',
      'yes',
      'timeout <arg>',
      'pipeline <arg>',
      'replace',
    ],
    run: runReshard,
  },
  {
    name: 'rebalance',
    words: -1,
    usage: anyNode,
    options: [
      'weight <node1=w1...nodeN=wN>',
      'use-empty-masters',
      'timeout <arg>',
      'simulate',
      'pipeline <arg>',
      'threshold <arg>',
      'replace',
    ],
    run: runRebalance,
  },
  {
    name: 'spread',
    words: -1,
    usage: anyNode,
    options: [zoneOption, 'simulate', 'timeout <arg>', 'yes'],
    run: runSpread,
  },
  {
    name: 'add-node',
    words: 2,
    usage: 'new_host:new_port existing_host:existing_port',
    options: ['slave', 'master-id <arg>', zoneOption],
    run: runAddNode,
  },
  { name: 'del-node', words: 2, usage: 'host:port node_id', options: [], run: runDeleteNode },
  {
    name: 'call',
    words: -2,
    usage: 'host:port command arg arg .. arg',
    options: ['only-masters', 'only-replicas'],
    run: runCall,
  },
  {
    name: 'set-timeout',
    words: 2,
    usage: 'host:port milliseconds',
    options: [],
    run: runSetTimeout,
  },
  {
    name: 'import',
    words: 1,
    usage: 'host:port',
    options: [
      'from <arg>',
      'from-user <arg>',
      'from-pass <arg>',
      'from-askpass',
      'copy',
      'replace',
    ],
    run: runImport,
  },
  { name: 'backup', words: 2, usage: 'host:port backup_directory', options: [], run: runBackup },
  { name: 'journal', words: -1, usage: anyNode, options: ['sentinel <arg>'], run: runJournal },
  { name: 'help', words: 0, usage: '', options: [], run: runHelp },
];

/** Resolves to the exit code. */
export async function runCluster(
  options: ClusterOptions,
  login: Login,
  isVerbose: boolean,
): Promise<number> {
  const row = rows.find(({ name }) => name === options.command);
  if (row === undefined) {
    const names = rows.map((each) => each.name);
    const meant = likelyName(options.command, names);
    const hint = meant === undefined ? '' : `\nDid you mean ${meant}?`;
    printError(`Unknown --cluster subcommand${hint}`);
    return 1;
  }
  const count = options.words.length;
  if (row.words < 0 ? count < -row.words : count !== row.words) {
    printError('[ERR] Wrong number of arguments for specified --cluster sub command');
    return 1;
  }
  return (await row.run(new ToolContext(options, login, isVerbose))) ? 0 : 1;
}

const nameColumn = 15;

function runHelp(): Promise<boolean> {
  const indent = ' '.repeat(nameColumn);
  const lines = rows.flatMap(({ name, usage, options }) => [
    `  ${name.padEnd(nameColumn)}${usage}`,
    ...options.map((option) => `${indent}  --cluster-${option}`),
  ]);
  print(
    `Cluster Manager Commands:\n${lines.join('\n')}\n\n` +
      'For check, fix, reshard, del-node, set-timeout, info, rebalance, call, import, backup you ' +
      'can specify the host and port of any working node in the cluster.\n\n' +
      `Cluster Manager Options:\n  ${'--cluster-yes'.padEnd(nameColumn)}Automatic yes to cluster ` +
      'commands prompts\n\n',
  );
  return Promise.resolve(true);
}
