/**
 * Runs the server as a Windows service. Windows starts and stops the server through the service
 * host, a small C# program that is compiled during installation
 * (docs/decisions/services.md). If there is no compiler, a scheduled task is created
 * instead.
 *
 *   install ── csc.exe ──▶ host ── sc.exe ──▶ service ── at boot ──▶ `--service-run`
 *   stop    ── named pipe ──▶ the server saves and exits, as on SHUTDOWN; the pipe closes
 *
 * (1) Any user can connect to the pipe, but only administrators and the service account can write
 *     to it. A connection that writes nothing has no effect.
 * (2) Services and tasks installed by earlier releases depend on `--service-run` and on the pipe's
 *     name. The current `--service-*` commands also start, stop and remove those services and
 *     tasks.
 * (3) Programs are started by their full path, and never with the data directory as their working
 *     directory (`locations.ts`).
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { isWindowsPath } from '../../../common/base/paths.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Host } from '../../../common/platform/host.ts';
import type { Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { commandLine } from './command-line.ts';
import { Locations } from './locations.ts';
import { parseServiceCommand, type ServiceCommand } from './service-command.ts';
import { hostSource } from './service-host.ts';
import { accountId, taskText, utf16File } from './task.ts';

const description = 'Starling, a Redis-compatible database server';
const pipePrefix = '\\\\.\\pipe\\starling-service-';
/** How long `--service-start` waits for the server to listen. */
const startMs = 30_000;
const pollMs = 200;
/** How long `--service-stop` waits for the server to save and exit. */
const stopMs = 60_000;
const account = 'NT AUTHORITY\\NetworkService';
/**
 * The recovery actions: Windows restarts the service after 5 seconds on the first two failures, and
 * after a minute on later failures.
 */
const restarts = 'restart/5000/restart/5000/restart/60000';
const failureCountResetSeconds = 86_400;
/** ERROR_SERVICE_ALREADY_RUNNING, as an exit code of `sc.exe`. */
const alreadyRunning = 1056;
/**
 * Only Administrators, SYSTEM and the service account may access the service hosts, because the
 * server arguments that are compiled into a host may include a password.
 */
const hostRights = ['*S-1-5-32-544:(OI)(CI)F', '*S-1-5-18:(OI)(CI)F', `*${accountId}:(OI)(CI)RX`];
/**
 * The write and delete rights. They are listed individually, because denying the simple rights W
 * and D of icacls would also deny SYNCHRONIZE, which is needed for reading.
 */
const writeRights = '(WD,AD,WEA,WA,DE,DC)';
const elevationHint = 'Run the command from an elevated (administrator) prompt.';
const idle: ConnectionHandler = { received() {}, drained() {}, closed() {} };

/** The launch options that the `--service-*` commands need. */
export interface ServiceOptions {
  readonly platform: Platform;
  readonly args: readonly string[];
  /** Writes to standard error. */
  readonly reportError: (text: string) => void;
}

export interface WarningLog {
  write(level: 'warning', text: string): void;
}

/**
 * Executes the `--service-*` command in the arguments, if there is one. Returns the options with
 * which to start a server, or undefined if no server is to be started.
 */
export function serviceLaunch<Options extends ServiceOptions>(
  options: Options,
): (Options & { readonly service?: string }) | undefined {
  const command = parseServiceCommand(options.args);
  if (command === undefined) return options;
  const { reportError, platform } = options;
  const finish: Finish = (message, code) => {
    if (code === 0) platform.log.write(message);
    else reportError(`${message}\n`);
    platform.host.exit(code);
  };
  if (typeof command === 'string') finish(command, 1);
  else if (!isWindowsPath(platform.host.currentDirectory())) {
    finish(`--service-${command.action} is only available on Windows. Use a systemd unit.`, 1);
  } else if (command.action === 'run') {
    return { ...options, args: command.args, service: command.name };
  } else {
    const locations = new Locations(platform.host);
    // Change to the system directory, because Windows searches the current directory for DLLs, and
    // the compiler searches it for assemblies.
    const failure = platform.host.changeDirectory(locations.system);
    if (failure !== undefined) finish(`Cannot open ${locations.system}: ${failure.message}`, 1);
    else new Service({ platform, command, locations, finish })[command.action]();
  }
  return undefined;
}

