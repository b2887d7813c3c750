/**
 * Decides whether a server starts from its RDB file or its AOF: the first row of `verdicts` that
 * applies to the survey. All functions here are pure, and the manual shows the same table.
 *
 * (1) A verdict rests on the record of the last run, on the contents of the files, and on what the
 *     operator has stated, with directives or with `touch`.
 * (2) If these leave a doubt between two data sets, the server does not start.
 * (3) The times of two files are never compared. A file's time counts only if it differs from the
 *     recorded one.
 */
import type { AofExtent, AofUse, Relation, RunRecord, Stamp } from './record.ts';

export interface FoundRdb extends Stamp {
  readonly isEmpty: boolean;
}

export interface FoundAof {
  readonly extent: AofExtent;
  /** True if nothing was ever written to it. */
  readonly isUnused: boolean;
  /** True if a file is missing or has lost its header, which no crash causes. */
  readonly isDamaged: boolean;
}

export interface Survey {
  readonly rdb: FoundRdb | undefined;
  readonly aof: FoundAof | undefined;
  /** Undefined for a single-file AOF. */
  readonly manifest: Stamp | undefined;
  readonly record: RunRecord | undefined;
  /** False without a record, or if an earlier release has recorded nothing about the AOF. */
  readonly knowsAof: boolean;
}

/**
 * What the configuration states. `cache` is `save ""`, and `off` is that with `appendonly no`.
 * `embedded` is a `yes` that no operator has stated, and whose warnings nobody reads.
 */
export type Setting = 'yes' | 'embedded' | 'no' | 'off' | 'save' | 'cache' | 'default';

export interface FileChoice {
  readonly loads: 'rdb' | 'aof' | 'neither';
  /** Why the file is loaded. It completes a log line. */
  readonly because: string;
  /** True if the file that is not loaded may be the only copy of some data. */
  readonly isOtherUnique: boolean;
}

/** What has happened to a file since the record was written. */
export type Change = 'none' | 'touched' | 'replaced';

interface Facts extends Survey {
  readonly setting: Setting;
  readonly wantsAof: boolean;
  /** Whether the last run had its data in the AOF. */
  readonly aofUse: AofUse | 'unknown';
  /** How the AOF now relates to the recorded RDB file. `short`: it lacks recorded bytes. */
  readonly newer: Relation['newer'] | 'short';
  readonly isRdbReplaced: boolean;
  /** True if someone has changed this file, but not the other. */
  readonly isRdbChosen: boolean;
  readonly isAofChosen: boolean;
}

type Row = readonly [loads: FileChoice['loads'], because: string, applies: (it: Facts) => boolean];

const isDefault = ({ setting }: Facts): boolean => setting === 'default';
const isYes = ({ setting }: Facts): boolean => setting === 'yes' || setting === 'embedded';
const isAlone = ({ rdb }: Facts): boolean => rdb === undefined;
/** An AOF without writes counts only if the last run began it after deleting the data. */
const lacksAof = ({ aof, aofUse, isRdbReplaced, knowsAof, newer }: Facts): boolean => {
  const isStray = newer === 'rdb' || (newer === 'neither' && aofUse === 'off');
  return aof === undefined || (aof.isUnused && (!knowsAof || isRdbReplaced || isStray));
};
/** A file of 0 bytes counts as empty but may have lost its data, so a plain server must read it. */
const mayIgnoreRdb = (it: Facts): boolean => isAlone(it) || (isYes(it) && it.rdb?.isEmpty === true);
/** True if the RDB file has every write of the AOF, and perhaps more. */
const rdbHasAll = ({ isRdbReplaced, newer }: Facts): boolean =>
  !isRdbReplaced && (newer === 'same' || newer === 'rdb');
/** True if someone has put the RDB file there, and the AOF is as the last run left it. */
const isRdbPutBack = (it: Facts): boolean =>
  it.isRdbChosen && (!it.isRdbReplaced || it.aofUse === 'off' || it.newer === 'same');
/** True if the last run had its data in the AOF, and the configuration lets this run continue. */
const continuesAof = ({ aofUse, setting }: Facts): boolean =>
  aofUse === 'switched' ||
  (aofUse === 'sole' && setting === 'cache') ||
  ((aofUse === 'on' || aofUse === 'sole') && (setting === 'default' || setting === 'save'));
/** True if the AOF is too short, and no crash explains that or a copy may hide a `touch`. */
const mayBeCutBack = ({ aof, isAofChosen, newer, record }: Facts): boolean => {
  if (newer !== 'short' || isAofChosen) return false;
  if (aof?.isDamaged) return true;
  const finalBytes = record?.finalAofBytes;
  return finalBytes === undefined ? record?.isCopied === true : finalBytes !== aof?.extent[2];
};

