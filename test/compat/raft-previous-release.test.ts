/** Upgrades a Raft group and a cluster from the previous release, and takes them back. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import {
  balanced,
  configure,
  type Installation,
  inSync,
  installGroup,
  installShards,
  route,
  startAll,
  stopAll,
} from '../system/raft/installation.ts';
import { until } from '../until.ts';

/** Selects this build where the program of a release is expected. */
const current = undefined;
const released = process.env.STARLING_RELEASED ?? '';
const skip = released === '' && 'STARLING_RELEASED is not set';
const writePauseMs = 30;

/** Appends unique numbers to a list in each quarter of the slots. */
class Writer {
  readonly #acknowledged = new Map([...'abcd'].map((key) => [key, [] as string[]]));
  readonly #servers: readonly Installation[];
  readonly #loop: Promise<void>;
  #isStopped = false;

  constructor(t: TestContext, servers: readonly Installation[]) {
    this.#servers = servers;
    this.#loop = this.#write();
    t.after(() => this.#stop());
  }

  async #write(): Promise<void> {
    for (let n = 0; !this.#isStopped; n++) {
      const servers = n % 2 === 0 ? this.#servers : this.#servers.toReversed();
      for (const [key, tokens] of this.#acknowledged) {
        if (Number(await route(servers, `RPUSH ${key} ${n}`)) > 0) tokens.push(`${n}`);
        await setTimeout(writePauseMs);
      }
    }
  }

  #stop(): Promise<void> {
    this.#isStopped = true;
    return this.#loop;
  }

  async advance(): Promise<void> {
    const lists = [...this.#acknowledged.values()];
    const before = lists.map(({ length }) => length);
    await until('writes succeed', () => lists.every(({ length }, i) => length > before[i] + 1));
  }

  async verify(): Promise<void> {
    await this.#stop();
    for (const [key, tokens] of this.#acknowledged) {
      const stored = (await route(this.#servers, `LRANGE ${key} 0 -1`)).split(',');
      assert.deepEqual(
        stored.filter((token) => tokens.includes(token)),
        tokens,
      );
    }
  }
}

test('a group is upgraded and taken back under writes', { skip }, async (t) => {
  const members = await installGroup(t, 3);
  // Members take snapshots all the time, so each release reads those of the other.
  configure(members, { 'raft-log-size': '16kb' });
  await startAll(members, released);
  await inSync(members);
  const writer = new Writer(t, members);
  for (const release of [current, released]) {
    for (const [i, member] of members.entries()) {
      await member.stop(i === 1 ? 'SIGKILL' : 'SIGTERM');
      await member.start(release);
      await inSync(members);
      await member.replies(`RAFT TRANSFER ${member.address}`, /^OK/);
      await member.replies(`SET filler ${'x'.repeat(20_000)}`, /^OK/);
      await writer.advance();
      if (i === 0) await member.replies('RAFT COMPARE', /^[^-]/);
      for (const { log } of members) assert.doesNotMatch(log, /members differ|data differs/);
    }
    if (release === current) await members[0].replies('RAFT REKEY', /^OK/);
  }
  await writer.verify();
});

test('a cluster is upgraded and taken back in the middle of moves', { skip }, async (t) => {
  const shards = await installShards(t, 2);
  const [a, b] = shards;
  const keyCount = 4000;
  await a.start(released);
  await a.replies('SHARD CREATE', /^OK/);
  await a.replies('SET a-first-write x', /^OK/);
  await a.run(
    ...Array.from(
      { length: keyCount },
      (_, i) => `SET key${i} ${randomBytes(250).toString('hex')}`,
    ),
  );
  // At this rate a batch takes seconds, and the whole move minutes.
  await a.replies('CONFIG SET cluster-move-rate 5000', /^OK/);
  const writer = new Writer(t, shards);
  /** Waits until the source's current process has moved a batch, and has more to move. */
  const moving = async (source: Installation): Promise<void> => {
    await source.replies('INFO raft', /slots_to_move:[1-9].*moved_slots_total:[1-9]/s);
    await writer.advance();
  };
  await b.start(released);
  await moving(a);
  for (const programs of [
    [current, current],
    [released, current],
    [current, released],
  ]) {
    await stopAll(shards);
    await Promise.all(shards.map((shard, i) => shard.start(programs[i])));
    await moving(a);
  }
  await b.stop('SIGTERM');
  await b.start(current);
  await a.replies('RAFT REKEY', /^OK/);
  await stopAll(shards);
  await startAll(shards, released);
  await a.replies('CONFIG SET cluster-move-rate 0', /^OK/);
  await balanced(shards);
  await writer.advance();
  await writer.verify();
  const names = await Promise.all(shards.map((shard) => shard.run('KEYS key*')));
  assert.equal(names.join().split(',').length, keyCount);
});