/** Prints the final message and exits. */
type Finish = (message: string, code: 0 | 1) => void;

/** A program's exit code, or the reason why it could not be started. */
type Outcome = number | string;

interface ServiceParts {
  readonly platform: Platform;
  readonly command: ServiceCommand;
  readonly locations: Locations;
  readonly finish: Finish;
}

class Service {
  readonly #platform: Platform;
  readonly #name: string;
  readonly #args: readonly string[];
  readonly #locations: Locations;
  readonly #finish: Finish;

  constructor({ command, finish, locations, platform }: ServiceParts) {
    this.#platform = platform;
    this.#name = command.name;
    this.#args = command.args;
    this.#locations = locations;
    this.#finish = finish;
  }

  install(): void {
    const { data, dataOverlapsSystem } = this.#locations;
    // An elevated prompt opens in System32, so it is easy to install from there by mistake.
    if (dataOverlapsSystem) {
      const reason = 'the service would be given write access to system files';
      const advice = 'Change to a dedicated data directory and run the command again.';
      this.#finish(`Cannot use ${data} as the data directory: ${reason}. ${advice}`, 1);
      return;
    }
    this.#runSystem(['sc.exe', 'query', this.#name], (code) => {
      if (code === 0) {
        const advice = 'Remove it with --service-uninstall, or choose another --service-name.';
        this.#finish(`A service named ${this.#name} already exists. ${advice}`, 1);
      } else this.#createHostDirectory();
    });
  }

  #hostIn(directory: string): string {
    return `${directory}\\starling-service-${this.#name}.exe`;
  }

  get #hostPath(): string {
    return this.#hostIn(this.#locations.hosts);
  }

  get #serverCommand(): readonly string[] {
    const run = ['--service-run', '--service-name', this.#name];
    return [...ownCommand(this.#platform.host), ...run, ...this.#args];
  }

  #createHostDirectory(): void {
    const { hosts } = this.#locations;
    const failure = this.#platform.disk.mkdirNow(hosts);
    if (failure !== undefined && failure.code !== 'EEXIST') {
      this.#finish(`Cannot create ${hosts}: ${failure.message}. ${elevationHint}`, 1);
      return;
    }
    this.#runSystem(['icacls.exe', hosts, '/inheritance:r', '/grant:r', ...hostRights], (code) => {
      if (code === 0) this.#compile();
      else this.#fail('icacls.exe', code);
    });
  }

  #compile(): void {
    const { disk } = this.#platform;
    const framework = this.#locations.frameworks.find(
      (path) => !(disk.statNow(`${path}\\csc.exe`) instanceof Failure),
    );
    if (framework === undefined) {
      this.#installTask('No C# compiler was found');
      return;
    }
    const server = {
      directory: this.#locations.data,
      name: this.#name,
      words: this.#serverCommand,
    };
    const source = `${this.#hostPath}.cs`;
    if (!this.#write(source, hostSource(server))) return;
    const compiler = `${framework}\\csc.exe`;
    const options = ['/nologo', '/codepage:65001', '/target:winexe', `/out:${this.#hostPath}`];
    this.#run([compiler, ...options, '/r:System.ServiceProcess.dll', source], (code) => {
      disk.unlinkNow(source);
      if (code === 0) this.#create();
      else this.#installTask(`${compiler} failed (${describe(code)})`);
    });
  }

  #write(path: string, text: string): boolean {
    const failure = this.#platform.disk.replaceTextNow(path, text);
    if (failure === undefined) return true;
    this.#finish(`Cannot write ${path}: ${failure.message}. ${elevationHint}`, 1);
    return false;
  }

  #create(): void {
    const path = ['binPath=', commandLine([this.#hostPath])];
    const settings = ['start=', 'auto', 'obj=', account];
    this.#runSystem(['sc.exe', 'create', this.#name, ...path, ...settings], (code) => {
      if (code === 0) this.#configure();
      else this.#fail('sc.exe', code);
    });
  }

  /**
   * Applies the optional settings. Failures are ignored, because the service also works without
   * these settings.
   */
  #configure(): void {
    const name = this.#name;
    const sc = `${this.#locations.system}\\sc.exe`;
    const reset = ['reset=', String(failureCountResetSeconds)];
    this.#runAll(
      [
        [sc, 'description', name, description],
        [sc, 'failure', name, ...reset, 'actions=', restarts],
        [sc, 'failureflag', name, '1'],
        [this.#hostPath, 'register'],
        // An earlier release may have installed a scheduled task instead of a service.
        [`${this.#locations.system}\\schtasks.exe`, '/Delete', '/F', '/TN', name],
      ],
      () => this.#grantAccess(`${name} is installed as a service and starts with Windows.`),
    );
  }

  #installTask(reason: string): void {
    const { disk, host } = this.#platform;
    const file = `${this.#locations.hosts}\\starling-service-${host.fileMark}.xml`;
    const task = { description, directory: this.#locations.data, words: this.#serverCommand };
    if (!this.#write(file, utf16File(taskText(task)))) return;
    this.#runSystem(['schtasks.exe', '/Create', '/F', '/XML', file, '/TN', this.#name], (code) => {
      disk.unlinkNow(file);
      if (code !== 0) {
        this.#fail('schtasks.exe', code);
        return;
      }
      this.#grantAccess(
        `${reason}, so ${this.#name} is installed as a scheduled task instead of a service.\n` +
          'It starts with Windows, but cannot save when Windows shuts down: stop it first.',
      );
    });
  }

  /** Lets the service account write to the data directory, except for any code in it. */
  #grantAccess(installed: string): void {
    const { execPath, scriptPath } = this.#platform.host;
    const { data } = this.#locations;
    const programs = this.#locations.dataEntriesWith([execPath, scriptPath]);
    const lines = [`${installed} Start it now with --service-start.`];
    if (programs.length > 0) {
      lines.push(
        `Warning: the data directory contains the program (${programs.join(', ')}). Install it ` +
          'elsewhere: an elevated command run from here could load files written by the service.',
      );
    }
    const changes = [
      ...programs.map((path) => {
        const stat = this.#platform.disk.statNow(path);
        const inheritance = stat instanceof Failure || stat.kind !== 'directory' ? '' : '(OI)(CI)';
        return [path, '/deny', `*${accountId}:${inheritance}${writeRights}`];
      }),
      [data, '/grant', `*${accountId}:(OI)(CI)M`],
    ];
    // Stop at the first failure. The grant comes last, so write access is never granted unless all
    // code in the directory has been protected.
    const apply = (index: number): void => {
      this.#runSystem(['icacls.exe', ...changes[index]], (code) => {
        if (code === 0 && index + 1 < changes.length) {
          apply(index + 1);
          return;
        }
        const warning = `Warning: NETWORK SERVICE was not granted write access to ${data}`;
        if (code !== 0) lines.push(`${warning} (icacls.exe: ${describe(code)}).`);
        this.#finish(lines.join('\n'), 0);
      });
    };
    apply(0);
  }

  uninstall(): void {
    const message = `${this.#name} is uninstalled. A running server continues until it is stopped.`;
    const done = (): void => this.#finish(message, 0);
    this.#runSystem(['sc.exe', 'delete', this.#name], (code) => {
      if (code !== 0) {
        this.#tryTask(['/Delete', '/F'], code, done);
        return;
      }
      // Earlier releases stored the host in the data directory, so delete it there too. The
      // deletion fails if the host is still running.
      const { data, hosts } = this.#locations;
      for (const directory of [hosts, data]) this.#platform.disk.unlinkNow(this.#hostIn(directory));
      done();
    });
  }

  start(): void {
    this.#start(this.#platform.clock.monotonicUs());
  }

  #start(sinceUs: number): void {
    this.#runSystem(['sc.exe', 'start', this.#name], (code) => {
      if (code === 0) this.#awaitStart(sinceUs);
      // A service that is reported as running may be about to exit. Each retry therefore runs
      // `sc.exe start` again instead of only polling the pipe.
      else if (code === alreadyRunning) this.#awaitStart(sinceUs, () => this.#start(sinceUs));
      else this.#tryTask(['/Run'], code, () => this.#awaitStart(sinceUs));
    });
  }

  /**
   * Polls the server's pipe until it accepts a connection, because `sc.exe start` returns before
   * the server is up.
   */
  #awaitStart(sinceUs: number, retry = () => this.#awaitStart(sinceUs)): void {
    const { clock, network } = this.#platform;
    const name = this.#name;
    network.connect({ path: pipePrefix + name }, idle, (connection) => {
      if (!(connection instanceof Failure)) {
        connection.destroy();
        this.#finish(`${name} is running.`, 0);
      } else if (clock.monotonicUs() - sinceUs < startMs * 1000) clock.after(pollMs, retry);
      else {
        const advice = 'Check its log file or the Event Viewer.';
        this.#finish(`${name} did not start within ${startMs / 1000} seconds. ${advice}`, 1);
      }
    });
  }

  stop(): void {
    const { clock, network } = this.#platform;
    const name = this.#name;
    const handler = { ...idle, closed: () => this.#finish(`${name} is stopped.`, 0) };
    network.connect({ path: pipePrefix + name }, handler, (connection) => {
      if (connection instanceof Failure) {
        this.#finish(`Cannot connect to ${name}: ${connection.message}. Is it running?`, 1);
        return;
      }
      connection.write(Uint8Array.of(1), 0, 1);
      const late = `${name} did not stop within ${stopMs / 1000} seconds. Check its log file.`;
      clock.after(stopMs, () => this.#finish(late, 1));
    });
  }

  /**
   * Tries the action on a scheduled task after `sc.exe` has failed. If the second attempt fails
   * too, reports the failure of `sc.exe`.
   */
  #tryTask(args: readonly string[], scOutcome: Outcome, done: () => void): void {
    this.#runSystem(['schtasks.exe', ...args, '/TN', this.#name], (code) => {
      if (code === 0) done();
      else this.#fail('sc.exe', scOutcome);
    });
  }

  #fail(program: string, outcome: Outcome): void {
    this.#finish(`${program} failed for ${this.#name} (${describe(outcome)}). ${elevationHint}`, 1);
  }

  #runSystem([program, ...args]: readonly string[], ended: (outcome: Outcome) => void): void {
    this.#run([`${this.#locations.system}\\${program}`, ...args], ended);
  }

  #run(command: readonly string[], ended: (outcome: Outcome) => void): void {
    this.#platform.host.runProgram(command, (end) => {
      ended(end instanceof Failure ? end.message : end.code);
    });
  }

  #runAll(commands: readonly (readonly string[])[], done: () => void): void {
    const [first, ...rest] = commands;
    if (first === undefined) done();
    else this.#run(first, () => this.#runAll(rest, done));
  }
}

function describe(outcome: Outcome): string {
  return typeof outcome === 'string' ? outcome : `exit code ${outcome}`;
}

/** The command that starts this program: Node.js and a script, or the standalone executable. */
export function ownCommand({ execPath, scriptPath }: OwnPaths): readonly string[] {
  const name = (path: string): string =>
    asciiLower(path.replace(/^.*[\\/]/, '').replace(/\.exe$/i, ''));
  return name(execPath) === name(scriptPath) ? [execPath] : [execPath, scriptPath];
}

type OwnPaths = Pick<Host, 'execPath' | 'scriptPath'>;

/** Listens for the stop request of `--service-stop` or the service host. */
export function awaitStop(
  platform: Platform,
  log: WarningLog,
  name: string,
  end: () => void,
): void {
  const accepted = (connection: Connection): void => {
    connection.handler = { ...idle, received: end };
  };
  platform.network.listen({ path: pipePrefix + name, backlog: 1 }, accepted, (result) => {
    if (!(result instanceof Failure)) return;
    log.write('warning', `Cannot open the control pipe of service ${name}: ${result.message}`);
  });
}
