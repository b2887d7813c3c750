/**
 * The methods that a test's server has in addition to those of a node: the command log, command and
 * disk faults, and the operations of `data/`. They are a mixin, because a server extends either the
 * in-process node or the simulated node.
 */
import type { Session } from '../../database/engine/session.ts';
import { checkOptions } from '../../host/options/check.ts';
import type { Server } from '../../server/server.ts';
import { type Holder, refuseRaftMember, refuseReplica, type Turns } from './data/change.ts';
import { copyTo, promote, resetServer, restoreTo, snapshotOf } from './data/fork.ts';
import { failToSave, saveAgain } from './data/full-disk.ts';
import { loadInto } from './data/load.ts';
import type { ArenaSource } from './data/spare-memory.ts';
import { CommandFaults } from './failing-commands.ts';
import { keepScripts } from './groups/group-reset.ts';
import { noteElections } from './groups/raft-members.ts';
import type {
  LoadOptions,
  LoadSource,
  RunningServer,
  Snapshot,
  StartServerOptions,
  WithNumericStrings,
} from './index.ts';
import { forkOptions, loadOptions } from './option-tables.ts';
import { Recorder } from './recorder.ts';

interface ServerNode {
  readonly server: Server;
  readonly clock: { reset(): void };
  readonly isRunning: boolean;
  readonly isStarted: boolean;
  readonly isClosed: boolean;
  restart(): Promise<void>;
  note(event: string): void;
  clearFaults(): Promise<void>;
  clearLog(): void;
}

// biome-ignore lint/suspicious/noExplicitAny: TypeScript requires this signature for a mixin.
type NodeClass = abstract new (...args: any[]) => ServerNode;

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: the body is a class.
export function withServerMethods<Base extends NodeClass>(base: Base) {
  abstract class TestServer extends base implements Holder {
    readonly #recorder = new Recorder((session) => this.isOfApplication(session));
    /** The ACL users at the first start. */
    #users: string | undefined;
    #commandFaults: CommandFaults | undefined;

    abstract readonly arenas: ArenaSource;
    abstract readonly turns: Turns;
    /** True if the server started as a primary outside any group: `reset` then undoes REPLICAOF. */
    protected abstract readonly isStandalone: boolean;
    protected abstract isDiskFull: boolean;
    /** Returns false for the sessions of other nodes and of the console. */
    protected abstract isOfApplication(session: Session): boolean;
    /** Starts an empty server with this server's directives and time. */
    protected abstract startFork(options: StartServerOptions): Promise<RunningServer & Holder>;
    abstract startTemporary(): Promise<RunningServer & Holder>;
    protected abstract removeDump(): void;

    /** Waits for work of the server. */
    protected waitFor<Result>(work: Promise<Result>): Promise<Result> {
      return work;
    }

    /** Waits for the requests that `clearFaults` has released, unless that method does. */
    protected async drain(): Promise<void> {}

    protected noteFault(event: string): void {
      this.note(event);
    }

    protected get recorder(): Recorder {
      return this.#recorder;
    }

    /** Must be called after each start. */
    protected attach(server: Server): void {
      this.#users ??= server.engine.acl.users.text;
      noteElections(server, this);
      this.clearCommandFaults();
      this.#commandFaults = new CommandFaults(server, (session) => this.isOfApplication(session));
    }

    protected clearCommandFaults(): void {
      this.#commandFaults?.clear();
    }

    // Command log and faults.

    get commands(): string[][] {
      return this.#recorder.commands;
    }

    clearCommands(): void {
      this.#recorder.clear();
    }

    async failNext(command: string, error = 'ERR failed by a test', times = 1): Promise<void> {
      this.#commandFaults?.failNext(command, error, times);
      this.noteFault(`failNext ${command}`);
    }

    async loseNextReply(command: string, times = 1): Promise<void> {
      this.#commandFaults?.loseNextReply(command, times);
      this.noteFault(`loseNextReply ${command}`);
    }

    override note(event: string): void {
      super.note(event);
      this.#recorder.note(event);
    }

    journal(): string {
      return this.#recorder.log;
    }

    override async clearFaults(): Promise<void> {
      this.clearCommandFaults();
      await super.clearFaults();
      if (this.isDiskFull) await this.freeDisk();
    }

    override clearLog(): void {
      super.clearLog();
      this.#recorder.clear();
    }

    async fillDisk(): Promise<void> {
      this.noteFault('disk full');
      this.isDiskFull = true;
      await this.waitFor(failToSave(this));
    }

    async freeDisk(): Promise<void> {
      this.noteFault('disk freed');
      this.isDiskFull = false;
      if (this.isStarted) saveAgain(this.server);
    }

    // Data.

    async fork(given: WithNumericStrings<StartServerOptions> = {}): Promise<RunningServer> {
      const options = checkOptions(forkOptions, given);
      if (this.server.engine.isClusterMode) {
        throw new Error('fork: a cluster node cannot be forked');
      }
      const fork = await this.startFork(options);
      try {
        await copyTo(fork, this);
      } catch (error) {
        await fork.close();
        throw error;
      }
      return fork;
    }

    snapshot(): Promise<Snapshot> {
      return this.waitFor(snapshotOf(this));
    }

    restore(snapshot: Snapshot): Promise<void> {
      return this.waitFor(restoreTo(this, snapshot));
    }

    async reset(): Promise<void> {
      if (this.isClosed) throw new Error('reset: the server is closed');
      refuseRaftMember(this.server);
      if (!this.isStandalone) refuseReplica(this.server);
      const before = this.server;
      await this.clearFaults();
      if (!this.isRunning) await this.restart();
      keepScripts(before, this.server);
      // Let requests that a fault delayed run first, so that the reset also undoes their effects.
      await this.drain();
      this.clock.reset();
      if (this.isStandalone) promote(this.server);
      await this.resetData();
      this.clearLog();
    }

    /**
     * Resets the data, settings, ACL users and statistics. A replica's data is left alone, because
     * it comes from the primary.
     */
    async resetData(): Promise<void> {
      await this.waitFor(resetServer(this, this.#users ?? ''));
      // A later restart must not load what an earlier test saved.
      this.removeDump();
    }

    async load(source: LoadSource, options: WithNumericStrings<LoadOptions> = {}): Promise<void> {
      await this.waitFor(loadInto(this, source, checkOptions(loadOptions, options)));
    }
  }
  return TestServer;
}
