/** Runs small applications that use the shipped `starling/embedded`, each in its own process. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { bundleIfOld, shippedProgram } from '../../../scripts/bundle.ts';
import type { OpenOptions } from '../../../src/api/embedded/index.ts';

/** Inside the repository, the package can import itself by name. */
export const root = join(import.meta.dirname, '../../..');

await bundleIfOld();
const entry: string = 'starling/embedded';
export const { open, ReplyError } = (await import(
  entry
)) as typeof import('../../../src/api/embedded/index.ts');

/** Runs a test with the server on its own thread, and on the application's. */
export function testModes(
  name: string,
  work: (t: TestContext, inline: boolean) => Promise<void>,
): void {
  for (const inline of [false, true]) test(`${name} (inline: ${inline})`, (t) => work(t, inline));
}

/** Opens a database on this thread, runs one command and closes the database. */
export async function runOnce(
  directory: string,
  [command, ...args]: readonly [string, ...string[]],
  options: OpenOptions = {},
): Promise<unknown> {
  const db = await open(directory, { inline: true, ...options });
  try {
    return await db.call(command, ...args);
  } finally {
    await db.close();
  }
}

const preamble = `
  import { once } from 'node:events';
  import { Redis } from 'ioredis';
  import { open } from 'starling/embedded';
  const directory = process.argv[1];
  const connect = (db) => new Redis(db.ioredis).on('error', () => {});
  const stay = () => process.stdin.resume();`;

export class Application {
  readonly child: ChildProcess;
  errors = '';
  readonly #lines: AsyncIterator<string>;
  readonly #closed: Promise<unknown[]>;

  /** `code` is an ES module that can use the names in `preamble`. */
  constructor(t: TestContext, directory: string, code: string, flags: readonly string[] = []) {
    const args = [...flags, '--input-type=module', '-e', `${preamble}\n${code}`, directory];
    const child = spawn(process.execPath, args, { cwd: root });
    this.child = child;
    this.#closed = once(child, 'close');
    this.#lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.errors += text;
    });
    t.after(() => this.kill());
  }

  /** Returns the next line of standard output. */
  async line(): Promise<string> {
    const { done, value } = await this.#lines.next();
    if (done === true) await this.#closed;
    assert(done !== true, `the application exited: ${this.errors}`);
    return value;
  }

  /** Waits for the exit, and returns the exit code or signal followed by the remaining output. */
  async end(): Promise<string[]> {
    const [code, signal] = await this.#closed;
    const rest = [String(signal ?? code)];
    for (let next = await this.#lines.next(); next.done !== true; next = await this.#lines.next()) {
      rest.push(next.value);
    }
    return rest;
  }

  async kill(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.#closed;
  }
}

/** Runs one of the package's programs and returns its output. */
export async function tool(name: string, ...args: readonly string[]): Promise<string> {
  const program = await shippedProgram(name);
  return (await promisify(execFile)(process.execPath, [program, ...args])).stdout;
}
