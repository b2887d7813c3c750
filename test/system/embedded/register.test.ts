/** Tests `starling/register` with applications that know nothing of Starling. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { blocksFor } from '../../compat/manual/blocks.ts';
import { scratchDirectory } from '../program.ts';
import { root, runOnce, testModes } from './application.ts';

const [session] = blocksFor('test/system/embedded/register.test.ts', 'embedding/README.md');
const flag = session.split(' ').slice(2, 4);
const url = 'redis://starling.invalid:6379';
const ownVariable = /^(?:REDIS_|NODE_TEST_CONTEXT|FORCE_COLOR)/;

/** Is preloaded before the flag. A lookup that the flag has missed must not leave the machine. */
const noLookups = `const dns = require('node:dns');
  for (const module of [dns, dns.promises]) {
    const { lookup } = module;
    module.lookup = (name, ...others) => {
      if (!name.startsWith('127.')) throw new Error('lookup of ' + name);
      return lookup(name, ...others);
    };
  }`;

/** Uses no library, so that it starts quickly. */
const counter = `const { REDIS_HOST, REDIS_PORT } = process.env;
  const count = async () => {
    const socket = require('node:net').connect(REDIS_PORT, REDIS_HOST).end('INCR n\\r\\n');
    return Number((await socket.toArray()).join('').slice(1));
  };`;

type Variables = Readonly<Record<string, string>>;

class Project {
  readonly directory: string;
  readonly #t: TestContext;

  constructor(t: TestContext, files: Variables) {
    this.#t = t;
    this.directory = scratchDirectory(t);
    const modules = join(this.directory, 'node_modules');
    fs.mkdirSync(modules);
    fs.symlinkSync(root, join(modules, 'starling'), 'junction');
    for (const name of ['bullmq', 'ioredis', 'redis']) {
      fs.symlinkSync(join(root, 'node_modules', name), join(modules, name), 'junction');
    }
    for (const [name, text] of Object.entries({ ...files, 'guard.cjs': noLookups }))
      this.write(name, text);
  }

  write(name: string, text: string): void {
    fs.writeFileSync(join(this.directory, name), text);
  }

  start(args: readonly string[], variables: Variables = {}) {
    const others = Object.entries(process.env).filter(([name]) => !ownVariable.test(name));
    const guard = `--require ${JSON.stringify(join(this.directory, 'guard.cjs'))}`;
    const NODE_OPTIONS = `${guard} ${variables.NODE_OPTIONS ?? ''}`;
    const env = { ...Object.fromEntries(others), ...variables, NODE_OPTIONS };
    const child = spawn(process.execPath, args, { cwd: this.directory, env });
    const closed = once(child, 'close');
    // SIGTERM also ends the child of `--watch`.
    this.#t.after(() => child.kill() && closed);
    const errors = child.stderr.toArray().then((parts) => parts.join(''));
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    const line = async (): Promise<string> =>
      (await lines.next()).value ?? assert.fail(await errors);
    const end = async () => ({
      lines: await Array.fromAsync(lines),
      errors: await errors,
      code: (await closed)[0],
    });
    return { child, line, end };
  }

  /** Returns the output of a process that exits by itself, and has no errors. */
  async run(args: readonly string[], variables?: Variables): Promise<string[]> {
    const { code, errors, lines } = await this.start(args, variables).end();
    assert.deepEqual([code, errors], [0, '']);
    return lines;
  }
}

testModes('ioredis, node-redis and BullMQ run with only the flag, and exit', async (t, inline) => {
  const project = new Project(t, {
    'app.cjs': `const { Queue, Worker } = require('bullmq');
      const { REDIS_HOST: host, REDIS_PORT: port, REDIS_URL: url } = process.env;
      (async () => {
        const redis = new (require('ioredis'))(url);
        const client = await require('redis').createClient({ url }).connect();
        console.log(url, await redis.incr('n'), await client.incr('n'));
        console.log(/ fd=-1 /.test(await redis.client('INFO')));
        const connection = { host, port: Number(port) };
        const queue = new Queue('q', { connection });
        const worker = new Worker('q', async (job) => job.data, { connection });
        const done = require('node:events').once(worker, 'completed');
        await queue.add('job', 'hello');
        console.log((await done)[1]);
        await Promise.all([queue.close(), worker.close(), client.close()]);
        redis.stream.unref();
        process.on('exit', () => redis.incr('n'));
      })();`,
  });
  const lines = await project.run([...flag, 'app.cjs'], {
    STARLING_OPTIONS: `{"inline":${inline}}`,
  });
  assert.deepEqual(lines, [`${url} 1 2`, String(inline), 'hello']);
  assert.equal(await runOnce(join(project.directory, 'starling-data'), ['GET', 'n']), '3');
});

test('children and threads find the database, which their parent has not opened', async (t) => {
  const project = new Project(t, {
    'count.cjs': `${counter} count().then(console.log);`,
    'parent.mjs': `import { execFileSync, fork } from 'node:child_process';
      import { once } from 'node:events';
      import { existsSync } from 'node:fs';
      import { Worker } from 'node:worker_threads';
      const [file, cwd] = [import.meta.dirname + '/count.cjs', process.argv[2]];
      console.log(existsSync('data'));
      execFileSync(process.execPath, [file], { cwd, stdio: 'inherit' });
      await once(fork(file, { cwd }), 'exit');
      await once(new Worker(file), 'exit');
      await once(new Worker(file, { execArgv: [] }), 'exit');`,
  });
  const variables = { STARLING_DIR: 'data', STARLING_OPTIONS: '{"inline":true}' };
  const elsewhere = scratchDirectory(t);
  const first = await project.run([...flag, 'parent.mjs', elsewhere], variables);
  assert.deepEqual(first, ['false', '1', '2', '3', '4']);
  const options = { ...variables, NODE_OPTIONS: flag.join('=') };
  assert.deepEqual(await project.run(['parent.mjs', elsewhere], options), [
    'true',
    '5',
    '6',
    '7',
    '8',
  ]);
  assert.deepEqual(fs.readdirSync(elsewhere), []);
});

