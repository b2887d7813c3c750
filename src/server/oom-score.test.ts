import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Host } from '../common/platform/host.ts';
import { Config } from '../database/engine/config/config.ts';
import type { LogLines } from './log-lines.ts';
import { OomScore } from './oom-score.ts';

test('the OOM score depends on the role, is relative to the initial one, and is restored', () => {
  const directories = { directory: '/', changeDirectory: (path: string) => ({ path }) };
  const config = new Config({ ...directories, log: () => {} });
  let score = 5;
  const host = {
    oomScoreAdj: () => score,
    setOomScoreAdj(value: number) {
      score = value;
    },
  };
  const oomScore = new OomScore(config, host as unknown as Host, {} as LogLines);
  const set = (...words: readonly [name: string, value: string]): void => {
    assert.equal(config.set([words], { isLocal: true, isLoading: false }), undefined);
  };
  set('oom-score-adj-values', '10 20 30');
  set('oom-score-adj', 'yes');
  assert.equal(score, 15);
  config.decide('replicaof', 'localhost', '1');
  oomScore.apply();
  assert.equal(score, 25);
  set('oom-score-adj', 'no');
  assert.equal(score, 5);
});
