/** Compiles and runs `paced-client.c`. Needs Linux and a C compiler. */
import { execFile, execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { onClientCore, temporaryDirectory } from './server.ts';

const source = join(import.meta.dirname, 'paced-client.c');

export interface Sample {
  /** On the clock of `process.hrtime`. */
  readonly sentMs: number;
  readonly latencyMs: number;
}

export class PacedClient {
  readonly #program: string;
  readonly #requests: string;
  readonly #connections: number;
  readonly #perSecond: number;

  constructor(requests: Uint8Array, connections: number, perSecond: number) {
    const directory = temporaryDirectory();
    process.once('exit', () => rmSync(directory, { recursive: true }));
    this.#program = join(directory, 'paced-client');
    this.#requests = join(directory, 'requests');
    this.#connections = connections;
    this.#perSecond = perSecond;
    writeFileSync(this.#requests, requests);
    execFileSync('cc', ['-O2', '-o', this.#program, source]);
  }

  async run(port: number, seconds: number, isPinned = false): Promise<Sample[]> {
    const length = Math.ceil(seconds * this.#perSecond);
    const numbers = [port, this.#connections, this.#perSecond, length];
    const words = [this.#program, this.#requests, ...numbers.map(String)];
    const [program, ...args] = isPinned ? onClientCore(words) : words;
    const options = { encoding: 'buffer', maxBuffer: 16 * length + 1024 } as const;
    const { stdout } = await promisify(execFile)(program, args, options);
    return Array.from({ length }, (_, i) => ({
      sentMs: stdout.readDoubleLE(16 * i),
      latencyMs: stdout.readDoubleLE(16 * i + 8),
    }));
  }
}
