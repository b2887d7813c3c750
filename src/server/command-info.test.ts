/**
 * Compares the command table and docs with the golden files `test/golden/command-*.json`, which
 * hold what Redis 7.2 and some newer servers report. A new command needs no golden entry:
 * `test/compat/tables.test.ts` compares its row with a running Redis, if Redis has the command.
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { latin1 } from '../common/base/bytes.ts';
import { ReplyBuffers } from '../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../common/resp/reply-writer.ts';
import { docs as ownDocs } from '../database/commands/docs.ts';
import { rows as ownRows } from '../database/commands/rows.ts';
import {
  commandDocs,
  commandInfo,
  docOfSubcommand,
  type ReplyTree,
  writeTree,
} from '../database/commands/server/command-info.ts';
import {
  type Command,
  type CommandRow,
  type CommandRows,
  family,
  type HandlersOf,
} from '../database/engine/command.ts';
import type { CommandDoc } from '../database/engine/command-doc.ts';
import { Registry } from '../database/engine/registry/registry.ts';
import { dumpDocs } from '../database/persistence/dump-docs.ts';
import { dumpRows } from '../database/persistence/dump-rows.ts';
import { replicationDocs } from '../topologies/replication/commands/docs.ts';
import { replicationCommandRows } from '../topologies/replication/commands/replication-command-rows.ts';
import { replicationRows } from '../topologies/replication/commands/rows.ts';

const rows: CommandRows = { ...ownRows, ...dumpRows, ...replicationRows };
const docs: Readonly<Record<string, CommandDoc>> = {
  ...ownDocs,
  ...dumpDocs,
  ...replicationDocs,
};

function idle(): void {}

function idleHandlers(row: CommandRow): unknown {
  if (row.subcommands === undefined) return idle;
  return Object.fromEntries(['self', ...Object.keys(row.subcommands)].map((name) => [name, idle]));
}

const handlers = Object.fromEntries(
  Object.entries(rows).map(([name, row]) => [name, idleHandlers(row)]),
) as HandlersOf<CommandRows>;
const registry = new Registry([family(rows, handlers)]);
const commands = Array.from({ length: registry.idCount }, (_, id) => registry.byId(id));

/** Returns true unless only Starling has the argument, or it is newer than the golden files. */
function isDescribed({ since = '' }: { readonly since?: string }): boolean {
  return !/^(0|8\.1[02]|9\.2)\./.test(since);
}

/** Returns the path of the file that has the command's row or docs, for a failure's message. */
function fileOf({ name }: Command, file: 'rows.ts' | 'docs.ts'): string {
  const directory = new URL('../database/commands/', import.meta.url);
  const family = readdirSync(directory).find((entry) => {
    const path = new URL(`${entry}/rows.ts`, directory);
    return existsSync(path) && readFileSync(path, 'utf8').includes(`\n  ${name.split('|')[0]}: `);
  });
  return family === undefined
    ? `the ${file} of its family`
    : `src/database/commands/${family}/${file}`;
}

function docOf(command: Command): CommandDoc | undefined {
  if (command.parent === undefined) return docs[command.name];
  return docOfSubcommand(command, docOf(command.parent));
}

type Facts = Readonly<Record<string, unknown>>;

function golden(name: string): Readonly<Record<string, Facts>> {
  const path = new URL(`../../test/golden/${name}`, import.meta.url);
  return JSON.parse(readFileSync(path, 'utf8')) as Readonly<Record<string, Facts>>;
}

/**
 * Converts a reply to JSON. Sets become arrays, maps become objects, and statuses become strings.
 */
function plain(tree: ReplyTree): unknown {
  if (typeof tree !== 'object') return tree;
  if ('pairs' in tree) {
    return Object.fromEntries(tree.pairs.map(([name, value]) => [name, plain(value)]));
  }
  if ('status' in tree) return tree.status;
  return ('set' in tree ? tree.set : tree).map(plain);
}

/**
 * Returns the COMMAND INFO fields to compare. The notes of key specs use our own wording, so only
 * their presence is compared.
 */
function infoFacts(command: Command): Facts {
  const info = plain(commandInfo(command)) as unknown[];
  const specs = info[8] as Facts[];
  return {
    arity: info[1],
    flags: info[2],
    keys: info.slice(3, 6),
    categories: info[6],
    tips: info[7],
    specs: specs.map((spec) => ('notes' in spec ? { ...spec, notes: true } : spec)),
  };
}

/** Redis 7.2's description of its commands, plus the additions of newer versions. */
function tree(what: 'info' | 'docs'): Readonly<Record<string, Facts>> {
  return { ...golden(`command-${what}-7.2.json`), ...golden(`command-${what}-newer.json`) };
}

/** Compares every command that has a golden entry with that entry. */
function assertGolden(what: 'info' | 'docs', factsOf: (command: Command) => Facts): void {
  const expected = tree(what);
  for (const command of commands.filter(({ name }) => name in expected)) {
    try {
      assert.deepEqual(factsOf(command), expected[command.name]);
    } catch (error) {
      const file = fileOf(command, what === 'info' ? 'rows.ts' : 'docs.ts');
      assert.fail(
        `${command.name} differs from its golden entry. Correct ${file}, or, if Redis has ` +
          `changed the command, put the entry in test/golden/command-${what}-newer.json.\n${error}`,
      );
    }
  }
}