const verdicts: readonly Row[] = [
  // At most one file has data.
  ['aof', 'there is no data', (it) => it.wantsAof && lacksAof(it) && mayIgnoreRdb(it)],
  ['rdb', 'there is no AOF with data', lacksAof],
  ['rdb', 'the AOF has no data', (it) => !it.wantsAof && it.aof?.isUnused === true],
  ['aof', 'appendonly is yes', (it) => isAlone(it) && isYes(it)],
  [
    'rdb',
    'the last run did not use the AOF',
    (it) => isAlone(it) && it.aofUse === 'off' && !it.isAofChosen,
  ],
  ['aof', 'there is no RDB file', (it) => isAlone(it) && continuesAof(it)],
  [
    'aof',
    'there is no RDB file',
    (it) => isAlone(it) && it.setting !== 'cache' && it.setting !== 'off',
  ],
  ['rdb', 'the configuration turns persistence off', isAlone],

  // One file has all the writes of the other.
  ['aof', 'it has been restored', (it) => it.wantsAof && it.isAofChosen],
  [
    'aof',
    'both files have the same data',
    (it) => it.wantsAof && rdbHasAll(it) && it.newer === 'same',
  ],
  ['rdb', 'it was saved after the AOF had stopped', rdbHasAll],

  // The operator has chosen.
  [
    'neither',
    'the RDB file is not the one that the last run left',
    (it) => it.setting === 'embedded' && it.isRdbReplaced && it.isRdbChosen && !mayIgnoreRdb(it),
  ],
  ['aof', 'appendonly is yes', isYes],
  ['rdb', 'it has been restored', isRdbPutBack],
  [
    'neither',
    'the RDB file is not the one that the last run left',
    (it) => isDefault(it) && it.knowsAof && it.isRdbReplaced,
  ],
  ['rdb', 'it has been replaced', (it) => it.isRdbReplaced],
  [
    'neither',
    'the AOF is shorter than the last run left it',
    (it) => isDefault(it) && mayBeCutBack(it),
  ],

  // The last run decides.
  ['rdb', 'the AOF lacks writes that it has', (it) => it.newer === 'short' && !it.isAofChosen],
  ['aof', 'the last run wrote it after its last snapshot', continuesAof],
  [
    'neither',
    'the hidden record of the last run is missing or unreadable',
    (it) => isDefault(it) && !it.knowsAof,
  ],
  ['rdb', 'the last run did not use the AOF', () => true],
];

export function chooseFile(survey: Survey, setting: Setting): FileChoice {
  const facts = factsOf(survey, setting);
  const [[loads, because]] = verdicts.filter(([, , applies]) => applies(facts));
  return { loads, because, isOtherUnique: isOtherUnique(facts, loads) };
}

export function wantsAof(setting: Setting): boolean {
  return setting === 'yes' || setting === 'embedded' || setting === 'default';
}

function isOtherUnique(facts: Facts, loads: FileChoice['loads']): boolean {
  const { aof, isRdbReplaced, newer, rdb } = facts;
  if (loads === 'aof') {
    // A snapshot that was put back without `touch` looks like the server's own.
    const mayBeRestored = facts.aofUse === 'switched' && !facts.wantsAof;
    const isContained = !isRdbReplaced && (newer === 'same' || newer === 'aof');
    return rdb?.isEmpty === false && (mayBeRestored || !isContained);
  }
  // An AOF that is about to be replaced is kept even if it is only older.
  return aof?.isUnused === false && (facts.wantsAof || isAlone(facts) || !rdbHasAll(facts));
}

function factsOf(survey: Survey, setting: Setting): Facts {
  const { knowsAof, manifest, rdb, record } = survey;
  const aofUse = record && (knowsAof || record.aofUse === 'sole') ? record.aofUse : 'unknown';
  const rdbChange = knowsAof ? changeOf(rdb, record?.rdb) : 'none';
  const hasGrown = aofUse === 'off' && growthOf(survey) !== 0;
  const isAofChanged = knowsAof && (hasGrown || changeOf(manifest, record?.manifest) !== 'none');
  return {
    ...survey,
    setting,
    wantsAof: wantsAof(setting),
    aofUse,
    newer: newerOf(survey),
    isRdbReplaced: rdbChange === 'replaced',
    isRdbChosen: rdbChange !== 'none' && !isAofChanged,
    isAofChosen: rdbChange === 'none' && isAofChanged,
  };
}

/** Returns the recorded relation, after what the AOF has gained or lost since. */
export function newerOf(survey: Pick<Survey, 'aof' | 'record'>): Facts['newer'] {
  const newer = survey.record?.relation.newer ?? 'neither';
  const growth = growthOf(survey);
  if (newer === 'neither' || growth === 0) return newer;
  if (growth < 0) return 'short';
  return newer === 'rdb' ? 'neither' : 'aof';
}

function growthOf({ aof, record }: Pick<Survey, 'aof' | 'record'>): number {
  if (aof === undefined || record === undefined) return 0;
  const [now, then] = [aof.extent, record.relation.extent];
  return now[0] - then[0] || now[1] - then[1] || now[2] - then[2];
}

export function changeOf(found: Stamp | undefined, recorded: Stamp | undefined): Change {
  if (found?.fingerprint !== recorded?.fingerprint) return 'replaced';
  const [foundMs, recordedMs] = [found?.modifiedMs ?? 0, recorded?.modifiedMs ?? 0];
  // ZIP and FAT keep only even seconds, tar whole seconds, and other tools milliseconds.
  const precisionMs = [2000, 1000].find((stepMs) => foundMs % stepMs === 0) ?? 2;
  return Math.abs(foundMs - recordedMs) < precisionMs ? 'none' : 'touched';
}