test('children get the flag once, as the option that it was, in any spelling', async (t) => {
  const project = new Project(t, {
    'nest.cjs': `const { NODE_OPTIONS } = process.env;
      console.log(NODE_OPTIONS.match(/--(?:import|require)/g).join());
      // Next.js rewrites the options like this.
      process.env.NODE_OPTIONS = NODE_OPTIONS.replace(/--require[ =]"([^" ]*)"/g, '--require=$1');
      if (process.send === undefined) require('node:child_process').fork(__filename);`,
  });
  for (const option of ['--import', '--require']) {
    const once = Array(2).fill(`--require,${option}`);
    assert.deepEqual(await project.run([option, flag[1], 'nest.cjs']), once);
    const NODE_OPTIONS = `${option} ${flag[1]}`;
    assert.deepEqual(await project.run(['nest.cjs'], { NODE_OPTIONS }), once);
  }
});

test("a deployment's own server replaces the database, also below a package manager", async (t) => {
  const project = new Project(t, {
    'show.cjs': `const { REDIS_HOST, REDIS_PASSWORD, REDIS_PORT, REDIS_URL } = process.env;
      console.log([REDIS_URL, REDIS_HOST, REDIS_PORT, REDIS_PASSWORD].join());`,
    'manager.cjs': `const run = (args, variables) => require('node:child_process').execFileSync(
        process.execPath, args, { env: { ...process.env, ...variables }, stdio: 'inherit' });
      run(['show.cjs']);
      run(['show.cjs'], { REDIS_URL: 'redis://own' });
      run(['--env-file=.env', 'show.cjs']);`,
    '.env': 'REDIS_HOST=own\nREDIS_PORT=1',
  });
  const show = (variables: Variables) => project.run([...flag, 'show.cjs'], variables);
  assert.deepEqual(await show({ REDIS_URL: 'redis://own' }), ['redis://own,,,']);
  const password = { REDIS_URL: '', STARLING_OPTIONS: '{"directives":{"requirepass":"a b"}}' };
  assert.deepEqual(await show(password), [
    'redis://:a%20b@starling.invalid:6379,starling.invalid,6379,a b',
  ]);
  const lines = await project.run(['manager.cjs'], { NODE_OPTIONS: flag.join(' ') });
  assert.deepEqual(lines, [`${url},starling.invalid,6379,`, 'redis://own,,,', ',own,1,']);
  assert(!fs.existsSync(join(project.directory, 'starling-data')));
});

test('a mistake in the options is reported, and the next connection tries again', async (t) => {
  const project = new Project(t, {
    'app.cjs': `${counter}
      count().catch((error) => console.log(error.message)).then(() => {
        process.env.STARLING_OPTIONS = process.env.STARLING_DIR = '';
        return count();
      }).then(console.log);`,
  });
  const start = (STARLING_OPTIONS: string) =>
    project.start([...flag, 'app.cjs'], { STARLING_OPTIONS }).end();
  const { errors, lines } = await start('{"backupto":"x"}');
  assert.match(lines.join(), /STARLING_OPTIONS: open has no option 'backupto'.*,1$/);
  assert.match(errors, /StarlingWarning: starling\/register cannot open/);
  const server = await project.start([...flag, 'app.cjs'], { STARLING_DIR: 'redis://own' }).end();
  assert.match(server.lines[0], /a server's URL belongs in REDIS_URL/);
  const invalid = await start('requirepass=secret');
  assert.match(invalid.errors, /STARLING_OPTIONS must be a JSON object/);
  assert(invalid.code === 1 && !invalid.errors.includes('secret'));
});

testModes("a client without an error listener outlives the owner's SIGTERM", async (t, inline) => {
  if (process.platform === 'win32') return t.skip('there are no signals');
  const project = new Project(t, {
    'old.cjs': `${counter} count().then(console.log); process.stdin.resume();`,
    'new.cjs': `(async () => {
        const url = process.env.REDIS_URL;
        const client = await require('redis').createClient({ url }).connect();
        const subscriber = await client.duplicate().connect();
        await subscriber.subscribe('news', (message) => console.log(message));
        console.log(await client.incr('n'));
        await process.stdin.toArray();
        await client.publish('news', String(await client.incr('n')));
        await subscriber.ping();
        await Promise.all([client.close(), subscriber.close()]);
      })();`,
  });
  const variables = { STARLING_OPTIONS: `{"inline":${inline}}` };
  const old = project.start([...flag, 'old.cjs'], variables);
  assert.equal(await old.line(), '1');
  const next = project.start([...flag, 'new.cjs'], variables);
  assert.equal(await next.line(), '2');
  old.child.kill('SIGTERM');
  await old.end();
  next.child.stdin.end();
  assert.deepEqual(await next.end(), { lines: ['3'], errors: '', code: 0 });
});

test('the data survives the restarts of --watch, and its writes cause none', async (t) => {
  const program = (label: string): string =>
    `${counter} count().then((n) => console.log('${label}', n)); setInterval(() => {}, 1e6);`;
  const project = new Project(t, { 'app.cjs': program('first') });
  const watcher = project.start([...flag, '--watch', '--watch-preserve-output', 'app.cjs']);
  assert.equal(await watcher.line(), 'first 1');
  project.write('app.cjs', program('second'));
  let line = await watcher.line();
  while (!/^(?:first|second)/.test(line)) line = await watcher.line();
  assert.equal(line, 'second 2');
});
