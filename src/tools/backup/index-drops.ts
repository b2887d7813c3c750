/**
 * Finds where FT.DROPINDEX starts in the change log. The documents of a large index are deleted in
 * the background, between other clients' commands, and the index is dropped last:
 *
 *   PING "starling:purge idx" ∙ DEL a ∙ SET x 1 ∙ PING "starling:purging idx" ∙ DEL b ∙ drop
 *
 * (1) A purge starts at its first annotation. A span that starts during a purge has only
 *     continuation annotations, so nothing matches there and the search goes on in an earlier span.
 * (2) Earlier releases wrote no annotations. For their backups, a long burst of deletions directly
 *     before the drop counts as part of it.
 */

import { readPurgeAnnotation } from '../../database/types/search/catalog/purge-annotation.ts';
import { type Change, changeAt, type Matcher } from '../../server/services/backup/change-search.ts';
import type { ChangesFile } from '../../server/services/backup/names.ts';
import type { LoggedCommand } from '../../server/services/backup/segment.ts';
import { dropsIndex } from './replicated-forms.ts';

/** A purge that logs nothing for this long was aborted, for example by a failover. */
const silentSecondsMax = 60;
/** Smaller indexes are deleted in the same transaction as the drop. */
const burstDeletionsMin = 500;

/** Matches the drops of `index`, or of any index if that is undefined. */
export function indexDropMatcher(index: string | undefined, database: number | undefined): Matcher {
  /** The second of the latest annotation of each running purge, by database and index name. */
  const purges = new Map<string, number>();
  const burst = new DeletionBurst();
  return (file, command) => {
    const purge = command.name === 'ping' ? readPurgeAnnotation(command.argument(1)) : undefined;
    if (purge === undefined && !dropsIndex(command.name)) {
      burst.add(file, command);
      return undefined;
    }
    const name = purge?.index ?? command.argument(1);
    const key = `${command.database} ${name}`;
    const isRunning = command.second - (purges.get(key) ?? 0) <= silentSecondsMax;
    const burstStart = burst.end(command.second);
    if (purge === undefined) purges.delete(key);
    else purges.set(key, command.second);
    const isWanted =
      name === (index ?? name) && command.database === (database ?? command.database);
    if (!isWanted || isRunning || purge?.isStart === false) return undefined;
    const start = (purge === undefined ? burstStart : undefined) ?? changeAt(file, command);
    return { ...start, words: ['FT.DROPINDEX', name] };
  };
}

/** Tracks single-key deletions that follow each other closely and outnumber other commands. */
class DeletionBurst {
  #first: Change | undefined;
  #deletions = 0;
  #others = 0;
  #lastSecond = 0;

  add(file: ChangesFile, command: LoggedCommand): void {
    const { count, isInTransaction, name, second } = command;
    if ((name !== 'del' && name !== 'unlink') || count !== 2 || isInTransaction) {
      if (++this.#others > this.#deletions) this.#first = undefined;
      return;
    }
    if (this.#first === undefined || second > this.#lastSecond + 1) {
      this.#first = changeAt(file, command);
      this.#deletions = 0;
      this.#others = 0;
    }
    this.#deletions++;
    this.#lastSecond = second;
  }

  /** Ends the burst. Returns its first deletion if the burst was long and lasted until `second`. */
  end(second: number): Change | undefined {
    const first = this.#first;
    this.#first = undefined;
    return this.#deletions > burstDeletionsMin && second <= this.#lastSecond + 1
      ? first
      : undefined;
  }
}
