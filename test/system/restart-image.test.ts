/** Restart images with real threads and files. The simulator has the other cases. */
import assert from 'node:assert/strict';
import { chmodSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Client, scratchDirectory, startServer } from './program.ts';

const args = [
  ...['--appendonly', 'yes', '--save', '', '--enable-debug-command', 'yes'],
  ...['--restart-image-min-size', '0'],
];
const fill = `for i = 1, 4000 do
  redis.call('HSET', ARGV[1] .. i, 'name', i, 'text', string.rep('x', i % 300))
end`;

test('a server starts from its image after SIGKILL and SIGTERM, and without it', async (t) => {
  const directory = scratchDirectory(t);
  const image = join(directory, 'dump.rdb.image');
  let digest: string | undefined;
  const start = async (line: string) => {
    const { port, program } = await startServer(t, args, { directory });
    await program.line(line);
    const client = await Client.connect(t, port);
    if (digest !== undefined) assert.equal(await client.run('DEBUG', 'DIGEST'), digest);
    const stop = async (signal: NodeJS.Signals): Promise<void> => {
      digest = await client.run('DEBUG', 'DIGEST');
      program.signal(signal);
      await program.end();
    };
    return { client, program, stop };
  };

  let run = await start('Ready');
  await run.client.run('EVAL', fill, '0', 'a');
  await run.program.line('Restart image saved');
  await run.client.run('SET', 'tail', '1');
  await run.stop('SIGKILL');

  chmodSync(join(directory, 'appendonlydir'), 0o700);
  run = await start('DB loaded from restart image');
  await run.client.run('EVAL', fill, '0', 'b');
  await run.stop('SIGTERM');
  if (process.platform !== 'win32') assert.equal(statSync(image).mode & 0o077, 0);

  run = await start('DB loaded from restart image');
  await run.stop('SIGKILL');
  truncateSync(image, statSync(image).size - 4096);
  await start('Not using the restart image');
});
