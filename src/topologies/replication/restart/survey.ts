/**
 * Reads what is in the data directory at start-up, before any data file is changed. The survey is
 * an immutable value that holds only facts; `verdict.ts` draws the conclusions.
 *
 * A file is identified by its *stamp*: its contents and modification time. Its owner, mode and
 * links do not matter. An AOF grows, so its stamp is that of its manifest, and the creation time of
 * its last file.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { halfSipHash } from '../../../common/base/half-siphash.ts';
import type { FileStat } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import {
  lastIncrement,
  manifestName,
  parseManifest,
} from '../../../database/persistence/aof/manifest.ts';
import { readPart, surveyRdb } from '../../../database/persistence/restart/file-survey.ts';
import type { ReplicationHost } from '../host.ts';
import { recordBytesMax } from './own-record.ts';

export type SurveyHost = Pick<ReplicationHost, 'aof' | 'config' | 'dataFiles' | 'platform'>;

export interface Survey {
  readonly rdb: SurveyedFile;
  readonly aof: SurveyedFile;
  readonly recordPath: string;
  /** Empty if there is no record. */
  readonly recordText: string;
  readonly recordStat: FileStat | undefined;
  /** The AOF's last file. */
  readonly incrementStat: FileStat | undefined;
  /** See `placeOf`. */
  readonly place: number;
}

export interface SurveyedFile {
  readonly stat: FileStat | undefined;
  /** Undefined if there is no regular file. */
  readonly stamp: string | undefined;
}

const manifestBytesMax = 64 * 1024;

export function takeSurvey(host: SurveyHost): Survey {
  const recordPath = recordPathOf(host);
  return {
    rdb: rdbOf(host),
    aof: aofOf(host),
    recordPath,
    recordText: readPart(host.platform.disk, recordPath, [0, recordBytesMax]),
    recordStat: statOf(host, recordPath),
    incrementStat: incrementOf(host),
    place: placeOf(host),
  };
}

export function rdbOf(host: SurveyHost): SurveyedFile {
  return fileAt(host, host.dataFiles.rdbPath);
}

export function aofOf(host: SurveyHost): SurveyedFile {
  const { stamp, stat } = fileAt(host, manifestPathOf(host));
  return { stat, stamp: stamp && `${stamp} ${createdMsOf(host, incrementOf(host))}` };
}

/** Returns true if a record with the stamp `recorded` refers to this file. */
export function isRecorded({ stamp, stat }: SurveyedFile, recorded: string | undefined): boolean {
  if (stamp === undefined || stat === undefined) return false;
  const stampOf040 = `${stat.sizeBytes} ${stat.changedMs}`;
  return recorded === stamp || recorded === stampOf040;
}

export function recordPathOf({ config, platform }: SurveyHost): string {
  return `${platform.host.currentDirectory()}/.${config.text('dbfilename')}.own`;
}

/** Tells the record from one under another name, or on another volume at the same path. */
export function placeOf(host: SurveyHost): number {
  const directory = statOf(host, host.platform.host.currentDirectory());
  const identity = createdMsOf(host, directory) || `${directory?.device} ${directory?.inode}`;
  const bytes = latin1Bytes(`${identity} ${recordPathOf(host)}`);
  return halfSipHash(bytes, 0, bytes.length, 0, 0) >>> 0;
}

/**
 * Returns 0 if the time is unknown. A system without creation times reports the change time
 * instead, which shows in the times of the directory.
 */
export function createdMsOf(host: SurveyHost, file: FileStat | undefined): number {
  const directory = statOf(host, host.platform.host.currentDirectory());
  return directory === undefined || (directory.createdMs ?? -1) === directory.changedMs
    ? 0
    : (file?.createdMs ?? 0);
}

export function statOf({ platform }: SurveyHost, path: string): FileStat | undefined {
  const stat = platform.disk.statNow(path);
  return stat instanceof Failure ? undefined : stat;
}

/** The fingerprint of an RDB file is its size and its end, which also suits a manifest. */
function fileAt(host: SurveyHost, path: string): SurveyedFile {
  const found = surveyRdb(host.platform.disk, path);
  return { stat: statOf(host, path), stamp: found && `${found.fingerprint} ${found.modifiedMs}` };
}

function incrementOf(host: SurveyHost): FileStat | undefined {
  const { directory } = host.aof.log;
  const text = readPart(directory.disk, manifestPathOf(host), [0, manifestBytesMax]);
  const manifest = parseManifest(text);
  const last = 'error' in manifest ? undefined : lastIncrement(manifest);
  return last && statOf(host, directory.pathOf(last.name));
}

function manifestPathOf({ aof }: SurveyHost): string {
  const { directory } = aof.log;
  return directory.pathOf(manifestName(directory.logName));
}
