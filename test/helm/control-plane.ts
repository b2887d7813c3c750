/** A real Kubernetes control plane on the loopback interface, and a client for its API. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { untilDespiteErrors } from '../until.ts';
import type { Pods } from './pods.ts';

/** No node controller runs, because the nodes send no heartbeats. */
const controllers = [
  ...['statefulset', 'job', 'disruption', 'endpointslice', 'garbagecollector'],
  ...['persistentvolume-binder', 'pvc-protection', 'serviceaccount'],
];

export function pathOf(path: string): string {
  return join(import.meta.dirname, `../../${path}`);
}

/** Sends a request through `kubectl proxy`. Returns undefined if the object is gone or exists. */
export async function api<Result>(
  method: string,
  path: string,
  body?: object,
): Promise<Result | undefined> {
  const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json';
  const content = body === undefined ? {} : { body: JSON.stringify(body) };
  const request = { method, headers: { 'content-type': type, connection: 'close' }, ...content };
  const response = await fetch(`http://127.0.0.1:8001${path}`, request);
  const text = await response.text();
  if ([404, 409].includes(response.status)) return undefined;
  assert(response.ok, `${method} ${path}: ${text}`);
  return JSON.parse(text);
}

export async function list<Item>(path: string): Promise<Item[]> {
  return (await api<{ items: Item[] }>('GET', path))?.items ?? [];
}

/** Starts the control plane with the namespace `db`, which enforces restricted Pod Security. */
export async function startControlPlane(pods: Pods, nodes: number): Promise<void> {
  const key = pathOf('test/certificates/server.key');
  const certificate = pathOf('test/certificates/server.crt');
  const authority = pathOf('test/certificates/authority.crt');
  const cluster = { server: 'https://127.0.0.1:6443', 'certificate-authority': authority };
  const config = {
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'test', user: { token: 'test' } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace: 'db' } }],
    'current-context': 'test',
  };
  writeFileSync('tokens', 'test,test,1,system:masters\n');
  writeFileSync('config', JSON.stringify(config), { mode: 0o600 });
  pods.env.KUBECONFIG = `${process.cwd()}/config`;
  const start = (program: string, ...args: string[]): void => {
    spawn(program, args, { env: pods.env, stdio: 'ignore' });
  };
  start('etcd', '--unsafe-no-fsync');
  start(
    'kube-apiserver',
    ...['--etcd-servers=http://127.0.0.1:2379', '--token-auth-file=tokens', '--cert-dir=.'],
    ...['--bind-address=127.0.0.1', '--advertise-address=10.77.0.1'],
    ...['--service-cluster-ip-range=10.78.0.0/24', '--service-account-issuer=test'],
    ...[`--service-account-key-file=${key}`, `--service-account-signing-key-file=${key}`],
    ...[`--tls-cert-file=${certificate}`, `--tls-private-key-file=${key}`],
    '--disable-admission-plugins=TaintNodesByCondition',
  );
  start('kubectl', 'proxy');
  await untilDespiteErrors(
    'the API server',
    async () => (await fetch('http://127.0.0.1:8001/readyz')).ok,
  );
  const client = ['--kubeconfig=config', '--leader-elect=false', '--secure-port=0'];
  start('kube-controller-manager', ...client, `--controllers=${controllers}`);
  // The scheduler sometimes misses that a pod's claim was bound. By default, it looks at that pod
  // again after five minutes. With this option it does so at its next sweep, every 30 seconds.
  start('kube-scheduler', ...client, '--pod-max-in-unschedulable-pods-duration=1s');
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await api('POST', '/api/v1/namespaces', { metadata: { name: 'db', labels } });
  for (let i = 0; i < nodes; i++) {
    const metadata = { name: `node-${i}`, labels: { 'kubernetes.io/hostname': `node-${i}` } };
    const status = { capacity: { pods: '20', cpu: '8', memory: '8Gi' } };
    await api('POST', '/api/v1/nodes', { metadata, status });
  }
  await untilDespiteErrors('the controllers', async () => {
    return (await api('GET', '/api/v1/namespaces/db/serviceaccounts/default')) !== undefined;
  });
}
