/** Implements `Host`, the interface to the process and the machine, with Node's APIs and /proc. */
import { readFileSync, writeFileSync } from 'node:fs';
import {
  arch,
  availableParallelism,
  constants,
  hostname,
  machine,
  release,
  totalmem,
  type,
} from 'node:os';
import { argumentBytes, byteText, unicodeText } from '../../common/base/byte-text.ts';
import { type MemoryProbe, systemMemory } from '../../common/base/system-memory.ts';
import { Failure } from '../../common/platform/failure.ts';
import type {
  Host,
  HostCpu,
  HostMemory,
  KernelSetting,
  ProgramEnd,
  RunningProgram,
} from '../../common/platform/host.ts';
import { setAddressSpaceLimit } from '../../storage/memory/kernel-memory.ts';
import { collation } from './collation.ts';
import { trimCHeap } from './direct/system.ts';
import { attempt, attemptVoid, failureOf } from './failures.ts';
import { collectGarbage, suggestCollection } from './garbage-collector.ts';
import { forgetHeapStatistics, heapLimitBytes, heapStatistics } from './heap-statistics.ts';
import { currentTextOf, textOf } from './limits/kernel-text.ts';
import { MemoryGauge } from './limits/memory-gauge.ts';
import { quota } from './limits/quota.ts';
import { releaseLocks } from './locks/locks.ts';
import { daemonizer, reportToLauncher, takeDaemonMark } from './process/daemon.ts';
import { nameProcess } from './process/process-name.ts';
import { isStandaloneExecutable } from './standalone-executable.ts';
import { monotonicMs, setImmediate, setTimeout } from './timers.ts';
import {
  currentDirectory,
  onWindows,
  processDirectory,
  type WorkingDirectory,
} from './working-directory.ts';

const settingPaths: Record<KernelSetting, string> = {
  overcommit_memory: '/proc/sys/vm/overcommit_memory',
  transparent_hugepage: '/sys/kernel/mm/transparent_hugepage/enabled',
  somaxconn: '/proc/sys/net/core/somaxconn',
  clocksource: '/sys/devices/system/clocksource/clocksource0/current_clocksource',
};

/** USER_HZ. On every machine, the kernel reports CPU time in hundredths of a second. */
const ticksPerSecond = 100;

const recentMs = 100;
/** How long resource limits are cached. They can change at run time, but rarely do. */
const limitsMs = 10_000;

export function nodeHost(directory: WorkingDirectory = processDirectory): Host {
  setAddressSpaceLimit(addressSpaceBytesMax);
  systemMemory.use(memoryProbe);
  return {
    ...identity(),
    environment,
    collation,
    readInputNow: () => attempt(() => readFileSync(0, 'latin1')),
    memory,
    memoryLimitBytes: gauge().limitBytes,
    memoryChargedBytes: gauge().usedBytes,
    swapFreeBytes: gauge().swapBytes,
    releaseMemory,
    releaseMemorySoon,
    cpu,
    openFilesMax,
    kernelSetting,
    oomScoreAdj,
    setOomScoreAdj: (value) =>
      attemptVoid(() => writeFileSync('/proc/self/oom_score_adj', String(value))),
    currentDirectory: () => directory.path,
    changeDirectory: (path) => directory.change(path),
    setUmask: (mask) => process.umask(mask),
    setTitle,
    hasProcess: (pid) => attemptVoid(() => process.kill(pid, 0))?.code !== 'ESRCH',
    onSignal: (name, run) => {
      process.on(name, () => run());
    },
    onCrash: (run) => {
      process.on('uncaughtException', (error) => run(error.stack ?? String(error)));
    },
    stall: (us) => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, us / 1000);
    },
    runProgram,
    daemonize: daemonizer(currentDirectory()),
    reportToLauncher,
    suspend: () => process.kill(process.pid, 'SIGSTOP'),
    exit: (code) => {
      releaseLocks();
      process.exit(code);
    },
  };
}

function setTitle(title: string): void {
  process.title = unicodeText(title);
  nameProcess();
}

/**
 * Facts about the process and the machine. They are cached, because they never change and a test
 * may start hundreds of servers in one process.
 */
