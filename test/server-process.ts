/**
 * A server that runs as a child process: its output, its exit, and the wait until it is ready.
 * The harnesses of the tests and the benchmarks add their own directives and clients to this.
 *
 * (1) Every wait has a limit, and fails with the server's output if the server exits first.
 * (2) No server outlives this process, unless a signal ends this process without an exit event.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

export interface ProcessOptions {
  /** The working directory. */
  readonly directory: string;
  /** If true, the directory is removed when the server is stopped. */
  readonly ownsDirectory?: boolean;
  /** Additional environment variables. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** The standard input. */
  readonly input?: string | undefined;
  /** If true, the output is discarded, so the server never waits for this process to read it. */
  readonly ignoresOutput?: boolean;
}

export interface End {
  readonly code: number | null;
  readonly signal: string | null;
}

/** The limit only ends a wait that would never end. */
export const waitMs = 90_000;
/** The limit of `ready`, which counts only its pauses, so a stalled machine does not use it up. */
const startPausesMsMax = 200_000;

/** One function for each server that is still running or still has its own directory. */
const cleanUps = new Set<() => void>();
process.once('exit', () => {
  for (const cleanUp of cleanUps) cleanUp();
});

export class ServerProcess {
  readonly child: ChildProcess;
  /** It is 0 if the program could not be started. */
  readonly pid: number;
  readonly directory: string;
  readonly #ownsDirectory: boolean;
  readonly #waiting = new Set<() => void>();
  #end: End | undefined;
  #output = '';
  #complaints = '';

  constructor([program, ...args]: readonly string[], options: ProcessOptions) {
    this.directory = options.directory;
    this.#ownsDirectory = options.ownsDirectory === true;
    this.child = spawn(program, args, {
      cwd: options.directory,
      env: { ...process.env, ...options.environment },
      stdio: options.ignoresOutput ? 'ignore' : 'pipe',
    });
    this.pid = this.child.pid ?? 0;
    cleanUps.add(this.#cleanUp);
    this.child.stdin?.end(options.input);
    this.child.stdout?.on('data', (bytes) => {
      this.#output += String(bytes);
      for (const look of [...this.#waiting]) look();
    });
    this.child.stderr?.on('data', (bytes) => {
      this.#complaints += String(bytes);
    });
    this.child.on('error', ({ message }) => {
      this.#complaints += message;
    });
    this.child.on('close', (code, signal) => {
      this.#end = { code, signal };
      if (!this.#ownsDirectory) cleanUps.delete(this.#cleanUp);
      for (const look of [...this.#waiting]) look();
    });
  }

  /** Its standard output so far. */
  get output(): string {
    return this.#output;
  }

  /** Its standard error so far. */
  get complaints(): string {
    return this.#complaints;
  }

  /** Its standard output, followed by its standard error. */
  get log(): string {
    return this.#output + this.#complaints;
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** Returns the number of occurrences of `text` in the output. */
  count(text: string): number {
    return this.#output.split(text).length - 1;
  }

  /** Waits until `text` has occurred `times` times in the output. */
  line(text: string, times = 1): Promise<void> {
    return this.#within(`the line "${text}"`, () => this.count(text) >= times);
  }

  /**
   * Calls `probe` until it succeeds, and returns its result. Stops a server that never gets there.
   */
  async ready<T>(probe: () => Promise<T>, pauseMs = 20): Promise<T> {
    for (let pausedMs = 0; ; pausedMs += pauseMs) {
      try {
        return await probe();
      } catch (cause) {
        if (!this.isRunning || pausedMs > startPausesMsMax) {
          await this.stop();
          const command = this.child.spawnargs.join(' ');
          throw new Error(`${command} does not start:\n${this.log}`, { cause });
        }
      }
      await sleep(pauseMs);
    }
  }

  signal(name: NodeJS.Signals): void {
    this.child.kill(name);
  }

  /** Waits until the process has exited and its output is complete. */
  async end(): Promise<End> {
    await this.#within('its end', () => this.#end !== undefined);
    return this.#end as End;
  }

  /** Kills the server, and removes its directory if it owns it. */
  async stop(): Promise<void> {
    this.signal('SIGKILL');
    await this.end();
    this.#cleanUp();
  }

  readonly #cleanUp = (): void => {
    cleanUps.delete(this.#cleanUp);
    this.child.kill('SIGKILL');
    if (this.#ownsDirectory)
      rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
  };

  #within(what: string, isDone: () => boolean): Promise<void> {
    return new Promise((done, failed) => {
      const timer = setTimeout(() => {
        this.#waiting.delete(look);
        failed(new Error(`no ${what} within ${waitMs} ms; output:\n${this.log}`));
      }, waitMs);
      const look = (): void => {
        const isThere = isDone();
        if (!isThere && this.#end === undefined) return;
        clearTimeout(timer);
        this.#waiting.delete(look);
        if (isThere) done();
        else failed(new Error(`no ${what} before the end; output:\n${this.log}`));
      };
      this.#waiting.add(look);
      look();
    });
  }
}
