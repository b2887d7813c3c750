/**
 * `npm run record-release -- PACKAGE NAME` runs a built release in every kind of deployment that it
 * supports, and stores the files that it writes in `test/golden/releases/NAME`.
 *
 * (1) A recording is never replaced, because it stands for data that users have.
 * (2) When a release writes a new kind of file, add it to a deployment here.
 */
import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { ServerProcess } from '../../server-process.ts';
import { until } from '../../until.ts';
import { fixedPorts } from '../ports.ts';
import { scratchDirectory } from '../program.ts';
import { startStore } from '../s3-store.ts';
import { OldRelease, run } from './old-release.ts';
import {
  awaitReply,
  counterModule,
  filesIn,
  recordedRoot,
  releasesPath,
  sentinelConfigName,
} from './recording.ts';

const [packagePath, name] = process.argv.slice(2);
assert(name !== undefined, 'Usage: npm run record-release -- PACKAGE NAME');
const target = join(releasesPath, name);
assert(!existsSync(target), `${target} exists`);
const old = new OldRelease(resolve(packagePath));
const [one, two, three] = await fixedPorts();
process.env.STARLING_WARM_UP = 'no';
const hourMs = 3_600_000;
const addUser = 'ACL SETUSER ann on >secret ~first_* +get';
const useUser = ['AUTH ann secret', 'GET first_integer'];

test(`record ${name}`, async (t) => {
  t.after(() => old.killAll());
  mkdirSync(recordedRoot, { recursive: true });
  for (const earlier of readdirSync(recordedRoot)) {
    rmSync(join(recordedRoot, earlier), { recursive: true });
  }
  await recordRdb();
  await recordDirectives();
  await recordAof();
  if (old.directives.has('cluster-enabled') && old.hasCommand('cluster')) {
    await recordReplication();
    await recordCluster();
  }
  if (old.directives.has('backup-to')) await recordBackup(t, 'backup');
  // Before 0.4.0, which added the doctor, a bucket had the same files as a directory.
  if (old.hasFile('bin/starling-doctor.js')) await recordBackup(t, 'bucket');
  if (old.directives.has('raft-members')) await recordRaft();
  if (old.directives.has('cluster-join')) await recordShards();
  if (old.hasFile('embedded.js')) await recordEmbedded();
  store();
});

/** An RDB file, and a rewritten configuration with a user. */
async function recordRdb(): Promise<void> {
  old.begin('rdb');
  await old.start(one, { config: [] });
  await old.survey(one);
  await old.write(one, 'first');
  await old.write(one, 'second');
  await old.recordSamples(one);
  const hasUsers = old.hasCommand('acl|setuser');
  if (hasUsers) await run(one, addUser);
  await run(one, 'CONFIG SET maxmemory-samples 7', 'CONFIG REWRITE', 'SAVE');
  await old.record(one, 'CONFIG GET maxmemory-samples', ...(hasUsers ? useUser : []));
  await old.stop(one);
}

/** A rewritten configuration that names every directive. */
async function recordDirectives(): Promise<void> {
  old.begin('directives');
  const config = [...old.directives]
    .filter(
      ([directive, value]) => /^\S+$/.test(value) && !['dir', 'port', 'bind'].includes(directive),
    )
    .map((pair) => pair.join(' '));
  await old.start(one, { config });
  await run(one, 'CONFIG REWRITE');
  await old.record(one, 'DBSIZE');
  await old.stop(one);
}

/** The AOF of a killed server, with a base of commands, an outdated RDB file and an ACL file. */
async function recordAof(): Promise<void> {
  old.begin('aof');
  const hasUsers = old.hasCommand('acl|save');
  mkdirSync(join(old.directory, `${one}`));
  if (hasUsers) writeFileSync(join(old.directory, `${one}/users.acl`), '');
  const config = ['appendonly yes', 'appendfsync always', 'aof-use-rdb-preamble no'];
  config.push('aof-timestamp-enabled yes', ...(hasUsers ? ['aclfile users.acl'] : []));
  await old.start(one, { config });
  await run(one, 'SAVE');
  await old.write(one, 'first');
  await rewriteAof(one);
  await old.write(one, 'second');
  await old.recordSamples(one);
  if (hasUsers) await run(one, addUser, 'ACL SAVE');
  await old.record(one, ...(hasUsers ? useUser : []));
  await old.stop(one, 'SIGKILL');
}

async function rewriteAof(port: number): Promise<void> {
  await run(port, 'BGREWRITEAOF');
  await awaitReply(port, 'INFO persistence', /aof_rewrite_in_progress:0.*rewrite_scheduled:0/s);
}

