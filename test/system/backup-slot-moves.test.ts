/** `restore --before DEL --since` after slots have moved between real shards. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { startCluster, startRaft } from 'starling';
import { shippedProgram } from '../../scripts/bundle.ts';
import { timeOfName } from '../../src/server/services/backup/names.ts';
import { until } from '../until.ts';
import { Client, scratchDirectory, startServer } from './program.ts';

const program = await shippedProgram('starling-backup');
const keys = Array.from({ length: 20 }, (_, i) => `order:${i}`);

interface Cluster {
  readonly nodes: readonly { readonly port: number }[];
  primaryOf(key: string): { readonly port: number };
}

class Site {
  readonly directives: Record<string, string | number>;
  readonly #t: TestContext;
  readonly #destination: string;
  readonly #clients = new Map<number, Client>();

  constructor(t: TestContext) {
    this.#t = t;
    this.#destination = scratchDirectory(t);
    this.directives = { 'backup-to': this.#destination, 'backup-changes-every': 1 };
  }

  async ask({ port }: { readonly port: number }, ...words: string[]): Promise<string> {
    const client = this.#clients.get(port) ?? (await Client.connect(this.#t, port));
    this.#clients.set(port, client);
    return client.run(...words);
  }

  files(suffix: string): string[] {
    const paths = readdirSync(this.#destination, { recursive: true, encoding: 'utf8' });
    return paths
      .filter((path) => path.endsWith(suffix))
      .map((path) => join(this.#destination, path));
  }

  /** Writes all keys, once each shard has a backup. */
  async write(cluster: Cluster, value: string): Promise<void> {
    for (const node of cluster.nodes)
      await until(async () => /backup_safe_age_seconds:\d/.test(await this.ask(node, 'INFO')));
    for (const key of keys)
      await until(async () => (await this.ask(cluster.primaryOf(key), 'SET', key, value)) === 'OK');
  }

  /** Returns a new server into which the backup was restored. */
  async restored(...options: string[]): Promise<{ readonly port: number }> {
    const target = await startServer(this.#t, []);
    const args = [program, 'restore', this.#destination, '--into', `127.0.0.1:${target.port}`];
    await promisify(execFile)(process.execPath, [...args, ...options]);
    return target;
  }

  async assertUndoesDeletion(cluster: Cluster): Promise<void> {
    const movedMs = Date.now();
    // The change log has times in seconds, and must show that the deletion came later.
    await until(async () => {
      await this.write(cluster, 'moved');
      return this.files('.aof').some((path) => (timeOfName(basename(path)) ?? 0) > movedMs + 1000);
    });
    await this.write(cluster, 'latest');
    for (const key of keys) assert.equal(await this.ask(cluster.primaryOf(key), 'DEL', key), '1');
    await this.write(cluster, 'too late');
    const log = () => this.files('.aof').map((path) => readFileSync(path, 'latin1'));
    await until(() => log().join().split('too late').length > keys.length);
    const target = await this.restored('--before', 'DEL', '--since', '1 hour ago');
    for (const key of keys) assert.equal(await this.ask(target, 'GET', key), 'latest', key);
  }
}

describe('a restore does not stop at the deletions', { concurrency: true }, () => {
  test('of a move between Raft groups', async (t) => {
    const site = new Site(t);
    await using cluster = await startRaft({ shards: 1, members: 1, directives: site.directives });
    await site.write(cluster, 'first');
    await cluster.addShard();
    await cluster.waitForBalance();
    await until(() =>
      site.files('.aof').some((path) => /\n(DEL|UNLINK)\r/.test(readFileSync(path, 'latin1'))),
    );
    await site.assertUndoesDeletion(cluster);
  });

  test('of MIGRATE', async (t) => {
    const site = new Site(t);
    await using cluster = await startCluster({
      primaries: 3,
      replicas: 0,
      directives: site.directives,
    });
    await site.write(cluster, 'first');
    await until(() => site.files('.rdb').length === 3);
    const [key] = keys;
    const from = cluster.primaryOf(key);
    const [to] = cluster.nodes.filter((node) => node !== from);
    const [fromId, toId] = await Promise.all(
      [from, to].map((node) => site.ask(node, 'CLUSTER', 'MYID')),
    );
    const setSlot = ['CLUSTER', 'SETSLOT', await site.ask(from, 'CLUSTER', 'KEYSLOT', key)];
    await site.ask(to, ...setSlot, 'IMPORTING', fromId);
    await site.ask(from, ...setSlot, 'MIGRATING', toId);
    assert.equal(
      await site.ask(from, 'MIGRATE', '127.0.0.1', `${to.port}`, key, '0', '60000'),
      'OK',
    );
    const log = () => site.files('.aof').map((path) => readFileSync(path, 'latin1'));
    const hasKey = (text: string): boolean => text.includes(`\n${key}\r`);
    const isDeleted = (): boolean => /\n(DEL|UNLINK)\r/.test(log().join());
    await until(() => log().filter(hasKey).length >= 2 && isDeleted());
    for (const options of [[], ['--match', 'order:*']]) {
      const unfinished = await site.restored(...options);
      assert.equal(await site.ask(unfinished, 'GET', key), 'first');
    }
    for (const node of [to, from]) await site.ask(node, ...setSlot, 'NODE', toId);
    const hasTwoRanges = (path: string) => /^[\d-]+[ ,]\d/.test(readFileSync(path, 'latin1'));
    await until(() => site.files('.slots').filter(hasTwoRanges).length >= 2);
    await site.assertUndoesDeletion(cluster);
  });
});
