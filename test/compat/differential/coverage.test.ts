/** Checks that the differential test covers every command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../src/common/base/prng.ts';
import type { Answer } from '../../../src/platforms/sim/answer.ts';
import { Stage } from '../../matrix/stage.ts';
import { ownCommandTable } from './commands.ts';
import { Generator } from './generator.ts';
import type { Step } from './step.ts';
import type { Words } from './wire.ts';

const steps = 20_000;
const thisFile = 'test/compat/differential/coverage.test.ts';

/** Commands that the differential test does not send, by reason. */
const exemptions: Readonly<Record<string, string>> = {
  'Its reply depends on whether an earlier rewrite is still running': 'bgrewriteaof',
  'Redis 7.0, the default peer, does not have it':
    'client|capa cluster|cancelslotmigrations cluster|flushslot cluster|getslotmigrations ' +
    'cluster|journal cluster|migrateslots cluster|migration cluster|slot-stats cluster|syncslots ' +
    'clusterscan shardscope hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop',
  'It needs a second server, so the tests of replication send it':
    'failover psync replconf replicaof slaveof sync',
  'It stops the server for seconds': 'pfselftest',
  'Redis accepts it only after it has sent the reply to the previous request': 'script|debug',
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

/** Returns the arity of every command and subcommand, and the names that need templates. */
function readCommands(): { arities: Map<string, number>; required: string[] } {
  const node = new Stage(1).add('table').boot();
  const [infos] = node.askAll([['COMMAND']]) as Answer[][][];
  const entries = infos.flatMap((info) => [info, ...(info[9] as Answer[][])]);
  // Templates of Starling's own commands serve the tests that need no peer, which check keys.
  const isOwnWithoutKeys = (info: Answer[]): boolean => {
    const [[, doc]] = node.askAll([['COMMAND', 'DOCS', String(info[0])]]) as string[][][];
    return doc[doc.indexOf('since') + 1].startsWith('0.') && (info[8] as Answer[]).length === 0;
  };
  return {
    arities: new Map(entries.map(([name, arity]) => [String(name), Number(arity)])),
    required: entries
      .filter((info) => !isOfModule(String(info[0])) && !isOwnWithoutKeys(info))
      .map(([name]) => String(name)),
  };
}

test('every command that Starling has is sent, or its absence has a reason', () => {
  const { arities, required } = readCommands();
  const drawn = drawnNames(arities);
  const excused = Object.values(exemptions).join(' ').split(' ');
  const missing = required.filter((name) => !drawn.has(name) && !excused.includes(name));
  assert.ok(
    missing.length === 0,
    `Add a template for ${missing.join(', ')} to test/compat/differential/families/, or an ` +
      `exemption to ${thisFile}.`,
  );
  const stale = excused.filter((name) => drawn.has(name) || !required.includes(name));
  assert.ok(stale.length === 0, `Remove ${stale.join(', ')} from the exemptions in ${thisFile}.`);
});
