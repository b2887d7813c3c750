/**
 * Applies the retention policy to a destination. The work of a pass depends on what has been added
 * and what has expired since the previous one, and not on the length of the history.
 *
 *   update the outline ──▶ remove expired change files, page by page ──▶ remove other files
 *
 * (1) The outline (`outline.ts`) is read whole at the first pass, and whenever another server or an
 *     operator may have changed its older part.
 * (2) The change files since the snapshot before the latest are not archived, so that standby
 *     servers find them with one listing.
 * (3) The outline and the index cover all histories in the directory, but only the files that the
 *     server's history selects are removed.
 */

import { dayMs } from '../../../../common/base/calendar.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { forEachParallel } from '../../../../common/platform/parallel.ts';
import { hasChangeLog } from '../catalog.ts';
import { outdatedSettings, settingsFiles } from '../group-files.ts';
import { type BackupDirectory, changesUpTo, listSome, nameFrom } from '../listing.ts';
import { type BackupFile, parseName, stamp, timeOfName } from '../names.ts';
import { archivedAgeMsMin, type Scan, type StoredFile } from '../store.ts';
import { afterIndex, listOutline, periodsBetween, updateIndex } from './outline.ts';
import { planPruning, type Retention } from './retention.ts';

export interface PruningPass {
  readonly retention: Retention;
  readonly nowMs: number;
  /** The snapshot that this server has just stored. */
  readonly latest: string;
}

/** See (3). */
export interface PruningScope {
  preparePruning(nowMs: number, done: Done<undefined>): void;
  selectPrunable(files: readonly StoredFile[], done: Done<readonly StoredFile[]>): void;
}

const removalsAtOnce = 4;
/** Each update of the outline goes this far back, for files that arrived late. */
const overlapMs = 120_000;

export class Pruner {
  readonly #where: BackupDirectory;
  readonly #scope: PruningScope;
  #outline: readonly StoredFile[] = [];
  /** When the outline was last read whole; undefined if it must be. */
  #readMs: number | undefined;
  #updatedMs = 0;
  /** The time from which the last pass kept all change files. */
  #fromMs = 0;
  #isArchiving = false;

  constructor(where: BackupDirectory, scope: PruningScope) {
    this.#scope = scope;
    this.#where = where;
  }

  /** Stops at the first file that cannot be removed. Only one pass may run at a time. */
  run(pass: PruningPass, done: Done<undefined>): void {
    const selected: Done<readonly StoredFile[]> = (own) => {
      if (own instanceof Failure) done(own);
      else
        this.#prune(own, pass, (failed) => this.#index((unindexed) => done(failed ?? unindexed)));
    };
    const updated: Done<undefined> = (failed) =>
      failed ? done(failed) : this.#scope.selectPrunable(this.#outline, selected);
    this.#scope.preparePruning(pass.nowMs, (failed) =>
      failed ? done(failed) : this.#update(pass, updated),
    );
  }

  /** Follows a pass; see (2). It may take long, so it can overlap with later passes. */
  archive(nowMs: number, failed: (failure: Failure) => void): void {
    const { directory, store } = this.#where;
    const oldMs = Math.min(nowMs, this.#updatedMs) - archivedAgeMsMin;
    const base = parsed(this.#outline).findLast(
      ({ atMs, is }) => is === 'snapshot' && atMs < oldMs,
    );
    if (store.archive === undefined || base === undefined || this.#isArchiving) return;
    this.#isArchiving = true;
    store.archive(directory, { beforeMs: base.atMs, expiredMs: this.#fromMs }, (failure) => {
      this.#isArchiving = false;
      if (failure !== undefined) failed(failure);
    });
  }

  #index(done: Done<undefined>): void {
    const kept = { fromMs: this.#fromMs, toMs: this.#updatedMs - overlapMs };
    const hasChanges = parsed(this.#outline).some(
      (file) => file.is === 'snapshot' && file.atMs >= kept.fromMs && hasChangeLog(file),
    );
    updateIndex(this.#where, hasChanges ? periodsBetween(this.#outline, kept) : [], done);
  }

  /** See (1). */
  #update(pass: PruningPass, done: Done<undefined>): void {
    const { latest, nowMs } = pass;
    const isWhole = this.#readMs === undefined || Math.abs(nowMs - this.#readMs) > dayMs;
    const latestMs = timeOfName(latest) ?? nowMs;
    const after = isWhole ? '' : nameFrom(Math.min(this.#updatedMs, latestMs) - overlapMs);
    const listed: Done<readonly StoredFile[]> = (files) => {
      if (files instanceof Failure) {
        done(files);
        return;
      }
      const known = new Set([latest, ...this.#outline.map(({ name }) => name)]);
      if (!isWhole && files.some(({ name }) => name.endsWith('.rdb') && !known.has(name))) {
        this.#readMs = undefined;
        this.#update(pass, done);
        return;
      }
      this.#outline = [...this.#outline.filter(({ name }) => name <= after), ...files];
      this.#updatedMs = latestMs;
      if (isWhole) this.#readMs = nowMs;
      done(undefined);
    };
    if (isWhole) listOutline(this.#where, Math.min(nowMs, latestMs) - overlapMs, listed);
    else listSome(this.#where, { after, except: changesUpTo() }, listed);
  }

  #prune(
    own: readonly StoredFile[],
    { latest, nowMs, retention }: PruningPass,
    done: Done<undefined>,
  ): void {
    const { directory, store } = this.#where;
    // A snapshot that has been added during the pass may yet fail its verification.
    const untilMs = Math.max(nowMs, timeOfName(latest) ?? 0);
    const files = parsed(own).filter(({ atMs }) => atMs <= untilMs);
    const plan = planPruning(files, { retention, nowMs });
    const { changes, oldestMs, others } = plan;
    this.#fromMs = plan.fromMs;
    const settings = outdatedSettings(settingsFiles(own), oldestMs);
    const abandoned = own.filter(
      ({ name }) => name.endsWith('.part') && (timeOfName(name) ?? nowMs) < nowMs - dayMs,
    );
    const names = new Set([...others, ...settings, ...abandoned].map(({ name }) => name));
    const isOutdated = ({ name }: StoredFile): boolean => names.has(name);
    const visit: Scan['visit'] = (page, next) =>
      this.#scope.selectPrunable(page, (some) =>
        some instanceof Failure ? next(some) : this.#remove(changes.add(parsed(some)), next),
      );
    store.scan(
      directory,
      { after: afterIndex, before: stamp(changes.untilMs), visit },
      (failed) => {
        if (failed !== undefined) {
          done(failed);
          return;
        }
        this.#remove([...changes.end(), ...this.#outline.filter(isOutdated)], (unremoved) => {
          if (unremoved !== undefined) this.#readMs = undefined;
          else this.#outline = this.#outline.filter((file) => !isOutdated(file));
          done(unremoved);
        });
      },
    );
  }

  #remove(files: readonly StoredFile[], done: Done<undefined>): void {
    const { directory, store } = this.#where;
    const run = (file: StoredFile, next: Done<undefined>): void =>
      store.remove(directory, file, next);
    forEachParallel(files, { atOnce: removalsAtOnce, run }, done);
  }
}

/** The results keep `isEncrypted`, which their removal needs. */
function parsed(stored: readonly StoredFile[]): BackupFile[] {
  return stored.flatMap((one) => {
    const file = parseName(one.name, one.sizeBytes);
    return file === undefined ? [] : Object.assign(file, one);
  });
}
