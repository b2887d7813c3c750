/** Tests the bundled `starling/lab`, which shares modules with the package's main entry point. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { test } from 'node:test';
import { lab } from 'starling/lab';
import { bundleIfOld } from '../../scripts/bundle.ts';

await bundleIfOld();

test('the shipped lab runs the same failover from ES modules and CommonJS', async () => {
  assert.equal(createRequire(import.meta.url)('starling/lab').lab, lab);
  const journal: string[] = [];
  const options = { faults: false, trace: (line: string) => journal.push(line) } as const;
  await lab.replay(
    async ({ startSentinel }) => {
      const group = await startSentinel();
      const { primary } = group;
      const socket = connect(primary.port, primary.host);
      await once(socket, 'connect');
      await primary.kill();
      await once(socket.resume(), 'close');
      assert.notEqual(await group.waitForPrimary(), primary);
      await primary.restart();
    },
    1,
    options,
  );
  assert.ok(journal.some((line) => line.endsWith('node-2 is now a primary')));
});
