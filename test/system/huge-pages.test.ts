/** The kernel shows the advice in /proc whether or not it has huge pages to give. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Client, startServer } from './program.ts';

const skip = !existsSync('/sys/kernel/mm/transparent_hugepage') && 'the system has no huge pages';

/** Returns the MiB of the process's mappings that are marked with MADV_HUGEPAGE. */
function advisedMebibytes(pid: number): number {
  const maps = readFileSync(`/proc/${pid}/smaps`, 'latin1');
  const mappings = [...maps.matchAll(/^Size: +(\d+) kB$.*?^VmFlags:([^\n]*)/gms)];
  return mappings.reduce((sum, [, kib, flags]) => sum + (/ hg\b/.test(flags) ? +kib : 0), 0) / 1024;
}

test('a server asks for huge pages once it is large, unless they are off', { skip }, async (t) => {
  const { port, program } = await startServer(t, ['--save', '', '--enable-debug-command', 'yes']);
  const client = await Client.connect(t, port);
  const atStart = advisedMebibytes(program.pid);
  /** Adds data, and returns the advised memory. */
  const grow = async (prefix: string, mebibytes: number): Promise<number> => {
    await client.run('DEBUG', 'POPULATE', `${mebibytes * 16}`, prefix, '65000');
    return advisedMebibytes(program.pid) - atStart;
  };
  assert.equal(await grow('small', 100), 0);
  const advised = await grow('large', 40);
  assert.ok(advised >= 180 && advised <= 192, `${advised} MiB`);
  await client.run('CONFIG', 'SET', 'huge-pages', 'no');
  assert.equal(await grow('off', 70), advised);
});
