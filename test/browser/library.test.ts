/** Tests `starling/browser` in Chromium. The functions given to `evaluate` run in the page. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { blocksFor } from '../compat/manual/blocks.ts';
import { openPage, type Page, skip } from '../console/browser.ts';
import { type Files, listen, scriptPage, withLibrary } from './site.ts';
import { smoke, smokeResults } from './smoke.ts';

const root = join(import.meta.dirname, '../..');
const [moduleSample, scriptSample, rdbSample, commandSample] = blocksFor(
  'test/browser/library.test.ts',
  'embedding/browser.md',
);
await bundleIfOld();

async function pageOf(t: TestContext, files: Files = {}): Promise<Page> {
  return openPage(t, await listen(t, withLibrary({ 'index.html': scriptPage, ...files })));
}

test('it works from a script tag, as a module and in a worker', { skip }, async (t) => {
  const worker = `import { open } from './browser.js'; (${smoke})(open).then(postMessage);`;
  const page = await pageOf(t, { 'worker.js': worker });
  assert.deepEqual(await page.evaluate(`(${smoke})(Starling.open)`), smokeResults);
  const inWorker = `new Promise((resolve, reject) => Object.assign(
    new Worker('worker.js', { type: 'module' }),
    { onmessage: ({ data }) => resolve(data), onerror: reject }))`;
  assert.deepEqual(await page.evaluate(inWorker), smokeResults);
  const globals = '[crossOriginIsolated, typeof SharedArrayBuffer, typeof Buffer, typeof process]';
  assert.deepEqual(await page.evaluate(globals), [false, 'undefined', 'undefined', 'undefined']);
});

test("the manual's samples work with Vite and from a script tag", { skip }, async (t) => {
  const project = mkdtempSync(join(tmpdir(), 'starling-vite-'));
  t.after(() => rmSync(project, { recursive: true }));
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(root, join(project, 'node_modules', 'starling'), 'junction');
  const samples = `${moduleSample}${rdbSample}${commandSample}`;
  writeFileSync(join(project, 'main.js'), `${samples}console.log('end');`);
  writeFileSync(join(project, 'index.html'), '<script type="module" src="main.js"></script>');
  const vite = join(root, 'test/console/node_modules/vite/bin/vite.js');
  const args = [vite, 'build', '--assetsDir', '.', '--minify', 'false'];
  await promisify(execFile)(process.execPath, args, { cwd: project });
  const names = readdirSync(join(project, 'dist'));
  const built = names.map((name) => [name, readFileSync(join(project, 'dist', name), 'utf8')]);
  const files = { ...Object.fromEntries(built), 'tag.html': scriptSample, 'empty.html': '' };
  const url = await listen(t, withLibrary(files));
  const page = await openPage(t, `${url}empty.html`);
  const lines: string[] = [];
  page.on('console', (message) => message.type() === 'log' && lines.push(message.text()));
  await Promise.all([page.waitForEvent('console', (it) => it.text() === 'end'), page.goto(url)]);
  const logged = page.waitForEvent('console', (it) => it.type() === 'log');
  await Promise.all([logged, page.goto(`${url}tag.html`)]);
  const shown = [...`${samples}${scriptSample}`.matchAll(/\); \/\/ (.*)/g)].map(([, it]) => it);
  assert.deepEqual(
    lines.filter((line) => line !== 'end'),
    shown,
  );
});

test("the types let a page put the database's bytes into a Blob", async (t) => {
  const project = mkdtempSync(join(tmpdir(), 'starling-types-'));
  t.after(() => rmSync(project, { recursive: true }));
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(root, join(project, 'node_modules', 'starling'), 'junction');
  const source = `import { type Bytes, open } from 'starling/browser';
    const db = await open();
    export const blob = new Blob([await db.dump(), await db.callBuffer<Bytes>('GET', 'a')]);`;
  writeFileSync(join(project, 'main.mts'), source);
  const options = '--noEmit --strict --module nodenext --target es2022 --lib es2022,dom';
  const args = [
    join(root, 'node_modules/typescript/lib/tsc.js'),
    ...options.split(' '),
    'main.mts',
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: project });
  assert.equal(stdout, '');
});

test('transactions, private connections and bytes work as when embedded', { skip }, async (t) => {
  const results = await (await pageOf(t)).evaluate(async () => {
    const db = await Starling.open({ directives: { requirepass: 'pässword' } });
    const [watcher, blocked] = [db.connection(), db.connection()];
    await watcher.call('WATCH', 'a');
    const popped = blocked.call('BLPOP', 'queue', 0);
    const large = Uint8Array.from({ length: 1_000_000 }, (_, i) => i % 251);
    await db.call('SET', 'large', large);
    const read = await db.callBuffer<Uint8Array>('GET', 'large');
    const results = [
      await db.transaction([
        ['INCR', 'a'],
        ['RPUSH', 'queue', 'job'],
      ]),
      await watcher.transaction([['INCR', 'a']]),
      await popped,
      read.length === large.length && read.every((byte, i) => byte === large[i]),
      await db.call('INCR', 'large').catch(String),
    ];
    await db.close();
    return [...results, await watcher.call('PING').catch(String), await db.dump().catch(String)];
  });
  assert.deepEqual(results, [
    [1, 1],
    null,
    ['queue', 'job'],
    true,
    'ReplyError: ERR value is not an integer or out of range',
    ...new Array(2).fill('Error: The database is closed'),
  ]);
});

test('a loop of calls lets timers run, and SHUTDOWN ends one database', { skip }, async (t) => {
  const results = await (await pageOf(t)).evaluate(async () => {
    const [db, other] = [await Starling.open(), await Starling.open()];
    await db.call('SET', 'brief', 1, 'PX', 20);
    // Only the server's timer deletes a key that nobody reads.
    while ((await db.call('DBSIZE')) !== 0);
    await db.call('BGSAVE');
    while ((await db.call<string>('INFO', 'persistence')).includes('bgsave_in_progress:1'));
    const saved = /rdb_last_bgsave_status:(\w+)/.exec(await db.call<string>('INFO'))?.[1];
    await db.call('SHUTDOWN').catch(() => {});
    return [saved, await db.call('PING').catch(String), await other.call('PING')];
  });
  assert.deepEqual(results, ['ok', 'Error: The database was shut down', 'PONG']);
});

test('bad options and damaged files are refused with the cause', { skip }, async (t) => {
  const errors = await (await pageOf(t)).evaluate(async () => {
    const db = await Starling.open();
    await db.call('SET', 'key', 'value');
    const rdb = await db.dump();
    const flipped = rdb.map((byte, i) => (i === rdb.length - 11 ? byte ^ 1 : byte));
    const options = [
      { rdb: rdb.subarray(0, rdb.length - 12) },
      { rdb: flipped.buffer },
      { rdb: new Blob(['This is not an RDB file.']) },
      { rdb: new Uint8Array(0) },
      { rdb: 'dump.rdb' },
      { directives: { appendonly: true } },
      { directives: { maxmemory: 'plenty' } },
      { modules: [{ name: 'broken' }] },
    ];
    return Promise.all(options.map((one) => Starling.open(one as object).then(String, String)));
  });
  const expected = [
    /could not be opened: .*Unexpected EOF/s,
    /could not be opened: .*checksum/s,
    /could not be opened: .*Wrong signature/s,
    /could not be opened: .*Unexpected EOF/s,
    /^TypeError: rdb must be a Uint8Array/,
    /^TypeError: directives: appendonly is not supported in a browser/,
    /could not be opened: .*maxmemory/s,
    /could not be opened: .*module/s,
  ];
  for (const [i, pattern] of expected.entries()) assert.match(errors[i], pattern);
});

test('under a strict Content Security Policy, only Lua fails, and says why', {
  skip,
}, async (t) => {
  const policy = `<meta http-equiv="Content-Security-Policy" content="script-src 'self'">`;
  // Code that the test evaluates is exempt from the policy, so the page has a script of its own.
  const script = `(async () => {
    const db = await Starling.open();
    await db.call('VADD', 'v', 'VALUES', 2, 1, 0, 'east');
    const found = await db.call('VSIM', 'v', 'VALUES', 2, 1, 1);
    console.info(found + ' ' + await db.call('EVAL', 'return 1', 0).catch(String));
  })();`;
  const strict = `${policy}${scriptPage}<script src="main.js"></script>`;
  const page = await pageOf(t, { 'index.html': '', 'strict.html': strict, 'main.js': script });
  // The violations are expected here.
  page.removeAllListeners('console');
  const logged = page.waitForEvent('console', (message) => message.type() === 'info');
  await page.goto(`${page.url()}strict.html`);
  assert.match((await logged).text(), /^east ReplyError: .*Content Security Policy.*unsafe-eval/);
});
