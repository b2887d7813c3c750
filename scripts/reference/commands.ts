/**
 * Generates the command reference from the replies that a server and a Sentinel give to COMMAND
 * DOCS and COMMAND INFO. The page therefore has every registered command and agrees with the help
 * text of the CLI. The replies of Starling's own commands come from `command-replies.md`.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createClient } from 'redis';
import { startRaft, startSentinel } from '../../src/api/testkit/index.ts';
import { code, fence, page, sentence, sortedByName } from './markdown.ts';

export interface Argument {
  readonly name: string;
  readonly type: string;
  readonly display_text?: string;
  readonly token?: string;
  readonly flags?: readonly string[];
  readonly arguments?: readonly Argument[];
}

interface Doc {
  readonly summary?: string;
  readonly since: string;
  readonly group: string;
  readonly complexity?: string;
  readonly doc_flags?: readonly string[];
  readonly replaced_by?: string;
  readonly arguments?: readonly Argument[];
  readonly subcommands?: Readonly<Record<string, Doc>>;
}

interface Command extends Doc {
  readonly categories: readonly string[];
}

/** An entry of COMMAND INFO. */
interface Info {
  readonly 0: string;
  readonly 6: readonly string[];
  readonly 9: readonly Info[];
}

/** Groups whose title is not simply their name. */
const groupTitles: Readonly<Record<string, string>> = {
  bloom: 'Bloom filter',
  cms: 'Count-min sketch',
  cuckoo: 'Cuckoo filter',
  generic: 'Generic key',
  geo: 'Geospatial',
  hyperloglog: 'HyperLogLog',
  json: 'JSON',
  pubsub: 'Pub/Sub',
  tdigest: 'T-digest',
  topk: 'Top-k',
  timeseries: 'Time series',
  transactions: 'Transaction',
};

const repliesPath = 'scripts/reference/command-replies.md';
/** Starling's own commands for which COMMAND DOCS reports a version of Redis. */
const ownWithRedisVersion = new Set(['CLUSTER JOURNAL', 'SHARDSCOPE']);

export async function commandsPage(): Promise<string> {
  const commands = await allCommands();
  const replies = repliesByName();
  const groups = new Map<string, string[]>();
  for (const [name, command] of commands) {
    const title = groupTitle(groupOf(name, command));
    const needsReply = isOwn(name, command) && !name.endsWith(' HELP');
    assert(!needsReply || replies.has(name), `add ${name} to ${repliesPath}`);
    const blocks = [...entry(name, command), replies.get(name) ?? ''];
    groups.getOrInsert(title, []).push(...blocks);
  }
  const own = commands.filter((named) => isOwn(...named)).map(([name]) => linkTo(name));
  return page('Commands', 'the `rows.ts` and `docs.ts` files of the command families', [
    'This page gives the syntax and ACL categories of every command that a server or a Sentinel accepts. ' +
      '`COMMAND DOCS` returns the same information. [Compatibility](compatibility.md) lists the commands ' +
      'that are not implemented and the differences from Redis.',
    'In the syntax, words in capitals are literal, `[ ]` marks an optional part, `< | >` marks a required ' +
      'choice, and `...` marks a repetition. In a complexity, "N = keys" means that N is the number of keys.',
    `These commands exist only in Starling: ${own.join(', ')}.`,
    'Their entries also show the reply. In RESP2, a map is an array of names and values in turn.',
    ...sortedByName(groups).flatMap(([title, blocks]) => [`## ${title} commands`, ...blocks]),
  ]);
}

