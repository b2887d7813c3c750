/** An embedded database in an application that is built, edited and deployed again. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '../../until.ts';
import { expectRightWrites, refusal, trafficCode, warningsIn } from '../module-releases.ts';
import { scratchDirectory } from '../program.ts';
import { Application, open, root, runOnce } from './application.ts';

function warningsOf(t: TestContext): () => string[] {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  return () => mock.calls.map(({ arguments: [text] }) => String(text));
}

const optionsWith = (run: () => unknown, more = {}) => ({
  inline: true,
  modules: [{ name: 'm', commands: { 'm.get': { access: 'read', run, ...more } } }],
});

test('a build directory is refused before anything is created in it', async (t) => {
  const [project, image] = [scratchDirectory(t), scratchDirectory(t)];
  for (const name of ['renamed', 'dist']) mkdirSync(join(project, name));
  for (const name of ['package.json', 'renamed/BUILD_ID']) writeFileSync(join(project, name), '{}');
  symlinkSync(image, join(project, 'dist/link'), 'junction');
  for (const path of ['.next/standalone/data', '.output/data', 'build', 'renamed/a/data']) {
    const refusal = new RegExp(`inside the build directory \\S*${path.split('/')[0]}, .*outside`);
    await assert.rejects(open(join(project, path)), refusal);
    assert(!existsSync(join(project, path)));
  }
  for (const path of ['data', 'data-of/build', 'next/data', 'dist/link/data']) {
    await runOnce(join(project, path), ['PING']);
  }
  await runOnce(join(image, '.output/data'), ['PING']);
});

test('a project of its own in a directory named build is accepted', async (t) => {
  const [home, other] = [scratchDirectory(t), scratchDirectory(t)];
  const name = process.platform === 'win32' ? 'USERPROFILE' : 'HOME';
  const before = homedir();
  process.env[name] = home;
  t.after(() => {
    process.env[name] = before;
  });
  for (const top of [home, other]) {
    mkdirSync(join(top, 'build/shop'), { recursive: true });
    for (const path of ['.', 'build/shop']) writeFileSync(join(top, path, 'package.json'), '{}');
  }
  for (const path of [
    join(home, 'build/data'),
    join(home, 'build/shop/dist/data'),
    join(other, 'build/shop/data'),
  ]) {
    await assert.rejects(open(path), /inside the build directory/);
  }
  mkdirSync(join(other, 'build/shop/.git'));
  for (const top of [home, other]) {
    assert.equal(await runOnce(join(top, 'build/shop/data'), ['PING']), 'PONG');
  }
});

const cannotMount = spawnSync('unshare', ['-rm', 'true']).status !== 0 && 'needs namespaces';

test('a volume inside a build directory is accepted', { skip: cannotMount }, (t) => {
  const [project, volume] = [scratchDirectory(t), scratchDirectory(t)];
  const mounted = join(project, '.next/a volume');
  mkdirSync(mounted, { recursive: true });
  writeFileSync(join(project, 'package.json'), '{}');
  const code = "require('starling/embedded').open(process.argv[1], { inline: true })";
  const script = 'mount --bind "$1" "$2" && exec "$3" -e "$4" "$2/data"';
  const args = ['-rm', 'sh', '-c', script, 'sh', volume, mounted, process.execPath, code];
  const { stderr } = spawnSync('unshare', args, { cwd: root, encoding: 'utf8' });
  assert(existsSync(join(volume, 'data/appendonlydir')), stderr);
});

test('a path that only a shell would understand is refused', async (t) => {
  const code = `process.chdir(directory);
    const db = await open('./~', { inline: true });
    const paths = ['~/shop', '~', '$HOME/shop', '%APPDATA%/shop', 'undefined/shop', 'redis:6379'];
    for (const path of paths) {
      const uses = [open(path), db.copy(path), open('other', { backupTo: path })];
      for (const { reason } of await Promise.allSettled(uses)) {
        if (!/^TypeError: Invalid path/.test(reason)) console.log(path, reason);
      }
    }
    for (const url of ['"redis://u:secret@db"', ' rediss://db', 'redis:/db']) {
      const [{ reason }] = await Promise.allSettled([open(url)]);
      if (!/^TypeError/.test(reason) || /secret/.test(reason)) console.log(url, reason);
    }`;
  const directory = scratchDirectory(t);
  assert.deepEqual(await new Application(t, directory, code).end(), ['0']);
  assert.deepEqual(readdirSync(directory), ['~']);
});

test('copies of a module share a database, which runs the latest one', async (t) => {
  const directory = scratchDirectory(t);
  const original = optionsWith(() => 'original');
  const db = await open(directory, original);
  t.after(() => db.close());
  // Both of these handlers have the same text, as after the edit of a helper.
  for (const label of ['handler edited', 'helper edited']) {
    assert.equal(
      await open(
        directory,
        optionsWith(() => label),
      ),
      db,
    );
    assert.equal(await db.call('M.GET'), label);
  }
  await open(directory, original);
  await open(directory);
  await db.call('SHUTDOWN').catch(() => {});
  assert.equal(await db.call('M.GET'), 'helper edited');
  await assert.rejects(
    open(
      directory,
      optionsWith(() => 1, { keys: 1 }),
    ),
    /restart this process/,
  );
});

test('in production the first copy of a module stays, with its variables', async (t) => {
  const code = `process.env.NODE_ENV = 'production';
    for (const bundle of ['page', 'route']) {
      const run = new Function('let ' + bundle + ' = 0; return () => ++' + bundle)();
      const modules = [{ name: 'm', commands: { 'm.count': { access: 'read', run } } }];
      console.log(await (await open(directory, { inline: true, modules })).call('M.COUNT'));
    }`;
  assert.deepEqual(await new Application(t, scratchDirectory(t), code).end(), ['0', '1', '2']);
});

test('an edit that cannot take effect causes one warning', async (t) => {
  const warnings = warningsOf(t);
  const directory = scratchDirectory(t);
  const loadmodule = join(scratchDirectory(t), 'file.cjs');
  writeFileSync(loadmodule, "module.exports = { name: 'file', commands: {} };");
  const options = () => ({ ...optionsWith(() => 1), directives: { loadmodule } });
  const code = `const options = ${JSON.stringify(options())};
    options.modules[0].commands['m.get'].run = () => 1;
    await open(directory, options);
    console.log('open');
    stay();`;
  await new Application(t, directory, code).line();
  const db = await open(directory, options());
  t.after(() => db.close());
  assert.deepEqual(warnings(), []);
  writeFileSync(loadmodule, '// edited', { flag: 'a' });
  for (let i = 0; i < 2; i++) await open(directory, options());
  assert.equal(warnings().length, 2);
  assert.match(warnings()[0], /file\.cjs has changed, .* until you restart its owner/);
  assert.match(warnings()[1], /Another process owns .* restart that process/);
  await db.close();
  await (await open(directory, options())).close();
  assert.equal(warnings()[2], warnings()[0], 'a new process gets the warning too');
});

for (const change of ['compatible', 'incompatible'] as const) {
  test(`overlapping releases make no wrong write: ${change} change`, async (t) => {
    const directory = scratchDirectory(t);
    const connect = `const client = await open(directory, { inline: true, modules: [module] });
      client.on('owner', () => console.error('took over'));
      const close = () => client.close();`;
    const before = new Application(t, directory, trafficCode('first', connect));
    assert.equal(await before.line(), 'OK');
    const after = new Application(t, directory, trafficCode(change, connect));
    const isBroken = change === 'incompatible';
    assert.equal(await after.line(), isBroken ? refusal(2, 1) : 'OK');
    before.child.stdin?.end();
    assert.deepEqual(await before.end(), ['0']);
    if (isBroken) assert.equal(await after.line(), 'OK');
    await until('the new release is the owner', () => after.errors.includes('took over'));
    after.child.stdin?.end();
    assert.deepEqual(await after.end(), ['0']);
    const [warning, ...others] = warningsIn(before.errors + after.errors);
    assert.match(warning, /has version 2 of the module 'limit', but the server runs version 1/);
    assert.equal(warning.endsWith('commandsOf refuses limit.set'), isBroken);
    assert.deepEqual(others, []);
    const db = await open(directory, { inline: true });
    await expectRightWrites((...words) => db.call(...words), change).finally(() => db.close());
  });
}
