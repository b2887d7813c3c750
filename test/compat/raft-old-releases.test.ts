/** Upgrades a Raft group and a cluster from the releases before the last two, and back. */
import assert from 'node:assert/strict';
import { inSync, installGroup } from '../system/raft/installation.ts';
import { current, testClusterFrom, testFrom, testGroupFrom } from './raft-releases.ts';

for (const version of ['0.5.0', '0.4.0', '0.3.0'] as const) testGroupFrom(version);
for (const version of ['0.5.0', '0.4.0', '0.3.0', '0.2.0'] as const) testClusterFrom(version);

// Release 0.2.0 rounds powers differently, and logs the command instead of its result.
testFrom('0.2.0', 'each release stores the powers that the other computed', async (t, released) => {
  const [member] = await installGroup(t, 1);
  const numbers = `[${Array.from({ length: 200 }, (_, i) => i + 1.1)}]`;
  const stored = async () => [
    await member.run('JSON.MGET each all narrow $'),
    await member.run('PEXPIRETIME all'),
  ];
  await member.start(released);
  await inSync([member]);
  for (const reader of [current, released]) {
    await member.run(
      `JSON.MSET each $ ${numbers} all $ ${numbers}`,
      `JSON.SET narrow $ ${numbers} FPHA FP32`,
      'EXPIRE all 9999',
      ...Array.from({ length: 200 }, (_, i) => `JSON.NUMPOWBY each $[${i}] 1.7`),
      'JSON.NUMPOWBY all $[*] 1.7',
      'JSON.NUMPOWBY narrow $[0] 1.7',
    );
    const before = await stored();
    assert.equal(before[0].match(/\[\[1\.17/g)?.length, 3);
    await member.stop();
    await member.start(reader);
    await inSync([member]);
    assert.deepEqual(await stored(), before);
  }
});
