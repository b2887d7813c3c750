/** An application that has the packed release and a framework installed. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { newDirectory, packed, root, run } from '../package/projects.ts';
import { freePort } from '../system/ports.ts';

export type Files = Readonly<Record<string, string>>;

const home = join(root, 'test', 'frameworks');
const tarball = await packed();
const { NODE_TEST_CONTEXT: _, ...inherited } = process.env;
const environment = {
  ...inherited,
  PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
  DO_NOT_TRACK: '1',
  NEXT_TELEMETRY_DISABLED: '1',
  NUXT_TELEMETRY_DISABLED: '1',
  NO_COLOR: '1',
  npm_config_offline: 'true',
  npm_config_update_notifier: 'false',
};
/** The limit only ends a wait that would never end. */
const waitMs = 240_000;
const requestsPerSave = 40;

export class Project {
  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async create(name: string, files: Files): Promise<Project> {
    const project = new Project(newDirectory(name));
    const { directory } = project;
    // Turbopack does not follow symbolic links out of a project, so the files get hard links.
    const copy = 'cp -al "$0" . || { rm -rf node_modules && cp -a "$0" .; }';
    await run(directory, 'sh', '-c', copy, join(home, 'node_modules'));
    const installed = join(directory, 'node_modules', 'starling');
    mkdirSync(installed);
    await run(installed, 'tar', '--strip-components=1', '-xzf', tarball);
    const manifest = JSON.parse(readFileSync(join(home, 'package.json'), 'utf8'));
    const dependencies = { starling: '*' };
    project.write({ 'package.json': JSON.stringify({ ...manifest, dependencies }), ...files });
    return project;
  }

  write(files: Files): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.directory, name)), { recursive: true });
      writeFileSync(join(this.directory, name), text);
    }
  }

  /** Runs a shell command, and returns all of its output. */
  async run(command: string): Promise<string> {
    const options = { cwd: this.directory, env: environment };
    return (await promisify(execFile)('sh', ['-c', `${command} 2>&1`], options).catch(withOutput))
      .stdout;
  }

  /** Runs a shell command that listens on `$PORT`. */
  async serve(t: TestContext, command: string): Promise<WebServer> {
    const server = new WebServer(this.directory, command, await freePort());
    t.after(() => server.stop('SIGKILL'));
    await server.until('GET /up', /^ok/);
    return server;
  }
}

function withOutput({ message, stdout }: Error & { stdout: string }): never {
  throw new Error(message + stdout);
}

export class WebServer {
  output = '';
  readonly #port: number;
  readonly #group: number;
  readonly #closed: Promise<unknown>;
  #isRunning = true;

  constructor(cwd: string, command: string, port: number) {
    const env = { ...environment, PORT: String(port), HOST: '127.0.0.1', HOSTNAME: '127.0.0.1' };
    const child = spawn('sh', ['-c', `${command} 2>&1`], { cwd, env, detached: true });
    this.#port = port;
    this.#group = Number(child.pid);
    child.stdout.on('data', (bytes) => {
      this.output += bytes;
    });
    this.#closed = once(child, 'close').then(() => {
      this.#isRunning = false;
    });
  }

  /** Returns the body of the response to a request such as `GET /`. */
  async send(request: string): Promise<string> {
    const [method, path] = request.split(' ');
    const origin = `http://127.0.0.1:${this.#port}`;
    // SvelteKit refuses a POST that might come from another site's form.
    const headers = { 'content-type': 'application/json' };
    const options = { method, headers, signal: AbortSignal.timeout(waitMs) };
    return (await fetch(origin + path, options)).text();
  }

  /**
   * Repeats a request until the body matches. A server gives no other sign of having reloaded.
   * `save` is called first, and again after every few requests, because Vite's file watcher ignores
   * a change within 50 ms of the previous one.
   */
  async until(request: string, pattern: RegExp, save?: () => void): Promise<void> {
    const endMs = Date.now() + waitMs;
    for (let sent = 0; ; sent++, await sleep(250)) {
      if (sent % requestsPerSave === 0) save?.();
      const body = await this.send(request).catch(String);
      if (pattern.test(body)) return;
      if (this.#isRunning && Date.now() < endMs) continue;
      throw new Error(`${request} lacks ${pattern}: ${body.slice(0, 2000)}\n${this.output}`);
    }
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    if (this.#isRunning) process.kill(-this.#group, signal);
    await this.#closed;
  }
}
