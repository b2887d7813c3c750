/** Renders the chart with Helm. STARLING_KUBERNETES is the directory of its tools. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { pathOf } from './control-plane.ts';

const tools = process.env.STARLING_KUBERNETES ?? '';
const skip = tools === '' && 'without STARLING_KUBERNETES';

/** Returns the chart's objects by their kind. `values` is YAML, as in a user's file. */
function rendered(values: string, ...options: readonly string[]) {
  const chart = pathOf('examples/helm/starling');
  const words = ['template', 'db', chart, '-n', 'shop', '-f', '-', ...options];
  const input = `image: starling\npasswordSecret: db\n${values}`;
  const text = execFileSync(join(tools, 'helm'), words, { input, encoding: 'utf8', stdio: 'pipe' });
  const objects = parseAllDocuments(text).map((document) => document.toJS());
  return Object.fromEntries(objects.map((object) => [object?.kind, object]));
}

function podOf(values: string, ...options: readonly string[]) {
  return rendered(values, ...options).StatefulSet.spec.template.spec;
}

test('directives reach the server as they were written', { skip }, () => {
  const config = 'maxmemory: 1073741824, activedefrag: yes, appendonly: no, save: [3600, 1]';
  const line = podOf(`config: { ${config}, bf-error-rate: 0.01 }`).containers[0].args.join(' ');
  for (const part of ['maxmemory 1073741824', 'activedefrag yes', 'appendonly no', 'save 3600 1']) {
    assert.ok(line.includes(`--${part}`), line);
  }
  assert.match(line, /--bf-error-rate 0\.01 .*--http-bind \* /);
  assert.match(line, /--raft-members db-0\.db-members\.shop\.svc:6379 /);
});

test('the schema refuses a misspelled or invalid value', { skip }, () => {
  assert.throws(() => rendered('memebrs: 5'), /memebrs/);
  assert.throws(() => rendered('members: 2'), /members/);
  assert.throws(() => rendered('users: { default: "+@all" }'), /default/);
  assert.throws(() => rendered('backup: { restore: true }'), /backup\.restore needs backup\.to/);
});

test('OpenShift chooses the user, and a given security context replaces the default', {
  skip,
}, () => {
  assert.equal(podOf('').securityContext.runAsUser, 999);
  const { fsGroup, runAsNonRoot, runAsUser } = podOf(
    '',
    '-a',
    'security.openshift.io/v1',
  ).securityContext;
  assert.deepEqual([fsGroup, runAsNonRoot, runAsUser], [undefined, true, undefined]);
  assert.deepEqual(podOf('podSecurityContext: { runAsUser: 7 }').securityContext, { runAsUser: 7 });
});

test('scheduling, service account and volume values reach the pod', { skip }, () => {
  const { ServiceAccount, StatefulSet } = rendered(`
nodeSelector: { disk: ssd }
tolerations: [{ operator: Exists }]
affinity: { nodeAffinity: {} }
serviceAccount: { create: true, annotations: { role: backups } }
podLabels: { team: shop, app.kubernetes.io/name: other }
tlsSecret: tls
extraVolumes: [{ name: more, emptyDir: {} }]
extraVolumeMounts: [{ name: more, mountPath: /more }]`);
  const { metadata, spec } = StatefulSet.spec.template;
  const names = (all: readonly { name: string }[]) => all.map(({ name }) => name);
  assert.deepEqual(metadata.labels, { ...StatefulSet.spec.selector.matchLabels, team: 'shop' });
  assert.deepEqual(
    [spec.nodeSelector, spec.tolerations],
    [{ disk: 'ssd' }, [{ operator: 'Exists' }]],
  );
  assert.deepEqual(Object.keys(spec.affinity), ['nodeAffinity', 'podAntiAffinity']);
  assert.deepEqual(ServiceAccount.metadata, {
    name: spec.serviceAccountName,
    annotations: { role: 'backups' },
  });
  assert.deepEqual(names(spec.volumes), ['more', 'tls']);
  assert.deepEqual(names(spec.containers[0].volumeMounts), ['data', 'tls', 'more']);
});

test('a chart that is only rendered protects its shards from pruning, and keeps volumes', {
  skip,
}, () => {
  const last = rendered('shards: 2\nstorage: { deleteWhenScaled: true }');
  for (const { metadata } of [last.StatefulSet, last.Service, last.PodDisruptionBudget]) {
    assert.match(metadata.name, /^db-shard1/);
    assert.deepEqual(metadata.annotations, {
      'argocd.argoproj.io/sync-options': 'Prune=false',
      'kustomize.toolkit.fluxcd.io/prune': 'disabled',
    });
  }
  assert.equal(last.StatefulSet.spec.persistentVolumeClaimRetentionPolicy.whenScaled, 'Retain');
});
