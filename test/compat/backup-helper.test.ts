/** The helper process for a backup directory is replaced if it dies, and ends with its server. */
import { join } from 'node:path';
import { test } from 'node:test';
import { build } from 'esbuild';
import { shippedProgram } from '../../scripts/bundle.ts';
import { Program, scratchDirectory, startServer } from '../system/program.ts';
import { checkBackupHelper } from './backup-helper.ts';

const linuxOnly = { skip: process.platform !== 'linux' };

test('the helper of a server', linuxOnly, async (t) => {
  const { port, program } = await startServer(t, ['--backup-to', scratchDirectory(t)]);
  await checkBackupHelper(t, program, port);
});

test('the helper of a bundled application', linuxOnly, async (t) => {
  const directory = scratchDirectory(t);
  const contents = `require('./embedded-module.js')
    .open('data', { backupTo: ${JSON.stringify(scratchDirectory(t))} })
    .then((db) => {
      console.log(db.ioredis.path);
      setInterval(() => {}, 1000);
    })`;
  const stdin = { contents, resolveDir: join(await shippedProgram('starling'), '../..') };
  const outfile = join(directory, 'application.cjs');
  await build({ stdin, outfile, bundle: true, minify: true, platform: 'node' });
  const application = new Program(t, [outfile], { directory, peer: process.execPath });
  await application.line('\n');
  await checkBackupHelper(t, application, application.output.trim());
});
