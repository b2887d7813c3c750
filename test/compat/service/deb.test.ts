/** Checks the Debian package without installing it. `npm run guest` installs and runs it. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeDeb } from '../../../scripts/deb.ts';
import { scratchDirectory } from '../../system/program.ts';

const skip =
  ['dpkg-deb', 'systemd-analyze'].some((tool) => spawnSync(tool, ['--version']).status !== 0) &&
  'needs dpkg-deb and systemd-analyze';

test('systemd accepts the packaged units, and dpkg owns no file of a server', { skip }, (t) => {
  const root = scratchDirectory(t);
  writeFileSync(join(root, 'starling-linux-x64'), '#!/bin/sh\n');
  writeFileSync(join(root, 'LICENSE-linux-x64.txt'), '');
  execFileSync('dpkg-deb', ['--extract', makeDeb(root, 'linux-x64'), root]);
  for (const path of ['etc/starling', 'var', 'usr/bin/redis-server']) {
    assert.ok(!existsSync(join(root, path)), path);
  }

  const directory = join(root, 'etc/systemd/system');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'sysinit.target'), '[Unit]\n');
  const dropIns = ['redis-server', 'redis-sentinel'];
  for (const name of dropIns) {
    copyFileSync(`${root}/usr/share/starling/systemd/${name}.conf`, `${directory}/${name}.service`);
  }
  const units = ['starling@server', ...dropIns].map((name) => `${name}.service`);
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', `--root=${root}`, ...units]);
  assert.equal(status, 0, String(stderr));
  assert.doesNotMatch(String(stderr), /starling@|redis-/);
});
