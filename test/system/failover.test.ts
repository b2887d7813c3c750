/**
 * Swaps the roles of a primary and its replica repeatedly while clients write. No acknowledged
 * write may be lost.
 *
 *     FAILOVERS=200 npm test -- system/failover
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { until } from '../until.ts';
import { Client, startServer } from './program.ts';

const failovers = Number(process.env.FAILOVERS ?? 6);
const writers = 4;
const pipelineLength = 8;

/** Increments a counter on whichever server accepts writes, so each reply is predictable. */
class Writer {
  readonly #key: string;
  readonly #servers: readonly Client[];
  #at = 0;
  count = 0;
  /** The longest time between two acknowledged writes. */
  longestPauseMs = 0;

  constructor(key: string, servers: readonly Client[]) {
    this.#key = key;
    this.#servers = servers;
  }

  async run(isOver: () => boolean): Promise<void> {
    let lastMs = Date.now();
    while (!isOver()) {
      const before = this.count;
      await this.#writeSome();
      if (this.count === before) continue;
      const nowMs = Date.now();
      this.longestPauseMs = Math.max(this.longestPauseMs, nowMs - lastMs);
      lastMs = nowMs;
    }
  }

  async #writeSome(): Promise<void> {
    const server = this.#servers[this.#at];
    for (let i = 0; i < pipelineLength; i++) server.send('INCR', this.#key);
    let isRefused = false;
    for (let i = 0; i < pipelineLength; i++) {
      const reply = await server.next();
      if (reply.is === 'error') {
        assert.match(reply.text, /^READONLY /);
        isRefused = true;
      } else {
        assert(reply.is === 'integer');
        // The server may have been promoted since it refused an earlier write in this pipeline.
        isRefused = false;
        assert.equal(Number(reply.value), this.count + 1, 'all earlier writes are there, once');
        this.count++;
      }
    }
    if (isRefused) this.#at = 1 - this.#at;
  }
}

async function says(server: Client, line: string): Promise<boolean> {
  return (await server.run('INFO', 'replication')).includes(`${line}\r\n`);
}

async function pair(t: TestContext): Promise<number[]> {
  const args = ['--save', '', '--repl-diskless-sync-delay', '0'];
  const { port } = await startServer(t, args);
  const other = await startServer(t, [...args, '--replicaof', '127.0.0.1', String(port)]);
  return [port, other.port];
}

test(`${failovers} times FAILOVER under load: no acknowledged write is lost`, async (t) => {
  const ports = await pair(t);
  const connect = (): Promise<Client[]> => Promise.all(ports.map((p) => Client.connect(t, p)));
  const servers = await connect();
  await until('the replica follows', () => says(servers[1], 'master_link_status:up'));
  const all: Writer[] = [];
  for (let i = 0; i < writers; i++) all.push(new Writer(`count:${i}`, await connect()));
  let isOver = false;
  const work = Promise.all(all.map((writer) => writer.run(() => isOver)));
  const random = new Prng(failovers);
  let longestMs = 0;
  for (let i = 0; i < failovers; i++) {
    const [primary, replica] = i % 2 === 0 ? servers : [servers[1], servers[0]];
    const startMs = Date.now();
    const target = String(ports[(i + 1) % 2]);
    assert.equal(
      await primary.run('FAILOVER', 'TO', '127.0.0.1', target, 'TIMEOUT', '10000'),
      'OK',
    );
    await until('it follows', () => says(primary, 'master_link_status:up'));
    assert(await says(replica, 'role:master'));
    longestMs = Math.max(longestMs, Date.now() - startMs);
    const goal = all[0].count + random.below(200);
    await until(
      'clients write on',
      async () => all[0].count > goal && (await says(primary, 'role:slave')),
    );
  }
  isOver = true;
  await work;
  for (const [i, { count }] of all.entries()) {
    for (const server of servers) {
      await until(
        'both have it',
        async () => (await server.run('GET', `count:${i}`)) === `${count}`,
      );
    }
  }
  const copies = await Promise.all(servers.map((s) => s.run('INFO', 'stats')));
  const full = copies.map((text) => Number(/sync_full:(\d+)/.exec(text)?.[1]));
  const writes = all.reduce((sum, { count }) => sum + count, 0);
  const pauseMs = Math.max(...all.map(({ longestPauseMs }) => longestPauseMs));
  t.diagnostic(`${writes} writes; longest failover ${longestMs} ms, longest pause ${pauseMs} ms`);
  t.diagnostic(`full copies: ${full.join(' and ')}`);
  assert.deepEqual(full, [1, 0], 'each failover needs only a partial resync');
});
