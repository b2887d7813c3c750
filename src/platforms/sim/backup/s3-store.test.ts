/** The S3 store against a simulated bucket that misbehaves, and its sources of credentials. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { isoText } from '../../../common/base/calendar.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { WebAnswer, WebRequest } from '../../../common/platform/web.ts';
import { listAll, listSome } from '../../../server/services/backup/listing.ts';
import { changesName } from '../../../server/services/backup/names.ts';
import type { BackupStore, StoredFile } from '../../../server/services/backup/store.ts';
import { openStore } from '../../../server/services/backup/stores.ts';
import { SimBucket } from '../bucket.ts';
import { putFile } from '../testing.ts';
import { World } from '../world.ts';

const keys = { AWS_ACCESS_KEY_ID: 'variable', AWS_SECRET_ACCESS_KEY: 's' };
const endpoints = {
  AWS_ENDPOINT_URL_S3: 'http://127.0.0.1:1',
  AWS_ENDPOINT_URL_STS: 'http://127.0.0.1:2',
};

function response(text: string, status = 200, headers = {}): WebAnswer {
  return { status, headers, body: latin1Bytes(text) };
}

const bodyOf = ({ body }: WebRequest): string => latin1(body, 0, body.length);

class Fixture {
  readonly bucket = new SimBucket(1);
  readonly world = new World(1);
  readonly platform: Platform;
  readonly requests: WebRequest[] = [];
  readonly commands: string[] = [];
  /** Responds instead of the bucket, unless it returns undefined. */
  intercept: (request: WebRequest) => WebAnswer | undefined = () => undefined;
  #store: BackupStore | undefined;

  constructor(variables: Record<string, string>, files: Record<string, string> = {}) {
    const booted = this.world.addMachine('one').boot();
    const { clock, disk, host } = booted;
    const environment: Record<string, string> = { ...endpoints, ...variables };
    host.environment = (name) => environment[name];
    disk.mkdirNow('/home');
    for (const [path, text] of Object.entries(files)) putFile(booted, path, latin1Bytes(text));
    const web = this.bucket.web(clock);
    const request = (sent: WebRequest, done: Done<WebAnswer>): void => {
      this.requests.push(sent);
      const own = this.intercept(sent);
      if (own === undefined) web.request(sent, done);
      else clock.soon(() => done(own));
    };
    const output = (command: string, done: Done<string>): void => {
      this.commands.push(command);
      // One hour from now, in a time zone two hours ahead.
      const Expiration = `${isoText(clock.nowMs() + 3 * 3_600_000).slice(0, 19)}+02:00`;
      const result = { Version: 1, AccessKeyId: 'process', SecretAccessKey: 's', Expiration };
      clock.soon(() => done(JSON.stringify(result)));
    };
    this.platform = { ...booted, web: { ...web, request }, shell: { output } };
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
  const fixture = new Fixture(keys);
  fixture.intercept = (request) => (isCompletion(request) ? response('') : undefined);
  assert.match(fixture.upload(twoParts), /status 200 without CompleteMultipartUploadResult/);
  assert.deepEqual([fixture.bucket.files.size, fixture.bucket.uploads.size], [0, 0]);
});

test('an upload counts if it was completed and only the response was lost', () => {
  const fixture = new Fixture(keys);
  fixture.intercept = (request) => {
    if (!isCompletion(request) || fixture.bucket.uploads.size === 0) return undefined;
    fixture.bucket.uploads.clear();
    fixture.bucket.files.set('one/file', new Uint8Array(twoParts));
    return response(' ');
  };
  assert.equal(fixture.upload(twoParts), 'ok');
});

