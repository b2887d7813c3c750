/**
 * Checks from time to time that an unattended restore would succeed, and would yield this server's
 * data. It asks whether the directory has a rival history, and whether the latest snapshot and its
 * change files are still there.
 *
 * (1) The whole directory is read only if it has several histories, and something has happened that
 *     can change their relation: a new record, a writer's signal, or a write in another history.
 * (2) The longer a check takes, the later the next one follows.
 */
import { type Done, Failure, failure } from '../../../../common/platform/failure.ts';
import { skewMsMax } from '../change-log/change-buffer.ts';
import { appliesStream, type BackupHost } from '../host.ts';
import { nameFrom } from '../listing.ts';
import { parseName } from '../names.ts';
import { isIdle } from '../segment.ts';
import type { Scan, StoredFile } from '../store.ts';
import type { Target } from '../target.ts';
import { none, shardOf, unrecorded } from './records.ts';

/** The latest snapshot of this server's history. */
interface OwnSnapshot {
  readonly name: string;
  readonly atMs: number;
  readonly stream: string;
  readonly number: number;
}

const periodUs = 60_000_000;
/** An operator is waiting to see the effect of a choice. */
const troubledPeriodUs = 10_000_000;
/** See (2). */
const restUsPerName = 50_000;

export class Audit {
  readonly #server: BackupHost;
  readonly #target: Target;
  #snapshot: OwnSnapshot | undefined;
  #isRunning = false;
  #isDone = false;
  #dueUs = 0;
  #filesDueUs = 0;
  #states = '';
  /** What the directory looked like at the last comparison; see (1). */
  #compared = '';
  #foreignName = '';
  #rivals: readonly string[] = [];
  #damaged: OwnSnapshot | undefined;
  #logged: string | undefined;

  constructor(server: BackupHost, target: Target) {
    this.#server = server;
    this.#target = target;
  }

