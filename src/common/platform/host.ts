/**
 * The interface to the process and its machine. Nothing here is on the hot path. Names, paths and
 * arguments are byte strings, which have one character per byte (`base/byte-text.ts`).
 */
import type { Failure } from './failure.ts';

export interface Host {
  readonly pid: number;
  /** An ID to include in the names of temporary files. It is unique among running servers. */
  readonly fileMark: string;
  /** The executable, the script, and the arguments that follow the script. */
  readonly execPath: string;
  readonly scriptPath: string;
  readonly args: readonly string[];
  readonly hostname: string;
  /** System, release and machine: `Linux 5.15.0 x86_64`. */
  readonly osName: string;
  /** The version of the runtime: `v20.20.2`. */
  readonly runtimeVersion: string;
  /** 32 or 64. */
  readonly archBits: number;
  readonly userId: number;
  readonly systemMemoryBytes: number;
  /** The number of threads that this process can run in parallel. */
  readonly processors: number;

  /** True if standard output is a terminal. */
  readonly isTerminal: boolean;
  /** True if this process was started by `daemonize`. */
  readonly isDaemon: boolean;
  /**
   * What the server shares with an application: the process, or also its thread and heap. Absent if
   * the server owns the process.
   */
  readonly sharing?: 'process' | 'heap';

  environment(name: string): string | undefined;

  /**
   * Returns the collation of a locale (`de_DE.UTF-8`). An empty name selects the environment's
   * locale. Returns 'bytes' if the locale sorts by byte order, as the C locale does. Returns
   * undefined if the locale is unknown.
   */
  collation(locale: string): Collation | 'bytes' | undefined;

  /** Reads all of standard input, one character per byte. It blocks, so use it only at start-up. */
  readInputNow(): string | Failure;

  memory(): HostMemory;
  /**
   * The usage at which the kernel kills or throttles the process: the lowest limit of its cgroups,
   * or else the machine's memory. The value is at most a second old. With `known`, an earlier
   * result is returned however old it is, which avoids reading several files.
   */
  memoryLimitBytes(age?: 'known'): number;
  /**
   * The memory that counts against that limit and that the kernel cannot drop. It includes other
   * processes under the same limit, but no page cache. It follows the growth of this process
   * within 5 ms, and most calls only read the clock. For what is left, see `free-memory.ts`.
   */
  memoryChargedBytes(): number;
  /** How much of this process the kernel can swap out at that limit, instead of killing it. */
  swapFreeBytes(): number;
  /**
   * Runs the garbage collector to return unreferenced memory to the system. The runtime collects
   * automatically only when its own heap grows, and shared buffers do not count as growth. Without
   * this call, shared buffers might never be freed. The call takes a few milliseconds, or longer
   * with a large heap. `trims` also returns the free memory of the C heap where that is possible,
   * and takes about twice as long.
   */
  releaseMemory(trims?: boolean): void;
  /**
   * Like `releaseMemory`, but the collection happens within about a second, and is incremental if
   * the runtime supports that. For a shared heap, it is a hint that the runtime may ignore.
   */
  releaseMemorySoon(): void;
  /**
   * Asks the system to use huge pages for the first `length` bytes of `memory`. The system may
   * ignore the request. Absent if the server runs inside an application.
   */
  readonly adviseHugePages?: (memory: SharedArrayBuffer, length: number) => void;
  /**
   * Returns the whole pages within each range of `memory` to the system, which destroys their
   * contents. Returns false if that fails. Absent if the runtime cannot do it, and in the test kit.
   */
  readonly discardPages?: (
    memory: SharedArrayBuffer,
    ranges: readonly (readonly [start: number, end: number])[],
  ) => boolean;
  /** Returns the free memory of the C heap where that is possible, without a collection. */
  readonly trimCHeap?: () => void;
  cpu(): HostCpu;

  /** Returns the soft limit on open files, or undefined if it is unknown. */
  openFilesMax(): number | undefined;

