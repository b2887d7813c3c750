/**
 * Follows the cutovers of the migration guides with real servers, in both directions, while clients
 * write to every server that accepts writes. No acknowledged write may be lost.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort } from '../system/ports.ts';
import { Program, scratchDirectory } from '../system/program.ts';
import { until, untilDespiteErrors } from '../until.ts';
import { Wire, type Words } from './differential/wire.ts';
import { type Node, nodeOf, replicateFrom } from './nodes.ts';
import { Peer, starling } from './peer.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const host = '127.0.0.1';

/** Runs a command, again if the server is not ready for it. */
async function ask({ peer }: Node, ...words: Words): Promise<string> {
  return (await untilDespiteErrors(words[0], async () => [await peer.text(...words)]))[0];
}

async function field(node: Node, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)`, 'm').exec(await ask(node, 'INFO', 'everything'))?.[1];
}

function reaches(node: Node, name: string, value: string): Promise<unknown> {
  return until(`${name} is ${value}`, async () => (await field(node, name)) === value);
}

/** One client for each server, which adds new members to a set whenever that server lets it. */
class Writers {
  readonly #acknowledged: string[] = [];
  readonly #counts = new Map<Node, number>();
  readonly #running: Promise<unknown>;
  #isStopped = false;

  constructor(t: TestContext, nodes: readonly Node[]) {
    t.after(() => (this.#isStopped = true));
    this.#running = Promise.allSettled(nodes.map((node) => this.#write(node)));
  }

  async #write(node: Node): Promise<void> {
    let wire: Wire | undefined;
    let sent = 0;
    while (!this.#isStopped) {
      await untilDespiteErrors('a write is accepted', async () => {
        if (this.#isStopped) return true;
        if (wire?.isLost !== false) wire = await Wire.open(join(node.peer.directory, 'socket'));
        const member = `${node.port}:${sent++}`;
        if ((await wire.run('SADD', 'written', member)).raw !== ':1\r\n') return false;
        this.#acknowledged.push(member);
        this.#counts.set(node, this.#countOf(node) + 1);
        return true;
      });
    }
    wire?.close();
  }

  #countOf(node: Node): number {
    return this.#counts.get(node) ?? 0;
  }

  async continueOn(node: Node): Promise<void> {
    const wanted = this.#countOf(node) + 50;
    await until('the writes continue', () => this.#countOf(node) >= wanted);
  }

  async assertNoneLost(node: Node): Promise<void> {
    await this.continueOn(node);
    this.#isStopped = true;
    await this.#running;
    const members = new Set((await ask(node, 'SMEMBERS', 'written')).split('\r\n'));
    assert.equal(this.#acknowledged.filter((member) => !members.has(member)).length, 0);
  }
}

interface Sentinel {
  readonly program: Program;
  readonly wire: Wire;
}

/** Starts a Sentinel with short periods, and waits until it has heard from a replica. */
async function sentinelOf(t: TestContext, primary: Node, peer?: string): Promise<Sentinel> {
  const directory = scratchDirectory(t);
  const lines = [
    ...[`port ${await freePort()}`, `bind ${host}`, 'unixsocket socket'],
    `sentinel monitor app ${host} ${primary.port} 1`,
  ];
  writeFileSync(join(directory, 'sentinel.conf'), `${lines.join('\n')}\n`);
  const options = peer === undefined ? { directory } : { directory, peer };
  const program = new Program(t, ['sentinel.conf', '--sentinel'], options);
  const wire = await untilDespiteErrors('it listens', () => Wire.open(join(directory, 'socket')));
  t.after(() => wire.close());
  await wire.run('SENTINEL', 'DEBUG', 'info-period', '100', 'tilt-trigger', '60000');
  await program.line('+slave slave');
  return { program, wire };
}

async function failOver({ program, wire }: Sentinel, from: Node, to: Node): Promise<void> {
  await reaches(to, 'master_link_status', 'up');
  await until('the address changes', async () => {
    if ((await wire.run('SENTINEL', 'MASTER', 'app')).raw.includes('failover_in')) return false;
    const { raw } = await wire.run('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'app');
    if (raw.includes(`${to.port}`)) return true;
    await wire.run('SENTINEL', 'FAILOVER', 'app');
    return false;
  });
  await program.line(`+switch-master app ${host} ${from.port}`);
  await reaches(from, 'role', 'slave');
}

async function groupOf(t: TestContext): Promise<Node> {
  const port = await freePort();
  const args = ['--port', `${port}`, '--bind', host, '--raft-members', `${host}:${port}`];
  args.push('--repl-diskless-sync-delay', '0');
  const peer = await Peer.start(t, starling, scratchDirectory(t), args);
  const group = { kind: starling, port, peer };
  await reaches(group, 'raft_state', 'ok');
  return group;
}

/** The cutover of docs/operations/raft-migration.md. */
async function cutOver(from: Node, to: Node): Promise<void> {
  await reaches(to, 'master_link_status', 'up');
  await ask(from, 'CLIENT', 'PAUSE', '600000', 'WRITE');
  const offset = Number(await field(from, 'master_repl_offset'));
  await until(
    'it has caught up',
    async () => Number(await field(to, 'slave_repl_offset')) >= offset,
  );
  // Ansible promotes only a server that reports this role.
  assert.equal(await field(to, 'role'), 'slave');
  await ask(to, 'REPLICAOF', 'NO', 'ONE');
  await ask(from, 'REPLICAOF', host, `${to.port}`);
  await ask(from, 'CLIENT', 'UNPAUSE');
}

for (const [name, kind, skip] of [
  ['Redis', redisLatest, skipWithoutLatest],
  ['Valkey', valkey, skipWithoutValkey],
] as const) {
  test(`FAILOVER and Sentinel lose no write from ${name} and back`, { skip }, async (t) => {
    const [old, fresh] = await Promise.all([nodeOf(t, kind), nodeOf(t, starling)]);
    await replicateFrom(fresh, old);
    const writers = new Writers(t, [old, fresh]);
    const moves = [
      [old, fresh],
      [fresh, old],
    ];
    for (const [from, to] of moves) {
      await writers.continueOn(from);
      await ask(from, 'FAILOVER', 'TO', host, `${to.port}`);
      await reaches(from, 'master_link_status', 'up');
    }
    const sentinel = await sentinelOf(t, old);
    for (const [from, to] of moves) {
      await writers.continueOn(from);
      await failOver(sentinel, from, to);
    }
    await writers.assertNoneLost(old);
  });

  test(`no write is lost from ${name} to a Raft group and back`, { skip }, async (t) => {
    const [old, group] = await Promise.all([nodeOf(t, kind), groupOf(t)]);
    await replicateFrom(group, old);
    const writers = new Writers(t, [old, group]);
    await writers.continueOn(old);
    await cutOver(old, group);
    await writers.continueOn(group);
    await cutOver(group, old);
    await writers.assertNoneLost(old);
  });
}

test('Sentinel replaces a primary that cannot log in to its replica', async (t) => {
  const [old, fresh] = await Promise.all([
    nodeOf(t, starling, ['--masterauth', 'wrong']),
    nodeOf(t, starling),
  ]);
  await replicateFrom(fresh, old);
  const sentinel = await sentinelOf(t, old);
  const writers = new Writers(t, [old, fresh]);
  await writers.continueOn(old);
  await failOver(sentinel, old, fresh);
  await writers.assertNoneLost(fresh);
});

test('a forgotten Redis Sentinel disconnects no client of a group', {
  skip: skipWithoutLatest,
}, async (t) => {
  const [old, group] = await Promise.all([nodeOf(t, redisLatest), groupOf(t)]);
  await replicateFrom(group, old);
  const { wire } = await sentinelOf(t, old, redisLatest);
  await wire.run('SENTINEL', 'DEBUG', 'publish-period', '100');
  const id = await ask(group, 'CLIENT', 'ID');
  await ask(group, 'REPLICAOF', 'NO', 'ONE');
  await until('the Sentinel has tried', () => field(group, 'cmdstat_exec'));
  assert.equal(await ask(group, 'CLIENT', 'ID'), id);
  assert.equal(await field(group, 'role'), 'master');
});

test("a forgotten Starling Sentinel leaves a group's replica alone", {
  skip: skipWithoutLatest,
}, async (t) => {
  const [old, kept, stray] = await Promise.all([0, 1, 2].map(() => nodeOf(t, redisLatest)));
  const group = await groupOf(t);
  for (const node of [kept, stray, group]) await replicateFrom(node, old);
  const { program, wire } = await sentinelOf(t, old);
  await ask(group, 'REPLICAOF', 'NO', 'ONE');
  await replicateFrom(kept, group);
  const id = await field(group, 'master_replid');
  await until('the Sentinel has seen both', async () => {
    const { raw } = await wire.run('SENTINEL', 'INFO-CACHE', 'app');
    return raw.split(`master_replid:${id}`).length === 3;
  });
  await wire.run('SENTINEL', 'SET', 'app', 'failover-timeout', '500');
  // This replica leaves later, so its correction shows that the other one's would be due.
  await ask(stray, 'REPLICAOF', host, `${await freePort()}`);
  await program.line(`+fix-slave-config slave ${host}:${stray.port}`);
  assert.equal(await field(kept, 'master_port'), `${group.port}`);
});
