/**
 * Implements `Mount` with a helper process. A thread would not do: if it is stuck in a system call,
 * Node waits for it at exit. See docs/decisions/backups.md.
 *
 * (1) If no helper can be started, the calls run in this process, one at a time. They then occupy
 *     only one of libuv's threads, but can delay the exit.
 * (2) The helper keeps this process alive only during a call, and never outlives it.
 */
import type { ChildProcess } from 'node:child_process';
import { basename, parse } from 'node:path';
import type { Timer } from '../../../common/platform/clock.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { DiskMount } from '../../../common/platform/disk-mount.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Mount, MountListener } from '../../../common/platform/mount.ts';
import { attempt } from '../failures.ts';
import { mountHelperArguments } from '../job-code.ts';
import { hasThreadsForHelper } from '../limits/low-limits.ts';
import { isStandaloneExecutable } from '../standalone-executable.ts';
import { backgroundTimer, clearTimeout, monotonicMs, setImmediate, setTimeout } from '../timers.ts';
import { type FromHelper, hasHelperOption, helperOption, type ToHelper } from './messages.ts';
import { readNames } from './read-names.ts';

/** A helper that is not kept ends after this long without a call. */
const idleMs = 5000;
/** How long `reset` waits for the helper's exit. A thread that ends earlier leaves a zombie. */
const exitMsMax = 500;
/** Some file systems do not let a killed process exit while they hang. */
const helpersMax = 4;
/** Under a process limit, Node may wait forever for a thread that it could not start. */
const startMsMax = 8000;
const restartMs = 600_000;
/** Without a helper, uploads wait while files are moved. */
const localMovesPerCall = 1000;

const nodeFlags = ['--max-semi-space-size=1', '--v8-pool-size=1'];

const isPlainNode =
  !('Bun' in globalThis || 'Deno' in globalThis) && process.permission === undefined;

interface Call {
  readonly message: ToHelper;
  readonly listener: MountListener<unknown>;
}

export class NodeMount implements Mount {
  readonly #disk: Disk;
  readonly #calls = new Map<number, Call>();
  #lastId = 0;
  #helper: ChildProcess | undefined;
  /** The helpers that have not exited yet. */
  #helpers = 0;
  #isKept = false;
  #idle: Timer | undefined;
  /** See (1). */
  #local: Mount | undefined;
  #localUntilMs = 0;
  #isLocalBusy = false;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  readonly call: Mount['call'] = (name, request, listener) => {
    if (this.#calls.size === 0) this.#start();
    const message = { id: ++this.#lastId, name, request };
    this.#calls.set(message.id, { message, listener: listener as MountListener<unknown> });
    if (this.#helper !== undefined) this.#helper.send(message, () => {});
    else if (this.#helpers < helpersMax) this.#runLocally();
    else this.#failAll('The backup directory is not responding');
    this.#adjust();
  };

  keep(isKept: boolean): void {
    this.#isKept = isKept;
    // Starting a process takes longer once this one has loaded its data.
    if (isKept && this.#calls.size === 0) this.#start();
    this.#adjust();
  }

  reset(done?: () => void): void {
    const helper = this.#helper;
    this.#helper = undefined;
    this.#failAll('The access to the backup directory was interrupted');
    helper?.kill('SIGKILL');
    helper?.unref();
    if (done === undefined) return;
    const end = (): void => {
      clearTimeout(timer);
      helper?.off('exit', end);
      done();
    };
    const timer = setTimeout(end, helper === undefined ? 0 : exitMsMax);
    helper?.once('exit', end);
  }

  #start(): void {
    if (this.#helper !== undefined || this.#helpers === helpersMax) return;
    if (monotonicMs() < this.#localUntilMs) return;
    const helper = spawnHelper();
    if (helper === undefined) {
      this.#localUntilMs = monotonicMs() + restartMs;
      return;
    }
    let isReady = false;
    this.#helper = helper;
    this.#helpers++;
    helper.on('message', (message: FromHelper) => {
      isReady = true;
      this.#received(message);
    });
    // If this thread was busy, the helper's message is read between the timer and the immediate.
    const starting = backgroundTimer(startMsMax, () => {
      setImmediate(() => {
        if (!isReady) helper.kill('SIGKILL');
      });
    });
    helper.once('exit', () => {
      starting.cancel();
      this.#helpers--;
      if (this.#helper !== helper) return;
      this.#helper = undefined;
      if (isReady) {
        this.#failAll('The helper process for the backup directory has exited');
        return;
      }
      this.#localUntilMs = monotonicMs() + restartMs;
      this.#runLocally();
    });
  }

  #received(message: FromHelper): void {
    if (message.says === 'progress') this.#calls.get(message.id)?.listener.progressed();
    else if (message.says === 'done') this.#complete(message.id, message.result);
    else if (message.says === 'failed')
      this.#complete(message.id, new Failure(message.code, message.why));
  }

  #complete(id: number, result: unknown): void {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    call?.listener.done(result);
    this.#adjust();
  }

  #failAll(why: string): void {
    for (const { listener } of this.#calls.values()) {
      setImmediate(() => listener.done(new Failure('ECANCELED', why)));
    }
    this.#calls.clear();
  }

  /** See (2). */
  #adjust(): void {
    this.#idle?.cancel();
    if (this.#helper === undefined) return;
    this.#helper.channel?.unref();
    if (this.#calls.size > 0) this.#helper.ref();
    else {
      this.#helper.unref();
      if (!this.#isKept) this.#idle = backgroundTimer(idleMs, () => this.reset());
    }
  }

  #runLocally(): void {
    const [call] = this.#calls.values();
    if (call === undefined || this.#isLocalBusy || this.#helper !== undefined) return;
    const { id, name, request } = call.message;
    this.#isLocalBusy = true;
    this.#local ??= new DiskMount(this.#disk, {
      statsAtOnce: 1,
      movesPerCall: localMovesPerCall,
      readNames: isPlainNode ? readNames : undefined,
    });
    const progressed = (): void => {
      for (const { listener } of this.#calls.values()) listener.progressed();
    };
    const done = (result: unknown): void => {
      this.#isLocalBusy = false;
      this.#complete(id, result);
      this.#runLocally();
    };
    this.#local.call(name, request, { done, progressed });
  }
}

function spawnHelper(): ChildProcess | undefined {
  const isOwn = hasHelperOption in globalThis;
  // Any other executable, such as an Electron application, would start itself a second time.
  const isNode = /^node(?:js)?[-\d.]*(?:exe)?$/i.test(basename(process.execPath));
  if (!isPlainNode || !(isOwn || (isNode && !isStandaloneExecutable()))) return undefined;
  if (!hasThreadsForHelper()) return undefined;
  const args = isOwn ? [helperOption] : [...nodeFlags, ...mountHelperArguments()];
  const helper = attempt(() =>
    process.getBuiltinModule('node:child_process').spawn(process.execPath, args, {
      cwd: parse(process.execPath).root,
      env: { ...process.env, NODE_OPTIONS: '', UV_THREADPOOL_SIZE: '12' },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      serialization: 'advanced',
      windowsHide: true,
    }),
  );
  if (helper instanceof Failure) return undefined;
  helper.on('error', () => {});
  return helper.pid === undefined ? undefined : helper;
}
