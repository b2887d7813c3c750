import assert from 'node:assert/strict';
import { createHash, createHmac } from 'node:crypto';
import { test } from 'node:test';
import {
  backoffBeforeRetry,
  documentOf,
  element,
  elements,
  partBytesOf,
  verdictOf,
} from './responses.ts';
import { escaped, queryText, signedHeaders } from './signature.ts';

const nowMs = Date.UTC(2026, 11, 21, 14, 2, 59);
const empty = createHash('sha256').digest('hex');

test('a signature matches the documented steps computed with independent hashes', () => {
  const credentials = { accessKey: 'AKIA', secretKey: 'x'.repeat(70), sessionToken: '' };
  const request = {
    method: 'GET',
    host: 'bucket.test',
    path: '/a%20b',
    query: { prefix: 'x/', 'list-type': '2' },
    headers: { range: 'bytes=0-9' },
    bodyDigest: empty,
  };
  const canonical =
    'GET\n/a%20b\nlist-type=2&prefix=x%2F\nhost:bucket.test\nrange:bytes=0-9\n' +
    `x-amz-content-sha256:${empty}\nx-amz-date:20261221T140259Z\n\n` +
    `host;range;x-amz-content-sha256;x-amz-date\n${empty}`;
  const scope = '20261221/eu-west-1/s3/aws4_request';
  const digest = createHash('sha256').update(canonical).digest('hex');
  let key: string | Buffer = `AWS4${credentials.secretKey}`;
  for (const part of scope.split('/')) key = createHmac('sha256', key).update(part).digest();
  const signature = createHmac('sha256', key)
    .update(`AWS4-HMAC-SHA256\n20261221T140259Z\n${scope}\n${digest}`)
    .digest('hex');
  const headers = signedHeaders(request, { credentials, region: 'eu-west-1', nowMs });
  assert.equal(headers.authorization.split('Signature=')[1], signature);
  assert.equal(queryText({ b: '/', a: '' }), 'a=&b=%2F');
  assert.equal(escaped('a-b_c.d~ü'), 'a-b_c.d~%FC');
});

test('responses are parsed, and determine whether to retry', () => {
  const parse = (text: string) => documentOf({ status: 200, headers: {}, body: Buffer.from(text) });
  const xml = parse(' <?xml version="1.0"?><R xmlns="a"><A/><A><![CDATA[<]]>&amp;&#233;é</A></R>');
  assert.deepEqual(
    elements(xml, 'A').map(({ text }) => text),
    ['', '<&éé'],
  );
  assert.equal(element(parse('<R><K>é</K></R>'), 'K'), '\xc3\xa9');
  for (const text of ['', '<R><A>1</A>', '<A>'.repeat(100_000)])
    assert.equal(parse(text), undefined);
  assert.deepEqual(
    [
      verdictOf(200, ''),
      verdictOf(200, 'InternalError'),
      verdictOf(503, 'SlowDown'),
      verdictOf(501, 'NotImplemented'),
      verdictOf(403, 'RequestTimeTooSkewed'),
      verdictOf(400, 'ExpiredToken'),
      verdictOf(403, 'AccessDenied'),
    ],
    ['good', 'again', 'again', 'bad', 'clock', 'keys', 'bad'],
  );
  assert.equal(backoffBeforeRetry(0, 0), 125);
  assert.equal(backoffBeforeRetry(6, 0), undefined);
  const sizeBytes = 5e12;
  assert(Math.ceil(sizeBytes / partBytesOf(sizeBytes)) <= 10_000);
});
