/**
 * The specification of a restart: what a server concludes from each state of its directory. Records
 * are given as they are on disk. `rollback.test.ts` continues with the replica's decision.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FileStat } from '../../../common/platform/disk.ts';
import {
  chooseFile,
  type FoundAof,
  type FoundRdb,
} from '../../../database/persistence/restart/file-choice.ts';
import { parseStateRecord } from '../../../database/persistence/restart/state-record.ts';
import type { SurveyedFile } from './survey.ts';
import { judgeFiles, judgeSource, type LoadFacts } from './verdict.ts';

/** The server last wrote its files at time 100. Operators act at time 200. */
const rdb: FoundRdb = {
  fingerprint: 'saved',
  isEmpty: false,
  modifiedMs: 100,
  placedMs: 100,
  changedMs: 100,
};
const aof: FoundAof = { extent: [2, 2, 500], isUnused: false, modifiedMs: 100, placedMs: 100 };
const touched = { modifiedMs: 200, placedMs: 200, changedMs: 200 };
const otherRdb = { ...rdb, ...touched, fingerprint: 'backup' };
const unusedAof: FoundAof = { ...aof, extent: [1, 1, 90], isUnused: true };

const state = (extent: string, newer: string, switchedOn = 0): string =>
  `rdb saved\naof ${extent}\nnewer ${newer}\nswitched-on ${switchedOn}\nrdb-changed 100\n`;
const aofHasGrown = state('2 2 400', 'same');
const aofHasStopped = state('2 2 500', 'rdb');
const aofWasSwitchedOn = state('2 2 90', 'aof', 1);

const own = (end: string, created = 100): string =>
  `rdb saved 100\naof manifest 100\nsentinel 3\nreplicas 2\nend ${end}\ncreated ${created}\n`;

interface Situation {
  readonly appendonly?: 'yes';
  readonly rdb?: FoundRdb;
  readonly aof?: FoundAof;
  /** `.dump.rdb.state` */
  readonly state?: string;
  /** `.dump.rdb.own`, by default as a crash leaves it. */
  readonly own?: string;
  /** A replica remembers a later version of the files. */
  readonly isDisproved?: true;
  readonly load?: Partial<LoadFacts>;
}

const [rdbAlone, aofAlone] = [{ rdb }, { appendonly: 'yes', aof }] as const;
const both = { appendonly: 'yes', rdb, aof } as const;
const nothing = { isEmpty: true, hasPosition: false };
const backup = { hasRestoreFrom: true, hasLoadedRdb: true };

const ownData = 'own';
const noData = 'none';
const unknownAge = 'other';
const rdbReplaced = 'other: the RDB file is not the one that this server left';
const aofReplaced = 'other: the AOF is not the one that this server left';
const noSave = 'other: this server was stopped with SHUTDOWN NOSAVE';
const aofEdited = 'other: after a shutdown, the AOF lacks writes only if it was edited or replaced';
const noRecord = 'other: this server has no record of writing them';
const copied = 'other: their directory has been copied, or moved to another disk';
const disproved = 'other: a replica knows that later ones were saved';
const fromBackup = 'other: restore-from has taken them from a backup';

/**
 * `loads` names the file that is loaded, and the other one if it must be kept because it may have
 * data of its own. `source` is what the replicas are told. They never overrule `other`.
 */