test("every row matches Redis's COMMAND INFO", () => {
  assertGolden('info', infoFacts);
});

test('a command that claims to be as old as Redis 7.2 has golden entries', () => {
  const [infos, entries] = [tree('info'), tree('docs')];
  for (const command of commands.filter(({ row }) => /^([1-6]\.|7\.[0-2]\.)/.test(row.since))) {
    assert.ok(
      command.name in infos && command.name in entries,
      `Redis 7.2 does not have ${command.name}. In ${fileOf(command, 'rows.ts')}, set since to ` +
        "the version of Redis or Valkey that introduced it, or to Starling's next version (0.x).",
    );
  }
});

test('every command has docs', () => {
  for (const command of commands.filter((one) => docOf(one) === undefined)) {
    assert.fail(`${command.name} has no docs: add them to ${fileOf(command, 'docs.ts')}`);
  }
});

test('ACL rules may name every subcommand of Redis 7.2', () => {
  const known = new Set(commands.map(({ name }) => name));
  const missing = Object.keys(golden('command-info-7.2.json')).filter(
    (name) => known.has(name.replace(/\|.*/, '')) && !known.has(name),
  );
  assert.deepEqual(missing, []);
});

/**
 * Returns the COMMAND DOCS fields to compare. The text of summaries, complexity notes and history
 * entries is left out, because it uses our own wording.
 */
function docFacts(command: Command): Facts {
  const doc = docOf(command)!;
  const older = doc.arguments?.filter(isDescribed) ?? [];
  const { arguments: _, ...bare } = doc;
  const { summary, complexity, replaced_by, subcommands, history, ...facts } = plain(
    commandDocs(command, older.length === 0 ? bare : { ...bare, arguments: older }),
  ) as Facts;
  assert.equal(typeof summary, 'string', command.name);
  const since = history === undefined ? {} : { history: (history as string[][]).map(([v]) => v) };
  return {
    ...facts,
    ...since,
    replaced: replaced_by !== undefined,
    complexity: complexity !== undefined,
  };
}

test("Starling's own commands use none of Redis's names", () => {
  const facts = tree('info');
  const own = commands.filter(({ row }) => row.since.startsWith('0.')).map(({ name }) => name);
  assert.deepEqual(
    [...own, ...Object.keys(replicationCommandRows)].filter((name) => name in facts),
    [],
  );
});

test('the documentation has the arguments and the versions of Redis', () => {
  assertGolden('docs', docFacts);
});

test('every argument that is a key names a key spec of its command', () => {
  for (const command of commands) {
    const text = JSON.stringify(docOf(command)?.arguments ?? []);
    for (const [, index] of text.matchAll(/"keySpec":(\d+)/g)) {
      if (Number(index) < command.keySpecs.length) continue;
      assert.fail(`${command.name} has no key spec ${index} in ${fileOf(command, 'rows.ts')}`);
    }
  }
});

test("subcommand entries come last in their container's entry", () => {
  const container = commands.find((command) => command.name === 'object');
  assert.ok(container !== undefined);
  const info = plain(commandInfo(container)) as unknown[][];
  assert.deepEqual(
    info[9]?.map((entry) => (entry as unknown[])[0]),
    container.subcommands.map((sub) => sub.name),
  );
});

function written(resp: 2 | 3, tree: ReplyTree): string {
  const reply = new ReplyWriter(new ReplyBuffers());
  reply.resp = resp;
  writeTree(reply, tree);
  const bytes = reply.take();
  return latin1(bytes, 0, bytes.length).replaceAll('\r\n', ' ');
}

test('an entry has sets and maps in RESP3 and arrays in RESP2', () => {
  const get = commands.find((command) => command.name === 'object|encoding');
  assert.ok(get !== undefined);
  assert.equal(
    written(3, commandInfo(get)),
    '*10 $15 object|encoding :3 ~1 +readonly :2 :2 :1 ~3 +@keyspace +@read +@slow ~1 ' +
      '$23 nondeterministic_output ~1 %3 $5 flags ~1 +RO $12 begin_search %2 $4 type $5 index ' +
      '$4 spec %1 $5 index :2 $9 find_keys %2 $4 type $5 range $4 spec %3 $7 lastkey :0 ' +
      '$7 keystep :1 $5 limit :0 ~0 ',
  );
  assert.equal(
    written(2, commandInfo(get)),
    '*10 $15 object|encoding :3 *1 +readonly :2 :2 :1 *3 +@keyspace +@read +@slow *1 ' +
      '$23 nondeterministic_output *1 *6 $5 flags *1 +RO $12 begin_search *4 $4 type $5 index ' +
      '$4 spec *2 $5 index :2 $9 find_keys *4 $4 type $5 range $4 spec *6 $7 lastkey :0 ' +
      '$7 keystep :1 $5 limit :0 *0 ',
  );
});

test('documentation is a map of bulk strings', () => {
  const quit = commands.find((command) => command.name === 'quit');
  assert.ok(quit !== undefined);
  assert.equal(
    written(3, commandDocs(quit, { summary: 'S', complexity: 'O(1)' })),
    '%7 $7 summary $1 S $5 since $5 1.0.0 $5 group $10 connection $10 complexity $4 O(1) ' +
      '$9 doc_flags ~1 +deprecated $16 deprecated_since $5 7.2.0 ' +
      '$11 replaced_by $22 closing the connection ',
  );
});
