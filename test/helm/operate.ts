/**
 * Installs the chart in a real control plane, and operates it with the commands of the manual.
 * `unshare` starts this script in new namespaces, so nothing outlives it.
 *
 *   operate.js DIRECTORY TOOLS        TOOLS has helm, kubectl, etcd and the Kubernetes servers
 */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { readComposeFile } from '../runtimes/compose-file.ts';
import { until, untilDespiteErrors } from '../until.ts';
import { api, list, pathOf, startControlPlane } from './control-plane.ts';
import { type Claim, core, Kubelet, type Pod } from './kubelet.ts';
import { Pods } from './pods.ts';
import { tryPruning } from './pruning.ts';

const [directory, tools] = process.argv.slice(2);
const pods = new Pods(directory, tools);
const kubelet = new Kubelet(pods);
const certificates = pathOf('test/certificates');
const chart = [pathOf('examples/helm/starling'), '--set', 'image=starling,passwordSecret=db'];
const released = process.env.STARLING_RELEASED;
const releasedChart = released && join(released, '../../../../examples/helm/starling');
let password = 'first';
let writes = 0;

const kubectl = (line: string): Promise<string> => pods.run('kubectl', ...line.split(' '));
const cli = (line: string): Promise<string> => pods.run('redis-cli', ...line.split(' '));
const login = (): string => `--no-auth-warning -a ${password}`;
const db = (line: string): Promise<string> =>
  cli(`-h db ${login()} --tls --cacert ${certificates}/authority.crt ${line}`);
const members = () => [...kubelet.running.values()].filter(({ name }) => /^db-\d$/.test(name));
const scheduled = (): Promise<Pod[]> =>
  list(`${core}/pods?labelSelector=app.kubernetes.io/instance=db`);
const metrics = (): Promise<string[]> =>
  Promise.all(
    members().map(async (one) =>
      (await fetch(`http://${one.process.address}:9121/metrics`)).text(),
    ),
  );

/** Waits until the rollout is complete, and checks the membership and the data. */
async function hasMembers(count: number): Promise<void> {
  await kubectl('rollout status statefulset db --timeout 300s');
  await untilDespiteErrors(`${count} voters`, async () => {
    if (members().length !== count || !members().every(({ isReady }) => isReady)) return false;
    return (await db('info raft')).includes(`raft_members:${count}\r\nraft_voters:${count}\r`);
  });
  assert.equal(await db('incr writes'), `${++writes}`);
  assert.equal(new Set((await scheduled()).map(({ spec }) => spec.nodeName)).size, count);
}

async function hasBeenReplaced(old: readonly Pod[]): Promise<void> {
  const isGone = ({ metadata }: Pod): boolean => !kubelet.running.has(metadata.uid);
  await untilDespiteErrors('the old pods are gone', async () => old.every(isGone));
  await hasMembers(3);
}

/** Backups are asynchronous, and a new leader's change log counts only after its first snapshot. */
async function isBackedUp(): Promise<void> {
  const writtenSeconds = Math.ceil(Date.now() / 1000);
  await untilDespiteErrors('the backup has the last write', async () => {
    const times = (await metrics()).map((text) => /^starling_backup_safe_time (\d+)/m.exec(text));
    return times.some((time) => Number(time?.[1]) > writtenSeconds);
  });
}

async function tryCompose(): Promise<void> {
  const { services } = readComposeFile(pathOf('examples/compose/raft.yaml'));
  const started = services.map(({ name, words }) => pods.start(words.slice(1), { cwd: name }));
  pods.publishNames(services.map(({ name }, i) => [name, started[i].address]));
  await untilDespiteErrors(
    'the Compose group',
    async () => (await cli('-h redis1 set a 1')) === 'OK',
  );
  const isHealthy = () =>
    pods.run('redis-cli', '-h', 'redis3', ...services[2].healthCheck!.slice(1)).then(
      () => true,
      () => false,
    );
  await until(isHealthy);
  started[0].child.kill('SIGKILL');
  await untilDespiteErrors(
    'a read without redis1',
    async () => (await cli('-h redis2 get a')) === '1',
  );
  started[1].child.kill('SIGKILL');
  await until(async () => !(await isHealthy()));
  for (const { child } of started) child.kill('SIGKILL');
}