test('an object that is missing or has the wrong size is a failure, whatever S3 said', () => {
  const fixture = new Fixture(keys);
  const accepted = response('', 200, { etag: '"1"' });
  fixture.intercept = ({ method }) => (method === 'PUT' ? accepted : undefined);
  assert.match(fixture.upload(100), /one\/file, but the object does not exist/);
  fixture.bucket.files.set('one/file', new Uint8Array(60));
  assert.match(fixture.upload(100), /stored 60 of 100 bytes/);
  assert.equal(fixture.bucket.files.size, 0);
});

test('a web server that responds 200 to everything is not mistaken for a bucket', () => {
  const fixture = new Fixture(keys);
  fixture.intercept = () => response('<html>Please log in</html>');
  assert.match(fixture.list(), /without ListBucketResult/);
  const put = fixture.run((store, done) => store.put('one', 'a', new Uint8Array(1), done));
  assert.match(put, /without ListBucketResult/);
});

test('a redirect changes the region once, and its location is not followed', () => {
  const fixture = new Fixture(keys);
  const moved = (region: string): WebAnswer =>
    response('', 301, { 'x-amz-bucket-region': region, location: 'http://127.0.0.1:3/' });
  fixture.intercept = (request) =>
    signerOf(request).endsWith('eu-west-1') ? undefined : moved('eu-west-1');
  assert.equal(fixture.signer(), 'variable eu-west-1');
  fixture.intercept = () => moved(`region-${fixture.requests.length}`);
  assert.match(fixture.list(), /^S3 says 301/);
  assert.equal(fixture.requests.length, 4);
  assert(fixture.requests.every(({ url }) => url.startsWith('http://127.0.0.1:1/')));
});

test('a connection error names the endpoint and the proxy, without its password', () => {
  const proxy = 'http://user:secret@127.0.0.1:3';
  const fixture = new Fixture({
    ...keys,
    AWS_ENDPOINT_URL_S3: 'http://s3.test',
    http_proxy: proxy,
  });
  fixture.bucket.isUnreachable = true;
  assert.equal(
    fixture.list(),
    'Request to http://s3.test through proxy http://127.0.0.1:3 failed: Connection refused',
  );
});

