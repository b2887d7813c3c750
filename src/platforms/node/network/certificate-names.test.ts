import assert from 'node:assert/strict';
import { test } from 'node:test';
import { urisOf } from './certificate-names.ts';

test("IP addresses are found among a certificate's names, and no name can imitate one", () => {
  assert.deepEqual(urisOf('IP Address:127.0.0.1, URI:spiffe://a/b, DNS:x, URI:urn:c'), [
    'spiffe://a/b',
    'urn:c',
  ]);
  assert.deepEqual(urisOf('DNS:"a, URI:evil", URI:"with, \\u0000comma"'), ['with, \0comma']);
  assert.deepEqual(urisOf(''), []);
});