const identity = once(() => {
  return {
    pid: process.pid,
    fileMark: String(process.pid),
    execPath: byteText(process.execPath),
    scriptPath: byteText(process.argv[1] ?? ''),
    args: programArguments(),
    hostname: byteText(hostname()),
    osName: `${type()} ${release()} ${machine()}`,
    runtimeVersion: process.version,
    archBits: /64|s390x/.test(arch()) ? 64 : 32,
    userId: process.getuid?.() ?? 0,
    systemMemoryBytes: totalmem(),
    processors: Math.min(availableParallelism(), quota(textOf)),
    isTerminal: process.stdout.isTTY === true,
    isDaemon: takeDaemonMark(),
    endsAfterHangup: onWindows,
  };
});

const gauge = once(
  () =>
    new MemoryGauge({
      textOf: process.platform === 'linux' ? currentTextOf : () => undefined,
      nowMs: monotonicMs,
      physicalBytes: () => totalmem(),
      residentBytes: () => process.memoryUsage.rss(),
    }),
);

function once<T extends object>(read: () => T): () => T {
  let known: T | undefined;
  return () => {
    known ??= read();
    return known;
  };
}

const kernelSettings = new Map<KernelSetting, string | undefined>();

/** Cached, because the settings are only used for start-up warnings. */
function kernelSetting(name: KernelSetting): string | undefined {
  if (!kernelSettings.has(name)) {
    kernelSettings.set(name, textOf(settingPaths[name])?.trimEnd());
  }
  return kernelSettings.get(name);
}

/** Returns the program's arguments as byte strings. */
export function programArguments(): string[] {
  return argumentBytes(process.argv.slice(2), () => textOf('/proc/self/cmdline') ?? '');
}

function environment(name: string): string | undefined {
  const value = process.env[name];
  return value === undefined ? undefined : byteText(value);
}

/** Windows ignores shebang lines, so a script is run through Node explicitly. */
function runnable(words: readonly string[]): readonly string[] {
  const isScript = onWindows && !isStandaloneExecutable() && /\.[cm]?js$/i.test(words[0]);
  return isScript ? [byteText(process.execPath), ...words] : words;
}

function runProgram(words: readonly string[], ended: (end: ProgramEnd) => void): RunningProgram {
  const [path, ...args] = runnable(words);
  // `spawn` throws some errors instead of emitting them. For example, it refuses to run a Windows
  // batch file, because the arguments could inject commands.
  const child = attempt(() =>
    process.getBuiltinModule('node:child_process').spawn(unicodeText(path), args.map(unicodeText), {
      stdio: 'ignore',
    }),
  );
  if (child instanceof Failure) {
    setImmediate(() => ended(child));
    return { pid: 0, kill: () => {} };
  }
  child.once('error', (error) => ended(failureOf(error)));
  child.once('exit', (code, name) => {
    ended({ code: code ?? 0, signal: name === null ? 0 : constants.signals[name] });
  });
  return { pid: child.pid ?? 0, kill: () => child.kill('SIGKILL') };
}

function releaseMemory(trims = false): void {
  collectGarbage();
  if (trims) {
    // V8 frees dead buffers on another thread. A second collection waits for that.
    collectGarbage();
    trimCHeap();
  }
  forgetHeapStatistics();
}

const steppedMs = 1000;
let isStepping = false;

/** Falls back to a full collection if the runtime ignores two suggestions. */
function releaseMemorySoon(isRetry = false): void {
  if (systemMemory.isLimited) memoryProbe.collect(false);
  if (isStepping || systemMemory.isLimited) return;
  isStepping = true;
  const mark = new WeakRef({});
  suggestCollection();
  const timer = setTimeout(() => {
    isStepping = false;
    if (mark.deref() === undefined) return;
    // `mark` survives a collection that had begun already. After that, assume that none happens.
    if (isRetry) releaseMemory();
    else releaseMemorySoon(true);
  }, steppedMs);
  timer.unref();
}

/**
 * Caches the result of `read`, by default for 100 ms, which is also redis-server's sampling
 * interval. Sentinels and monitoring tools call INFO often, and reading /proc on every call would
 * double the time that INFO takes.
 */
function recent<T>(read: () => T, forMs = recentMs): () => T {
  let known = { atMs: Number.NEGATIVE_INFINITY, value: undefined as T };
  return () => {
    const nowMs = monotonicMs();
    if (nowMs - known.atMs >= forMs) known = { atMs: nowMs, value: read() };
    return known.value;
  };
}

