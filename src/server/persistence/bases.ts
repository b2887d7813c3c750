/** Writes AOF base files. A background job saves a snapshot of the data set to the file. */
import type { BaseCommandsOptions } from '../../persistence/aof/base-commands.ts';
import type { BaseForm, BaseWriter } from '../../persistence/aof/rewrite.ts';
import { RdbFile, type RdbFilePlan } from '../../persistence/rdb-file.ts';
import { saveJob, threadPlan } from '../../persistence/save-job.ts';
import { rootsOf, type SnapshotOutcome } from '../../persistence/snapshot-jobs.ts';
import { type Failure, failure } from '../../platform/failure.ts';
import type { Server } from '../server.ts';
import { rdbFormat } from './rdb-format.ts';

const unitsAtOnce = 1000;

export class SnapshotBases implements BaseWriter {
  readonly #server: Server;

  constructor(server: Server) {
    this.#server = server;
  }

  get isBusy(): boolean {
    const { saving, snapshots } = this.#server;
    return saving.isRunning || snapshots.running !== undefined;
  }

  begin(
    path: string,
    form: BaseForm,
    done: (failed: Failure | undefined) => void,
  ): Failure | undefined {
    const plan = threadPlan(this.#plan(path, form));
    return this.#server.snapshots.run('aof', {
      kind: saveJob,
      data: ({ freezeAuxiliary, keyDelay, memory, progress }) => {
        const auxiliary = form === 'rdb' ? freezeAuxiliary() : [];
        return { auxiliary, keyDelay, memory, progress, plan };
      },
      done: (outcome) => this.#ended(outcome, done),
    });
  }

  cancel(): void {
    const { snapshots } = this.#server;
    if (snapshots.running === 'aof') snapshots.cancel();
  }

  writeNow(path: string, form: BaseForm): Failure | undefined {
    const { engine, log, platform } = this.#server;
    const { arena, auxiliary } = engine.keyspace;
    const bulk = form === 'rdb' ? { bulk: auxiliary.bulk() } : {};
    const file = new RdbFile(arena, platform.disk, { ...this.#plan(path, form), ...bulk });
    for (let isDone = false; !isDone; ) isDone = file.step(unitsAtOnce);
    if (file.error === undefined) return undefined;
    log.write('warning', file.error);
    return failure('EIO');
  }

  #ended(outcome: SnapshotOutcome, done: (failed: Failure | undefined) => void): void {
    if (outcome.is === 'cancelled') return;
    const line = outcome.is === 'failed' ? outcome.why : outcome.reports[0];
    if (typeof line !== 'string') {
      done(undefined);
      return;
    }
    this.#server.log.write('warning', line);
    done(failure('EIO'));
  }

  #plan(path: string, form: BaseForm): RdbFilePlan {
    const { config, engine, platform } = this.#server;
    const { divergence, id, offset, replicas } = this.#server.replication;
    // `recordAncestors` omits an empty stream, but the replicas know their data by its ID.
    if (offset === 0 && replicas.count > 0) divergence.ancestors.add(id, 0);
    return {
      directory: platform.host.currentDirectory(),
      temporary: path,
      target: path,
      databases: rootsOf(engine.keyspace),
      format: form === 'rdb' ? rdbFormat(this.#server, 'base') : this.#commandsFormat(),
      syncsOften: config.bool('aof-rewrite-incremental-fsync'),
    };
  }

  #commandsFormat(): BaseCommandsOptions {
    const { config, engine, replication } = this.#server;
    replication.recordAncestors();
    const isStamped = config.bool('aof-timestamp-enabled');
    return {
      stampSeconds: isStamped ? Math.floor(engine.keyspace.nowMs / 1000) : 0,
      libraries: this.#server.scripting.functions.codes,
      auxiliaryCommands: this.#server.engine.keyspace.auxiliary.commands(),
      usesRedis88: config.enumeration('rdb-version') !== '10',
      pings: replication.restart.basePings(),
      slotImports: this.#server.cluster?.slotImportWords ?? [],
    };
  }
}