process.chdir(directory);
await Promise.all([
  pods.run('helm', 'lint', '--strict', ...chart),
  tryCompose(),
  startControlPlane(pods, 5),
]);
void kubelet.run();
const privileged = { metadata: { name: 'a' }, spec: { containers: [{ name: 'a', image: 'a' }] } };
await assert.rejects(api('POST', `${core}/pods`, privileged), /PodSecurity/);

const files = { 'tls.crt': 'server.crt', 'tls.key': 'server.key', 'ca.crt': 'authority.crt' };
const sources = Object.entries(files).map(([key, file]) => `${key}=${certificates}/${file}`);
await kubectl(`create secret generic tls --from-file=${sources}`);
await kubectl(
  `create secret generic db --from-literal=password=${password} --from-literal=app=own`,
);
await kubectl('create secret generic s3 --from-literal=AWS_REGION=none');
mkdirSync('backups');
await pods.run('helm', 'install', 'one', ...chart, '--set', 'mode=standalone');
const values = [
  ...['--set', `tlsSecret=tls,backup.to=${directory}/backups,backup.secret=s3`],
  ...['--set-string', 'config.raft-election-timeout=2000,config.backup-changes-every=1'],
];
// The group starts with the released chart, so that the first `helm upgrade` changes the chart too.
await pods.run('helm', 'install', 'db', releasedChart ?? chart[0], ...chart.slice(1), ...values);
await hasMembers(3);
await untilDespiteErrors(
  'the standalone server',
  async () => (await cli(`-h one ${login()} set a 1`)) === 'OK',
);
await pods.run('helm', 'uninstall', 'one');
await untilDespiteErrors('a backup', async () =>
  readdirSync('backups/db').some((one) => one.endsWith('.rdb')),
);
assert.match((await metrics())[0], /^redis_connected_clients /m);

// From here on, Kubernetes must never stop a member while another one is missing.
kubelet.onStop = (stopped) => {
  const others = members().filter(({ name }) => name !== stopped && name < 'db-3');
  const isSafe = others.filter(({ isReady }) => isReady).length >= 2;
  assert(isSafe || !/^db-\d$/.test(stopped), `${stopped} is stopped without a majority`);
};

const drained = (await scheduled()).slice(0, 2);
await Promise.all(drained.map(({ spec }) => kubectl(`drain ${spec.nodeName}`)));
await hasBeenReplaced(drained);
await kubectl(`uncordon ${drained.map(({ spec }) => spec.nodeName).join(' ')}`);

const [, withLostVolume] = await scheduled();
const claim = () => api<Claim>('GET', `${core}/persistentvolumeclaims/data-db-1`);
const lostUid = (await claim())?.metadata.uid;
await kubectl('delete pvc/data-db-1 pod/db-1 --wait=false');
await until(async () => (await claim())?.metadata.uid !== lostUid);
// A pod that was created while the old claim still existed gets no new one for minutes.
if ((await claim()) === undefined) await kubectl('delete pod --field-selector spec.nodeName=');
await hasBeenReplaced([withLostVolume]);

const upgrade = (set: string) =>
  pods.run('helm', 'upgrade', 'db', chart[0], '--reuse-values', '--set', set);
// The fourth member returns with the volume that it had when it was removed.
for (const count of [extent(4, 5), 3, 4, 3]) {
  await upgrade(`members=${count},users.app=~* +get`);
  await hasMembers(count);
}
const claims = await list<Claim>(`${core}/persistentvolumeclaims`);
assert.equal(
  claims.filter(({ metadata }) => metadata.name.startsWith('data-db-')).length,
  extent(4, 5),
);

const withOldPassword = await scheduled();
password = 'second';
await api('PATCH', `${core}/secrets/db`, { stringData: { password } });
await kubectl('rollout restart statefulset db');
await hasBeenReplaced(withOldPassword);

kubelet.onStop = () => {};
await kubectl('scale statefulset db --replicas=0');
await until(() => members().length === 0);
await kubectl('scale statefulset db --replicas=3');
await hasMembers(3);

// A new installation with empty volumes gets its keys and users from the backup.
await isBackedUp();
await pods.run('helm', 'uninstall', 'db');
await kubectl('delete pvc --all');
await pods.run('helm', 'install', 'db', ...chart, ...values, '--set', 'backup.restore=true');
await hasMembers(3);
assert.equal(await db('--user app --pass own get writes'), `${writes}`);

await tryPruning(pods, chart);
process.exit();
