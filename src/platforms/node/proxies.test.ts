/** Addresses are only computed here; nothing is contacted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proxyFor } from './proxies.ts';

test('proxy variables apply by scheme, except to loopback and to what NO_PROXY lists', () => {
  const proxyOf = (url: string, noProxy = ''): string | undefined => {
    const variables: Record<string, string> = {
      HTTPS_PROXY: 'secure.test:1',
      http_proxy: 'http://plain.test:2',
      NO_PROXY: noProxy,
    };
    return proxyFor(new URL(url), variables);
  };
  assert.equal(proxyOf('https://a.store.test'), 'http://secure.test:1');
  assert.equal(proxyOf('http://a.store.test'), 'http://plain.test:2');
  for (const url of ['http://localhost:9000', 'http://127.0.0.2', 'https://[::1]:9000']) {
    assert.equal(proxyOf(url), undefined, url);
  }
  for (const list of ['*', 'x, store.test', '.store.test', '*.STORE.test', 'a.store.test:443']) {
    assert.equal(proxyOf('https://a.store.test', list), undefined, list);
  }
  for (const list of ['ore.test', 'a.store.test:80', '192.0.2.0/24', ',']) {
    assert.notEqual(proxyOf('https://a.store.test', list), undefined, list);
  }
  assert.equal(proxyOf('http://192.0.2.7:9000', '192.0.2.0/24'), undefined);
  assert.notEqual(proxyOf('http://192.0.2.7:9000', '192.0.2.128/25'), undefined);
});
