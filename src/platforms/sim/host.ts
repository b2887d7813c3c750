/**
 * The simulated `Host`: a process and machine whose properties are fixed, so runs are
 * deterministic.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { type Failure, failure } from '../../common/platform/failure.ts';
import type {
  Collation,
  Host,
  HostCpu,
  HostMemory,
  ProgramEnd,
  RunningProgram,
  SignalName,
} from '../../common/platform/host.ts';
import type { SimProcess } from './machine.ts';

const mebibyte = 1 << 20;

export class SimHost implements Host {
  readonly pid: number;
  readonly fileMark: string;
  readonly execPath = '/usr/bin/node';
  readonly scriptPath = '/srv/starling-server';
  readonly args: readonly string[] = [];
  readonly hostname: string;
  readonly osName = 'Sim 1.0 virtual';
  readonly runtimeVersion = 'v99.0.0';
  readonly archBits = 64;
  readonly processors: number;
  readonly userId = 1000;
  readonly systemMemoryBytes = 4096 * mebibyte;
  /** Tests replace these functions to simulate a container. */
  memoryLimitBytes = (): number => this.systemMemoryBytes;
  memoryChargedBytes = (): number => this.memory().rssBytes;
  swapFreeBytes = (): number => 0;
  readonly isTerminal = false;
  readonly isDaemon = false;
  readonly endsAfterHangup = false;
  /** The code that the program passed to `exit`. */
  exitCode: number | undefined;
  /** How many times the program asked to release unused memory. */
  releases = 0;
  readonly #simProcess: SimProcess;
  readonly #signals = new Map<string, (() => void)[]>();
  #directory = '/';
  #oomScoreAdj = 0;
  #umask = 0o022;
  #programs = 1000;

  constructor(simProcess: SimProcess, pid: number) {
    this.#simProcess = simProcess;
    this.pid = pid;
    this.fileMark = String(pid);
    this.hostname = simProcess.machine.name;
    this.processors = simProcess.machine.world.environment.processors;
  }

  environment(): undefined {
    return undefined;
  }

  /** Every locale except C uses the same case-insensitive order. */
  collation(locale: string): Collation | 'bytes' | undefined {
    if (locale === '' || locale === 'C') return 'bytes';
    if (!/^[a-z]{2}_[A-Z]{2}/.test(locale)) return undefined;
    return (a, b) => {
      const [small, other] = [asciiLower(a), asciiLower(b)];
      if (small === other) return 0;
      return small < other ? -1 : 1;
    };
  }

  readInputNow(): string {
    return '';
  }

  memory(): HostMemory {
    return {
      rssBytes: 64 * mebibyte,
      heapUsedBytes: 16 * mebibyte,
      heapLimitBytes: 1024 * mebibyte,
    };
  }

  releaseMemory(): void {
    this.#simProcess.machine.world.note(this.hostname, 'release memory', 0);
    this.releases++;
  }

  releaseMemorySoon(): void {
    this.releaseMemory();
  }

  /** Reports all elapsed virtual time as CPU time. */
  cpu(): HostCpu {
    const seconds = this.#simProcess.machine.world.nowUs / 1e6;
    return {
      userSeconds: seconds,
      systemSeconds: 0,
      childrenUserSeconds: 0,
      childrenSystemSeconds: 0,
      mainThreadUserSeconds: seconds,
      mainThreadSystemSeconds: 0,
    };
  }

  openFilesMax(): number {
    return 65_536;
  }

  kernelSetting(): undefined {
    return undefined;
  }

  oomScoreAdj(): number {
    return this.#oomScoreAdj;
  }

  setOomScoreAdj(value: number): undefined {
    this.#oomScoreAdj = value;
  }

  currentDirectory(): string {
    return this.#directory;
  }

  changeDirectory(path: string): Failure | undefined {
    const { disk } = this.#simProcess.machine;
    const next = disk.resolve(this.#directory, path);
    const kind = disk.kindOf(next);
    if (kind !== 'directory') return failure(kind === undefined ? 'ENOENT' : 'ENOTDIR');
    this.#directory = next;
    return undefined;
  }

  setUmask(mask: number): number {
    const before = this.#umask;
    this.#umask = mask;
    return before;
  }

  setTitle(): void {}

  hasProcess(pid: number): boolean {
    return pid === this.pid;
  }

  onSignal(name: SignalName, run: () => void): void {
    this.#signals.set(name, [...(this.#signals.get(name) ?? []), run]);
  }

  /**
   * Delivers a signal. If the signal has no handler, the program exits, as a real process would.
   */
  deliver(name: string): void {
    if (this.#simProcess.isOver) return;
    const runs = this.#signals.get(name);
    if (runs === undefined) this.exit(128);
    else for (const run of runs) run();
  }

  /** Does nothing: a failed assertion must propagate and end the simulation. */
  onCrash(): void {}

  stall(us: number): void {
    this.#simProcess.machine.world.note(this.hostname, 'stall', us);
  }

  /** Succeeds immediately, since daemonizing makes no difference in the simulator. */
  daemonize(_input: string, done: (failure: undefined) => void): void {
    done(undefined);
  }

  reportToLauncher(): void {}

  /** Simulates a child process. Nothing is executed; it exits with code 0 after one second. */
  runProgram(args: readonly string[], ended: (end: ProgramEnd) => void): RunningProgram {
    const { machine } = this.#simProcess;
    machine.world.note(machine.name, `runs ${args.join(' ')}`, args.length);
    let signal = 0;
    this.#simProcess.after(1_000_000, () => ended({ code: 0, signal }));
    return {
      pid: ++this.#programs,
      kill: () => {
        signal = 9;
      },
    };
  }

  suspend(): void {}

  exit(code: number): void {
    if (this.#simProcess.isOver) return;
    this.exitCode = code;
    this.#simProcess.machine.world.note(this.hostname, 'exit', code);
    this.#simProcess.end();
  }
}
