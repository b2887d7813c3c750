/**
 * Starts a node, which is a data server or a Sentinel, from its command line. The node either ends
 * up accepting clients or exits with an error message.
 *
 * This class has the steps that both kinds share. Each kind lists all of its steps in `steps`.
 *
 * Tools depend on the order of these log lines: ` PID: N` in the logo, `Server initialized`, `Ready
 * to accept connections`. Some tools connect as soon as they see the first of these lines, so the
 * listeners are opened before that line is logged. Redis 7.0 does the same; Redis 7.2 opens them a
 * moment later.
 */
import { assert } from '../common/base/assert.ts';
import { absolutePath } from '../common/base/paths.ts';
import { alreadyLogged, type Done, Failure } from '../common/platform/failure.ts';
import type { Platform } from '../common/platform/platform.ts';
import type { CommandDefinition } from '../database/engine/command.ts';
import { Config } from '../database/engine/config/config.ts';
import {
  isLoadFailure,
  type LoadedLines,
  type LoadFailure,
} from '../database/engine/config/config-file.ts';
import { Registry } from '../database/engine/registry/registry.ts';
import { gitDirty, gitSha, redisVersion, starlingVersion } from '../database/engine/version.ts';
import { loadUsers, renewStamp } from './acl-file.ts';
import { startNetwork } from './clients/io-threads.ts';
import { checkListeners, noListener } from './clients/listener-check.ts';
import { applyTlsConfig } from './clients/tls.ts';
import { reloadTlsPeriodically } from './clients/tls-reload.ts';
import { storedText } from './config/next-start.ts';
import { createHttp, type NodeView } from './http.ts';
import { LogLines } from './log-lines.ts';
import { logo } from './logo.ts';
import { fitOpenFiles } from './open-files.ts';
import type { Runtime, RuntimeOptions } from './runtime.ts';
import { awaitStop } from './services/windows-service/service.ts';
import { checkOption, readConfiguration, type StartConfiguration } from './startup-config.ts';
import { fatal, runSteps, type Step } from './steps.ts';
import { notifySystemd, type Supervisor, superviseBy } from './supervised.ts';
import { warnOfBacklog, warnOfMaxmemory, warnOfSystem } from './system-checks.ts';

const readinessCheckMs = 20;

export interface LaunchOptions {
  readonly platform: Platform;
  /** The arguments after the program name. */
  readonly args: readonly string[];
  /**
   * Writes `text` to standard error. It is used only before the log exists. `reason` is the same
   * error without file and line information, for a caller that supplied no configuration file.
   */
  readonly reportError: (text: string, reason?: string) => void;
  /** The Windows service name, if the process runs as a service. */
  readonly service?: string;
}

const pidFileDefault = '/var/run/redis.pid';

export abstract class Launch<Node extends Runtime> {
  protected readonly options: LaunchOptions;
  protected readonly log: LogLines;
  protected readonly config: Config;
  readonly #registry: Registry;
  #configFile = '';
  #read: (StartConfiguration & { readonly lines: LoadedLines }) | undefined;
  #supervisor: Supervisor = 'no';
  #isBackground = false;
  #node: Node | undefined;

  constructor(options: LaunchOptions, isSentinel: boolean) {
    const { clock, host, log } = options.platform;
    this.options = options;
    this.log = new LogLines(log, clock, host.pid);
    this.config = new Config({
      directory: host.currentDirectory(),
      memoryLimitBytes: () => host.memoryLimitBytes(),
      changeDirectory: (path) => {
        const failed = host.changeDirectory(path);
        return failed === undefined
          ? { path: host.currentDirectory() }
          : { failure: failed.message };
      },
      log: (level, text) => this.log.write(level, text),
      isSentinel,
    });
    this.#registry = new Registry(this.families(this.#reach));
    host.onCrash((report) => this.#crashed(report));
  }

  readonly #reach = (): Node => {
    assert(this.#node !== undefined, 'launch: the node exists before commands run');
    return this.#node;
  };

  protected get node(): Node {
    return this.#reach();
  }

  get #configuration(): StartConfiguration & { readonly lines: LoadedLines } {
    assert(this.#read !== undefined, 'launch: the configuration is read first');
    return this.#read;
  }

  run(): void {
    if (this.options.args.includes(checkOption)) this.#checkOnly();
    else runSteps(this.steps(), (failure) => this.abort(failure));
  }

  /** Writes no file and opens no port, so it is safe while a server runs with the same files. */
  #checkOnly(): void {
    const { disk, host, log } = this.options.platform;
    const failure =
      this.configure() ?? checkListeners(this.config, disk) ?? this.#checkUsersAndTls();
    if (failure === undefined) {
      log.write('The configuration is valid.');
      host.exit(0);
    } else this.abort(failure);
  }

