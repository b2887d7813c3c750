/** Starts a data server: checks the configuration, loads the data and starts replication. */

import { absolutePath } from '../common/base/paths.ts';
import { alreadyLogged, type Done, Failure } from '../common/platform/failure.ts';
import { isModuleFile } from '../common/platform/module-loader.ts';
import type { CommandDefinition } from '../database/engine/command.ts';
import type { Config } from '../database/engine/config/config.ts';
import type { LoadedLines, LoadFailure } from '../database/engine/config/config-file.ts';
import { modeOf } from '../database/engine/config/mode.ts';
import type { Registry } from '../database/engine/registry/registry.ts';
import { removeLeftovers } from '../database/persistence/directory/leftovers.ts';
import * as deferredModules from '../database/scripting/modules/load.ts';
import { loadModule } from '../database/types/module.ts';
import { registeredTypes } from '../database/types/registry.ts';
import type { Arena } from '../storage/memory/arena.ts';
import { infoFields } from '../topologies/cluster/topology.ts';
import { joinBus } from './cluster/nodes-lock.ts';
import { crashReport } from './crash-report.ts';
import { adminFamilies, families, raftModeCommands } from './families.ts';
import { applyLocale, installHooks } from './hooks.ts';
import type { NodeView } from './http.ts';
import { infoSections } from './info/sections.ts';
import { Launch, type LaunchOptions } from './launch.ts';
import { loadOwnFiles } from './persistence/data-loading.ts';
import { claimDefaultAof, findOwnFiles } from './persistence/default-aof.ts';
import { loadBackup } from './persistence/restored-files.ts';
import { isAnswered } from './program.ts';
import { openRaft, raftConflict, raftDataRefusal, startRaft } from './raft-mode.ts';
import type { RuntimeOptions } from './runtime.ts';
import { startSentinel } from './sentinel/startup.ts';
import { Server } from './server.ts';
import { findBackup } from './services/backup/restore-on-start.ts';
import { serverSubject } from './services/console/server-subject.ts';
import { serverJournal } from './services/journal/journals.ts';
import { serviceLaunch } from './services/windows-service/service.ts';
import { always, fatal, type Step } from './steps.ts';
import { startTicking } from './tick.ts';

export interface StartOptions extends LaunchOptions {
  /** Returns true if the server starts with no data, ignoring existing files. */
  readonly beginsEmpty?: (config: Config) => boolean;
  /** The replication ID of a server that starts empty. Several servers can be given the same ID. */
  readonly historyId?: string | undefined;
  /** Called before the data is loaded. */
  readonly prepared?: (server: Server) => void;
  readonly started?: (server: Server) => void;
  /** The allocator for the data set. By default a new one is created. */
  readonly arena?: Arena;
  /** Results of `defineModule`, which are validated and loaded after those of `loadmodule`. */
  readonly modules?: readonly unknown[] | undefined;
}

/** A smaller `maxmemory` is probably a mistake. */
const maxMemorySane = 1024 * 1024;

/** Starts a server or a Sentinel. Exits the process on failure. */
export function start(given: StartOptions): void {
  if (isAnswered(given)) return;
  const options = serviceLaunch(given);
  if (options === undefined) return;
  if (options.args.includes('--sentinel')) startSentinel(options);
  else new ServerLaunch(options).run();
}

class ServerLaunch extends Launch<Server> {
  readonly #options: StartOptions;
  /** The working directory before `dir` changes it. */
  readonly #startDirectory: string;
  /** Set once the configuration has been read. */
  #beginsEmpty = false;

  constructor(options: StartOptions) {
    super(options, false);
    this.#options = options;
    this.#startDirectory = this.config.directory();
  }

