/** Lowers `shards` with each tool in a real control plane. No pod is scheduled. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import type { Pods } from './pods.ts';

const refused = /first-remove-shard2-and-later.*immutable/;

export async function tryPruning(pods: Pods, chart: readonly string[]): Promise<void> {
  const kubectl = (line: string) => pods.run('kubectl', '-n', 'pruning', ...line.split(' '));
  const helm = (...words: string[]) => pods.run('helm', '-n', 'pruning', ...words);
  const sized = (shards: number) => ['x', ...chart, '--set', `shards=${shards},nodeSelector.a=b`];
  const count = async () => (await kubectl('get statefulset -o name')).split('\n').length;
  const apply = async (shards: number): Promise<void> => {
    writeFileSync('rendered.yaml', await helm('template', ...sized(shards)));
    await kubectl('apply --prune --all -f rendered.yaml');
  };

  await helm('install', '--create-namespace', ...sized(2));
  await helm('upgrade', ...sized(3));
  await assert.rejects(helm('rollback', 'x', '1'), refused);
  assert.equal(await count(), 3);
  await helm('upgrade', ...sized(3));
  // Without a shard to drain, only the hook that deletes the guard runs.
  await kubectl('delete statefulset x-shard2');
  await helm('upgrade', ...sized(2));
  await helm('uninstall', 'x');

  await apply(2);
  await apply(3);
  await assert.rejects(apply(2), refused);
  assert.equal(await count(), 3);
  await kubectl('delete configmap x-first-remove-shard2-and-later');
  await apply(2);
  assert.equal(await count(), 2);
}
