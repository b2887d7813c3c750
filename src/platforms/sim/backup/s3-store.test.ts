/** The S3 store against a simulated bucket that misbehaves. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Web, WebAnswer, WebRequest } from '../../../common/platform/web.ts';
import { listAll, listSome } from '../../../server/services/backup/listing.ts';
import { changesName } from '../../../server/services/backup/names.ts';
import type { BackupStore, StoredFile } from '../../../server/services/backup/store.ts';
import { openStore } from '../../../server/services/backup/stores.ts';
import { SimBucket } from '../bucket.ts';
import { putFile } from '../testing.ts';
import { World } from '../world.ts';

function response(text: string, status = 200, headers = {}): WebAnswer {
  return { status, headers, body: latin1Bytes(text) };
}

class Fixture {
  readonly bucket = new SimBucket(1);
  readonly world = new World(1);
  readonly platform: Platform;
  readonly requests: WebRequest[] = [];
  canLookUp = true;
  /** Responds instead of the bucket, unless it returns undefined. */
  intercept: (request: WebRequest) => WebAnswer | undefined = () => undefined;
  #store: BackupStore | undefined;

  constructor() {
    const booted = this.world.addMachine('one').boot();
    const { clock, disk } = booted;
    disk.mkdirNow('/home');
    const web = this.bucket.web(clock);
    const request = (sent: WebRequest, done: Done<WebAnswer>): void => {
      this.requests.push(sent);
      const own = this.intercept(sent);
      if (own === undefined) web.request(sent, done);
      else clock.soon(() => done(own));
    };
    const findBucket: Web['findBucket'] = (query, done) => {
      if (this.canLookUp) web.findBucket(query, done);
      else clock.soon(() => done(new Failure('EACCES', 'STS is down')));
    };
    this.platform = { ...booted, web: { ...web, findBucket, request } };
  }

  /** Runs an operation to its end. Returns `ok`, or the message of its Failure. */
  run(start: (store: BackupStore, done: Done<unknown>) => void): string {
    let outcome = '';
    this.#store ??= openStore(this.platform, 's3://bucket', {});
    start(this.#store, (result) => {
      outcome = result instanceof Failure ? result.message : 'ok';
    });
    this.world.runUntil(() => outcome !== '', 600_000_000);
    return outcome;
  }

  list(): string {
    return this.run((store, done) => listAll({ store, directory: 'one' }, done));
  }

  upload(sizeBytes: number): string {
    putFile(this.platform, '/home/file', new Uint8Array(sizeBytes));
    return this.run((store, done) => store.putFile('one', 'file', '/home/file', done));
  }

  /** The access key and the region that signed a request to the bucket. */
  signer(): string {
    assert.equal(this.list(), 'ok');
    return signerOf(this.requests.at(-1));
  }

  pass(minutes: number): void {
    this.run((_, done) => this.platform.clock.after(minutes * 60_000, () => done(undefined)));
  }
}

function signerOf(request: WebRequest | undefined): string {
  const found = /Credential=([^/]+)\/\d+\/([^/]+)\//.exec(request?.headers.authorization ?? '');
  return `${found?.[1]} ${found?.[2]}`;
}

const twoParts = 5 * 1024 * 1024 + 1;
const isCompletion = ({ method, url }: WebRequest): boolean =>
  method === 'POST' && url.includes('uploadId');

test('status 200 without a result does not complete a multipart upload', () => {
  const fixture = new Fixture();
  fixture.intercept = (request) => (isCompletion(request) ? response('') : undefined);
  assert.match(fixture.upload(twoParts), /status 200 without CompleteMultipartUploadResult/);
  assert.deepEqual([fixture.bucket.files.size, fixture.bucket.uploads.size], [0, 0]);
});

test('an upload counts if it was completed and only the response was lost', () => {
  const fixture = new Fixture();
  fixture.intercept = (request) => {
    if (!isCompletion(request) || fixture.bucket.uploads.size === 0) return undefined;
    fixture.bucket.uploads.clear();
    fixture.bucket.files.set('one/file', new Uint8Array(twoParts));
    return response(' ');
  };
  assert.equal(fixture.upload(twoParts), 'ok');
});

test('an object that is missing or has the wrong size is a failure, whatever S3 said', () => {
  const fixture = new Fixture();
  const accepted = response('', 200, { etag: '"1"' });
  fixture.intercept = ({ method }) => (method === 'PUT' ? accepted : undefined);
  assert.match(fixture.upload(100), /one\/file, but the object does not exist/);
  fixture.bucket.files.set('one/file', new Uint8Array(60));
  assert.match(fixture.upload(100), /stored 60 of 100 bytes/);
  assert.equal(fixture.bucket.files.size, 0);
});

test('a web server that responds 200 to everything is not mistaken for a bucket', () => {
  const fixture = new Fixture();
  fixture.intercept = () => response('<html>Please log in</html>');
  assert.match(fixture.list(), /without ListBucketResult/);
  const put = fixture.run((store, done) => store.put('one', 'a', new Uint8Array(1), done));
  assert.match(put, /without ListBucketResult/);
});