/** A primary, a Sentinel, and a replica that has lost a data set and a write. */
async function recordReplication(): Promise<void> {
  old.begin('replication');
  const replicate = async (): Promise<void> => {
    await run(two, `REPLICAOF 127.0.0.1 ${one}`);
    await awaitReply(two, 'INFO', /aof_rewrite_in_progress:0.*master_link_status:up/s);
  };
  await old.start(one, { config: ['repl-diskless-sync-delay 0'] });
  await old.start(two, { config: ['appendonly yes'] });
  await run(one, 'SET shared 1');
  await run(two, 'SET unrelated kept');
  await replicate();
  await run(one, 'INCR shared', 'WAIT 1 0');
  await run(two, 'REPLICAOF NO ONE', 'SET lost found');
  await replicate();
  await run(two, 'CONFIG REWRITE');
  await old.start(three, {
    config: [`sentinel monitor main 127.0.0.1 ${one} 1`],
    configName: sentinelConfigName,
    args: ['--sentinel'],
  });
  await run(three, 'SENTINEL SET main down-after-milliseconds 40000');
  await awaitReply(three, 'SENTINEL REPLICAS main', /master-link-status,ok/);
  await run(one, 'INCR shared', 'WAIT 1 0', 'SAVE');
  await old.record(one, 'GET shared', 'DBSIZE');
  await old.record(two, 'GET shared', 'DBSIZE', 'CONFIG GET replicaof');
  await old.record(three, 'SENTINEL MYID', 'SENTINEL GET-MASTER-ADDR-BY-NAME main');
  for (const port of [three, two, one]) await old.stop(port);
}

/** Two primaries, with their `nodes.conf` and journals. */
async function recordCluster(): Promise<void> {
  old.begin('cluster');
  for (const port of [one, two]) await old.start(port, { config: ['cluster-enabled yes'] });
  await run(one, 'CLUSTER ADDSLOTSRANGE 0 8191', 'CLUSTER SET-CONFIG-EPOCH 1');
  await run(two, 'CLUSTER ADDSLOTSRANGE 8192 16383', 'CLUSTER SET-CONFIG-EPOCH 2');
  await run(one, `CLUSTER MEET 127.0.0.1 ${two}`);
  for (const port of [one, two]) await awaitReply(port, 'CLUSTER INFO', /cluster_state:ok/);
  await recordSlots('CLUSTER MYID');
  for (const port of [one, two]) await old.stop(port);
}

/** The key `b` is in the lower half of the slots, and `a` in the upper half. */
async function recordSlots(identify: string): Promise<void> {
  for (const [port, key] of [
    [one, 'b'],
    [two, 'a'],
  ] as const) {
    await awaitReply(port, `SET ${key} ${port}`, /^OK/);
    await old.record(port, `GET ${key}`, 'DBSIZE', identify);
  }
}

/** Three runs, an hour apart, so that the release archives or indexes the oldest change files. */
async function recordBackup(t: TestContext, kind: 'backup' | 'bucket'): Promise<void> {
  old.begin(kind);
  const files = join(old.directory, 'files');
  mkdirSync(files);
  const s3 = kind === 'bucket' ? await startStore(t) : undefined;
  const config = [`backup-to ${s3 ? 's3://backups' : files}`, 'backup-name one'];
  config.push('backup-changes-every 1', 'backup-schedule 10m', `appendonly ${s3 ? 'no' : 'yes'}`);
  // The S3 server would refuse a signature that is hours old.
  s3?.http.prependListener('request', ({ headers }) => delete headers.authorization);
  const clock = join(scratchDirectory(t), 'clock.cjs');
  for (const hoursAgo of [2, 1, 0]) {
    const shiftMs = hoursAgo * hourMs;
    // The server ignores a clock that does not look native.
    const shifted = `new Proxy(Date.now, { apply: (now) => now() - ${shiftMs} })`;
    writeFileSync(clock, `Date.now = ${shifted};`);
    const nowMs = (): number => Date.now() - shiftMs;
    const startSeconds = Math.floor(nowMs() / 1000);
    await old.start(one, {
      config,
      environment: { ...s3?.environment, NODE_OPTIONS: `--require ${clock}` },
    });
    await until('the snapshot is stored', async () => {
      const info = `${await run(one, 'INFO persistence')}`;
      return Number(/backup_last_time:(\d+)/.exec(info)?.[1]) >= startSeconds;
    });
    if (hoursAgo === 2) {
      await old.write(one, 'first');
      const halfwayMs = nowMs() + 1000;
      old.recording.halfway[kind] = `${new Date(halfwayMs).toISOString().slice(0, 19)}Z`;
      await until(() => nowMs() > halfwayMs + 1000);
      await run(one, 'SET passing 1', 'DEL passing');
    } else if (hoursAgo === 0) {
      await old.write(one, 'second');
      await old.recordSamples(one);
      await old.record(one);
    }
    await old.stop(one);
  }
  if (s3 === undefined) return;
  const suffix = '._S3rver_object';
  for (const path of filesIn(s3.bucketPath).filter((path) => path.endsWith(suffix))) {
    cpSync(join(s3.bucketPath, path), join(files, path.slice(0, -suffix.length)));
  }
}

function raftConfig(...ports: readonly number[]): string[] {
  const files = join(old.directory, 'files');
  mkdirSync(files, { recursive: true });
  const members = ports.map((port) => `127.0.0.1:${port}`).join(' ');
  return [`raft-members "${members}"`, `backup-to ${files}`, 'backup-changes-every 1'];
}

