/**
 * The specification of a restart: what a server concludes from each state of its directory.
 * `rollback.test.ts` continues with the replica's decision.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  chooseFile,
  type FoundAof,
  type FoundRdb,
  type Setting,
  type Survey,
} from '../../../database/persistence/restart/file-choice.ts';
import { readOldRecords } from '../../../database/persistence/restart/old-records.ts';
import {
  type AofUse,
  formatRecord,
  type PeerRecord,
  parseRecord,
  type Relation,
  type RunRecord,
} from '../../../database/persistence/restart/record.ts';
import { judgeFiles, judgeSource, type LoadFacts } from './verdict.ts';

/** The server last wrote its files at time 100. Operators act at time 200. */
const rdb: FoundRdb = { fingerprint: '9 saved', isEmpty: false, modifiedMs: 100 };
const aof: FoundAof = { extent: [2, 2, 500], isUnused: false, isDamaged: false };
const manifest = { fingerprint: 'manifest', modifiedMs: 100 };
const touchedRdb = { rdb: { ...rdb, modifiedMs: 200 } };
const otherRdb = { rdb: { ...rdb, fingerprint: '9 backup', modifiedMs: 200 } };
const touchedAof = { manifest: { ...manifest, modifiedMs: 200 } };
const unusedAof = { aof: { extent: [1, 1, 90], isUnused: true, isDamaged: false } } as const;
const [noRdb, noAof] = [{ rdb: undefined }, { aof: undefined, manifest: undefined }];
const noRecord = { record: undefined, knowsAof: false };

/** Both files, and a record of how they related when the AOF had `bytes`. */
function after(aofUse: AofUse, newer: Relation['newer'], bytes: number): Survey {
  const relation: Relation = { newer, extent: [2, 2, bytes] };
  const record: RunRecord = { rdb, savedMs: 100, manifest, relation, aofUse, end: 'crash' };
  return { rdb, aof, manifest, record, knowsAof: true };
}

const shutDown = after('on', 'same', 500);
const crashed = after('on', 'same', 400);
const switchedOn = after('switched', 'aof', 90);
const stopped = after('off', 'rdb', 500);
const old = (state: string, lastRun = '') =>
  readOldRecords({ state, own: '', history: '', lastRun }, { rdb, manifest });
const lastRun = (fingerprint: string): string =>
  JSON.stringify({ seconds: 1, rdb: fingerprint, increment: 'a', syncedBytes: 7, backup: '' });

const settings: readonly Setting[] = ['default', 'yes', 'no', 'save', 'cache', 'off'];

/**
 * The file that each of `settings` loads. `+` means that the other one is kept, because it may have
 * data of its own.
 */