const residentBytes = recent(() => {
  try {
    return process.memoryUsage.rss();
  } catch {
    // Without /proc or a free file descriptor, Linux reports only the peak.
    return process.resourceUsage().maxRSS * 1024;
  }
});
const fileBytes = recent(
  () => 1024 * Number(/^RssFile:\s+(\d+)/m.exec(textOf('/proc/self/status') ?? '')?.[1] ?? 0),
);
const processTimes = recent(() => timesOf('/proc/self/stat'));
const mainThreadTimes = recent(() => timesOf(`/proc/self/task/${process.pid}/stat`));

const heapBytesMax = heapLimitBytes();

/** A class, because V8 takes a slow path to create an object literal that has getters. */
class ProcessMemory implements HostMemory {
  readonly #heap = heapStatistics();
  readonly heapResidentBytes = this.#heap.total_physical_size;
  readonly bufferBytes = this.#heap.external_memory;
  readonly heapUsedBytes = this.#heap.used_heap_size;
  readonly heapLimitBytes = heapBytesMax;

  /** A getter, because it reads /proc and few callers need it. */
  get rssBytes(): number {
    return residentBytes();
  }

  get fileBytes(): number {
    return fileBytes();
  }
}

function memory(): HostMemory {
  return new ProcessMemory();
}

/** Returns fields 14 to 17 of a stat file in seconds: utime, stime, cutime and cstime. */
function timesOf(path: string): readonly number[] {
  const text = textOf(path) ?? '';
  // The second field is the program's name in parentheses and may contain any character.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return fields.slice(11, 15).map((ticks) => Number(ticks) / ticksPerSecond);
}

function cpu(): HostCpu {
  const { userCPUTime, systemCPUTime } = process.resourceUsage();
  const [, , childrenUserSeconds = 0, childrenSystemSeconds = 0] = processTimes();
  const userSeconds = userCPUTime / 1e6;
  const systemSeconds = systemCPUTime / 1e6;
  const [mainThreadUserSeconds = userSeconds, mainThreadSystemSeconds = systemSeconds] =
    mainThreadTimes();
  return {
    userSeconds,
    systemSeconds,
    childrenUserSeconds,
    childrenSystemSeconds,
    mainThreadUserSeconds,
    mainThreadSystemSeconds,
  };
}

const openFilesMax = recent(() => {
  const found = /^Max open files\s+(\d+)/m.exec(textOf('/proc/self/limits') ?? '');
  return found === null ? undefined : Number(found[1]);
}, limitsMs);

/** Returns the address space limit (`ulimit -v`), or infinity. Only Linux reports the limit. */
function addressSpaceBytesMax(): number {
  const found = /^Max address space\s+(\d+)/m.exec(textOf('/proc/self/limits') ?? '');
  return found === null ? Number.POSITIVE_INFINITY : Number(found[1]);
}

/** The limits on the process's memory, in bytes: `ulimit -v`, `ulimit -d` and strict overcommit. */
const memoryLimits = recent(() => {
  const data = /^Max data size\s+(\d+)/m.exec(textOf('/proc/self/limits') ?? '');
  return {
    VmSize: addressSpaceBytesMax(),
    VmData: data === null ? Number.POSITIVE_INFINITY : Number(data[1]),
    isStrict: textOf('/proc/sys/vm/overcommit_memory')?.trim() === '2',
  };
}, limitsMs);

export const memoryProbe: MemoryProbe = {
  freeBytes() {
    const limits = memoryLimits();
    const bytesOf = (path: string, name: string): number =>
      1024 * Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(textOf(path) ?? '')?.[1]);
    const free = (['VmSize', 'VmData'] as const)
      .filter((name) => Number.isFinite(limits[name]))
      .map((name) => limits[name] - bytesOf('/proc/self/status', name));
    if (limits.isStrict) {
      free.push(bytesOf('/proc/meminfo', 'CommitLimit') - bytesOf('/proc/meminfo', 'Committed_AS'));
    }
    return Math.min(...free.filter((bytes) => !Number.isNaN(bytes)));
  },
  collect: (isUrgent) => (isUrgent ? freeBuffers() : freeBuffersRarely()),
  hasManyBuffers() {
    return (memory().bufferBytes ?? 0) > heapBytesMax;
  },
};

/** The second collection waits until the buffers that the first one found have been freed. */
function freeBuffers(): void {
  releaseMemory();
  releaseMemory();
}

const freeBuffersRarely = recent(freeBuffers, 1000);

function oomScoreAdj(): number | undefined {
  const text = textOf('/proc/self/oom_score_adj');
  return text === undefined ? undefined : Number(text);
}