/** Three members with a snapshot, a log, shared settings and a backup. */
async function recordRaft(): Promise<void> {
  old.begin('raft');
  const ports = [one, two, three];
  const config = [...raftConfig(...ports), 'raft-log-size 16kb'];
  await Promise.all(ports.map((port) => old.start(port, { config })));
  await awaitReply(one, 'INFO raft', /state:ok.*voters:3/s);
  await old.write(one, 'first');
  const [sha] = await run(one, 'SCRIPT LOAD return(7)', addUser);
  const hasSnapshot = (port: number): boolean =>
    filesIn(join(old.directory, `${port}`)).some((path) => /snapshot-[1-9]\d+.*\.rdb$/.test(path));
  await until('each member has a snapshot', async () => {
    await run(one, `SET filler ${'x'.repeat(1000)}`, 'DEL filler');
    return ports.every(hasSnapshot);
  });
  for (const port of ports) await run(port, 'CONFIG SET raft-log-size 64mb');
  await run(one, 'CONFIG SET maxmemory-policy volatile-ttl');
  await old.write(one, 'second');
  await old.recordSamples(one);
  await old.record(one, `EVALSHA ${sha} 0`, 'CONFIG GET maxmemory-policy', ...useUser);
  await awaitBackup(one);
  await Promise.all(ports.map((port) => old.stop(port, port === three ? 'SIGKILL' : 'SIGTERM')));
}

/** Waits until each directory of the backup has a snapshot, and a change file that began later. */
async function awaitBackup(...shards: readonly number[]): Promise<void> {
  await until('each directory has a snapshot', () => {
    const directories = readdirSync(join(old.directory, 'files'));
    const hasSnapshot = (name: string): boolean =>
      filesIn(join(old.directory, 'files', name)).some((path) => path.endsWith('.rdb'));
    return directories.length === shards.length && directories.every(hasSnapshot);
  });
  const stamp = new Date().toISOString().replaceAll(':', '-');
  for (const [i, port] of shards.entries())
    await run(port, `SET {${'ba'[i]}} 1`, `DEL {${'ba'[i]}}`);
  await until('the changes are stored', () => {
    const paths = filesIn(join(old.directory, 'files')).map((path) => path.split('/'));
    const current = paths.filter(([, file]) => file?.endsWith('.aof') && file > stamp);
    return paths.length > 0 && paths.every(([of]) => current.some(([other]) => other === of));
  });
}

/** A cluster of two Raft groups, and its backup. */
async function recordShards(): Promise<void> {
  old.begin('shards');
  await old.start(one, { config: [...raftConfig(one), 'cluster-enabled yes'] });
  const joining = ['cluster-enabled yes', `cluster-join 127.0.0.1:${one}`];
  await old.start(two, { config: [...raftConfig(two), ...joining] });
  const balanced = RegExp(`^The cluster is balanced(?=.*:${one})(?=.*:${two})`, 's');
  for (const port of [one, two]) await awaitReply(port, 'SHARD STATUS', balanced);
  await recordSlots('CLUSTER MYSHARDID');
  await awaitBackup(one, two);
  for (const port of [two, one]) await old.stop(port);
}

/** A closed embedded database, whose owner had a module if the release allows that. */
async function recordEmbedded(): Promise<void> {
  old.begin('embedded');
  const entry = pathToFileURL(join(old.packagePath, 'embedded.js'));
  // Release 0.6.0 had modules only in servers.
  const modules = old.hasFile('module-api.d.ts') && !name.startsWith('0.6.');
  const code = `import { open } from '${entry}';
    const modules = ${modules ? `{ inline: true, modules: [${counterModule}] }` : '{}'};
    const db = await open('${one}', { port: ${one}, ...modules });
    process.on('SIGTERM', () => db.close());`;
  const command = [process.execPath, '--input-type=module', '-e', code];
  const application = new ServerProcess(command, { directory: old.directory });
  await application.ready(() => run(one, 'PING'));
  await old.write(one, 'first');
  await rewriteAof(one);
  await old.write(one, 'second');
  await old.recordSamples(one);
  if (modules) await run(one, 'SELECT 5', 'counter.add n');
  await old.record(one, 'SELECT 5', 'GET n');
  application.signal('SIGTERM');
  assert.equal((await application.end()).code, 0, application.log);
}

/** A Raft member's reserve is megabytes of random bytes, and a `.gitignore` would hide the rest. */
function store(): void {
  for (const path of filesIn(recordedRoot)) {
    if (/\/(reserve|\.gitignore)$/.test(path)) continue;
    const text = readFileSync(join(recordedRoot, path), 'latin1');
    assert(!text.includes(old.packagePath), `${path} contains the path of the package`);
    cpSync(join(recordedRoot, path), join(target, path));
  }
  // One line for each reply.
  const json = JSON.stringify(old.recording).replaceAll(/(?<=\],|:\[)\["(?=[A-Z.]{3})/g, '\n$&');
  writeFileSync(join(target, 'recording.json'), `${json}\n`);
}