const choices: readonly (readonly [name: string, Survey, loads: string])[] = [
  ['an empty directory', { ...noRdb, ...noAof, ...noRecord }, 'aof aof rdb rdb rdb rdb'],
  ['an RDB file from Redis', { rdb, ...noAof, ...noRecord }, 'rdb rdb rdb rdb rdb rdb'],
  ['an AOF that was moved away', { ...crashed, ...noAof }, 'rdb rdb rdb rdb rdb rdb'],
  [
    'another RDB file beside an unused AOF',
    { ...crashed, ...otherRdb, ...unusedAof },
    'rdb rdb rdb rdb rdb rdb',
  ],
  [
    'an older directory that was copied over an unused AOF',
    { ...after('off', 'rdb', 0), aof: { extent: [2, 2, 90], isUnused: true, isDamaged: false } },
    'rdb rdb rdb rdb rdb rdb',
  ],

  ['an AOF from Redis', { ...crashed, ...noRdb, ...noRecord }, 'aof aof aof aof rdb+ rdb+'],
  ['only the AOF of the last run', { ...crashed, ...noRdb }, 'aof aof aof aof rdb+ rdb+'],
  ['only an AOF that CONFIG SET enabled', { ...switchedOn, ...noRdb }, 'aof aof aof aof aof aof'],
  ['only an AOF that was abandoned', { ...stopped, ...noRdb }, 'rdb+ aof rdb+ rdb+ rdb+ rdb+'],
  [
    'a directory of open() or of a restore',
    { ...after('sole', 'aof', 0), ...noRdb },
    'aof aof aof aof aof rdb+',
  ],
  [
    'a directory of open() in 0.9.0',
    { ...crashed, ...noRdb, ...old('', lastRun('')) },
    'aof aof aof aof aof rdb+',
  ],

  ['a shutdown', shutDown, 'aof aof rdb rdb rdb rdb'],
  ['a crash', crashed, 'aof aof rdb+ aof rdb+ rdb+'],
  ['an AOF that CONFIG SET enabled', switchedOn, 'aof aof aof+ aof+ aof+ aof+'],
  ['a save after the AOF stopped', stopped, 'rdb+ rdb+ rdb rdb rdb rdb'],
  [
    'a stopped AOF that another server has continued',
    after('off', 'rdb', 400),
    'aof+ aof+ rdb+ rdb+ rdb+ rdb+',
  ],
  ['a run that ignored a newer AOF', after('off', 'neither', 500), 'rdb+ aof+ rdb+ rdb+ rdb+ rdb+'],
  ['a run that ignored the RDB file', after('on', 'neither', 400), 'aof+ aof+ rdb+ aof+ rdb+ rdb+'],
  ['an AOF that lacks recorded bytes', after('on', 'same', 600), 'rdb+ aof+ rdb+ rdb+ rdb+ rdb+'],

  [
    'an AOF that was cut and touched',
    { ...after('on', 'same', 600), ...touchedAof },
    'aof+ aof+ rdb+ aof+ rdb+ rdb+',
  ],
  ['a stopped AOF that was touched', { ...stopped, ...touchedAof }, 'aof+ aof+ rdb rdb rdb rdb'],
  ['a touched RDB file', { ...crashed, ...touchedRdb }, 'rdb+ aof rdb+ rdb+ rdb+ rdb+'],
  [
    'a touched RDB file after CONFIG SET',
    { ...switchedOn, ...touchedRdb },
    'rdb+ aof rdb+ rdb+ rdb+ rdb+',
  ],
  [
    'both files touched',
    { ...crashed, ...touchedRdb, ...touchedAof },
    'aof aof rdb+ aof rdb+ rdb+',
  ],
  [
    'another RDB file after a shutdown',
    { ...shutDown, ...otherRdb },
    'rdb+ aof+ rdb+ rdb+ rdb+ rdb+',
  ],
  [
    'another RDB file after a crash',
    { ...crashed, ...otherRdb },
    'neither aof+ rdb+ rdb+ rdb+ rdb+',
  ],
  ['both files without a record', { ...crashed, ...noRecord }, 'neither aof+ rdb+ rdb+ rdb+ rdb+'],

  [
    'a crash of 0.9.0',
    {
      ...crashed,
      ...old('rdb 9 saved\naof 2 2 400\nnewer same\nswitched-on 0\nrdb-changed 100\n'),
    },
    'aof aof rdb+ aof rdb+ rdb+',
  ],
  [
    'a stopped AOF of 0.9.0',
    {
      ...crashed,
      ...old(
        'rdb 9 saved\naof 2 2 500\nnewer rdb\nswitched-on 0\nrdb-changed 100\nbackdated 1100\n',
      ),
    },
    'rdb+ rdb+ rdb rdb rdb rdb',
  ],
  [
    'unrelated files of 0.9.0',
    { ...crashed, ...old('rdb 9 saved\naof 0 0 0\nnewer rdb\nswitched-on 0\nrdb-changed 100\n') },
    'aof+ aof+ rdb+ aof+ rdb+ rdb+',
  ],
];

for (const [name, survey, expected] of choices) {
  test(`${name}: ${expected}`, () => {
    const loaded = settings.map((setting) => {
      const { isOtherUnique, loads } = chooseFile(survey, setting);
      return isOtherUnique && loads !== 'neither' ? `${loads}+` : loads;
    });
    assert.equal(loaded.join(' '), expected);
  });
}

test('an embedded database differs from appendonly yes only if it refuses a foreign RDB file', () => {
  const refused = choices.filter(([, survey]) => {
    const choice = chooseFile(survey, 'embedded');
    if (choice.loads !== 'neither') assert.deepEqual(choice, chooseFile(survey, 'yes'));
    return choice.loads === 'neither';
  });
  assert.deepEqual(
    refused.map(([name]) => name),
    ['another RDB file after a shutdown', 'another RDB file after a crash'],
  );
});

test('the record of an embedded database of 0.9.0 names its RDB file and its synced bytes', () => {
  const [own, other] = ['9 saved', ''].map((it) => ({ ...crashed, ...old('', lastRun(it)) }));
  assert.equal(own.record?.embedded?.syncedBytes, 7);
  const { isOtherUnique, loads } = chooseFile(own, 'embedded');
  assert.deepEqual([loads, isOtherUnique], ['aof', false]);
  assert.equal(chooseFile(other, 'embedded').loads, 'neither');
});

