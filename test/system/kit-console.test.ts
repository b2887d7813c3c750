/** Tests `console: true`, which provides a login link to the console of in-process servers. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { build } from 'esbuild';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { scratchDirectory } from './program.ts';

await bundleIfOld();

/** Returns a program's output up to a match of `last`. The program is killed after the test. */
function outputOf(t: TestContext, last: RegExp, ...args: readonly string[]): Promise<string> {
  const child = spawn(process.execPath, args);
  t.after(() => child.kill());
  return new Promise((done, failed) => {
    let output = '';
    child.stdout.on('data', (bytes) => {
      output += String(bytes);
      if (output.endsWith('\n') && last.test(output)) done(output);
    });
    child.stderr.on('data', (bytes) => failed(new Error(String(bytes))));
  });
}

/** Logs in with the link and returns the session cookie. */
async function follow(link: URL): Promise<string> {
  const token = link.hash.slice('#token='.length);
  const answer = await fetch(new URL('/api/login', link), {
    method: 'POST',
    headers: { 'content-type': 'application/json', connection: 'close' },
    body: JSON.stringify({ token }),
  });
  assert.equal(answer.status, 200);
  return String(answer.headers.get('set-cookie')).split(';')[0];
}

async function ask(link: URL, cookie: string, path: string): Promise<Record<string, unknown>> {
  const answer = await fetch(new URL(path, link), { headers: { cookie, connection: 'close' } });
  return (await answer.json()) as Record<string, unknown>;
}

const starts = {
  server: [
    'startServer({ console: true, directives: { requirepass: "x" } }).then((one) => one.reset())',
    1,
  ],
  cluster: ['startCluster({ console: true, replicas: 0 })', 3],
  sentinel: ['startSentinel({ console: true })', 5],
} as const;

for (const [kind, [call, count]] of Object.entries(starts)) {
  test(`a link to the console of a ${kind} shows all nodes`, async (t) => {
    const name = call.slice(0, call.indexOf('('));
    const code = `import { ${name} } from 'starling'; await ${call};
      console.log('ready');
      setInterval(() => {}, 1000);`;
    const output = await outputOf(t, /^ready/m, '--input-type=module', '-e', code);
    const link = new URL(/http:[^\n]+/.exec(output)?.[0] ?? '');
    const cookie = await follow(link);
    const session = await ask(link, cookie, '/api/session');
    assert.deepEqual([session.kind, session.user], [kind, 'default']);
    const { nodes } = await ask(link, cookie, '/api/topology');
    assert.equal((nodes as unknown[]).length, count);
    const line = await ask(link, cookie, '/api/events');
    assert.deepEqual(line.missing, []);
    assert.ok((line.events as unknown[]).length > 0);
  });
}

test('the timeline shows a failover once, merged from all nodes', async (t) => {
  const code = `
    import { startCluster } from 'starling';
    const cluster = await startCluster({ console: true });
    const [, victim] = cluster.nodes;
    await victim.kill();
    await cluster.waitForClusterOk();
    console.log('victim ' + victim.port);
    setInterval(() => {}, 1000);`;
  const output = await outputOf(t, /^victim/m, '--input-type=module', '-e', code);
  const link = new URL(/http:[^\n]+/.exec(output)?.[0] ?? '');
  const victim = `127.0.0.1:${/victim (\d+)/.exec(output)?.[1]}`;
  const line = await ask(link, await follow(link), '/api/events');
  const events = line.events as readonly { kind: string; level: string; text: string }[];
  const failed = events.filter(({ text }) => text === `${victim} is marked as failed`);
  assert.deepEqual(
    failed.map(({ kind, level }) => [kind, level]),
    [['reach', 'error']],
  );
  assert.equal(events.filter(({ text }) => text.endsWith('won the election')).length, 1);
  const missing = line.missing as readonly { node: string }[];
  assert.deepEqual(
    missing.map(({ node }) => node),
    [victim],
  );
});

for (const [format, entry] of [
  ['cjs', 'index.cjs'],
  ['esm', 'module.js'],
] as const) {
  test(`an application bundled into one file serves the console, as ${format}`, async (t) => {
    const path = join(import.meta.dirname, `../../dist/package/${entry}`);
    const outfile = join(scratchDirectory(t), `application.${format === 'cjs' ? 'cjs' : 'mjs'}`);
    const contents = `
      import { startServer } from ${JSON.stringify(path)};
      void startServer({ console: true, keepsProcess: true });`;
    await build({
      stdin: { contents, resolveDir: '/' },
      bundle: true,
      platform: 'node',
      format,
      outfile,
    });
    const link = new URL(/http:[^\n]+/.exec(await outputOf(t, /http/, outfile))?.[0] ?? '');
    for (const encoding of ['gzip', 'identity']) {
      const headers = { 'accept-encoding': encoding, connection: 'close' };
      const page = await fetch(link, { headers });
      assert.equal(page.headers.get('content-encoding') ?? 'identity', encoding);
      const [script] = /assets\/main-[^"]+/.exec(await page.text()) ?? [];
      const answer = await fetch(new URL(`/${script}`, link), { headers });
      assert.equal(answer.status, 200);
      assert.match(answer.headers.get('content-security-policy') ?? '', /^default-src 'none'/);
      assert.ok((await answer.text()).length > 10_000);
    }
  });
}
