/** Checks that the differential test covers every command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../src/base/prng.ts';
import { ownCommandTable } from './commands.ts';
import { Generator } from './generator.ts';
import { entriesOf, RunningServer } from './servers.ts';
import type { Step } from './step.ts';
import type { Words } from './wire.ts';

const steps = 20_000;

/** Commands that the differential test does not send, each with the reason. */
const excused: Readonly<Record<string, string>> = {
  bgrewriteaof: 'what it replies hangs on whether one before it is still at work',
  'client|capa': 'Redis does not have it',
  bgbackup: 'Redis does not have it',
  'cluster|cancelslotmigrations': 'Redis does not have it',
  'cluster|flushslot': 'the same',
  'cluster|getslotmigrations': 'the same',
  'cluster|journal': 'the same',
  'cluster|migrateslots': 'the same',
  'cluster|migration': 'the same',
  'cluster|slot-stats': 'the same',
  'cluster|syncslots': 'the same',
  clusterscan: 'the same',
  shardscope: 'only Starling has it',
  failover: 'needs a replica',
  'hotkeys|get': 'only Redis 8.6 has it',
  'hotkeys|help': 'the same',
  'hotkeys|reset': 'the same',
  'hotkeys|start': 'the same',
  'hotkeys|stop': 'the same',
  journal: 'Redis does not have it',
  pfselftest: 'stops the server for seconds',
  psync: 'makes a client a replica: the tests of replication do so',
  replconf: 'the same',
  raft: 'only Starling has it',
  'raft|add': 'the same',
  'raft|canstop': 'the same',
  'raft|compare': 'the same',
  'raft|rekey': 'the same',
  'raft|upgrade': 'the same',
  'raft|elections': 'the same',
  'raft|help': 'the same',
  'raft|members': 'the same',
  'raft|recover': 'the same',
  'raft|remove': 'the same',
  'raft|status': 'the same',
  'raft|transfer': 'the same',
  replicaof: 'takes the data of another server',
  slaveof: 'the same',
  replication: 'Redis does not have it',
  'replication|fence': 'the same',
  'replication|help': 'the same',
  'replication|journal': 'the same',
  'replication|ledger': 'the same',
  'replication|preview': 'the same',
  'replication|replay': 'the same',
  'script|debug': 'Redis takes it only behind the reply to the request before',
  sync: 'as psync',
};

/**
 * The Redis and Valkey servers used for comparison have no modules, so `transcripts.test.ts`
 * compares module commands with recorded replies instead.
 */
function isOfModule(name: string): boolean {
  return name.includes('.');
}

function wordsOf(step: Step): readonly Words[] {
  switch (step.is) {
    case 'batch':
      return step.commands.map(({ words }) => words);
    case 'waiting':
      return [...step.waiters, ...wordsOf(step.batch)];
    case 'scanning':
      return [step.words];
    case 'noise':
      return [];
    default:
      return step.commands;
  }
}

/**
 * Returns the names of the commands that are generated with a valid number of arguments. The name
 * of a subcommand includes the name of its container command.
 */
function drawnNames(arities: ReadonlyMap<string, number>): Set<string> {
  const generator = new Generator(new Prng(1), 'both', () => true, ownCommandTable);
  const names = new Set<string>();
  for (let i = 0; i < steps; i++) {
    for (const words of wordsOf(generator.next())) {
      const [name, sub] = words.map((word) => word.toLowerCase());
      if (hasArity(words, arities.get(name))) names.add(name);
      if (hasArity(words, arities.get(`${name}|${sub}`))) names.add(`${name}|${sub}`);
    }
  }
  return names;
}

function hasArity(words: Words, arity: number | undefined): boolean {
  if (arity === undefined) return false;
  return arity > 0 ? words.length === arity : words.length >= -arity;
}

test('every command that Starling has is sent, or its absence has a reason', async () => {
  const server = await RunningServer.own();
  try {
    const wire = await server.connect();
    const { reply } = await wire.run('COMMAND');
    wire.close();
    const arities = new Map(entriesOf(reply).map(({ name, arity }) => [name, arity]));
    const drawn = drawnNames(arities);
    const listed = [...arities.keys()];
    const missing = listed.filter(
      (name) => !drawn.has(name) && !(name in excused) && !isOfModule(name),
    );
    assert.deepEqual(missing, []);
    assert.deepEqual(
      Object.keys(excused).filter((name) => drawn.has(name) || !arities.has(name)),
      [],
    );
  } finally {
    server.stop();
  }
});