  /** The whole start-up of a data server. */
  protected steps(): readonly Step[] {
    return [
      (done) => done(this.configure()),
      (done) => this.daemonize(done),
      (done) => done(this.createNode()),
      // A server that is refused must not replace the other's PID file or Unix socket.
      (done) => this.#lockFiles(this.node, done),
      (done) => done(this.#prepare(this.node)),
      // From here on, clients can connect, but get no data.
      (done) => this.listenTcp(done),
      (done) => claimDefaultAof(this.node, done),
      (done) => this.listenUnix(done),
      (done) => done(this.announce()),
      (done) => this.listenHttp(done),
      (done) => this.#joinBus(this.node, done),
      always(() => this.createPidFile()),
      always(() => this.#initialize(this.node)),
      always(() => this.releaseLauncher()),
      always(() => this.#surveyDirectory(this.node)),
      (done) => this.#obtainData(this.node, done),
      always(() => this.#serveClients(this.node)),
      always(() => this.reportReady(() => this.node.raft?.hasLoaded !== false)),
    ];
  }

  protected families(server: () => Server): readonly (readonly CommandDefinition[])[] {
    return [...families, ...adminFamilies(server)];
  }

  protected override modeCommands(server: () => Server): readonly CommandDefinition[] {
    return !modeOf(this.config).isRaft ? [] : raftModeCommands(server);
  }

  protected get mode(): string {
    return this.config.bool('cluster-enabled') ? 'cluster' : 'standalone';
  }

  protected check(lines: LoadedLines): LoadFailure | undefined {
    this.#beginsEmpty = this.#options.beginsEmpty?.(this.config) === true;
    const modules = registeredTypes.flatMap(({ module }) => module ?? []);
    for (const line of lines.modules.filter(([path]) => !isModuleFile(path))) {
      const log = loadModule(line, modules, this.config);
      if (log !== undefined) return { log };
    }
    const log = raftConflict(this.config) ?? this.#raftDataRefusal();
    return log === undefined ? undefined : { log };
  }

  protected override loadModules(lines: LoadedLines, registry: Registry): string | undefined {
    const files = lines.modules.filter(([path]) => isModuleFile(path));
    const objects = this.#options.modules ?? [];
    if (files.length === 0 && objects.length === 0) return undefined;
    const absolute = files.map(([path, ...args]) => [
      absolutePath(this.#startDirectory, path.replace(/^\.\//, '')),
      ...args,
    ]);
    return deferredModules.loadModules(
      { lines: absolute, objects },
      {
        platform: this.#options.platform,
        config: this.config,
        registry,
        newNames: lines.renames.map(({ to }) => to),
        script: () => this.node.scripting.runner.run,
      },
    );
  }

  #raftDataRefusal(): string | undefined {
    const isRelevant = !this.#beginsEmpty && !modeOf(this.config).isRaft;
    return isRelevant ? raftDataRefusal(this.options.platform) : undefined;
  }

  protected create(options: RuntimeOptions): Server {
    return new Server({ ...options, arena: this.#options.arena });
  }

  #lockFiles(server: Server, done: Done<undefined>): void {
    const { config } = this;
    if (this.#usesFiles) findOwnFiles(server);
    if (modeOf(config).isRaft) openRaft(server, done);
    else if (config.bool('appendonly') && config.isGiven('appendonly'))
      server.aof.log.lock.take(done);
    else done(undefined);
  }

  #prepare(server: Server): Failure | undefined {
    installHooks(server);
    this.#options.prepared?.(server);
    if (applyLocale(server) !== undefined) {
      return fatal('Failed to configure LOCALE for invalid locale name.');
    }
    server.shutdown.listenToSignals();
    // Clients that connect before the data is loaded must wait, or the AOF would miss their writes.
    server.loading.begin(0);
    server.clients.early.begin();
    return server.cluster?.load() === false ? alreadyLogged : undefined;
  }

  protected monitored(server: Server): NodeView {
    const { cluster, loading, stallMonitor } = server;
    return {
      sections: infoSections(server),
      subject: serverSubject(server, () => serverJournal(server)),
      fields: () => [
        ['held_up_total', stallMonitor.stalls],
        ['held_up_seconds_total', stallMonitor.stalledMs / 1000],
        ...(cluster === undefined ? [] : infoFields(cluster.cluster, cluster.bus.linksOverLimit)),
        // Until its group has become a shard, a member serves as in a plain group.
        ...(server.shard?.state === undefined ? [] : infoFields(server.shard.routing.cluster, 0)),
      ],
      unready: () => {
        const { link } = server.replication;
        if (loading.isRunning) return 'the data set is loading';
        // Other shards do not count: a rolling restart that corrects `cluster-join` must go ahead.
        if (server.raft !== undefined) return server.raft.whyUnready;
        if (link !== undefined && link.state !== 'connected')
          return 'there is no link to the primary';
        return cluster?.cluster.health.isOk === false ? 'the cluster is down' : undefined;
      },
    };
  }

  protected end(server: Server): void {
    const options = { save: false, nosave: false, now: false, force: false };
    server.event(() => server.shutdown.run(options, () => {}));
  }

  #joinBus(server: Server, done: Done<undefined>): void {
    if (server.cluster === undefined) done(undefined);
    else joinBus(server, server.cluster, (isOpen) => done(isOpen ? undefined : alreadyLogged));
  }

  #initialize(server: Server): void {
    this.log.write('notice', 'Server initialized');
    this.#warnOfLosses();
    startTicking(server);
    server.clients.early.startTimeout();
  }

  get #usesFiles(): boolean {
    return !this.#beginsEmpty || this.config.text('restore-from') !== '';
  }

  #surveyDirectory(server: Server): void {
    if (!this.#usesFiles) return;
    this.log.write('notice', `The data directory is ${this.config.directory()}`);
    removeLeftovers(server.platform, server.engine.log);
    server.replication.ownFiles.survey();
  }

  /** A Raft member goes on at once, because it needs the other members to get its data. */
  #obtainData(server: Server, done: Done<undefined>): void {
    const { raft } = server;
    if (raft !== undefined) {
      const load = (mayRestore: boolean, loaded: () => void): void =>
        (mayRestore ? restoreOrLoad : loadOwnFiles)(server, (failed) =>
          failed === undefined ? loaded() : this.abort(failed),
        );
      server.event(() => startRaft(server, raft, load));
      done(undefined);
    } else if (this.#usesFiles) server.event(() => restoreOrLoad(server, done));
    else done(undefined);
  }

  #serveClients(server: Server): void {
    const { listeners, loading } = server;
    if (loading.isRunning && server.raft === undefined) loading.end();
    server.clients.early.end();
    for (const kind of listeners.kinds) {
      this.log.write('notice', `Ready to accept connections ${kind}`, 'life');
    }
    if (!this.#beginsEmpty) server.saving.warnIfUnwritable();
    server.oomScore.apply();
    const { historyId } = this.#options;
    if (historyId !== undefined) server.replication.savedPosition.initReplicationId(historyId);
    server.replication.start();
    server.cluster?.start(this.#beginsEmpty);
    this.#options.started?.(server);
  }

  /** Warns about settings that are unsupported or probably mistaken. */
  #warnOfLosses(): void {
    const config = this.config;
    if (config.bool('syslog-enabled')) {
      this.log.write('warning', 'WARNING: Log lines are not sent to syslog.');
    }
    const maxMemory = config.integer('maxmemory');
    if (maxMemory === 0 || maxMemory >= maxMemorySane) return;
    this.log.write(
      'warning',
      'WARNING: You specified a maxmemory value that is less than 1MB (current value is ' +
        `${maxMemory} bytes). Are you sure this is what you really want?`,
    );
  }

  protected report(server: Server, thrown: string): readonly string[] {
    return crashReport(server, thrown);
  }
}

function restoreOrLoad(server: Server, done: Done<undefined>): void {
  findBackup(server, (found) => {
    if (found instanceof Failure) done(found);
    else if (found === undefined) loadOwnFiles(server, done);
    else loadBackup(server, found, done);
  });
}
