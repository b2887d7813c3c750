/** Renders the chart for several shards. STARLING_KUBERNETES is the directory of its tools. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { scratchDirectory } from '../system/program.ts';
import { pathOf } from './control-plane.ts';

const tools = process.env.STARLING_KUBERNETES ?? '';
const skip = tools === '' && 'without STARLING_KUBERNETES';

interface Installed {
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

const kinds = {
  v1: ['ConfigMap', 'Service', 'PersistentVolumeClaim'],
  'apps/v1': ['StatefulSet'],
  'policy/v1': ['PodDisruptionBudget'],
};
const pluralOf = (kind: string): string => `${kind.toLowerCase()}s`;

/** Answers the requests that Helm sends to an API server to render a chart. */
function answer(path: string, installed: readonly Installed[]): object | undefined {
  if (path === '/version') return { major: '1', minor: '30', gitVersion: 'v1.30.0' };
  if (path === '/api') return { versions: ['v1'] };
  if (path === '/apis') {
    const versionsOf = (name: string) => [{ groupVersion: `${name}/v1`, version: 'v1' }];
    return { groups: ['apps', 'policy'].map((name) => ({ name, versions: versionsOf(name) })) };
  }
  const [groupVersion, rest] = path.replace(/^\/apis?\//, '').split('/namespaces/shop/');
  if (rest === undefined) {
    const all: string[] = Reflect.get(kinds, groupVersion) ?? [];
    const resources = all.map((kind) => ({ kind, name: pluralOf(kind), namespaced: true }));
    return { groupVersion, resources };
  }
  const [plural, name] = rest.split('/');
  const items = installed.filter(({ kind }) => pluralOf(kind) === plural);
  if (name === undefined) return { apiVersion: groupVersion, kind: 'List', items };
  return items.find(({ metadata }) => metadata.name === name);
}

/** Returns the objects by `Kind/name`, as Helm renders them if `installed` exist already. */
async function rendered(t: TestContext, values: string, installed: object = {}) {
  const server = createServer(({ url = '' }, response) => {
    const found = answer(url.split('?')[0], Object.values(installed));
    response.writeHead(found ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify(found ?? {}));
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const HOME = scratchDirectory(t);
  const cluster = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const contexts = [{ name: 'test', context: { cluster: 'test' } }];
  const config = { clusters: [{ name: 'test', cluster }], contexts, 'current-context': 'test' };
  const KUBECONFIG = join(HOME, 'config');
  writeFileSync(KUBECONFIG, JSON.stringify(config), { mode: 0o600 });
  const words = [
    ...['template', 'db', pathOf('examples/helm/starling'), '-n', 'shop', '--dry-run=server'],
    ...['--disable-openapi-validation', '--take-ownership'],
    ...['--set', `image=starling,passwordSecret=db,${values}`],
  ];
  const env = { HOME, KUBECONFIG };
  const { stdout } = await promisify(execFile)(join(tools, 'helm'), words, { env });
  const objects = parseAllDocuments(stdout).flatMap((document) => document.toJS() ?? []);
  return Object.fromEntries(objects.map((one) => [`${one.kind}/${one.metadata.name}`, one]));
}

test('shards are separate groups, and their number changes only in safe ways', {
  skip,
}, async (t) => {
  const three = await rendered(t, 'shards=3,backup.to=s3://bucket');
  const names = ['db', 'db-shard1', 'db-shard2'];
  const podOf = (name: string) => three[`StatefulSet/${name}`].spec.template;
  const selected = (selector: object): string[] =>
    names.filter((name) => {
      const { labels } = podOf(name).metadata;
      return Object.entries(selector).every(([key, value]) => labels[key] === value);
    });
  for (const name of names) {
    const line = podOf(name).spec.containers[0].args.join(' ');
    assert.ok(line.includes(`--raft-members ${name}-0.${name}-members.shop.svc:6379 `), line);
    assert.match(line, /--backup-name db .*--cluster-enabled yes /);
    assert.equal(line.includes('--cluster-join db-0.db-members.shop.svc:6379 '), name !== 'db');
    const selectors = [
      three[`StatefulSet/${name}`].spec.selector.matchLabels,
      three[`PodDisruptionBudget/${name}`].spec.selector.matchLabels,
      three[`Service/${name}-members`].spec.selector,
    ];
    for (const selector of selectors) assert.deepEqual(selected(selector), [name]);
  }
  assert.deepEqual(selected(three['Service/db'].spec.selector), ['db']);

  const plain = await rendered(t, 'shards=1');
  assert.doesNotMatch(JSON.stringify(plain), /cluster-enabled|db-shard/);
  await assert.rejects(rendered(t, 'shards=2', plain), /first set config\.cluster-enabled/);
  await assert.rejects(rendered(t, 'shards=2,mode=standalone'), /needs mode: raft/);
  await assert.rejects(rendered(t, 'shards=1', three), /cannot become a plain group/);

  const { 'Job/db-drain': drain, ...one } = await rendered(t, 'config.cluster-enabled=yes', three);
  assert.equal(drain.metadata.annotations['helm.sh/hook'], 'pre-upgrade');
  assert.deepEqual(
    drain.spec.template.spec.containers[0].command.slice(4),
    names.slice(1).map((name) => `${name}-0.${name}-members.shop.svc`),
  );
  assert.deepEqual(Object.keys(one), Object.keys(plain));
  assert.ok('StatefulSet/db-shard1' in (await rendered(t, 'shards=2', one)));
  const metadata = { name: 'data-db-shard1-0' };
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata };
  await assert.rejects(rendered(t, 'shards=2', { ...one, claim }), /cannot join again/);

  const larger = await rendered(t, 'shards=3,members=5,storage.deleteWhenScaled=true');
  assert.equal(
    larger['StatefulSet/db'].spec.persistentVolumeClaimRetentionPolicy.whenScaled,
    'Delete',
  );
  const hooks = Object.keys(await rendered(t, 'shards=3', larger)).filter((key) =>
    /^Job/.test(key),
  );
  assert.deepEqual(hooks.sort(), names.map((name) => `Job/${name}-scale-down`).sort());
});