// biome-ignore format: one situation per line
const situations: readonly (readonly [name: string, Situation, loads: string, source: string])[] = [
  ['an empty directory', { own: '', load: nothing }, 'rdb', noData],
  ['deleted files', { load: nothing }, 'rdb', noData],

  // Only an RDB file.
  ['a crash', rdbAlone, 'rdb', ownData],
  ['a shutdown with a save', { rdb, own: own('saved') }, 'rdb', ownData],
  ['a shutdown without a save', { rdb, own: own('unsaved') }, 'rdb', ownData],
  ['SHUTDOWN NOSAVE', { rdb, own: own('nosave') }, 'rdb', noSave],
  ['another RDB file', { rdb: otherRdb }, 'rdb', rdbReplaced],
  ['the same RDB file, touched', { rdb: { ...rdb, ...touched } }, 'rdb', rdbReplaced],
  ['chown, or cp -p of the same file', { rdb: { ...rdb, changedMs: 200 } }, 'rdb', ownData],
  ['an RDB file from Redis', { rdb, own: '' }, 'rdb', noRecord],
  ['a torn record', { rdb, own: own('crash').slice(0, -1) }, 'rdb', noRecord],
  ['a record of 0.4.0', { rdb, own: 'rdb 9 100\naof \nsentinel 3\n' }, 'rdb', ownData],
  ['a copied directory', { rdb, own: own('crash', 50) }, 'rdb', copied],
  ['a file system without creation times', { rdb, own: own('crash', 0) }, 'rdb', ownData],
  ['a directory that was overwritten in place', { rdb, isDisproved: true }, 'rdb', disproved],
  ['an RDB file and appendonly yes', { appendonly: 'yes', rdb }, 'rdb', ownData],

  // Only an AOF.
  ['a crash with an AOF', aofAlone, 'aof', ownData],
  ['a shutdown with an AOF', { ...aofAlone, own: own('unsaved') }, 'aof', aofEdited],
  ['SHUTDOWN NOSAVE with an AOF', { ...aofAlone, own: own('nosave') }, 'aof', noSave],
  ['a touched AOF', { ...aofAlone, aof: { ...aof, ...touched } }, 'aof', aofReplaced],
  ['an AOF without a position', { ...aofAlone, load: { hasPosition: false } }, 'aof', unknownAge],
  ['an unused AOF', { ...aofAlone, aof: unusedAof, load: nothing }, 'aof', noData],
  ['an AOF that deletes all keys', { ...aofAlone, load: nothing }, 'aof', unknownAge],
  ['an AOF and appendonly no', { aof }, 'aof', ownData],
  ['an AOF that the server has gone on without',
    { aof, state: aofHasStopped, load: nothing }, 'rdb, keeps aof', noData],

  // Both, with appendonly yes.
  ['an AOF that has grown since the save', { ...both, state: aofHasGrown }, 'aof', ownData],
  ['both files without a state file', both, 'aof, keeps rdb', ownData],
  ['another RDB file beside the AOF',
    { ...both, rdb: otherRdb, state: aofHasGrown }, 'aof, keeps rdb', ownData],
  ['another RDB file beside an unused AOF',
    { ...both, rdb: otherRdb, aof: unusedAof }, 'rdb', rdbReplaced],
  ['an empty RDB file from elsewhere',
    { appendonly: 'yes', rdb: { ...otherRdb, isEmpty: true }, load: nothing }, 'aof', rdbReplaced],
  ['an AOF that is shorter than recorded',
    { ...both, state: state('2 2 600', 'same') }, 'aof, keeps rdb', ownData],
  ['files that are recorded as unrelated',
    { ...both, state: state('0 0 0', 'rdb') }, 'aof, keeps rdb', ownData],
  ['a save after the AOF stopped', { ...both, state: aofHasStopped }, 'rdb, keeps aof', ownData],
  ['a stopped AOF that was touched',
    { ...both, aof: { ...aof, ...touched }, state: aofHasStopped }, 'aof, keeps rdb', aofReplaced],
  ['a stopped AOF without the time that the shutdown gave it',
    { ...both, state: `${aofHasStopped}backdated 1100\n` }, 'aof, keeps rdb', ownData],
  ['a stopped AOF in a copied directory',
    { ...both, rdb: { ...rdb, placedMs: 200 }, aof: { ...aof, placedMs: 200 },
      state: aofHasStopped, own: own('crash', 50) }, 'rdb, keeps aof', copied],
  ['a stopped AOF that has grown',
    { ...both, state: state('2 2 400', 'rdb') }, 'aof, keeps rdb', ownData],

  // Both, with appendonly no.
  ['a disabled AOF that the snapshot contains', { rdb, aof, state: aofHasStopped }, 'rdb', ownData],
  ['a disabled AOF with later writes', { rdb, aof, state: aofHasGrown }, 'rdb, keeps aof', ownData],
  ['an AOF that CONFIG SET enabled',
    { rdb, aof, state: aofWasSwitchedOn }, 'aof, keeps rdb', ownData],
  ['an AOF that CONFIG SET enabled, and a touched RDB file',
    { rdb: { ...rdb, ...touched }, aof, state: aofWasSwitchedOn }, 'rdb, keeps aof', rdbReplaced],

  // No files, and a backup.
  ['restore-from', { load: backup }, 'rdb', fromBackup],
  ['restore-if-empty', { load: { ...backup, restoresAutomatically: true } }, 'rdb', ownData],
];

for (const [name, situation, loads, source] of situations) {
  test(`${name}: loads ${loads}, and reports ${source}`, () => {
    assert.deepEqual(verdictsOn(situation), { loads, source });
  });
}

function verdictsOn(situation: Situation): { loads: string; source: string } {
  const { aof, appendonly, isDisproved = false, rdb } = situation;
  const record = parseStateRecord(situation.state ?? '');
  const { isOtherUnique, loads } = chooseFile({ aof, rdb, record }, appendonly === 'yes');
  const survey = {
    rdb: surveyed(rdb?.fingerprint ?? '', rdb),
    aof: surveyed('manifest', aof),
    recordPath: '/.dump.rdb.own',
    recordText: situation.own ?? own('crash'),
    recordStat: statAt(100),
    incrementStat: undefined,
    place: 1,
  };
  const { because, source } = judgeSource(judgeFiles(survey, { isDisproved }), {
    hasLoadedRdb: loads === 'rdb' && rdb !== undefined,
    hasPosition: true,
    isEmpty: false,
    isAofUsed: appendonly === 'yes' && aof?.isUnused === false,
    hasRestoreFrom: false,
    restoresAutomatically: false,
    ...situation.load,
  });
  return {
    loads: isOtherUnique ? `${loads}, keeps ${loads === 'aof' ? 'rdb' : 'aof'}` : loads,
    source: because === undefined ? source : `${source}: ${because}`,
  };
}

function surveyed(contents: string, file: FoundRdb | FoundAof | undefined): SurveyedFile {
  const stamp = file && `${contents} ${file.modifiedMs}`;
  return { stamp, stat: file && statAt(file.modifiedMs) };
}

function statAt(ms: number): FileStat {
  return { kind: 'file', sizeBytes: 9, mode: 0o644, modifiedMs: ms, changedMs: ms, createdMs: ms };
}

test('without appendonly, a copy of the whole directory loads its newer AOF', () => {
  const record = parseStateRecord(aofHasGrown);
  const loads = (directoryMs: number, modifiedMs = 100): string => {
    const log = { ...aof, directoryMs, modifiedMs };
    const found = { rdb: { ...rdb, ...touched }, aof: log, record };
    return chooseFile(found, false, 'nothing').loads;
  };
  assert.deepEqual([loads(200), loads(200, 300), loads(50)], ['aof', 'aof', 'rdb']);
});
