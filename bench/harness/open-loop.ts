/** Runs `bench/open-loop.ts` on the client core. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface, type Interface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { onClientCore } from './server.ts';

const writesPerSecond = 20_000;
const openLoopPath = fileURLToPath(new URL('../open-loop.js', import.meta.url));

/**
 * Controls the process of an open-loop client, which sends SETs at a fixed rate without waiting for
 * replies.
 */
export class OpenLoop {
  readonly #child: ChildProcess;
  readonly #lines: Interface;

  private constructor(child: ChildProcess, lines: Interface) {
    this.#child = child;
    this.#lines = lines;
  }

  static async start(port: number, keys: number): Promise<OpenLoop> {
    const args = [port, writesPerSecond, keys].map(String);
    const words = onClientCore([process.execPath, openLoopPath, ...args]);
    const child = spawn(words[0], words.slice(1), { stdio: ['pipe', 'pipe', 'inherit'] });
    const load = new OpenLoop(child, createInterface({ input: child.stdout }));
    await load.#next();
    return load;
  }

  /** Returns the maximum latency since the previous call. */
  async longestMs(): Promise<number> {
    this.#child.stdin?.write('\n');
    return Number(await this.#next());
  }

  stop(): void {
    this.#child.kill('SIGKILL');
  }

  async #next(): Promise<string> {
    const gone = once(this.#child, 'exit').then(() => {
      throw new Error('the client that writes has ended');
    });
    gone.catch(() => {});
    const [line] = (await Promise.race([once(this.#lines, 'line'), gone])) as [string];
    return line;
  }
}
