/**
 * Reads what releases up to 0.9.0 recorded in four places, and returns it as one record. No other
 * file knows those formats.
 */
import type { FoundRdb, Survey } from './file-choice.ts';
import {
  blankRecord,
  checksumOf,
  type PeerRecord,
  type RunEnd,
  type RunRecord,
  stampOf,
} from './record.ts';

export interface OldTexts {
  /** `.DBFILENAME.state`: how the AOF related to the RDB file. */
  readonly state: string;
  /** `.DBFILENAME.own`: the files of a server with replication, and how it ended. */
  readonly own: string;
  /** `.DBFILENAME.history`: the RDB file of a server with `restore-if-empty`. */
  readonly history: string;
  /** `.starling/last-run.json`: the files of an embedded database. */
  readonly lastRun: string;
}

const statePattern =
  /^rdb (.*)\naof (\d+) (\d+) (\d+)\nnewer (rdb|aof|same)\nswitched-on ([01])\n(rdb-changed)?/;
/** Release 0.4.0 wrote only the first three lines, with stamps that match no file now. */
const ownPattern =
  /^rdb (.*)\naof (.*)\nsentinel (\d+)\n(?:replicas (\d+)\nend (crash|saved|unsaved|nosave)\n(?:restored (.*)\n)?)?/;

type Files = Pick<Survey, 'manifest' | 'rdb'>;

export function readOldRecords(texts: OldTexts, files: Files): Pick<Survey, 'knowsAof' | 'record'> {
  const { manifest, rdb } = files;
  const embedded = embeddedIn(texts.lastRun, rdb);
  const state = relationIn(texts, rdb);
  const peers = peersIn(texts.own, files);
  const [, size, modifiedMs] = /^rdb (\d+) (\d+)/m.exec(texts.history) ?? [];
  // That line was not updated for a final snapshot. An archive keeps only whole seconds.
  const isBackedUp =
    rdb?.fingerprint.startsWith(`${size} `) === true &&
    Math.floor(rdb.modifiedMs / 1000) === Math.floor(Number(modifiedMs) / 1000);
  const isKnown = (state ?? peers ?? embedded) !== undefined || isBackedUp;
  const record: RunRecord = {
    ...blankRecord,
    rdb: stampOf(rdb),
    savedMs: rdb?.modifiedMs ?? 0,
    manifest,
    ...(state ?? embedded),
    ...(embedded && { aofUse: 'sole', embedded: embedded.embedded }),
    end: isBackedUp ? 'crash' : 'saved',
    peers,
  };
  const knowsAof = (state ?? embedded) !== undefined || (isBackedUp && manifest === undefined);
  return { record: isKnown ? record : undefined, knowsAof };
}

function relationIn(
  { state }: OldTexts,
  rdb: FoundRdb | undefined,
): Partial<RunRecord> | undefined {
  const found = statePattern.exec(state);
  if (found === null) return undefined;
  const [, fingerprint, base, increment, bytes, word, switchedOn, hasTime] = found;
  const extent = [Number(base), Number(increment), Number(bytes)] as const;
  // Release 0.3.0, which wrote no time, also saved when it replayed a FLUSHALL from the AOF.
  const mayBeReplayed = word === 'rdb' && hasTime === undefined && rdb?.isEmpty === true;
  const newer = mayBeReplayed ? 'neither' : (word as 'rdb' | 'aof' | 'same');
  // The extent 0 0 0 was recorded after an AOF that was too short had been loaded.
  const isOff = newer === 'rdb' && extent.some((part) => part > 0);
  return {
    rdb: stampFor(fingerprint, rdb),
    relation: { newer, extent },
    aofUse: switchedOn === '1' ? 'switched' : isOff ? 'off' : 'on',
  };
}

function stampFor(fingerprint: string, found: FoundRdb | undefined): RunRecord['rdb'] {
  if (fingerprint === found?.fingerprint) return stampOf(found);
  return fingerprint === '' ? undefined : { fingerprint, modifiedMs: 0 };
}

function embeddedIn(text: string, found: FoundRdb | undefined): Partial<RunRecord> | undefined {
  try {
    const { backup, increment, rdb, syncedBytes } = JSON.parse(text);
    return {
      rdb: stampFor(rdb, found),
      relation: { ...blankRecord.relation, newer: 'aof' },
      embedded: { increment, syncedBytes, backup: checksumOf(backup ?? '') },
    };
  } catch {
    return undefined;
  }
}

function peersIn(text: string, { manifest, rdb }: Files): PeerRecord | undefined {
  const found = ownPattern.exec(text);
  if (found === null) return undefined;
  const [, rdbStamp, aofStamp, sentinels, replicas = 0, end = 'crash', restoredPosition] = found;
  return {
    isRdbOwn: rdbStamp === `${rdb?.fingerprint} ${rdb?.modifiedMs}`,
    // Those releases could not tell whether the AOF was edited after a shutdown.
    isAofOwn: end === 'crash' && aofStamp.split(' ')[2] === String(manifest?.modifiedMs ?? 'none'),
    sentinels: Number(sentinels),
    replicas: Number(replicas),
    end: end as RunEnd,
    restoredPosition,
  };
}
