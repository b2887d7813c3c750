/** A rolling restart of real processes under load. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { answerOf } from '../../../src/platforms/sim/answer.ts';
import { until } from '../../until.ts';
import { freePort } from '../ports.ts';
import { ask, connectTo, type Daemon, settled, startGroup } from './group.ts';
import { loopback } from './network.ts';

const clientCount = 20;

test('a rolling restart under load leaves no write with an unknown outcome', {
  timeout: 300_000,
}, async (t) => {
  const ports = [await freePort(), await freePort(), await freePort()];
  // A busy machine must not cause elections.
  const args = ['--raft-election-timeout', '5000', '--raft-wait-timeout', '60000'];
  const members = startGroup(
    ports.map((port) => ({ host: loopback, port })),
    args,
  );
  t.after(async () => {
    await Promise.all(members.map((member) => member.stop()));
    for (const { directory } of members) rmSync(directory, { recursive: true });
  });
  const leader = await settled(members);
  /** For each client, the number of replies that it has received. */
  const counts = Array.from({ length: clientCount }, () => 0);

  /** Increments a counter until the member closes the connection. */
  async function load(member: Daemon, client: number): Promise<void> {
    const connection = await connectTo(member);
    for (;;) {
      connection.send(['INCR', `n${client}`]);
      const answer = await connection.next().then(answerOf, () => undefined);
      if (answer === undefined) break;
      // A larger value would show that an unanswered request took effect.
      assert.equal(answer, ++counts[client]);
    }
    connection.close();
  }

  for (const member of [...members.filter((one) => one !== leader), leader]) {
    const before = [...counts];
    const clients = Promise.all(counts.map((_, client) => load(member, client)));
    const isLoaded = (): boolean => counts.every((count, i) => count > before[i] + 5);
    await Promise.race([clients, until('all clients to write', isLoaded)]);
    await member.stop('SIGTERM');
    assert.equal(member.exitCode, 0);
    await clients;
    member.start();
    await settled(members);
    const stored = await ask(member, 'MGET', ...counts.map((_, client) => `n${client}`));
    assert.deepEqual(stored, counts.map(String));
  }
});
