/**
 * Keeps the part of the run's record that concerns replication, so that the next start does not
 * mistake a restore for a failure. docs/internals/restart.md shows how the parts fit together.
 *
 * (1) Until the server is in sync with another, its replicas have not judged what it loaded. The
 *     record therefore keeps the previous run's end, so that a restore outlasts another restart.
 * (2) From then on, the record says `crash`, until a shutdown replaces that.
 * (3) Only a server that takes part in replication records this part.
 */
import { DataFiles } from '../../../database/persistence/restart/data-files.ts';
import { changeOf } from '../../../database/persistence/restart/file-choice.ts';
import type { RecordSurvey } from '../../../database/persistence/restart/file-survey.ts';
import type { PeerRecord, RunEnd } from '../../../database/persistence/restart/record.ts';
import type { ReplicationHost } from '../host.ts';
import { formatDataPosition } from '../position/data-position.ts';
import { type FilesVerdict, judgeFiles, noFiles } from './verdict.ts';

export interface Run {
  /** Undefined if the server was told to start empty. */
  readonly survey: RecordSurvey | undefined;
  readonly files: FilesVerdict;
  readonly record: PeerRecord;
}

export class OwnFiles {
  readonly data: DataFiles;
  readonly #server: ReplicationHost;
  #run: Run = { survey: undefined, files: noFiles, record: noFiles.inherited };
  #isRecorded = false;
  #wasJudged = false;
  /** A server that runs inside another program finishes its turn after it has exited. */
  #hasStopped = false;

  constructor(server: ReplicationHost) {
    this.#server = server;
    this.data = new DataFiles(server, () => {
      this.data.note(this.#update({ isRdbOwn: true, restoredPosition: undefined }));
    });
  }

  get run(): Run {
    return this.#run;
  }

  /** Called at start-up, before any data file is changed. */
  survey(): void {
    const survey = this.data.survey();
    const files = judgeFiles(survey);
    this.#run = { survey, files, record: files.inherited };
    this.#isRecorded = survey.record?.peers !== undefined;
  }

  /** Called when the server has replaced its manifest. A restore outlasts that, until a sync. */
  aofWritten(): void {
    const { files, record } = this.#run;
    const { hasLoadedRdb } = this.#server.replication.savedPosition;
    const hasOwnData = hasLoadedRdb ? files.rdb.is === 'own' : record.isAofOwn;
    this.data.manifestWritten(this.#update({ isAofOwn: this.#wasJudged || hasOwnData }));
  }

  /** Called regularly while the server is in sync with a primary or a replica. */
  inSync(sentinels: number): void {
    if (this.#hasStopped) return;
    const { aof, replication } = this.#server;
    const adopted = this.#wasJudged ? {} : this.#adoptRdb();
    this.#wasJudged = true;
    const isAofOwn = this.#run.record.isAofOwn || aof.log.state === 'on';
    const replicas = replication.replicas.countAt(0);
    this.data.note(
      this.#update({
        ...adopted,
        isAofOwn,
        isCopied: undefined,
        sentinels,
        replicas,
        end: 'crash',
      }),
    );
  }

  /** Called just before the process exits. */
  exiting(end: RunEnd): void {
    if (this.#hasStopped) return;
    this.#hasStopped = true;
    // SHUTDOWN NOSAVE is an exception to (1), because it asks for a restore itself.
    this.data.ended(end, this.#update(this.#wasJudged || end === 'nosave' ? { end } : {}));
  }

  /**
   * The first sync ends a restore, and the loaded RDB file becomes the server's own. A restored
   * file then counts as saved at the start of this run, so that only replicas which have followed
   * the restore can overrule it.
   */
  #adoptRdb(): Partial<PeerRecord> {
    const { id, isReplica, savedPosition, startupData } = this.#server.replication;
    const { files, record, survey } = this.#run;
    const isUnchanged = survey?.rdb !== undefined && changeOf(this.data.rdb, survey.rdb) === 'none';
    if (!savedPosition.hasLoadedRdb || !isUnchanged) return {};
    const isRestored =
      files.rdb.is === 'restored' || record.isCopied || record.restoredPosition !== undefined;
    if (!isRestored || isReplica || startupData.report === undefined) return { isRdbOwn: true };
    const offset = savedPosition.origin.isKnown ? savedPosition.origin.offset : 0;
    const position = { id, offset, lastWrite: { offset, isExact: false } };
    return { isRdbOwn: true, restoredPosition: formatDataPosition(position) };
  }

  /** Returns what to record; see (3). */
  #update(changes: Partial<PeerRecord>): PeerRecord | undefined {
    const record = { ...this.#run.record, ...changes };
    this.#run = { ...this.#run, record };
    const { history, isReplica } = this.#server.replication;
    const hasFacts = record.isRdbOwn || record.isAofOwn || record.sentinels > 0;
    this.#isRecorded ||= hasFacts && (isReplica || history.backlog !== undefined);
    return this.#isRecorded ? record : undefined;
  }
}
