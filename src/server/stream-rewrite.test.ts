/** A snapshot keeps copies of only a few blocks, which a large consumer group must not confuse. */
import assert from 'node:assert/strict';
import { latin1 } from '../common/base/bytes.ts';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { BaseCommands } from '../database/persistence/aof/base-commands.ts';
import { rootsOf } from '../database/persistence/snapshot-jobs.ts';
import { PageCopies } from '../storage/memory/pages.ts';
import { SnapshotView } from '../storage/memory/snapshot-view.ts';
import type { View } from '../storage/memory/view.ts';
import { TestServer } from './testing.ts';

slowTest(
  'a stream with many released entries is rewritten from a snapshot as from live memory',
  () => {
    const server = new TestServer();
    const client = server.connect();
    const ids = Array.from({ length: 15_000 }, (_, i) => `${i + 1}-0`);
    for (const id of ids) client.ask('XADD', 'orders', id, 'f', 'v');
    client.ask('XGROUP', 'CREATE', 'orders', 'g', '0');
    client.ask('XNACK', 'orders', 'g', 'FAIL', 'IDS', `${ids.length}`, ...ids, 'FORCE');
    const { keyspace } = server.server.engine;
    const linesFrom = (view: View): string[] => {
      let text = '';
      const write = (bytes: Uint8Array, start: number, end: number): void => {
        text += latin1(bytes, start, end);
      };
      const writer = new BaseCommands(view, { write }, { usesRedis88: true, stampSeconds: 0 });
      writer.begin(rootsOf(keyspace));
      while (!writer.step(1000));
      return text.split('\r\n');
    };
    const live = linesFrom(keyspace.arena);
    const saved = linesFrom(new SnapshotView(new PageCopies(keyspace.arena).begin()));
    assert.equal(saved.filter((line) => line === 'XNACK').length, ids.length);
    assert.equal(
      live.find((line, i) => line !== saved[i]),
      undefined,
    );
  },
);