/** Returns the text of each section of the file of replies, without the markers for its test. */
function repliesByName(): Map<string, string> {
  const text = readFileSync(new URL(`../../${repliesPath}`, import.meta.url), 'utf8');
  const visible = text.replaceAll('\r', '').replace(/^<!-- .* -->\n/gm, '');
  const sections = visible.split(/^## /m).slice(1);
  return new Map(
    sections.map((section) => {
      const [name, ...lines] = section.split('\n');
      return [name, lines.join('\n').trim()];
    }),
  );
}

async function allCommands(): Promise<[string, Command][]> {
  const group = await startSentinel({ sentinels: 1, replicas: 1 });
  const raft = await startRaft({ members: 1 });
  try {
    const ofMember = await commandsOf(raft.url);
    const ofShard = ofMember.filter(([name]) => /^shard\b/i.test(name));
    const ofSentinel = await commandsOf(group.sentinels[0].url);
    const ofServer = await commandsOf(group.primary.url);
    return sortedByName(new Map([...ofShard, ...ofSentinel, ...ofServer]));
  } finally {
    await Promise.all([group.close(), raft.close()]);
  }
}

/**
 * Lists the commands of the server at `url`. For a command with subcommands, such as CONFIG, only
 * the subcommands are listed. COMMAND is itself listed too, because it also runs without a
 * subcommand.
 */
async function commandsOf(url: string): Promise<[string, Command][]> {
  const client = await createClient({ url, RESP: 3 }).connect();
  const docs = await client.sendCommand<Record<string, Doc>>(['COMMAND', 'DOCS']);
  const infos = await client.sendCommand<Info[]>(['COMMAND', 'INFO']);
  client.destroy();
  return infos.flatMap((info) => {
    const parent = docs[info[0]];
    const runsWithoutSubcommand = info[9].length === 0 || info[0] === 'command';
    return [...(runsWithoutSubcommand ? [info] : []), ...info[9]].map(
      ({ 0: name, 6: categories }): [string, Command] => [
        name.toUpperCase().replace('|', ' '),
        { ...(parent.subcommands?.[name] ?? parent), categories },
      ],
    );
  });
}

/** As in Redis, COMMAND DOCS puts both JSON and time series commands in the group `module`. */
function groupOf(name: string, { group }: Command): string {
  if (name.startsWith('JSON.')) return 'json';
  return name.startsWith('TS.') ? 'timeseries' : group;
}

function groupTitle(group: string): string {
  return groupTitles[group] ?? group[0].toUpperCase() + group.slice(1).replace(/[-_]/g, ' ');
}

/**
 * True for commands that only Starling has, whose `since` is normally a Starling version (0.x). For
 * all other commands, `since` is the version of Redis or Valkey that introduced the command.
 */
function isOwn(name: string, { since }: Command): boolean {
  return since.startsWith('0.') || ownWithRedisVersion.has(name);
}

function linkTo(name: string): string {
  return `[${name}](#${name.toLowerCase().replaceAll(' ', '-')})`;
}

function entry(name: string, command: Command): string[] {
  const { categories, complexity, doc_flags: flags = [], replaced_by: successor } = command;
  const description = [
    command.summary === undefined ? '' : sentence(command.summary),
    isOwn(name, command) ? 'Starling only.' : '',
    flags.includes('syscmd') ? 'For internal use.' : '',
    flags.includes('deprecated')
      ? `Deprecated${successor ? `; replaced by ${successor}` : ''}.`
      : '',
  ];
  const details = [
    complexity === undefined ? '' : `Complexity: ${sentence(complexity)}`,
    `ACL: ${categories.map(code).join(', ')}.`,
  ];
  return [
    `### ${name}`,
    fence('text', wrapped([name, ...(command.arguments ?? []).map(syntaxOf)].join(' '))),
    [...description, ...details].filter((text) => text !== '').join(' '),
  ];
}

function wrapped(line: string): string {
  return line.replace(/(.{1,76})(?: |$)/g, '$1\n  ').trimEnd();
}

/** Formats an argument in the syntax notation of the Redis manual. */
export function syntaxOf(argument: Argument): string {
  const { flags = [], token, type } = argument;
  const isOptional = flags.includes('optional');
  const isMultiple = flags.includes('multiple');
  const parts = (argument.arguments ?? []).map(syntaxOf);
  let value = argument.display_text ?? argument.name;
  if (type === 'pure-token') value = '';
  else if (type === 'block') value = parts.join(' ');
  else if (type === 'oneof') {
    const isBracketed = isOptional && token === undefined && !isMultiple;
    value = isBracketed ? parts.join(' | ') : `<${parts.join(' | ')}>`;
  }
  const once = `${token === '' ? '""' : (token ?? '')} ${value}`.trim();
  const repeated = flags.includes('multiple_token') ? once : value;
  const text = isMultiple ? `${once} [${repeated} ...]` : once;
  return isOptional ? `[${text}]` : text;
}
