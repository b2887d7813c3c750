/** Addresses are only computed here; nothing is contacted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../../../common/platform/failure.ts';
import { type Address, bucketAddress, parseAddress, proxyFor } from './addresses.ts';
import { metadataAddress } from './credential-sources.ts';

const textOf = (address: Address | Failure): string =>
  address instanceof Failure
    ? address.message
    : `${address.scheme}://${address.host}${address.path}`;

test('the URL of a bucket follows from the endpoint, the region and the addressing style', () => {
  const cases = [
    ['', '', 'b', 'eu-west-1', 'https://b.s3.eu-west-1.amazonaws.com'],
    ['', '', 'a.b', 'eu-west-1', 'https://s3.eu-west-1.amazonaws.com/a.b'],
    ['', 'path', 'b', 'cn-north-1', 'https://s3.cn-north-1.amazonaws.com.cn/b'],
    [
      'https://s3.us-east-1.amazonaws.com',
      '',
      'b',
      'eu-west-1',
      'https://s3.eu-west-1.amazonaws.com/b',
    ],
    ['http://store.test:9000/', '', 'b', 'x', 'http://store.test:9000/b'],
    ['https://store.test/storage/v1/s3', '', 'b', 'x', 'https://store.test/storage/v1/s3/b'],
    ['https://store.test', 'virtual', 'b', 'x', 'https://b.store.test'],
  ];
  for (const [endpoint, addressingStyle, bucket, region, url] of cases) {
    assert.equal(textOf(bucketAddress({ endpoint, addressingStyle }, bucket, region)), url);
  }
  const bare = bucketAddress({ endpoint: 'store.test', addressingStyle: '' }, 'b', 'x');
  assert.match(textOf(bare), /^Invalid endpoint 'store.test'/);
});

test('proxy variables apply by scheme, except to loopback and to what NO_PROXY lists', () => {
  const proxyOf = (url: string, noProxy = ''): string | undefined => {
    const address = parseAddress(url);
    assert(!(address instanceof Failure));
    const variables: Record<string, string> = {
      HTTPS_PROXY: 'secure.test:1',
      http_proxy: 'http://plain.test:2',
      NO_PROXY: noProxy,
    };
    return proxyFor(address, (name) => variables[name] ?? '');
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

test("ECS's relative URI takes precedence over the full URI", () => {
  const addressOf = (variables: Record<string, string>): string =>
    textOf(metadataAddress('container', (name) => variables[name] ?? ''));
  const full = { AWS_CONTAINER_CREDENTIALS_FULL_URI: 'http://127.0.0.1:2/keys' };
  assert.equal(addressOf(full), 'http://127.0.0.1:2/keys');
  const both = { ...full, AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: '/v2/credentials/id' };
  assert.equal(addressOf(both), 'http://169.254.170.2/v2/credentials/id');
  assert.match(addressOf({}), /^neither AWS_CONTAINER/);
});
