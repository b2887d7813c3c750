/** Writes AOF base files. A background job saves a snapshot of the data set to the file. */

import type { Failure } from '../../common/platform/failure.ts';
import type { BaseCommandsOptions } from '../../database/persistence/aof/base-commands.ts';
import type { BaseForm, BaseWriter } from '../../database/persistence/aof/rewrite.ts';
import type { RdbWriterOptions } from '../../database/persistence/rdb/rdb-writer.ts';
import type { RdbFilePlan } from '../../database/persistence/rdb-file.ts';
import { lackOfMemory, rootsOf } from '../../database/persistence/snapshot-jobs.ts';
import type { Server } from '../server.ts';
import { rdbFormat } from './rdb-format.ts';
import { cancelled, writeSnapshot, writeSnapshotNow } from './snapshot-files.ts';

export class SnapshotBases implements BaseWriter {
  readonly #server: Server;

  constructor(server: Server) {
    this.#server = server;
  }

  get isBusy(): boolean {
    const { saving, snapshots } = this.#server;
    return saving.isRunning || snapshots.running !== undefined;
  }

  makeWay(): void {
    this.#server.snapshots.makeWay('aof');
  }

  begin(
    path: string,
    form: BaseForm,
    done: (failed: Failure | undefined) => void,
  ): Failure | undefined {
    return writeSnapshot(
      this.#server,
      { purpose: 'aof', plan: this.#plan(path, form) },
      (failed) => {
        if (failed !== cancelled) done(this.#logged(failed));
        if (failed?.message === lackOfMemory) this.#server.aof.rewrite.isScheduled = true;
      },
    );
  }

  cancel(): void {
    const { snapshots } = this.#server;
    if (snapshots.running === 'aof') snapshots.cancel();
  }

  writeNow(path: string, form: BaseForm): Failure | undefined {
    return this.#logged(writeSnapshotNow(this.#server, this.#plan(path, form)));
  }

  #logged(failed: Failure | undefined): Failure | undefined {
    if (failed !== undefined) this.#server.log.write('warning', failed.message);
    return failed;
  }

  /** The options for a base that is taken now. */
  rdbFormat(): RdbWriterOptions {
    this.#recordEmptyStream();
    return rdbFormat(this.#server, 'base');
  }

  /** `recordAncestors` omits an empty stream, but the replicas know their data by its ID. */
  #recordEmptyStream(): void {
    const { divergence, id, offset, replicas } = this.#server.replication;
    if (offset === 0 && replicas.count > 0) divergence.ancestors.add(id, 0);
  }

  #plan(path: string, form: BaseForm): RdbFilePlan {
    const { config, engine, images, platform } = this.#server;
    images.baseBegins();
    return {
      directory: platform.host.currentDirectory(),
      temporary: path,
      target: path,
      databases: rootsOf(engine.keyspace),
      format: form === 'rdb' ? this.rdbFormat() : this.#commandsFormat(),
      syncsOften: config.bool('aof-rewrite-incremental-fsync'),
    };
  }

  #commandsFormat(): BaseCommandsOptions {
    const { config, engine, replication } = this.#server;
    this.#recordEmptyStream();
    replication.recordAncestors();
    const isStamped = config.bool('aof-timestamp-enabled');
    return {
      stampSeconds: isStamped ? Math.floor(engine.keyspace.nowMs / 1000) : 0,
      libraries: this.#server.scripting.functions.codes,
      auxiliaryCommands: this.#server.engine.keyspace.auxiliary.commands(),
      usesRedis88: config.enumeration('rdb-version') !== '10',
      pings: replication.savedPosition.basePings(),
      slotImports: this.#server.cluster?.slotImportWords ?? [],
    };
  }
}
