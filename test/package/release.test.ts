/** The release tarball works under a name other than `starling`, with or without a scope. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { npm, packAs } from '../../scripts/release/package.ts';

const root = join(import.meta.dirname, '../..');

function programFor(name: string): string {
  return `
    import assert from 'node:assert/strict';
    import { once } from 'node:events';
    import { createRequire } from 'node:module';
    import { connect } from 'node:net';
    import { startServer } from '${name}';
    import { lab } from '${name}/lab';

    const require = createRequire(import.meta.url);
    assert.equal(require('${name}').startServer, startServer);
    assert.equal(require('${name}/lab').lab, lab);
    assert.equal(typeof require('${name}/jest').default, 'function');
    require.resolve('${name}/vitest');
    for (const thread of [false, true]) {
      const server = await startServer({ thread });
      const socket = connect(server.port, server.host);
      socket.write('PING\\r\\n');
      process.stdout.write((await once(socket, 'data'))[0]);
      socket.destroy();
      await server.close();
    }`;
}

for (const [name, program] of [
  ['starling-renamed', 'starling-renamed'],
  ['@example/cache', 'starling'],
]) {
  test(`the release tarball works as ${name}`, (t) => {
    const cwd = mkdtempSync(join(tmpdir(), 'starling-renamed-'));
    t.after(() => rmSync(cwd, { recursive: true, force: true }));
    const tarball = packAs(root, name, cwd);
    writeFileSync(join(cwd, 'package.json'), '{ "private": true }\n');
    npm(cwd, 'install', '--offline', '--no-audit', '--no-fund', tarball);

    writeFileSync(join(cwd, 'main.mjs'), programFor(name));
    const options = { cwd, encoding: 'utf8' } as const;
    assert.equal(execFileSync(process.execPath, ['main.mjs'], options), '+PONG\r\n+PONG\r\n');
    const shell = process.platform === 'win32';
    const bin = join(cwd, 'node_modules', '.bin', program);
    assert.match(execFileSync(bin, ['server', '-v'], { ...options, shell }), /^Redis /);

    const installed = (file: string): string =>
      readFileSync(join(cwd, 'node_modules', name, file), 'utf8');
    const files = readdirSync(join(cwd, 'node_modules', name, 'dist', 'package'));
    assert.doesNotMatch(files.join(), /\.cache/);
    const manifest = JSON.parse(installed('package.json'));
    assert.deepEqual([manifest.private, manifest.scripts], [undefined, undefined]);
    assert.ok(installed('README.md').includes(`from '${name}'`));
    assert.doesNotMatch(installed('docs/embedding/README.md'), /from 'starling\//);
  });
}
