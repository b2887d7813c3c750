/** Prunes the backup of a server that runs for more than a year. */
import assert from 'node:assert/strict';
import { dayMs } from '../../../../common/base/calendar.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { isInRange } from '../../../../common/platform/mount.ts';
import { backupFiles, planRestore } from '../catalog.ts';
import { brokenChains } from '../gaps.ts';
import { settingsName } from '../group-files.ts';
import { changesName, handoverName, slotsName, snapshotName } from '../names.ts';
import type { BackupStore } from '../store.ts';
import { Pruner } from './pruner.ts';

const stepMs = dayMs / 2;
const retention = { hourly: 24, daily: 30, weekly: 0, monthly: 12, changesMs: 7 * dayMs };

slowTest(
  'with a failover every five days, the files stay bounded and the last week restorable',
  () => {
    const names = new Set<string>();
    const index = new Set<string>();
    const namesIn = (directory: string) => (directory === 'one' ? names : index);
    const listing = (some = names) =>
      [...some].sort().map((name) => ({ name, sizeBytes: 1, isEncrypted: true }));
    const store: Pick<BackupStore, 'scan' | 'put' | 'remove'> = {
      scan: (directory, scan, done) =>
        scan.visit(
          listing(namesIn(directory)).filter(({ name }) => isInRange(name, scan)),
          done,
        ),
      put: (directory, name, _bytes, done) => done(void namesIn(directory).add(name)),
      remove(directory, { isEncrypted, name }, done) {
        assert(isEncrypted && namesIn(directory).delete(name));
        done(undefined);
      },
    };
    const pruner = new Pruner(
      { store: store as BackupStore, directory: 'one' },
      {
        preparePruning: (_nowMs, done) => done(undefined),
        selectPrunable: (files, done) => done(files),
      },
    );
    for (let step = 0; step < 900; step++) {
      const atMs = 20_000 * dayMs + step * stepMs;
      const stream = String(10_000_000 + Math.floor(step / 10));
      const number = 1 + (step % 10);
      const latest = snapshotName({ atMs, stream, number, keys: 5 });
      names.add(latest);
      if (number === 1) {
        names.add(`${latest}.part`).add(handoverName({ atMs, stream }));
        names
          .add(slotsName({ atMs, stream, number }))
          .add(settingsName({ atMs, group: 'aaaaaaaa', term: step }));
      }
      pruner.run({ retention, nowMs: atMs, latest }, assert.ifError);
      names.add(changesName({ atMs: atMs + stepMs - 1, stream, number }));
      assert(names.size < 230, `${names.size} files at step ${step}`);
      assert(index.size <= 16, `${index.size} index entries at step ${step}`);
      if (step % 29 !== 28) continue;
      const files = backupFiles(listing());
      assert.deepEqual(brokenChains(files), []);
      for (let back = 0; back <= 14; back++)
        assert('snapshot' in planRestore(files, (atMs - back * stepMs) / 1000 + 60));
    }
  },
);
