import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { UserCache } from './user-cache.ts';

const code = Buffer.alloc(20_000, 'code');
const script = { createCachedData: () => code };

/** Makes a new directory the home and the working directory for one test. */
function enterHome(t: TestContext, variables: Readonly<Record<string, string>>): void {
  const [home, cwd] = [fs.mkdtempSync(join(tmpdir(), 'starling-home-')), process.cwd()];
  const changed = { HOME: home, LOCALAPPDATA: home, ...variables };
  const before = { ...process.env };
  Object.assign(process.env, changed);
  process.chdir(home);
  t.after(() => {
    process.chdir(cwd);
    for (const name of Object.keys(changed)) delete process.env[name];
    Object.assign(process.env, before);
    fs.rmSync(home, { recursive: true });
  });
}

test('a damaged cache is not used, and is replaced', (t) => {
  enterHome(t, { STARLING_CACHE_DIR: '.' });
  new UserCache('main-0').save(script);
  const [name] = fs.readdirSync('.');
  const whole = fs.readFileSync(name);
  const holed = Buffer.from(whole).fill(0, 4096, 8192);
  for (const damaged of [holed, whole.subarray(0, 8192), Buffer.alloc(4), Buffer.alloc(0)]) {
    fs.writeFileSync(name, damaged);
    const cache = new UserCache('main-0');
    assert.equal(cache.data, undefined);
    cache.save(script);
    assert.deepEqual(new UserCache('main-0').data, code);
  }
});

test('a year of weekly upgrades leaves eight caches', (t) => {
  enterHome(t, { STARLING_CACHE_DIR: '.' });
  for (let week = 0; week < 52; week++) new UserCache(`main-${week}`).save(script);
  assert.equal(fs.readdirSync('.').length, 8);
});

test('a relative XDG_CACHE_HOME is ignored', (t) => {
  enterHome(t, { STARLING_CACHE_DIR: '', XDG_CACHE_HOME: 'relative' });
  new UserCache('main-0').save(script);
  assert.match(fs.readdirSync('.').join(), /^(?:\.cache|Library|starling)$/);
  assert.deepEqual(new UserCache('main-0').data, code);
});
