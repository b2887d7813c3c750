/**
 * Tests backups against the MinIO binary named by STARLING_MINIO. MinIO runs on loopback and uses a
 * TLS certificate from a private CA. Its region differs from the one that the Starling servers are
 * configured with.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Failure } from '../../src/common/platform/failure.ts';
import { nodePlatform } from '../../src/platforms/node/platform.ts';
import { certificate } from '../../src/platforms/node/tls.testing.ts';
import { changesName, snapshotName, stamp } from '../../src/server/services/backup/names.ts';
import { S3Client, type S3Request } from '../../src/server/services/backup/s3/client.ts';
import { freePort } from '../system/ports.ts';
import { Client, Program, scratchDirectory, startServer } from '../system/program.ts';
import { until } from '../until.ts';
import { blocksFor } from './manual/blocks.ts';

const minio = process.env.STARLING_MINIO ?? '';
const skip = minio === '' && 'STARLING_MINIO is not set';
const tool = await shippedProgram('starling-backup');
const user = 'starling';
const password = 'only-for-tests';
const region = 'eu-central-1';
const caBundle = certificate('authority.crt');
/** A key pair from age-keygen, for tests only. */
const recipient = 'age1qladms6xhqqycurm8aw9j6uulmksdd2z3me6zvyzqw4w4s7cdyrs78033s';
const identity = 'AGE-SECRET-KEY-15NG0CW4K5CGXA6GQQKST0TCDVRAXMA5XRR6AVYY90M5GW7K9E8SS03X406';

type Variables = Readonly<Record<string, string>>;

interface Bucket {
  /** The environment variables needed to use the bucket, except for the credentials. */
  readonly environment: Variables;
  /** Sends a request as the root user, and returns the body of its response. */
  send(request: S3Request): Promise<string>;
}

