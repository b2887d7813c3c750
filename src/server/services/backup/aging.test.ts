/** What a server holds and lists when its backup is old. See docs/internals/aging.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import type { BackupHost } from './host.ts';
import { listSome } from './listing.ts';
import { ListingSchedule } from './listing-schedule.ts';
import { changesName, handoverName } from './names.ts';
import type { BackupStore } from './store.ts';
import { Target } from './target.ts';
import type { Uploader } from './writer/lease.ts';

const year = Array.from({ length: 365 * 24 }, (_, hour) => ({
  atMs: hour * 3_600_000,
  stream: hour.toString(16).padStart(8, '0'),
  number: 1,
}));

function siteOf(store: Partial<BackupStore>, role = 'primary') {
  const keyspace = { nowMs: 0 };
  const server = {
    config: { integer: () => 1, text: (name: string) => (name === 'backup-name' ? 'one' : '') },
    engine: { keyspace, mode: {}, monotonicUs: () => 1000 * keyspace.nowMs },
    platform: { host: { hostname: 'one' } },
    replication: { role: { is: role } },
  } as unknown as BackupHost;
  return {
    keyspace,
    server,
    target: new Target(server, store as BackupStore, { provenance: {} } as Uploader),
  };
}

test('a listing holds only the first and the last change files', () => {
  const files = year.map((file) => ({ name: changesName(file), sizeBytes: 1 }));
  const { target } = siteOf({ scan: (_directory, { visit }, done) => visit(files, done) });
  const listed: unknown[] = [];
  listSome({ store: target.store, directory: target.directory }, { after: '' }, (found) => {
    assert(!(found instanceof Failure));
    listed.push(...found);
  });
  assert.deepEqual(listed, [...files.slice(0, 1500), ...files.slice(-1500)]);
});

test('only the latest streams are remembered', () => {
  const { target } = siteOf({});
  for (const file of year) target.learn([{ name: handoverName(file), sizeBytes: 0 }]);
  assert.deepEqual(
    year.filter(({ stream }) => target.isHandedOver(stream)),
    year.slice(-1000),
  );
});

/** Counts the listings during the second hour of steady writes. */
function listingsOf(role: string, namesPerScan: number, lacksChanges = false): number {
  const { keyspace, server, target } = siteOf({ namesPerScan }, role);
  const schedule = new ListingSchedule(server);
  const own = role === 'primary' ? target.newStream() : undefined;
  let count = 0;
  for (let number = 0; number < 7200; number++) {
    const atMs = 1000 * number;
    keyspace.nowMs = atMs;
    schedule.noteRoles(0);
    target.changed(atMs);
    if (!schedule.isDue(target, own, lacksChanges)) continue;
    target.learn([
      { name: changesName({ atMs, stream: own ?? 'aaaaaaaa', number }), sizeBytes: 1 },
    ]);
    if (number >= 3600) count++;
  }
  return count;
}

test('a large directory is listed less often, except for a takeover or a gap', () => {
  const week = 604_800;
  assert.equal(listingsOf('primary', 3600), 59);
  assert.equal(listingsOf('primary', week), 6);
  assert.equal(listingsOf('follower', week), 59);
  assert.equal(listingsOf('replica', week), listingsOf('replica', 0));
  assert.equal(listingsOf('primary', week, true), listingsOf('primary', 0, true));
});