  /** Takes note of a listed snapshot, which another server or an earlier run may have stored. */
  found(snapshot: OwnSnapshot): void {
    if (snapshot.atMs > (this.#snapshot?.atMs ?? 0)) this.#snapshot = snapshot;
  }

  /** The clock may have been set back, so this snapshot counts whatever its time is. */
  stored(snapshot: OwnSnapshot): void {
    this.#snapshot = snapshot;
  }

  /** True until the histories have been compared for the first time. */
  get isPending(): boolean {
    return !this.#isDone;
  }

  /** True if only a new snapshot can repair the backup. */
  get isDamaged(): boolean {
    return this.#damaged !== undefined && this.#damaged === this.#snapshot;
  }

  get problem(): string | undefined {
    const { history, lease } = this.#target;
    if (this.isDamaged) return 'the latest snapshot or one of its change files has been deleted';
    const ids = [...this.#rivals, ...lease.latecomers.map((one) => one.history)];
    const rival = ids.find((id) => !history.records.isSetAside(id));
    if (rival === undefined && !history.isRejected) return undefined;
    if (history.isRejected) return 'an operator has chosen another history';
    return (
      `a restore cannot tell whether this server's history ${history.origin?.id} or history ` +
      `${rival} is meant. Settle that with starling-backup choose`
    );
  }

  /** Called on each tick while the server belongs to a history. */
  tick(): void {
    const { engine, log } = this.#server;
    const { history, signals } = this.#target;
    if (this.#isRunning || !history.isListed) return;
    const nowUs = engine.monotonicUs();
    const states = signals.all.findLast(({ verb }) => verb === 'running' || verb === 'stopped');
    const hasNews = (states?.file.name ?? '') !== this.#states;
    if (nowUs < this.#dueUs && !hasNews) return;
    const isFirst = this.#dueUs === 0;
    this.#states = states?.file.name ?? '';
    this.#isRunning = true;
    if (isFirst) this.#filesDueUs = nowUs + periodUs;
    // If the destination fails, the uploads report that.
    const end: Done<undefined> = (failed) => {
      const { problem } = this;
      const isTroubled = problem !== undefined || (failed !== undefined && !this.#isDone);
      const restUs = 1000 * (this.#target.store.namesPerScan ?? 0);
      this.#isRunning = false;
      this.#isDone ||= failed === undefined;
      this.#dueUs =
        engine.monotonicUs() + Math.max(restUs, isTroubled ? troubledPeriodUs : periodUs);
      if (problem !== undefined && problem !== this.#logged)
        log.write('warning', `Backup failed: ${problem}`);
      this.#logged = problem;
    };
    if (isFirst) this.#checkOldest(() => this.#compareHistories(end));
    else {
      this.#checkFiles(() =>
        history.list((failed) =>
          failed === undefined ? this.#compareHistories(end) : end(failed),
        ),
      );
    }
  }

  /** The files of a release before 0.9.0 have no record, and precede all others. */
  #checkOldest(done: () => void): void {
    const { directory, history, store } = this.#target;
    const visit: Scan['visit'] = (files, next) => {
      const oldest = files.find(({ name }) => /\.(?:rdb|aof)$/.test(name));
      if (oldest !== undefined) this.#noteWrite(oldest);
      next(oldest && failure('ECANCELED'));
    };
    if (history.origin?.id === unrecorded.id) done();
    else store.scan(directory, { after: nameFrom(1), visit }, done);
  }

  #checkFiles(done: () => void): void {
    const { engine } = this.#server;
    const { directory, history, store } = this.#target;
    const snapshot = this.#snapshot;
    if (snapshot === undefined || engine.monotonicUs() < this.#filesDueUs) {
      done();
      return;
    }
    let [names, count, hasSnapshot] = [0, 0, false];
    // The first change files of a replica that lags are older than its snapshot.
    const mayLag = appliesStream(this.#server) || !history.isOwn(snapshot.stream);
    let first = mayLag ? Number.POSITIVE_INFINITY : snapshot.number;
    let last = -1;
    const visit: Scan['visit'] = (files, next) => {
      for (const stored of files) {
        const file = parseName(stored.name, stored.sizeBytes);
        hasSnapshot ||= stored.name === snapshot.name;
        // Another server that takes the snapshots may prune this one.
        if (file?.is === 'snapshot' && history.owns(file.name)) this.found(file);
        if (file?.is === 'snapshot' || (file?.is === 'changes' && !isIdle(stored)))
          this.#noteWrite(stored);
        if (file?.is !== 'changes' || file.stream !== snapshot.stream) continue;
        if (file.number < snapshot.number) continue;
        [first, last] = [Math.min(first, file.number), Math.max(last, file.number)];
        count++;
      }
      names += files.length;
      next();
    };
    store.scan(directory, { after: nameFrom(snapshot.atMs - skewMsMax), visit }, (failed) => {
      this.#filesDueUs = engine.monotonicUs() + names * restUsPerName;
      if (failed === undefined && (!hasSnapshot || count < last - first + 1))
        this.#damaged = snapshot;
      done();
    });
  }

  #noteWrite({ name }: StoredFile): void {
    const { history } = this.#target;
    const { group, records } = history;
    const owner = records.ownerOf(name) ?? '';
    if (history.owns(name) || records.isSetAside(owner) || this.#rivals.includes(owner)) return;
    const isOtherShard = records
      .ofHistory(owner)
      .some((one) => shardOf(one.group) !== shardOf(group));
    if (!isOtherShard) this.#foreignName = name;
  }

  /** See (1). */
  #compareHistories(done: Done<undefined>): void {
    const { history } = this.#target;
    const { group, origin = unrecorded, records } = history;
    const isAlone = records.all.every(({ id }) => id === origin.id) && origin.parent === none;
    const look = [this.#states, this.#foreignName, records.files.map(({ name }) => name)].join();
    if (look === this.#compared || (isAlone && this.#foreignName === '')) {
      if (look !== this.#compared) this.#rivals = [];
      done(undefined);
      return;
    }
    // A process that has finished its backup must not be kept alive by a long listing.
    const isWanted = (): boolean => this.#target.lease.phase !== 'stopped';
    history.survey((tree) => {
      // The listing may have files of this server, whose record was stored meanwhile.
      if (!(tree instanceof Failure) && history.records.files.length !== records.files.length) {
        this.#compareHistories(done);
        return;
      }
      if (!(tree instanceof Failure)) {
        this.#compared = look;
        this.#rivals = tree
          .assumeWritten(origin, shardOf(group))
          .heads()
          .filter(({ id, shard }) => id !== origin.id && shard === shardOf(group))
          .map(({ id }) => id);
      }
      done(tree instanceof Failure ? tree : undefined);
    }, isWanted);
  }
}
