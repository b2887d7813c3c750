/**
 * Does what the `kubectl` commands of the manual would do, without Kubernetes:
 *
 *   kubernetes.ts DIRECTORY        DIRECTORY holds the volumes
 *
 * (1) `unshare` starts this script in new network, mount and PID namespaces, so nothing outlives
 *     it.
 * (2) Each pod has its own network namespace and a new IP address at every start. /etc/hosts stands
 *     in for the headless Service, and the package's programs stand in for those of the image.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { blocksFor } from '../compat/manual/blocks.ts';
import { until } from '../until.ts';

const [directory] = process.argv.slice(2);
const [session] = blocksFor('test/runtimes/kubernetes.ts', 'operations/containers.md');
const [, manifest, jobName, podName, podCommand] =
  /^kubectl apply -f (\S+)\nkubectl wait .* job\/(\S+) .*\nkubectl exec (\S+) -- (.*)\n$/.exec(
    session,
  ) ?? assert.fail(`unexpected commands:\n${session}`);
const file = new URL(`../../${manifest}`, import.meta.url);
const objects = parseAllDocuments(readFileSync(file, 'utf8')).map((one) => one.toJS());
const set = objects.find(({ kind }) => kind === 'StatefulSet');
const job = objects.find(({ kind, metadata }) => kind === 'Job' && metadata.name === jobName);
const service = objects.find(({ metadata }) => metadata.name === set.spec.serviceName);
const [container] = set.spec.template.spec.containers;
const names = Array.from({ length: set.spec.replicas }, (_, i) => `${set.metadata.name}-${i}`);

const commandMsMax = 120_000;
const hosts = join(directory, 'hosts');
const env = { STARLING_WARM_UP: 'no', PATH: `${directory}:/usr/bin:/bin:/usr/sbin:/sbin` };
const pods = new Map<string, { readonly address: string; readonly child: ChildProcess }>();
let started = 0;

function ip(line: string): void {
  execFileSync('ip', line.split(' '), { env });
}

function prepare(): void {
  for (const [name, extension] of [
    ['server', 'js'],
    ['cli', 'cjs'],
  ]) {
    const path = `../../dist/package/bin/starling-${name}.${extension}`;
    const script = fileURLToPath(new URL(path, import.meta.url));
    const text = `#!/bin/sh\nexec "${process.execPath}" "${script}" "$@"\n`;
    writeFileSync(join(directory, `redis-${name}`), text, { mode: 0o755 });
  }
  writeFileSync(hosts, '');
  execFileSync('mount', ['--bind', hosts, '/etc/hosts']);
  execFileSync('mount', ['-t', 'tmpfs', 'none', '/run']);
  ip('link set lo up');
  ip('link add name bridge type bridge');
  ip('addr add 10.77.0.1/24 dev bridge');
  ip('link set bridge up');
}

function startPod(name: string): void {
  const id = `pod${++started}`;
  const address = `10.77.0.${10 + started}`;
  ip(`netns add ${id}`);
  ip(`link add ${id} type veth peer name eth0 netns ${id}`);
  ip(`link set ${id} master bridge up`);
  for (const line of ['link set lo up', `addr add ${address}/24 dev eth0`, 'link set eth0 up']) {
    ip(`-n ${id} ${line}`);
  }
  const cwd = join(directory, name);
  mkdirSync(cwd, { recursive: true });
  const child = spawn('nsenter', [`--net=/run/netns/${id}`, ...container.command], {
    ...{ cwd, env: { ...env, POD_IP: address }, detached: true },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  pods.set(name, { address, child });
  const lines = [...pods].map(([pod, at]) => `${at.address} ${pod}.${service.metadata.name}\n`);
  writeFileSync(hosts, `127.0.0.1 localhost\n${lines.join('')}`);
}

async function passes(name: string, probe: 'livenessProbe' | 'readinessProbe'): Promise<boolean> {
  const { path, port } = container[probe].httpGet;
  const response = await fetch(`http://${pods.get(name)?.address}:${port}${path}`).catch(() => {});
  await response?.text();
  return response?.ok === true;
}

async function run([program, ...args]: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { env, timeout: commandMsMax })).stdout.trim();
}

const cli = (name: string, ...words: readonly string[]): Promise<string> =>
  run(['redis-cli', '-c', '-h', String(pods.get(name)?.address), ...words]);

async function allReady(): Promise<void> {
  for (const name of names) await until(`${name} is ready`, () => passes(name, 'readinessProbe'));
}

prepare();
for (const name of names) startPod(name);
await until('the first pod is alive', () => passes(names[0], 'livenessProbe'));
// A new node fails its readiness probe, so the manifest must start the other pods and publish the
// DNS names without waiting for readiness.
assert.equal(await passes(names[0], 'readinessProbe'), false);
assert.equal(set.spec.podManagementPolicy, 'Parallel');
assert.equal(service.spec.publishNotReadyAddresses, true);

const create = job.spec.template.spec.containers[0].command;
await run(create);
await allReady();
const inPod = ['nsenter', '-t', String(pods.get(podName)?.child.pid), '-n'];
assert.equal(await run([...inPod, ...podCommand.split(' ')]), 'OK');
const keys = ['a', 'b', 'c'];
for (const key of keys) assert.equal(await cli(names[0], 'set', key, key), 'OK');

await Promise.all(
  [...pods.values()].map(({ child }) => {
    child.kill('SIGTERM');
    return once(child, 'exit');
  }),
);
for (const name of names) startPod(name);
await allReady();
for (const key of keys) {
  const read = (): Promise<string> => cli(names[0], 'get', key).catch(() => '');
  await until(`key ${key} is served after the restart`, async () => (await read()) === key);
}
// Applying the manifest again is harmless.
await run(create);
process.exit();
