/** Tests the alias that systems without /proc use for a socket with a long path. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { linkAlias } from './local-socket.ts';

const skip = process.platform === 'win32' && 'Windows uses named pipes';

test('a link is short, stable, renewable and only made in a private directory', { skip }, (t) => {
  const scratch = realpathSync(mkdtempSync('/tmp/starling-'));
  const usual = tmpdir();
  process.env.TMPDIR = scratch;
  t.after(() => {
    process.env.TMPDIR = usual;
    rmSync(scratch, { recursive: true });
  });
  const home = join(scratch, 'd'.repeat(200));
  mkdirSync(home);
  const link = linkAlias(home);
  assert(link.startsWith(scratch) && link.length <= 90, link);
  rmSync(dirname(link), { recursive: true });
  assert.deepEqual([linkAlias(home), linkAlias(home), realpathSync(link)], [link, link, home]);
  assert.notEqual(linkAlias(scratch), link);
  chmodSync(dirname(link), 0o755);
  assert.throws(() => linkAlias(home), /only this user can access/);
});