  #checkUsersAndTls(): Failure | undefined {
    // Opening the destination would save the backup's name, and start a helper process.
    this.config.decide('backup-to', '');
    const node = this.#newNode();
    this.log.level = 'warning';
    const hasUsers = loadUsers(node, this.#configuration);
    return applyTlsConfig(node) === undefined && hasUsers ? undefined : alreadyLogged;
  }

  /** The only exit of a start-up that has failed. */
  protected abort(failure: Failure): void {
    if (failure.message !== '') this.log.write('warning', failure.message);
    this.releaseLauncher(new Failure(failure.code, this.log.latestWarning));
    this.options.platform.host.exit(1);
  }

  // Implemented by each kind of node.

  protected abstract steps(): readonly Step[];

  /**
   * Returns the commands, in groups called families. The node does not exist yet when this method
   * is called, so the getter `node` must be called only from within a command's handler.
   */
  protected abstract families(node: () => Node): readonly (readonly CommandDefinition[])[];

  /** Returns the commands that exist only in the mode that the configuration selects. */
  protected modeCommands(_node: () => Node): readonly CommandDefinition[] {
    return [];
  }

  /** Adds the commands of modules. Returns an error message if one cannot be loaded. */
  protected loadModules(_lines: LoadedLines, _registry: Registry): string | undefined {
    return undefined;
  }

  /** Returns true if `rename-command` may name this command although the node lacks it. */
  protected isForeignCommand(_name: string): boolean {
    return false;
  }

  /** The mode in the logo and in the `Running mode=` log line. */
  protected abstract readonly mode: string;

  /** Validates the configuration and returns the error, if any. */
  protected abstract check(lines: LoadedLines): LoadFailure | undefined;

  protected abstract create(options: RuntimeOptions): Node;

  /** Returns the view used by health probes, metrics and the console. */
  protected abstract monitored(node: Node): NodeView;

  /** Stops the node as SHUTDOWN does. */
  protected abstract end(node: Node): void;

  /** Returns the lines of the crash report. */
  protected abstract report(node: Node, thrown: string): readonly string[];

  // The shared steps.