const ours: PeerRecord = {
  isRdbOwn: true,
  isAofOwn: true,
  sentinels: 3,
  replicas: 2,
  end: 'crash',
};
const oldPeers = (own: string) =>
  readOldRecords({ state: '', own, history: '', lastRun: '' }, { rdb, manifest }).record?.peers;
const own090 = 'rdb 9 saved 100\naof 7 sum 100 50\nsentinel 3\nreplicas 2\nend crash\ncreated 50\n';
const nothing = { isEmpty: true, hasPosition: false };
const rdbReplaced = 'other: the RDB file is not the one that this server left';
const unrecorded = 'other: this server has no record of writing them';
const noSave = 'other: this server was stopped with SHUTDOWN NOSAVE';

/** What the replicas are told about the file that was loaded. They never overrule `other`. */
const sources: readonly (readonly [
  name: string,
  file: 'rdb' | 'aof' | 'none',
  PeerRecord | undefined,
  Partial<LoadFacts>,
  source: string,
])[] = [
  ['an empty directory', 'none', undefined, nothing, 'none'],
  ['deleted files', 'none', ours, nothing, 'none'],
  ['a crash', 'rdb', ours, {}, 'own'],
  ['a shutdown with a save', 'rdb', { ...ours, end: 'saved' }, {}, 'own'],
  ['a shutdown without a save', 'rdb', { ...ours, end: 'unsaved' }, {}, 'own'],
  ['SHUTDOWN NOSAVE', 'rdb', { ...ours, end: 'nosave' }, {}, noSave],
  ['another RDB file', 'rdb', { ...ours, isRdbOwn: false }, {}, rdbReplaced],
  ['an RDB file from Redis', 'rdb', undefined, {}, unrecorded],
  ['a crash of 0.9.0', 'rdb', oldPeers(own090), {}, 'own'],
  ['a crash of 0.9.0 with an AOF', 'aof', oldPeers(own090), {}, 'own'],
  ['a touched file of 0.9.0', 'rdb', oldPeers(own090.replace('100', '90')), {}, rdbReplaced],
  ['a record of 0.4.0', 'rdb', oldPeers('rdb 9 100\naof \nsentinel 3\n'), {}, rdbReplaced],
  ['a crash with an AOF', 'aof', ours, {}, 'own'],
  ['a shutdown with an AOF', 'aof', { ...ours, end: 'unsaved' }, {}, 'own'],
  ['SHUTDOWN NOSAVE with an AOF', 'aof', { ...ours, end: 'nosave' }, {}, noSave],
  [
    'another AOF',
    'aof',
    { ...ours, isAofOwn: false },
    {},
    'other: the AOF is not the one that this server left',
  ],
  ['an AOF without a position', 'aof', ours, { hasPosition: false }, 'other'],
  ['an unused AOF', 'aof', ours, { ...nothing, isAofUsed: false }, 'none'],
  ['an AOF that deletes all keys', 'aof', ours, nothing, 'other'],
  [
    'restore-from',
    'none',
    ours,
    { hasRestoreFrom: true },
    'other: restore-from has taken them from a backup',
  ],
  ['restore-if-empty', 'none', ours, { hasRestoreFrom: true, restoresAutomatically: true }, 'own'],
];

for (const [name, file, peers, load, expected] of sources) {
  test(`${name}: reports ${expected}`, () => {
    const files = judgeFiles({
      rdb: file === 'rdb' ? rdb : undefined,
      manifest: file === 'aof' ? manifest : undefined,
      record: crashed.record && { ...crashed.record, peers },
      knowsAof: true,
    });
    const { because, source } = judgeSource(files, {
      hasLoadedRdb: file === 'rdb',
      hasPosition: true,
      isEmpty: false,
      isAofUsed: file === 'aof',
      hasRestoreFrom: false,
      restoresAutomatically: false,
      ...load,
    });
    assert.equal(because === undefined ? source : `${source}: ${because}`, expected);
  });
}

test('a line that is cut short or damaged leaves the previous record', () => {
  const [first, second] = [1, 2].map((writtenMs) =>
    formatRecord({ ...(crashed.record ?? assert.fail()), writtenMs }),
  );
  for (let length = 1; length < second.length - 1; length++) {
    const torn = first + second.slice(0, length);
    assert.equal(parseRecord(torn)?.writtenMs, 1);
    assert.equal(parseRecord(`${torn}\0${second.slice(length + 1)}`)?.writtenMs, 1);
    assert.equal(parseRecord(torn + second)?.writtenMs, 2);
  }
});