  /** Returns a kernel setting without its line feed, or undefined if it does not exist. */
  kernelSetting(name: KernelSetting): string | undefined;
  /** Returns the process's OOM killer score adjustment, from -1000 to 1000. */
  oomScoreAdj(): number | undefined;
  setOomScoreAdj(value: number): Failure | undefined;

  currentDirectory(): string;
  changeDirectory(path: string): Failure | undefined;
  setUmask(mask: number): number;

  /** Returns true if a process with this PID is visible. */
  hasProcess(pid: number): boolean;

  /** Sets the process title that `ps` shows, and names the process after its program. */
  setTitle(title: string): void;

  /**
   * Adds a handler, which runs from the event loop each time the signal arrives. The signal's
   * default action is disabled.
   */
  onSignal(name: SignalName, run: () => void): void;
  /**
   * True if the system kills the process a few seconds after SIGHUP regardless of its handlers, as
   * Windows does when the console window is closed.
   */
  readonly endsAfterHangup: boolean;
  /**
   * Sets the handler for failed assertions and other uncaught exceptions. The handler receives a
   * crash report, and the process must then exit.
   */
  onCrash(run: (report: string) => void): void;
  /** Blocks the process for `us` microseconds, for DEBUG SLEEP. In the simulator no time passes. */
  stall(us: number): void;
  /**
   * Starts this program again in the background, without a terminal, with the same arguments and
   * initial directory. `input` becomes its standard input. `done` is called when the daemon has
   * reported that it listens, or has exited.
   */
  daemonize(input: string, done: (failure: Failure | undefined) => void): void;
  /** In a daemon, reports that it listens, or why it is about to exit. */
  reportToLauncher(failure: Failure | undefined): void;
  /**
   * Runs another program, given its path and arguments, with no input or output attached. `ended`
   * is called once, even if the program could not be started.
   */
  runProgram(args: readonly string[], ended: (end: ProgramEnd) => void): RunningProgram;
  /** Stops the process until it receives SIGCONT. */
  suspend(): void;
  /** Exits the process. Returns only in the simulator. */
  exit(code: number): void;
}

/** Compares two Unicode strings and returns a negative number, 0 or a positive number. */
export type Collation = (a: string, b: string) => number;

/** If `signal` is 0, the program exited normally with status `code`. */
export type ProgramEnd = { readonly code: number; readonly signal: number } | Failure;

export interface RunningProgram {
  /** 0 if the program could not be started. */
  readonly pid: number;
  kill(): void;
}

/**
 * Signals within this time of the first are one request. The terminal sends Ctrl-C to all processes
 * of a command, and a parent such as npm then forwards its own copy.
 */
export const keyPressMs = 1000;

/** `SIGBREAK` is Ctrl-Break and occurs only on Windows. */
export type SignalName =
  'SIGTERM' | 'SIGINT' | 'SIGBREAK' | 'SIGHUP' | 'SIGALRM' | 'SIGUSR2' | 'SIGCONT';

export type KernelSetting =
  'overcommit_memory' | 'transparent_hugepage' | 'somaxconn' | 'clocksource';

export interface HostMemory {
  /** The resident set size of the whole process. */
  readonly rssBytes: number;
  /** The JavaScript heap: bytes in use, and the limit. */
  readonly heapUsedBytes: number;
  readonly heapLimitBytes: number;
  /** The resident size of that heap, and the size of its unshared buffers, live or dead. */
  readonly heapResidentBytes?: number | undefined;
  readonly bufferBytes?: number | undefined;
  /** The part of `rssBytes` that maps files, such as the executable. The kernel can drop it. */
  readonly fileBytes?: number;
}

/** CPU time since the process started, in seconds. */
export interface HostCpu {
  readonly userSeconds: number;
  readonly systemSeconds: number;
  /** CPU time of child processes that have exited. */
  readonly childrenUserSeconds: number;
  readonly childrenSystemSeconds: number;
  /** CPU time of the thread that runs commands, excluding garbage collector and worker threads. */
  readonly mainThreadUserSeconds: number;
  readonly mainThreadSystemSeconds: number;
}
