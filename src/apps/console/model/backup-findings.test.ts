import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Info } from '../../../common/replies/info.ts';
import { findingsOf } from './findings.ts';
import { History } from './history.ts';

function findings(...fields: string[]): string[] {
  const info = new Info(fields.map((field) => `backup_${field}`).join('\r\n'));
  const found = findingsOf({ info, history: new History(), slow: [] });
  return found.map(({ level, text }) => `${level}: ${text}`);
}

test('failing backups are a finding with their cause and the age of the restorable data', () => {
  assert.deepEqual(findings(), []);
  assert.deepEqual(findings('health:ok', 'last_verify_status:skipped'), []);
  assert.deepEqual(findings('health:err', 'error:a: b', 'safe_time:9', 'safe_age_seconds:600'), [
    'bad: Backups are not working: a: b. The newest restorable data is 10 min old.',
  ]);
  assert.match(findings('health:err', 'error:a', 'safe_time:0')[0], /There is no backup yet/);
  assert.match(findings('health:pending')[0], /^warn: The first backup/);
  assert.match(findings('health:ok', 'last_verify_status:err')[0], /could not be verified/);
  assert.match(findings('health:ok', 'last_prune_status:err')[0], /cannot be removed/);
});