test('a redirect changes the region once, and its location is not followed', () => {
  const fixture = new Fixture();
  const moved = (region: string): WebAnswer =>
    response('', 301, { 'x-amz-bucket-region': region, location: 'http://127.0.0.1:3/' });
  fixture.intercept = (request) =>
    signerOf(request).endsWith('eu-west-1') ? undefined : moved('eu-west-1');
  assert.equal(fixture.signer(), 'role eu-west-1');
  fixture.intercept = () => moved(`region-${fixture.requests.length}`);
  assert.match(fixture.list(), /^S3 says 301/);
  assert.equal(fixture.requests.length, 4);
  assert(fixture.requests.every(({ url }) => url.startsWith('http://127.0.0.1:1/')));
});

test('temporary credentials are renewed shortly before they expire, and used until then', () => {
  const fixture = new Fixture();
  const { bucket } = fixture;
  bucket.credentialsMs = 14 * 60_000;
  const lookupsAfter = (minutes: number): number => {
    fixture.pass(minutes);
    assert.equal(fixture.list(), 'ok');
    return bucket.lookups;
  };
  assert.deepEqual([0, 8, 2, 8].map(lookupsAfter), [1, 1, 2, 2]);
  fixture.canLookUp = false;
  assert.equal(lookupsAfter(3), 2);
  fixture.pass(4);
  assert.equal(fixture.list(), 'STS is down');
});

test('credentials that S3 rejects are looked up again', () => {
  const fixture = new Fixture();
  assert.equal(fixture.list(), 'ok');
  fixture.bucket.token = 'new';
  assert.deepEqual([fixture.list(), fixture.bucket.lookups], ['ok', 2]);
  fixture.intercept = () => response('', 401);
  assert.match(fixture.list(), /^S3 says 401/);
  fixture.list();
  assert.equal(fixture.bucket.lookups, 2, 'not for each refusal');
  fixture.pass(1);
  fixture.list();
  assert.equal(fixture.bucket.lookups, 3);
});

const refusal = (code: string, status: number): WebAnswer =>
  response(`<Error xmlns="urn:s3"><Code>${code}</Code><Message>a\nb</Message></Error>`, status);

test('an error with a namespace is read, and decides whether to retry', () => {
  const fixture = new Fixture();
  fixture.intercept = () => refusal('AccessDenied', 403);
  assert.equal(fixture.list(), 'S3 says AccessDenied: a b');
  const errors = [refusal('RequestTimeout', 400)];
  fixture.intercept = () => errors.pop();
  assert.equal(fixture.list(), 'ok');
});

for (const sizeBytes of [100, twoParts]) {
  test(`a write-once bucket may refuse the repetition of an upload of ${sizeBytes} bytes`, () => {
    const fixture = new Fixture();
    const { files } = fixture.bucket;
    const stores = (request: WebRequest): boolean =>
      isCompletion(request) || (request.method === 'PUT' && !request.url.includes('uploadId'));
    const locked = refusal('ObjectLockedByBucketPolicy', 403);
    fixture.intercept = (request) => (stores(request) ? locked : undefined);
    assert.match(fixture.upload(sizeBytes), /ObjectLocked/, 'no object exists');
    files.set('one/file', new Uint8Array(sizeBytes - 1));
    assert.match(fixture.upload(sizeBytes), /ObjectLocked/, 'another object exists');
    files.clear();
    fixture.intercept = (request) => {
      if (!stores(request)) return undefined;
      if (files.size > 0) return locked;
      files.set('one/file', new Uint8Array(sizeBytes));
      return response('', 502);
    };
    assert.equal(fixture.upload(sizeBytes), 'ok');
  });
}

test('an object that is already gone counts as deleted, unless the bucket is gone', () => {
  const fixture = new Fixture();
  const removal = (code: string): string => {
    fixture.intercept = () => refusal(code, 404);
    return fixture.run((store, done) => store.remove('one', { name: 'a', sizeBytes: 1 }, done));
  };
  assert.equal(removal('NoSuchKey'), 'ok');
  assert.match(removal('NoSuchBucket'), /NoSuchBucket/);
});

for (const [count, sorted] of [
  [15, 0],
  [400, 0],
  [400, 50],
  [400, 400],
]) {
  test(`listings are complete if a store sorts ${sorted} of ${count} names`, () => {
    const fixture = new Fixture();
    const { bucket, world } = fixture;
    const names = Array.from({ length: count }, (_, number) =>
      changesName({ atMs: world.wallMs - 1000 * (1000 - number), stream: 'aaaaaaaa', number }),
    );
    for (const name of names) bucket.files.set(`one/${name}`, new Uint8Array(0));
    bucket.keysOnPage = 20;
    bucket.sortKeyOf = (key) =>
      key < `one/${names[sorted] ?? '~'}` ? key : `~${[...key].reverse().join('').slice(4)}`;
    const listings: string[][] = [];
    const range = { after: names[1], before: names[count - 1] };
    fixture.run((store, done) => {
      const where = { store, directory: 'one' };
      listAll(where, (all) =>
        listSome(where, range, (some) => {
          for (const files of [all, some] as StoredFile[][])
            listings.push(files.map((it) => it.name));
          done(undefined);
        }),
      );
    });
    assert.deepEqual(listings, [names, names.slice(2, -1)]);
  });
}
