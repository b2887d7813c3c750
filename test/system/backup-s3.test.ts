/** Tests backups to s3rver, an S3 server on loopback that verifies request signatures. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import type { IncomingMessage } from 'node:http';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { until } from '../until.ts';
import { Client, startServer } from './program.ts';
import { startStore } from './s3-store.ts';

const program = await shippedProgram('starling-backup');
const run = promisify(execFile);

test('a large snapshot and its changes are uploaded to a bucket and restored', async (t) => {
  const { environment } = await startStore(t);
  const place = 's3://backups/at/home';
  const debug = ['--enable-debug-command', 'yes', '--save', ''];
  const server = await startServer(t, [...debug, '--rdbcompression', 'no'], { environment });
  const client = await Client.connect(t, server.port);
  await client.run('DEBUG', 'POPULATE', '120', 'key', '100000');
  await client.run('CONFIG', 'SET', 'backup-changes-every', '1');
  assert.match(await client.run('CONFIG', 'SET', 'backup-to', place), /^-ERR .*protected/);
  client.send('SHUTDOWN', 'NOSAVE');
  await server.program.end();

  const args = [...debug, '--rdbcompression', 'no', '--backup-to', place, '--backup-name', 'one'];
  const backed = await startServer(t, [...args, '--backup-changes-every', '1'], { environment });
  const writer = await Client.connect(t, backed.port);
  await writer.run('DEBUG', 'POPULATE', '120', 'key', '100000');
  await writer.run('CONFIG', 'SET', 'backup-schedule', '10s');
  for (let text = ''; !/backup_last_size:12\d{6}\r/.test(text);) {
    text = await writer.run('INFO', 'persistence');
  }
  await writer.run('SET', 'last', 'one');
  const digest = await writer.run('DEBUG', 'DIGEST');
  writer.send('SHUTDOWN');
  await backed.program.end();

  const env = { ...process.env, ...environment };
  const { stdout } = await run(process.execPath, [program, 'check', place], { env });
  assert.match(stdout, /^(?:good {2}\S+\.rdb\n)+$/);
  const again = await startServer(t, [...debug, '--restore-from', place], { environment });
  const reader = await Client.connect(t, again.port);
  assert.equal(await reader.run('DEBUG', 'DIGEST'), digest);
});

test('a server starts from a point in time of a backup with server-side encryption', async (t) => {
  const { environment, http } = await startStore(t);
  const stored: IncomingMessage[] = [];
  http.on('request', (request: IncomingMessage) => {
    if (request.method === 'PUT') stored.push(request);
  });
  const place = 's3://backups/encrypted';
  const encryption = ['--backup-s3-encryption', 'aws:kms:key-1'];
  const to = ['--backup-to', place, '--backup-name', 'one', '--backup-changes-every', '1'];
  const server = await startServer(t, [...to, ...encryption, '--save', ''], { environment });
  const client = await Client.connect(t, server.port);
  for (let text = ''; !/backup_changes_status:ok/.test(text);) {
    text = await client.run('INFO', 'persistence');
  }
  const secondNow = async (): Promise<number> =>
    Number(/server_time_usec:(\d+)\d{6}\r/.exec(await client.run('INFO', 'server'))?.[1]);
  await client.run('SET', 'a', 'before');
  const second = await secondNow();
  await until(async () => (await secondNow()) !== second);
  await client.run('SET', 'a', 'behind');
  client.send('SHUTDOWN');
  await server.program.end();

  assert(stored.some(({ url }) => url?.includes('.rdb')));
  assert(stored.some(({ url }) => url?.includes('.aof')));
  for (const { headers, url } of stored) {
    assert.equal(headers['x-amz-server-side-encryption'], 'aws:kms', url);
    assert.equal(headers['x-amz-server-side-encryption-aws-kms-key-id'], 'key-1', url);
  }
  const from = ['--restore-from', `${place}/one`, '--restore-to', String(second), '--save', ''];
  const again = await startServer(t, from, { environment });
  const reader = await Client.connect(t, again.port);
  assert.equal(await reader.run('GET', 'a'), 'before');
});
