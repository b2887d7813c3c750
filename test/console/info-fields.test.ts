/** A rule that reads a field which no server reports would never find anything. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ownFields } from '../../scripts/reference/info-fields.ts';
import { freePort } from '../system/ports.ts';
import { Client, Program, scratchDirectory, startServer } from '../system/program.ts';

const source = join(import.meta.dirname, '../../src/');
const consoleDirectories = ['apps/console/model', 'apps/console/view'];
const sharedRules = /(?:health|backup)-findings/;
/** A Sentinel reports these only after a failure. */
const rareFields = ['sentinel_last_save_status', 'sentinel_masters_without_quorum'];
/** Only Valkey reports this, and the doctor checks Valkey too. */
const valkeyFields = ['valkey_version'];

function filesIn(directory: string): string[] {
  const names = readdirSync(join(source, directory));
  return names.filter((name) => /(?<!test)\.tsx?$/.test(name)).map((name) => join(directory, name));
}

function fieldsReadBy(files: readonly string[]): string[] {
  const text = files.map((file) => readFileSync(join(source, file), 'utf8')).join('');
  return [...new Set([...text.matchAll(/\.(?:text|number)\('(\w+)'\)/g)].map(([, name]) => name))];
}

const namesIn = (text: string): string[] => [...text.matchAll(/^(\w+):/gm)].map(([, name]) => name);

test('the console and the doctor read only fields that a server reports', async (t) => {
  const [nowhere, sentinelPort] = [await freePort(), await freePort()];
  const file = join(scratchDirectory(t), 'sentinel.conf');
  writeFileSync(file, `port ${sentinelPort}\nbind 127.0.0.1\n`);
  new Program(t, [file, '--sentinel']);
  const [replica, node] = await Promise.all([
    startServer(t, ['--replicaof', '127.0.0.1', String(nowhere), '--availability-zone', 'a']),
    startServer(t, [
      '--min-replicas-to-write',
      '1',
      '--cluster-enabled',
      'yes',
      '--cluster-port',
      String(await freePort()),
    ]),
  ]);
  const ask = async (port: number, ...words: string[]): Promise<string[]> =>
    namesIn(await (await Client.connectSoon(t, port)).run(...words));
  // Starling's own fields often appear only in a rare state. The reference checks their names.
  const reported = ownFields.flatMap(({ fields }) => fields.map(([name]) => name));
  reported.push(...rareFields);
  for (const port of [replica.port, node.port, sentinelPort]) {
    reported.push(...(await ask(port, 'INFO', 'everything')));
  }
  const rules = filesIn('tools/doctor/rules');
  const shown = [
    ...consoleDirectories.flatMap(filesIn),
    ...rules.filter((it) => sharedRules.test(it)),
  ];
  const unknownIn = (files: readonly string[]): string[] =>
    fieldsReadBy(files).filter((name) => !reported.includes(name));
  assert.ok(fieldsReadBy(shown).includes('master_link_status'));
  assert.deepEqual(unknownIn(shown), []);
  // The doctor also reads CLUSTER INFO.
  reported.push(...valkeyFields, ...(await ask(node.port, 'CLUSTER', 'INFO')));
  assert.deepEqual(unknownIn(rules), []);
});