  protected configure(): Failure | undefined {
    const { reportError, platform } = this.options;
    const { host } = platform;
    const read = readConfiguration(this.options, this.config, {
      registry: this.#registry,
      isForeignCommand: (name) => this.isForeignCommand(name),
    });
    this.#configFile = read.configFile;
    const { lines } = read;
    const wrong = isLoadFailure(lines) ? lines : this.check(lines);
    if (wrong !== undefined || isLoadFailure(lines)) {
      if (wrong !== undefined && 'log' in wrong) return fatal(wrong.log);
      reportError(wrong?.stderr ?? '', wrong?.reason);
      return alreadyLogged;
    }
    const commands = this.modeCommands(this.#reach);
    if (commands.length > 0) this.#registry.add(commands);
    const refusal = this.loadModules(lines, this.#registry);
    if (refusal !== undefined) return fatal(refusal);
    for (const { from, to } of lines.renames) this.#registry.rename(from, to);
    this.config.watch(['loglevel'], () => {
      this.log.level = this.config.enumeration('loglevel');
    });
    warnOfSystem(host, (text) => this.log.write('warning', text));
    this.#read = { ...read, lines };
    return undefined;
  }

  /** The absolute path of the configuration file, or empty if there is none. */
  protected get configFile(): string {
    return this.#configFile;
  }

  /** Daemonizes if the configuration asks for it. Only the daemon continues then. */
  protected daemonize(done: Done<undefined>): void {
    const { host } = this.options.platform;
    this.#supervisor = superviseBy(this.config, host, this.log);
    this.#isBackground = this.config.bool('daemonize') && this.#supervisor === 'no';
    if (!this.#isBackground || host.isDaemon) {
      done(undefined);
      return;
    }
    host.daemonize(this.#configuration.handover, (failure) => {
      if (failure === undefined) host.exit(0);
      else {
        this.options.reportError(`Can't daemonize: ${failure.message}\n`);
        done(alreadyLogged);
      }
    });
  }

  /** Lets the command that has started this daemon return. */
  protected releaseLauncher(failure?: Failure): void {
    const { host } = this.options.platform;
    if (host.isDaemon) host.reportToLauncher(failure);
  }

  protected createNode(): Failure | undefined {
    const { platform } = this.options;
    this.#logBanner();
    this.log.role = this.config.isSentinel ? 'X' : 'M';
    // Must precede the creation of the node, which reads `maxclients`.
    if (!fitOpenFiles(this.config, this.log, platform.host)) return alreadyLogged;
    const node = this.#newNode();
    warnOfMaxmemory(node);
    node.configFile = this.#configFile;
    node.rereadConfiguration = this.#configuration.reread;
    this.config.storedText = (name) => storedText(node, name);
    node.supervisor = this.#supervisor;
    if (!loadUsers(node, this.#configuration)) return alreadyLogged;
    renewStamp(platform.disk, { config: this.config, aclFile: this.#configuration.aclFile });
    return undefined;
  }

  #newNode(): Node {
    const { config, log, options } = this;
    this.#node = this.create({ platform: options.platform, registry: this.#registry, config, log });
    return this.#node;
  }

  protected createPidFile(): void {
    const { node } = this;
    node.pidFile = this.#pidFile();
    if (node.pidFile !== '') writePidFile(node);
  }

  #pidFile(): string {
    const written = this.config.text('pidfile');
    const path = written === '' && this.#isBackground ? pidFileDefault : written;
    return absolutePath(this.options.platform.host.currentDirectory(), path);
  }

  #logBanner(): void {
    const { args, platform } = this.options;
    const { host } = platform;
    this.log.write('notice', 'oO0OoO0OoO0Oo Starling is starting oO0OoO0OoO0Oo');
    this.log.write(
      'notice',
      `Starling version=${starlingVersion}, Redis version=${redisVersion}, ` +
        `bits=${host.archBits}, commit=${gitSha}, modified=${gitDirty}, ` +
        `pid=${host.pid}, just started`,
    );
    if (args.length > 0) {
      this.log.write('notice', 'Configuration loaded');
      return;
    }
    this.log.write(
      'warning',
      'Warning: no config file specified, using the default config. In order to specify a config ' +
        `file use ${host.scriptPath} /path/to/redis.conf`,
    );
  }

  #showLogo(): void {
    const { host } = this.options.platform;
    const port = this.config.integer('port') || this.config.integer('tls-port');
    const isSeen = host.isTerminal && this.config.text('logfile') === '';
    if (isSeen || this.config.bool('always-show-logo')) {
      this.log.raw(logo(host.pid, port, host.archBits, this.mode));
    } else {
      this.log.write('notice', `Running mode=${this.mode}, port=${port}.`);
    }
  }

  protected listenTcp(done: Done<undefined>): void {
    const { node } = this;
    startNetwork(node, () => {
      if (applyTlsConfig(node) !== undefined) {
        done(fatal('Failed to configure TLS. Check logs for more info.'));
        return;
      }
      reloadTlsPeriodically(node);
      node.listeners.listenTcp(node.listenPlan(), (failed) => {
        const kind = failed?.isTls ? 'tls' : 'tcp';
        done(failed && fatal(`Failed listening on port ${failed.port} (${kind}), aborting.`));
      });
    });
  }

  protected listenUnix(done: Done<undefined>): void {
    const path = this.config.text('unixsocket');
    if (path === '') {
      done(undefined);
      return;
    }
    const mode = this.config.integer('unixsocketperm');
    this.node.listeners.listenUnix(path, mode === 0 ? undefined : mode, (failure) => {
      done(failure && fatal(`Failed opening Unix socket: bind: ${failure.message}`));
    });
  }

  protected announce(): Failure | undefined {
    const { node } = this;
    this.#showLogo();
    warnOfBacklog(node);
    if (node.listeners.tcpCount === 0 && !node.listeners.hasUnixSocket) {
      return fatal(noListener);
    }
    const { platform, service } = this.options;
    if (service !== undefined) awaitStop(platform, this.log, service, () => this.end(node));
    return undefined;
  }

  protected listenHttp(done: Done<undefined>): void {
    const { node } = this;
    node.http = createHttp(node, this.monitored(node));
    node.http.service.listen(() => done(undefined));
  }

  /** Tells systemd that the server is ready, as soon as `isLoaded` returns true. */
  protected reportReady(isLoaded = (): boolean => true): void {
    const { clock, host } = this.options.platform;
    if (this.#supervisor !== 'systemd') return;
    if (isLoaded()) notifySystemd(host, this.log);
    else clock.after(readinessCheckMs, () => this.reportReady(isLoaded));
  }

  /** Logs the crash report and exits. */
  #crashed(report: string): void {
    const { reportError, platform } = this.options;
    if (this.#node === undefined) reportError(`${report}\n`);
    else if (this.config.bool('crash-log-enabled')) {
      for (const line of this.report(this.#node, report)) this.log.raw(line);
    } else this.log.write('warning', report);
    platform.host.exit(1);
  }
}

/** Writes the PID to `pidfile`. A failure is only logged. */
function writePidFile(node: Runtime): void {
  const { log, pidFile, platform } = node;
  const text = `${platform.host.pid}\n`;
  const bytes = Uint8Array.from(text, (letter) => letter.charCodeAt(0));
  const file = platform.disk.openNow(pidFile, 'write');
  const written = file instanceof Failure ? file : file.writeNow(bytes, 0, bytes.length);
  if (!(file instanceof Failure)) file.closeNow();
  if (written instanceof Failure) {
    log.write('warning', `Failed to write PID file: ${written.message}`);
    return;
  }
  // Monitoring tools read it as other users.
  platform.disk.chmodNow?.(pidFile, 0o644);
}
