/** The server side of SAVE, BGSAVE, BGREWRITEAOF, LASTSAVE and SHUTDOWN. */
import type { ServerMachine } from '../database/commands/server/server.ts';
import type { ShutdownMachine, ShutdownOptions } from '../database/commands/server/shutdown.ts';
import type { RewriteReply } from '../database/persistence/aof/rewrite.ts';
import type { Server } from './server.ts';

export class ServerCommands implements ServerMachine, ShutdownMachine {
  readonly #server: () => Server;

  constructor(server: () => Server) {
    this.#server = server;
  }

  lastSaveSeconds(): number {
    return this.#server().saving.lastSaveSeconds;
  }

  rewriteLog(isInTransaction: boolean): RewriteReply {
    return this.#server().aof.rewrite.ask(isInTransaction);
  }

  save(): 'saved' | 'busy' | { readonly failure: string } {
    const { saving } = this.#server();
    if (saving.isRunning) return 'busy';
    saving.saves++;
    const failed = saving.save();
    return failed === undefined ? 'saved' : { failure: failed.message };
  }

  saveInBackground(mayWait: boolean): 'started' | 'scheduled' | 'saving' | 'rewriting' | 'failed' {
    const { saving, snapshots } = this.#server();
    // If a backup, a Raft snapshot or a kept copy prevents the save, schedule the save instead of
    // returning an error.
    const waits =
      mayWait ||
      snapshots.running === 'backup' ||
      snapshots.running === 'raft' ||
      snapshots.running === 'previous';
    const outcome = saving.saveInBackground();
    if (outcome === 'rewriting' && snapshots.running === 'image') {
      saving.promise();
      return 'started';
    }
    if (outcome !== 'rewriting' || !waits) return outcome;
    saving.isScheduled = true;
    return 'scheduled';
  }

  saveSoon(): 'scheduled' | 'saving' {
    const { saving } = this.#server();
    if (saving.isRunning) return 'saving';
    saving.isScheduled = true;
    return 'scheduled';
  }

  cancelSave(): 'cancelled' | 'unscheduled' | 'idle' {
    const { log, saving } = this.#server();
    if (saving.isRunning) {
      log.write('notice', 'Background saving will be aborted due to user request');
      saving.cancel();
      return 'cancelled';
    }
    if (!saving.isScheduled) return 'idle';
    log.write('notice', 'Scheduled background saving will be cancelled due to user request');
    saving.isScheduled = false;
    return 'unscheduled';
  }

  shutDown(options: ShutdownOptions, failed: (error: string) => void): void {
    this.#server().shutdown.run(options, failed);
  }

  abortShutdown(): boolean {
    return this.#server().shutdown.abort();
  }
}
