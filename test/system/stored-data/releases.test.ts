/**
 * Opens the files of each release in `test/golden/releases`, and expects that release's replies.
 * Every commit opens the first and the latest recording of each kind, and the release check all.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { longTest } from '../../../src/common/base/slow-test.conformance.ts';
import { starlingVersion } from '../../../src/database/engine/version.ts';
import { until } from '../../until.ts';
import { Application } from '../embedded/application.ts';
import { fixedPorts } from '../ports.ts';
import { Client, Program, scratchDirectory, startServer } from '../program.ts';
import { startStore } from '../s3-store.ts';
import {
  ask,
  awaitReply,
  configName,
  counterModule,
  filesIn,
  type Recording,
  type Replies,
  recordedRoot,
  releasesPath,
  repliesOf,
  sentinelConfigName,
} from './recording.ts';

interface Deployment {
  readonly t: TestContext;
  readonly name: string;
  /** A copy of the recorded one. */
  readonly directory: string;
  readonly recording: Recording;
}

type Environment = Readonly<Record<string, string>>;

const [one, two] = await fixedPorts();

const checks: Readonly<Record<string, (deployment: Deployment) => Promise<void>>> = {
  async rdb(it) {
    await tool('check-rdb', [join(it.directory, `${one}/dump.rdb`)]);
    await start(it);
    await expectReplies(one, it.recording.samples);
  },
  directives: start,
  async aof(it) {
    await tool('check-aof', [join(it.directory, `${one}/appendonlydir/appendonly.aof.manifest`)]);
    await start(it);
    await expectReplies(one, it.recording.samples);
  },
  async replication(it) {
    const replica = join(it.directory, `${two}`);
    const names = readdirSync(replica);
    await start(it);
    await awaitReply(two, 'INFO replication', /master_link_status:up/);
    for (const name of names.filter((name) => name.startsWith('lost-writes-'))) {
      const ledger = readFileSync(join(replica, name), 'latin1');
      await (await Client.connect(it.t, one)).run('REPLICATION', 'REPLAY', 'ALL', ledger);
      if (ledger.includes('found')) assert.deepEqual(await ask(one, 'GET lost'), ['found']);
    }
    for (const name of names.filter((name) => name.startsWith('dump.rdb.previous-'))) {
      assert.ok(`${await ask(two, 'INFO kept')}`.includes(name));
      const directory = scratchDirectory(it.t);
      cpSync(join(replica, name), join(directory, 'dump.rdb'));
      const { port } = await startServer(it.t, [], { directory });
      // Release 0.3.0 also kept the data set that had the lost write.
      assert.match(`${await ask(port, 'MGET unrelated lost')}`, /^kept,$|^,found$/);
    }
  },
  async cluster(it) {
    const journal = readFileSync(join(it.directory, `${one}/nodes.conf.journal`), 'latin1');
    await start(it, { ready: ['CLUSTER INFO', /cluster_state:ok/] });
    const loaded = `${await ask(one, 'CLUSTER JOURNAL -1')}`;
    for (const line of journal.trim().split('\n')) assert.ok(loaded.includes(line.split(' ')[1]));
  },
  backup: (it) => expectBackup(it, join(it.directory, 'files'), {}),
  async bucket(it) {
    const { environment, http } = await startStore(it.t);
    // s3rver cannot continue a listing, because its tokens use a cipher that OpenSSL 3 lacks.
    http.prependListener('request', (request) => {
      request.url = request.url?.replace(/max-keys=\d+/, 'max-keys=1000');
      delete request.headers.authorization;
    });
    const files = join(it.directory, 'files');
    for (const path of filesIn(files)) {
      const request = { method: 'PUT', body: readFileSync(join(files, path)) };
      assert.ok((await fetch(`${environment.AWS_ENDPOINT_URL}/backups/${path}`, request)).ok);
    }
    await expectBackup(it, 's3://backups', environment);
  },
  async raft(it) {
    await expectReplies(await restore(it, [join(it.directory, 'files')]), it.recording.samples);
    await start(it, { ready: ['INFO raft', /state:ok/] });
    await expectReplies(one, it.recording.samples);
    assert.deepEqual(await ask(two, 'SET new write'), ['OK']);
  },
  async shards(it) {
    await tool('backup', ['check', join(it.directory, 'files')]);
    await start(it, { ready: ['CLUSTER INFO', /cluster_state:ok/] });
  },
  async embedded({ directory, recording, t }) {
    const code = `const modules = [${counterModule}];
      await open(directory, { port: ${one}, inline: true, modules });
      console.log('open');
      stay();`;
    assert.equal(await new Application(t, join(directory, `${one}`), code).line(), 'open');
    await expectReplies(one, [...recording.samples, ...recording.deployments.embedded[one]]);
  },
};

