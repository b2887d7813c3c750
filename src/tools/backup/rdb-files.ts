/**
 * `starling-backup restore FILE... --into URL`: copies plain RDB files, as managed services export
 * them, into a live server. The export of a cluster has one file per shard.
 */
import { constants, copyFileSync } from 'node:fs';
import { byteText, unicodeText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import { formatManifest, manifestName } from '../../database/persistence/aof/manifest.ts';
import { restoredLog } from '../../server/services/backup/restore.ts';
import { RdbCheck } from '../check-rdb/check.ts';
import { refusal, required } from '../client/refusal.ts';
import { Input } from '../file-input.ts';
import type { Context } from './context.ts';

/** Returns the files that the command line names, or none if it names a backup. */
export function rdbFilesOf({ options, platform }: Context): readonly string[] {
  const { before, into, shard, sources, to } = options;
  const other = sources.find((path) => {
    const stat = platform.disk.statNow(path);
    return stat instanceof Failure || stat.kind !== 'file';
  });
  if (other !== undefined && sources.length === 1) return [];
  if (other !== undefined)
    throw refusal(
      `Unexpected argument '${sources[1]}': several sources must all be RDB files, and ${other} is not`,
    );
  if (into === '') throw refusal(`${sources[0]} is a file. Use --into, or start a server with it`);
  if (to + before + shard !== '')
    throw refusal('--to, --before and --shard need a backup, not an RDB file');
  return sources;
}

/** Makes a verified copy the base of an AOF, from which a server loads expired keys too. */
export function stageRdbFile(
  { platform: { disk }, report }: Context,
  path: string,
  directory: string,
): void {
  const [logDirectory, logName] = [`${directory}/appendonlydir`, 'appendonly.aof'];
  const { base, increment, manifest } = restoredLog(logName);
  const copy = `${logDirectory}/${base}`;
  report.progress(`Checking ${path}`);
  required(disk.mkdirNow(logDirectory));
  try {
    copyFileSync(unicodeText(path), unicodeText(copy), constants.COPYFILE_FICLONE);
  } catch (error) {
    throw refusal(`Cannot copy ${path}: ${byteText((error as Error).message)}`);
  }
  const problem = rdbProblem(copy);
  if (problem !== undefined)
    throw refusal(`${path} cannot be loaded. Nothing was restored.\n${problem}`);
  required(disk.replaceTextNow(`${logDirectory}/${increment}`, ''));
  required(
    disk.replaceTextNow(`${logDirectory}/${manifestName(logName)}`, formatManifest(manifest)),
  );
}

/**
 * Parses the file as a server would, one value at a time. Returns the report if it is not valid.
 */
export function rdbProblem(path: string): string | undefined {
  const file = new Input(path, 'r');
  const lines: string[] = [];
  const keep = (line: string): void => void lines.push(line);
  const result = new RdbCheck(file, { print: keep, warn: keep, nowMs: Date.now() }).run();
  file.close();
  return result === 'good' ? undefined : lines.join('\n');
}
