/**
 * Runs the smoke test in Firefox, in a page and in a worker. Playwright cannot drive an unpatched
 * Firefox, so the page posts its results to the test's server.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { listen, scriptPage, withLibrary } from './site.ts';
import { smoke, smokeResults } from './smoke.ts';

const firefox = ['firefox-esr', 'firefox'].find((name) => spawnSync('which', [name]).status === 0);
const skip = firefox === undefined ? 'no Firefox is installed' : false;

/** Firefox's own services would contact Mozilla, so all but the loopback interface is disabled. */
function preferencesFor(proxy: URL): string {
  const preferences = {
    'network.dns.disabled': true,
    'network.trr.mode': 5,
    // The test's server is also the proxy, and refuses such requests. Loopback bypasses a proxy.
    'network.proxy.type': 1,
    'network.proxy.http': proxy.hostname,
    'network.proxy.http_port': Number(proxy.port),
    'network.proxy.ssl': proxy.hostname,
    'network.proxy.ssl_port': Number(proxy.port),
    'network.proxy.failover_direct': false,
    'network.proxy.allow_bypass': false,
    'network.captive-portal-service.enabled': false,
    'network.connectivity-service.enabled': false,
    'datareporting.policy.dataSubmissionEnabled': false,
    'browser.newtabpage.enabled': false,
    'browser.startup.homepage_override.mstone': 'ignore',
  };
  const lines = Object.entries(preferences).map((pair) => JSON.stringify(pair).slice(1, -1));
  return lines.map((line) => `user_pref(${line});\n`).join('');
}

const main = `
  const worker = new Worker('worker.js');
  const inWorker = new Promise((resolve, reject) => {
    worker.onmessage = ({ data }) => resolve(data);
    worker.onerror = ({ message }) => reject(message);
  });
  Promise.all([(async () => (${smoke})(Starling.open))(), inWorker])
    .catch(String)
    .then((results) => fetch('results', { method: 'POST', body: JSON.stringify(results) }));`;

test('the library works in Firefox, in a page and in a worker', { skip }, async (t) => {
  await bundleIfOld();
  const serve = withLibrary({
    'index.html': `<meta charset="utf-8">${scriptPage}<script src="main.js"></script>`,
    'main.js': main,
    'worker.js': `importScripts('browser-script.js');
      (${smoke})(Starling.open).catch(String).then((results) => postMessage(results));`,
  });
  const { promise: reported, resolve: report } = Promise.withResolvers<unknown>();
  const url = await listen(t, (request, response) => {
    if (request.url === '/results') report(json(request).finally(() => response.end()));
    else serve(request, response);
  });
  const profile = mkdtempSync(join(tmpdir(), 'starling-firefox-'));
  writeFileSync(join(profile, 'user.js'), preferencesFor(new URL(url)));
  const args = ['--headless', '--no-remote', '--profile', profile, url];
  const env = { ...process.env, HOME: profile, MOZ_CRASHREPORTER_DISABLE: '1' };
  const child = spawn(firefox as string, args, { env, stdio: 'ignore', detached: true });
  const exited = once(child, 'exit');
  t.after(async () => {
    if (child.exitCode === null) process.kill(-(child.pid as number), 'SIGKILL');
    await exited;
    rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
  });
  const results = await Promise.race([reported, exited.then(() => 'Firefox has exited')]);
  assert.deepEqual(results, [smokeResults, smokeResults]);
});
