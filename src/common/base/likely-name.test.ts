import assert from 'node:assert/strict';
import { test } from 'node:test';
import { likelyName } from './likely-name.ts';

const names = ['port', 'maxmemory', 'maxmemory-policy', 'save', 'hz', 'appendonly'];

test('the nearest name is found whatever its case and dashes', () => {
  const meant = { prot: 'port', maxmemmory: 'maxmemory', maxmemoryPolicy: 'maxmemory-policy' };
  for (const [written, name] of Object.entries(meant))
    assert.equal(likelyName(written, names), name);
  assert.equal(likelyName('append_only', names), 'appendonly');
});

test('a name that resembles no other gets no suggestion', () => {
  for (const written of ['', 'x', 'nodes', 'hx', 'password', 'p'.repeat(1e6)]) {
    assert.equal(likelyName(written, names), undefined, written.slice(0, 9));
  }
});
