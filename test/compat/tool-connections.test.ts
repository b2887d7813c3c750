/** How the tools find a server and log in, and which servers get a password. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { startServer as startKitServer } from 'starling';
import { open } from 'starling/embedded';
import { programNames } from '../../src/apps/programs/joint-program.ts';
import { compare, equal, runStarling, runWith, urlOf } from '../system/inspection/program.ts';
import { freePort } from '../system/ports.ts';
import { Client, Program, scratchDirectory, startServer } from '../system/program.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const [cacert, certificate, key] = ['authority.crt', 'server.crt', 'server.key'].map((name) =>
  join(import.meta.dirname, `../certificates/${name}`),
);
const redis = { peer: 'redis-server' };
const oneRequest = ['-n', '1', '-c', '1', '-q'];

test('every program answers --help and --version', async () => {
  for (const program of [[], ...programNames.map((name) => [name])]) {
    const [help, version] = await Promise.all(
      ['--help', '--version'].map((word) => runStarling(...program, word)),
    );
    assert.match(help.out + help.errors, /Usage: /);
    assert.match(version.out, /^.*\d+\.\d+\.\d+.*\n$/);
    // As in Redis, a server exits with 1 after its help.
    assert.deepEqual([help.code, version.code], [Number(/server|sentinel/.test(`${program}`)), 0]);
  }
});

test('the tools accept Unix sockets, embedded directories and --option=value', async (t) => {
  const [directory, embedded] = [scratchDirectory(t), scratchDirectory(t)];
  const socket = join(directory, 'socket');
  const { port } = await startServer(t, ['--unixsocket', socket], { ...redis, directory });
  const [client, kit, db] = [
    await Client.connect(t, port),
    await startKitServer(),
    await open(embedded),
  ];
  t.after(() => kit.close());
  try {
    await runStarling('benchmark', `--dir=${embedded}`, ...oneRequest, 'SET', 'k', '--a=b');
    assert.equal((await runStarling('cli', `--dir=${embedded}`, 'GET', 'k')).out, '--a=b\n');
    await client.run('SET', 'k', '--a=b');
    assert.deepEqual(await compare(socket, embedded, '--match=k'), equal);
    await kit.load(embedded);
    await client.run('RENAME', 'k', 'other');
    await kit.load(`unix://${socket}`);
    assert.equal(await (await Client.connect(t, kit.port)).run('DBSIZE'), '2');
    for (const address of [[socket], [embedded], ['-h', '127.0.0.1', '-p', `${port}`]]) {
      assert.match((await runStarling('doctor', ...address)).out, /Found 1 server/);
    }
    assert.match((await runStarling('doctor', socket, '--sentinel=a')).errors, /No Sentinel/);
  } finally {
    await db.close();
  }
  for (const command of ['SAVE', 'FLUSHDB']) await client.run(command);
  await runStarling('backup', 'restore', join(directory, 'dump.rdb'), `--into=${socket}`);
  assert.equal(await client.run('GET', 'other'), '--a=b');
});

test('a certificate from a default CA gets the password only if it has a known name', async (t) => {
  const [port, replicaPort] = [await freePort(), await freePort()];
  const common = [
    ...['--tls-cert-file', certificate, '--tls-key-file', key, '--tls-ca-cert-file', cacert],
    ...'--tls-auth-clients no --tls-replication yes --repl-diskless-sync-delay 0'.split(' '),
    ...'--bind 127.0.0.1 127.0.0.2 --requirepass secret --masterauth secret'.split(' '),
  ];
  const client = await Client.connect(
    t,
    (await startServer(t, [...common, '--tls-port', `${port}`], redis)).port,
  );
  await client.run('AUTH', 'secret');
  const bundle = join(scratchDirectory(t), 'system.crt');
  writeFileSync(bundle, `${rootCertificates[0]}\n${readFileSync(cacert)}`);
  const run = (...args: string[]) => runWith({ NODE_EXTRA_CA_CERTS: bundle }, ...args);
  // The certificate is for localhost and 127.0.0.1.
  const url = `rediss://:secret@127.0.0.2:${port}`;
  for (const args of [['doctor'], ['compare', url], ['backup', 'now']]) {
    assert.match((await run(...args, url)).errors, /certificate is for .* not for 127.0.0.2/);
  }
  const hashed = scratchDirectory(t);
  writeFileSync(join(hashed, '00000000.0'), rootCertificates[0]);
  writeFileSync(join(hashed, '00000001.0'), readFileSync(cacert));
  for (const args of [['doctor'], ['compare', url], ['backup', 'now']]) {
    for (const option of [`--cacert=${bundle}`, `--cacertdir=${hashed}`]) {
      assert.match((await runStarling(...args, url, option)).errors, /not for 127.0.0.2/);
    }
  }
  const system = { NODE_OPTIONS: '--use-openssl-ca', SSL_CERT_FILE: cacert };
  const withPrivate = (file: string) =>
    runWith({ ...system, NODE_EXTRA_CA_CERTS: file }, 'doctor', url);
  assert.match((await withPrivate(join(cacert, '../stranger.crt'))).errors, /not for 127.0.0.2/);
  assert.match(await client.run('INFO', 'commandstats'), /cmdstat_auth:calls=1,/);
  assert.match((await withPrivate(cacert)).out, /Found 1 server/);
  for (const option of ['--sni=localhost', '--tls-name=localhost', `--cacert=${cacert}`]) {
    assert.match((await run('doctor', url, option)).out, /Found 1 server/);
  }
  for (const options of [
    [`--cacert=${bundle}`, '--sni=127.0.0.1'],
    [`--cacert=${cacert}`, `--cacertdir=${hashed}`],
  ]) {
    assert.match((await runStarling('doctor', url, ...options)).out, /Found 1 server/);
  }
  assert.match((await run('doctor', url, `--sni=${'a'.repeat(256)}`)).errors, /name is too long/);
  await run('benchmark', '-u', url, ...oneRequest, 'SET', 'k', 'v');
  const kit = await startKitServer();
  t.after(() => kit.close());
  await kit.load(url, { cacert });
  assert.equal(await (await Client.connect(t, kit.port)).run('GET', 'k'), 'v');
  const replica = await startServer(
    t,
    [...common, '--tls-port', `${replicaPort}`, '--replicaof', '127.0.0.2', `${port}`],
    redis,
  );
  await replica.program.line('Finished with success');
  const { out } = await run('doctor', `rediss://:secret@localhost:${replicaPort}`);
  assert.match(out, /Found 2 servers/);
  assert.doesNotMatch(out, /certificate is for/);
});

for (const [name, peer, skip] of [
  ['Starling', undefined, false],
  ['Redis', redis.peer, false],
  ['Valkey', valkey, skipWithoutValkey],
] as const) {
  test(`another primary of a Sentinel of ${name} gets no password`, { skip }, async (t) => {
    const [directory, port] = [scratchDirectory(t), await freePort()];
    const ours = await startServer(t, ['--requirepass', 'ours'], { peer });
    const theirs = await startServer(t, ['--requirepass', 'theirs'], { peer });
    const lines = Object.entries({ ours, theirs }).map(
      ([group, server]) =>
        `sentinel monitor ${group} 127.0.0.1 ${server.port} 1\n` +
        `sentinel auth-pass ${group} ${group}`,
    );
    lines.push(`port ${port}`, 'bind 127.0.0.1', 'requirepass watch');
    writeFileSync(join(directory, 'sentinel.conf'), lines.join('\n'));
    await new Program(t, ['sentinel.conf', '--sentinel'], { directory, peer }).line('+monitor', 2);
    const client = await Client.connect(t, theirs.port);
    await client.run('AUTH', 'theirs');
    const wrongPasswords = async () =>
      Number(/WRONGPASS:count=(\d+)/.exec(await client.run('INFO', 'errorstats'))?.[1] ?? 0);
    const run = (...args: string[]) =>
      runWith({ REDISCLI_AUTH: 'ours', STARLING_SENTINEL_AUTH: 'watch' }, ...args);
    const sentinel = `127.0.0.1:${port}`;
    assert.match((await run('doctor', sentinel, '--sentinel=ours')).out, /1 server and 1 Sentinel/);
    assert.match((await run('doctor', urlOf(ours))).out, /Found 1 server/);
    assert.match((await run('doctor', sentinel, '--sentinel=x')).errors, /No primary is named x/);
    assert.match(
      (await run('compare', sentinel, urlOf(ours), '--sentinel=ours')).errors,
      /same data/,
    );
    assert.match((await run('backup', 'now', sentinel, '--sentinel=ours')).errors, /Set backup-to/);
    const journal = await run('cli', '--cluster', 'journal', sentinel, '--cluster-sentinel=ours');
    assert.match(journal.out, new RegExp(`:${ours.port}  primary`));
    assert.equal(await wrongPasswords(), 0);
    // Without a selection, both primaries are taken for ours. They get only the servers' password.
    assert.equal(await client.run('ACL', 'SETUSER', 'default', '>watch'), 'OK');
    assert.match((await run('doctor', sentinel)).out, /WRONGPASS/);
    assert.match((await run('doctor', urlOf(theirs))).errors, /WRONGPASS/);
  });
}