const releases = readdirSync(releasesPath).sort(new Intl.Collator('en', { numeric: true }).compare);

test('each minor version is recorded, and the latest with every kind of deployment', () => {
  const minors = new Set(releases.map((name) => Number(name.split('.')[1])));
  const previous = Number(starlingVersion.split('.')[1]) - 1;
  for (let minor = 1; minor <= previous; minor++) assert.ok(minors.has(minor), `0.${minor}`);
  const kinds = readdirSync(join(releasesPath, releases.at(-1) ?? ''));
  assert.deepEqual(kinds.sort(), [...Object.keys(checks), 'recording.json'].sort());
});

const kindsSeen = new Set<string>();
for (const release of releases) {
  const path = join(releasesPath, release);
  const recording: Recording = JSON.parse(readFileSync(join(path, 'recording.json'), 'utf8'));
  for (const name of Object.keys(recording.deployments)) {
    const isFirstOrLatest = !kindsSeen.has(name) || release === releases.at(-1);
    kindsSeen.add(name);
    const declare = isFirstOrLatest ? test : longTest;
    declare(`the files of ${release} open: ${name}`, (t) => {
      const directory = scratchDirectory(t);
      cpSync(join(path, name), directory, { recursive: true });
      return checks[name]({ t, name, directory, recording });
    });
  }
}

interface StartOptions {
  readonly ready?: readonly [command: string, reply: RegExp];
  readonly environment?: Environment;
}

/** Starts each server with its recorded configuration, and expects its recorded replies. */
async function start(it: Deployment, options: StartOptions = {}): Promise<void> {
  const { environment = {}, ready = ['PING', /PONG/] } = options;
  const ports = readdirSync(it.directory).filter((name) => /^\d+$/.test(name));
  const programs = ports.map((port) => {
    const directory = join(it.directory, port);
    const isSentinel = existsSync(join(directory, sentinelConfigName));
    const path = join(directory, isSentinel ? sentinelConfigName : configName);
    const config = readFileSync(path, 'latin1');
    writeFileSync(path, config.replaceAll(join(recordedRoot, it.name), it.directory), 'latin1');
    const args = [basename(path), ...(isSentinel ? ['--sentinel'] : [])];
    return new Program(it.t, args, { directory, environment });
  });
  // The next test needs the ports.
  it.t.after(() => Promise.all(programs.map((program) => program.stop())));
  for (const [i, port] of ports.entries()) {
    await programs[i].ready(() => ask(Number(port), 'PING'));
    await awaitReply(Number(port), ...ready);
  }
  for (const [port, replies] of Object.entries(it.recording.deployments[it.name])) {
    await expectReplies(Number(port), replies);
  }
}

async function expectReplies(port: number, replies: Replies): Promise<void> {
  await until(async () => !/indexing,1/.test(`${await ask(port, 'FT.INFO second_index')}`));
  const commands = replies.map(([command]) => command);
  assert.deepEqual(await repliesOf(port, commands), replies);
}

/** Restores the end and the middle, and then lets the server continue the backup. */
async function expectBackup(it: Deployment, from: string, environment: Environment): Promise<void> {
  const { halfway, samples } = it.recording;
  await tool('backup', ['check', from], environment);
  await expectReplies(await restore(it, [from], environment), samples);
  const port = await restore(it, [from, '--restore-to', halfway[it.name]], environment);
  const firstHalf = samples.filter(([command]) => /first_|^SELECT/.test(command));
  await expectReplies(port, firstHalf);
  assert.deepEqual(await ask(port, 'KEYS second_*'), [[]]);
  await start(it, { environment });
  await expectReplies(one, samples);
  await tool('backup', ['now', `127.0.0.1:${one}`]);
}

async function restore(
  { t }: Deployment,
  args: readonly string[],
  environment: Environment = {},
): Promise<number> {
  return (await startServer(t, ['--restore-from', ...args], { environment })).port;
}

async function tool(name: string, args: readonly string[], more: Environment = {}): Promise<void> {
  const program = await shippedProgram(`starling-${name}`);
  await promisify(execFile)(process.execPath, [program, ...args], {
    env: { ...process.env, ...more },
  });
}
