/**
 * Risks that do no harm yet, on real servers: mixed versions, unwritable files and output limits.
 */
import assert from 'node:assert/strict';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import type { Report, Rule } from '../../src/tools/doctor/rules/report.ts';
import { runStarling, urlOf } from '../system/inspection/program.ts';
import { freePort } from '../system/ports.ts';
import { Client, Program, scratchDirectory, startServer } from '../system/program.ts';
import { until } from '../until.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const programs = {
  'Redis 7.0': 'redis-server',
  'Redis 8.8': redisLatest,
  Valkey: valkey,
  Starling: undefined,
};
type Kind = keyof typeof programs;

const options = { concurrency: 4, skip: skipWithoutLatest || skipWithoutValkey };

async function start(t: TestContext, kind: Kind, ...args: string[]) {
  const all = ['--repl-diskless-sync-delay', '0', ...args];
  const server = await startServer(t, all, { peer: programs[kind] });
  return { ...server, client: await Client.connect(t, server.port) };
}

/** Returns the levels of the rule's findings, and `unknown` if it was not checked. */
async function verdicts(server: { port: number }, rule: Rule): Promise<string[]> {
  const report: Report = JSON.parse((await runStarling('doctor', '--json', urlOf(server))).out);
  return [
    ...report.findings.filter((one) => one.rule === rule).map(({ level }) => level),
    ...report.notChecked.filter(({ rules }) => rules.includes(rule)).map(() => 'unknown'),
  ];
}

const timedField = 'HSETEX h EX 1000 FIELDS 1 f v';
const pairs: readonly (readonly [primary: Kind, replica: Kind, write: string, found: string[]])[] =
  [
    ['Redis 8.8', 'Redis 7.0', 'SET k v', ['bad']],
    ['Redis 8.8', 'Valkey', 'SET k v', ['bad']],
    ['Redis 8.8', 'Starling', timedField, []],
    ['Redis 7.0', 'Redis 8.8', 'SET k v', ['warn']],
    ['Valkey', 'Redis 7.0', 'SET k v', ['bad']],
    ['Valkey', 'Redis 8.8', timedField, ['bad']],
    ['Valkey', 'Valkey', timedField, []],
    ['Starling', 'Redis 7.0', 'SET k v', []],
    ['Starling', 'Redis 7.0', timedField, ['bad']],
    ['Starling', 'Valkey', timedField, []],
    ['Starling', 'Valkey', 'ARSET a 0 v', ['bad']],
  ];

describe('the doctor reports a replica exactly if its full sync fails', options, () => {
  for (const [from, to, write, found] of pairs) {
    test(`from ${from} to ${to}, after ${write}`, async (t) => {
      const primary = await start(t, from);
      assert.doesNotMatch(await primary.client.run(...write.split(' ')), /^-/);
      const replica = await start(t, to, '--replicaof', '127.0.0.1', `${primary.port}`);
      const outcome = found.includes('bad')
        ? /Can't handle RDB format|I\/O error reading bulk count|cannot load the data set/
        : /Finished with success/;
      await until(async () => outcome.test(replica.program.output));
      assert.deepEqual(await verdicts(replica, 'version'), found);
    });
  }
});

describe('the doctor reports', options, () => {
  for (const kind of ['Redis 8.8', 'Starling'] as const) {
    test(`a CONFIG REWRITE that failed on ${kind}`, async (t) => {
      const [port, directory] = [await freePort(), scratchDirectory(t)];
      const [etc, away] = [join(directory, 'etc'), join(directory, 'away')];
      mkdirSync(etc);
      writeFileSync(join(etc, 'node.conf'), `bind 127.0.0.1\nport ${port}\n`);
      const program = new Program(t, [join(etc, 'node.conf')], { peer: programs[kind] });
      await program.line('Ready to accept');
      const client = await Client.connect(t, port);
      renameSync(etc, away);
      assert.match(await client.run('CONFIG', 'REWRITE'), /^-ERR Rewriting/);
      renameSync(away, etc);
      assert.deepEqual(await verdicts({ port }, 'unsaved-config'), ['warn']);
      assert.equal(await client.run('CONFIG', 'REWRITE'), 'OK');
      const repaired = kind === 'Starling' ? [] : ['unknown'];
      assert.deepEqual(await verdicts({ port }, 'unsaved-config'), repaired);
    });

    test(`repeated disconnections for the output buffer limit on ${kind}`, async (t) => {
      const server = await start(t, kind, '--client-output-buffer-limit', 'pubsub 100kb 0 0');
      for (const expected of [[], [], ['warn']]) {
        await (await Client.connect(t, server.port)).run('SUBSCRIBE', 'news');
        await server.client.run('PUBLISH', 'news', 'x'.repeat(20_000_000));
        assert.deepEqual(await verdicts(server, 'output-buffer'), expected);
      }
      await server.client.run('CONFIG', 'RESETSTAT');
      assert.deepEqual(await verdicts(server, 'output-buffer'), []);
    });
  }
});
