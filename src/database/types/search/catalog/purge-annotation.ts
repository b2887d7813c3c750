/**
 * The annotations that precede the deletions of a purge in the AOF, the replication stream and
 * backups. They let a restore stop before the first deletion. An annotation is the argument of a
 * PING, which Redis and Valkey ignore.
 */
import type { Engine } from '../../../engine/engine.ts';

const startPrefix = 'starling:purge ';
const continuationPrefix = 'starling:purging ';

export interface PurgeAnnotation {
  readonly index: string;
  /** False if the purge has already deleted documents. */
  readonly isStart: boolean;
}

export function annotatePurge(
  { feed, running }: Pick<Engine, 'feed' | 'running'>,
  database: number,
  { index, isStart }: PurgeAnnotation,
): void {
  feed?.command(database, ['PING', (isStart ? startPrefix : continuationPrefix) + index]);
  if (running === undefined) feed?.unitEnds(false);
}

export function readPurgeAnnotation(text: string): PurgeAnnotation | undefined {
  const prefix = [startPrefix, continuationPrefix].find((one) => text.startsWith(one));
  if (prefix === undefined) return undefined;
  return { index: text.slice(prefix.length), isStart: prefix === startPrefix };
}