/** Starts MinIO with the bucket `backups`, which keeps each object for a day with Object Lock. */
async function startMinio(t: TestContext): Promise<Bucket> {
  const address = `127.0.0.1:${await freePort()}`;
  let program: Program | undefined;
  // This hook is registered first, so that MinIO stops before its directory is removed.
  t.after(async () => {
    program?.signal('SIGKILL');
    await program?.end();
  });
  const home = scratchDirectory(t);
  const certs = join(home, 'certs');
  mkdirSync(certs);
  copyFileSync(certificate('server.crt'), join(certs, 'public.crt'));
  copyFileSync(certificate('server.key'), join(certs, 'private.key'));
  const args = [
    'server',
    '--quiet',
    '--address',
    address,
    '--certs-dir',
    certs,
    join(home, 'data'),
  ];
  const login = { MINIO_ROOT_USER: user, MINIO_ROOT_PASSWORD: password, MINIO_SITE_REGION: region };
  const environment = { ...login, HOME: home, MINIO_BROWSER: 'off', MINIO_UPDATE: 'off' };
  program = new Program(t, args, { peer: minio, directory: home, environment });
  const endpoint = `https://${address}`;
  const directives: Variables = { endpoint, region, 'access-key': user, 'secret-key': password };
  process.env.AWS_CA_BUNDLE = caBundle;
  const client = new S3Client(nodePlatform(), (name) => directives[name] ?? '', 'backups');
  const send = (request: S3Request): Promise<string> =>
    new Promise((resolve, reject) =>
      client.send(request, (response) =>
        response instanceof Failure
          ? reject(new Error(response.message))
          : resolve(Buffer.from(response.body).toString()),
      ),
    );
  const isUp = (error: Error): boolean => /NoSuchBucket/.test(error.message);
  await until('MinIO has started', () => send({ method: 'GET', key: '' }).then(Boolean, isUp));
  await send({ method: 'PUT', key: '', headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
  const body = Buffer.from(
    '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>' +
      '<DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention>' +
      '</Rule></ObjectLockConfiguration>',
  );
  await send({ method: 'PUT', key: '', query: { 'object-lock': '' }, body });
  const endpoints = { AWS_ENDPOINT_URL_S3: endpoint, AWS_ENDPOINT_URL_STS: endpoint };
  const noKeys = { AWS_ACCESS_KEY_ID: '', AWS_PROFILE: '', AWS_REGION: '', HOME: home };
  return { send, environment: { ...endpoints, ...noKeys, AWS_CA_BUNDLE: caBundle } };
}

const rootKeys = { AWS_ACCESS_KEY_ID: user, AWS_SECRET_ACCESS_KEY: password };
const common = ['--enable-debug-command', 'yes', '--save', '', '--rdbcompression', 'no'];
const backingUp = (prefix: string): string[] => [
  ...[...common, '--backup-to', `s3://backups/${prefix}`, '--backup-name', 'one'],
  ...['--backup-changes-every', '0'],
];

async function runTool(environment: Variables, ...args: string[]): Promise<string> {
  const env = { ...process.env, ...environment };
  return (await promisify(execFile)(process.execPath, [tool, ...args], { env })).stdout;
}

/** Begins a history. Returns its server's directory, and a stream ID that belongs to it. */
async function begunHistory(t: TestContext, bucket: Bucket, prefix: string) {
  const directory = scratchDirectory(t);
  const environment = { ...bucket.environment, ...rootKeys };
  const { port, program } = await startServer(t, backingUp(prefix), { directory, environment });
  await program.line('Backup done');
  (await Client.connect(t, port)).send('SHUTDOWN', 'SAVE');
  await program.end();
  const listing = await bucket.send({
    method: 'GET',
    key: '',
    query: { 'list-type': '2', prefix },
  });
  const [key, writer] = /(?<=<Key>)[^<]*Z-(\w{4})[^<]*\.rdb/.exec(listing) ?? assert.fail(listing);
  await bucket.send({ method: 'DELETE', key });
  return { directory, stream: `${writer}aaaa` };
}

async function multipartRoundTrip(t: TestContext, bucket: Bucket): Promise<void> {
  const environment = { ...bucket.environment, ...rootKeys };
  const { directory, stream } = await begunHistory(t, bucket, 'locked');
  const old = `locked/one/2001-01-01T00-00-00.000Z-${stream}-0-0.rdb`;
  await bucket.send({ method: 'PUT', key: old, body: Buffer.from('old') });
  const keepOne = ['hourly', 'daily', 'monthly'].flatMap((one) => [`--backup-keep-${one}`, '0']);
  const args = [...backingUp('locked'), ...keepOne, '--backup-changes-every', '1'];
  const { port, program } = await startServer(t, args, { directory, environment });
  const client = await Client.connect(t, port);
  await program.line('Backup done');
  await client.run('DEBUG', 'POPULATE', '60', 'key', '100000');
  await client.run('BGBACKUP');
  await program.line('Backup done: 60 keys');
  assert.match(await client.run('INFO', 'persistence'), /backup_last_verify_status:ok/);
  await client.run('SET', 'last', 'write');
  const digest = await client.run('DEBUG', 'DIGEST');
  client.send('SHUTDOWN');
  await program.end();
  const listing = await bucket.send({ method: 'GET', key: '', query: { 'list-type': '2' } });
  assert(!listing.includes(old), 'retention hides old snapshots');
  const versions = await bucket.send({ method: 'GET', key: '', query: { versions: '' } });
  assert(versions.includes(old), 'the lock keeps their data');
  const from = [...common, '--restore-from', 's3://backups/locked'];
  const restored = await Client.connect(t, (await startServer(t, from, { environment })).port);
  assert.equal(await restored.run('DEBUG', 'DIGEST'), digest);
}

async function indexedPruning(t: TestContext, bucket: Bucket): Promise<void> {
  const { environment, send } = bucket;
  const { directory, stream } = await begunHistory(t, bucket, 'aged');
  const times = [4, 3, 2].map((hours) => Date.now() - hours * 3_600_000);
  const files = times.map((atMs, i) => ({ atMs, stream, number: i + 1, keys: 0 }));
  for (const name of files.flatMap((file) => [snapshotName(file), changesName(file)]))
    await send({ method: 'PUT', key: `aged/one/${name}`, body: Buffer.from('old') });
  const list = () => send({ method: 'GET', key: '', query: { 'list-type': '2', prefix: 'aged/' } });
  const options = { directory, environment: { ...environment, ...rootKeys } };
  const entry = `.index/${stamp(times[0] + 1)}_${stamp(times[1])}`;
  const first = await startServer(t, backingUp('aged'), options);
  await until(async () => (await list()).includes(entry));
  first.program.signal('SIGTERM');
  await first.program.end();
  const keepOne = ['hourly', 'daily', 'monthly'].flatMap((one) => [`--backup-keep-${one}`, '0']);
  const { port } = await startServer(t, [...backingUp('aged'), ...keepOne], options);
  await (await Client.connect(t, port)).run('BGBACKUP');
  await until(async () => !(await list()).includes(entry));
  assert(!(await list()).includes(snapshotName(files[1])));
}

async function abandonedUploads(t: TestContext, { environment, send }: Bucket): Promise<void> {
  for (const key of ['cut/one/a.rdb', 'cut/other/a.rdb']) {
    await send({ method: 'POST', key, query: { uploads: '' } });
  }
  const options = { environment: { ...environment, ...rootKeys } };
  await (await startServer(t, backingUp('cut'), options)).program.line('Backup done');
  const uploads = await send({ method: 'GET', key: '', query: { uploads: '' } });
  assert.deepEqual(uploads.match(/(?<=<Key>)[^<]*/g), ['cut/other/a.rdb']);
}

async function assumedRole(t: TestContext, bucket: Bucket): Promise<void> {
  const directory = scratchDirectory(t);
  const [config, keys, keyFile] = ['config', 'keys', 'age'].map((name) => join(directory, name));
  writeFileSync(keys, JSON.stringify({ Version: 1, AccessKeyId: user, SecretAccessKey: password }));
  writeFileSync(keyFile, `${identity}\n`);
  writeFileSync(
    config,
    `[default]\nregion = ${region}\nrole_arn = arn:aws:iam::1:role/backup\nsource_profile = base\n` +
      `[profile base]\ncredential_process = cat "${keys}"\n`,
  );
  const environment = { ...bucket.environment, AWS_CONFIG_FILE: config };
  const args = [...backingUp('role'), '--backup-recipients', recipient];
  await (await startServer(t, args, { environment })).program.line('Backup done');
  const check = ['check', 's3://backups/role'];
  assert.match(await runTool(environment, ...check, '--identity', keyFile), /good/);
  await assert.rejects(runTool(environment, ...check), ({ stderr, stdout }) =>
    /is encrypted.*--identity/.test(`${stdout}${stderr}`),
  );
}

/** The arguments of the manual's recipe. */
function recipeArguments(name: string): string[] {
  const [text] = blocksFor('test/compat/minio.test.ts', 'operations/backups.md');
  const words = text.replace(/"\$\{.*\}"/, name).match(/[^\s\\]+/g) ?? [];
  return words.slice(1);
}

/** Starts an instance on an empty disk. An embedded one has no listener for SIGTERM. */
async function deploy(t: TestContext, mode: string, environment: Variables) {
  if (mode === 'server') return startServer(t, recipeArguments(mode), { environment });
  const port = await freePort();
  const options = {
    ...{ port, inline: mode === 'inline' },
    ...{ backupTo: 's3://backups/shop', restoreFrom: 's3://backups/shop' },
    directives: { 'backup-name': mode, 'backup-take-over': true },
  };
  const script = `require(${JSON.stringify(join(tool, '../../embedded.cjs'))})
    .open('data', ${JSON.stringify(options)})
    .then((db) => db.on('error', () => {}) && console.log('Ready'))`;
  const program = new Program(t, ['-e', script], { peer: process.execPath, environment });
  await program.line('Ready');
  return { port, program };
}

/** Each instance is written to until it refuses, and gets SIGTERM when its successor is ready. */
async function deployments(t: TestContext, bucket: Bucket, mode: string): Promise<void> {
  const environment = { ...bucket.environment, ...rootKeys };
  let current = await deploy(t, mode, environment);
  let [count, gapMsMax] = [0, 0];
  let writtenMs = performance.now();
  const write = async (client: Client): Promise<boolean> => {
    const reply = await client.run('INCR', 'count');
    if (reply.startsWith('-READONLY')) return false;
    assert.equal(reply, String(++count));
    gapMsMax = Math.max(gapMsMax, performance.now() - writtenMs);
    writtenMs = performance.now();
    return true;
  };
  for (let round = 0; round < extent(1, 20); round++) {
    const client = await Client.connect(t, current.port);
    const writing = until(async () => !(await write(client)));
    const next = await deploy(t, mode, environment);
    await writing;
    assert(await write(await Client.connect(t, next.port)));
    current.program.signal('SIGTERM');
    await current.program.end();
    current = next;
  }
  assert.match(await runTool(environment, 'check', `s3://backups/shop/${mode}`), /^good/);
  t.diagnostic(`${count} writes; the longest time without one was ${Math.round(gapMsMax)} ms`);
}

test('deployments on new disks lose no write', { skip, concurrency: true }, async (t) => {
  const bucket = await startMinio(t);
  const run = (mode: string) => t.test(mode, (t) => deployments(t, bucket, mode));
  await Promise.all(['server', 'thread', 'inline'].map(run));
});

test('backups to MinIO', { skip }, async (t) => {
  const bucket = await startMinio(t);
  await t.test('a restarted server prunes with the index', (t) => indexedPruning(t, bucket));
  await t.test('a multipart snapshot and its changes come back from a locked bucket', (t) =>
    multipartRoundTrip(t, bucket),
  );
  await t.test("a server aborts its own abandoned uploads, and no other server's", (t) =>
    abandonedUploads(t, bucket),
  );
  await t.test('the server and the tool assume a role that a profile names', (t) =>
    assumedRole(t, bucket),
  );
});