test('AWS_CA_BUNDLE is used for HTTPS, and is reported if it cannot be read', () => {
  const variables = { ...keys, AWS_ENDPOINT_URL_S3: 'https://127.0.0.1:1', AWS_CA_BUNDLE: '/ca' };
  assert.match(new Fixture(variables).list(), /^Can't load the CA bundle \/ca: No such file/);
  const fixture = new Fixture(variables, { '/ca': '-----BEGIN CERTIFICATE-----' });
  assert.equal(fixture.list(), 'ok');
  assert.equal(fixture.requests[0].ca, '-----BEGIN CERTIFICATE-----');
});

test('profiles are read from both files, under USERPROFILE too, with any line ending', () => {
  const files = {
    '/home/.aws/config':
      '\xef\xbb\xbf[profile work]\r\ns3 =\r\n  region = nested\r\nregion = eu-north-1\r\n' +
      '[default]\r\nregion = other\r\n',
    '/home/.aws/credentials': '[work]\raws_access_key_id=file\raws_secret_access_key=s\r',
  };
  const variables = { USERPROFILE: '/home', AWS_PROFILE: 'work' };
  assert.equal(new Fixture(variables, files).signer(), 'file eu-north-1');
  assert.equal(new Fixture({ ...variables, ...keys }, files).signer(), 'variable eu-north-1');
});

test('credential_process runs once, and again shortly before its credentials expire', () => {
  const files = { '/home/.aws/config': '[default]\ncredential_process = get --as "a b"\n' };
  const fixture = new Fixture({ HOME: '/home' }, files);
  assert.equal(fixture.signer(), 'process us-east-1');
  for (let i = 0; i < 6; i++) fixture.pass(9);
  fixture.signer();
  assert.deepEqual(fixture.commands, ['get --as "a b"']);
  fixture.pass(2);
  fixture.signer();
  assert.equal(fixture.commands.length, 2);
});

/** A Security Token Service whose credentials last for 10 minutes. Returns what it was asked. */
function addSts(fixture: Fixture): WebRequest[] {
  const calls: WebRequest[] = [];
  fixture.intercept = (request) => {
    if (!request.url.startsWith(endpoints.AWS_ENDPOINT_URL_STS)) return undefined;
    calls.push(request);
    fixture.bucket.token = `token${calls.length}`;
    return response(
      '<AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey>' +
        `<SessionToken>${fixture.bucket.token}</SessionToken>` +
        `<Expiration>${isoText(fixture.platform.clock.nowMs() + 600_000)}</Expiration>`,
    );
  };
  return calls;
}

test('a web identity token is read again for each renewal', () => {
  const variables = { AWS_WEB_IDENTITY_TOKEN_FILE: '/home/token', AWS_ROLE_ARN: 'arn:role/a' };
  const fixture = new Fixture(variables, { '/home/token': 'first\n' });
  const calls = addSts(fixture);
  assert.equal(fixture.signer(), 'role us-east-1');
  putFile(fixture.platform, '/home/token', latin1Bytes('second'));
  fixture.pass(6);
  fixture.signer();
  const form =
    'Action=AssumeRoleWithWebIdentity&RoleArn=arn%3Arole%2Fa&RoleSessionName=starling-backup' +
    '&Version=2011-06-15&WebIdentityToken=';
  assert.deepEqual(calls.map(bodyOf), [`${form}first`, `${form}second`]);
  fixture.pass(6);
  const denied = response('<Error><Code>AccessDenied</Code><Message>a\nb</Message></Error>', 403);
  fixture.intercept = ({ method }) => (method === 'POST' ? denied : undefined);
  assert.equal(fixture.list(), 'ok', 'the previous credentials are still valid');
  fixture.pass(6);
  assert.match(fixture.list(), /from the role arn:role\/a: STS says AccessDenied: a b$/);
});

test('a role is assumed with the credentials of its source profile', () => {
  const config = (base: string): Record<string, string> => ({
    '/home/.aws/config': `[default]\nrole_arn=a\nsource_profile=base\n[profile base]\n${base}\n`,
  });
  const fixture = new Fixture({ HOME: '/home' }, config('credential_process = get'));
  const calls = addSts(fixture);
  assert.equal(fixture.signer(), 'role us-east-1');
  assert.deepEqual(calls.map(signerOf), ['process us-east-1']);
  const errorOf = (base: string): string => new Fixture({ HOME: '/home' }, config(base)).list();
  assert.match(errorOf('role_arn=b\nsource_profile=default'), /form a cycle/);
  assert.match(errorOf('sso_session=a'), /sso_session, which is not supported/);
});

test("a container's credentials are requested only on demand, and never through a proxy", () => {
  const variables = {
    AWS_CONTAINER_CREDENTIALS_FULL_URI: 'http://agent.test/keys',
    AWS_CONTAINER_AUTHORIZATION_TOKEN: 'pod',
    http_proxy: 'http://127.0.0.1:3',
  };
  const unnamed = new Fixture(variables);
  assert.match(unnamed.list(), /^No S3 credentials were found/);
  assert.equal(unnamed.requests.length, 0);
  const fixture = new Fixture({ ...variables, STARLING_S3_ROLE_FROM: 'container' });
  fixture.intercept = ({ headers }) =>
    headers.authorization === 'pod'
      ? response('{"AccessKeyId":"task","SecretAccessKey":"s","Token":"t"}')
      : undefined;
  assert.equal(fixture.signer(), 'task us-east-1');
  const [{ proxy, url }] = fixture.requests;
  assert.deepEqual([url, proxy], ['http://agent.test/keys', undefined]);
});

for (const [count, sorted] of [
  [15, 0],
  [400, 0],
  [400, 50],
  [400, 400],
]) {
  test(`listings are complete if a store sorts ${sorted} of ${count} names`, () => {
    const fixture = new Fixture(keys);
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
