/**
 * AWS's settings. The first test compares our requests with the SDK's, and sends neither. The
 * others get credentials from mock services on loopback.
 */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import type { HttpRequest } from '@smithy/core/protocols';
import { Failure } from '../../src/common/platform/failure.ts';
import type { BucketQuery, Web } from '../../src/common/platform/web.ts';
import { findBucket } from '../../src/platforms/node/aws/lookup.ts';
import { nodePlatform } from '../../src/platforms/node/platform.ts';
import { nodeWeb } from '../../src/platforms/node/web.ts';
import { openStore } from '../../src/server/services/backup/stores.ts';
import { scratchDirectory } from './program.ts';

type Variables = Record<string, string>;

/** An environment without this machine's settings, in which no default service can be reached. */
function environmentWith(
  t: TestContext,
  variables: Variables,
  config: string | Buffer = '',
): Variables {
  const directory = scratchDirectory(t);
  writeFileSync(join(directory, 'config'), config);
  return {
    PATH: process.env.PATH ?? '',
    AWS_CONFIG_FILE: join(directory, 'config'),
    AWS_SHARED_CREDENTIALS_FILE: join(directory, 'credentials'),
    AWS_EC2_METADATA_SERVICE_ENDPOINT: 'http://127.0.0.1:1',
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
    ...variables,
  };
}

const keys = { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'secret' };
const inIreland = '[default]\nregion = eu-west-1\n';
const services = '[services own]\ns3 =\n  endpoint_url = https://own.test\n';

interface Case {
  readonly variables?: Variables;
  readonly config?: string;
  readonly bucket?: string;
  readonly directives?: Variables;
  /** What a program must tell the SDK for the same effect. */
  readonly client?: { forcePathStyle?: boolean; endpoint?: string; region?: string };
  readonly command?: object;
}

const byPath = { forcePathStyle: true };
const cases: readonly Case[] = [
  {},
  { bucket: 'with.dots' },
  { variables: { AWS_REGION: 'cn-north-1', AWS_SESSION_TOKEN: 'token' } },
  { variables: { AWS_REGION: 'us-gov-west-1', AWS_USE_FIPS_ENDPOINT: 'true' } },
  { variables: { AWS_DEFAULT_REGION: 'sa-east-1' }, client: { region: 'sa-east-1' } },
  { config: `${inIreland}use_dualstack_endpoint = true\n` },
  { config: `${inIreland}s3 =\n  addressing_style = path\n`, client: byPath },
  {
    config: `${inIreland}endpoint_url = https://any.test\nservices = own\n${services}`,
    client: byPath,
  },
  {
    config: `${inIreland}endpoint_url = https://any.test\nignore_configured_endpoint_urls = true\n`,
  },
  {
    variables: { AWS_PROFILE: 'work', AWS_ENDPOINT_URL: 'http://any.test:9000/s3/' },
    config:
      '[profile work]\nregion = auto\naws_access_key_id = key\naws_secret_access_key = secret\n',
    client: byPath,
  },
  {
    variables: { AWS_ENDPOINT_URL_S3: 'https://s3.test', STARLING_S3_ADDRESSING_STYLE: 'virtual' },
  },
  {
    directives: {
      endpoint: 'https://s3.test',
      region: 'x',
      'storage-class': 'GLACIER_IR',
      encryption: 'aws:kms:k',
    },
    client: { ...byPath, endpoint: 'https://s3.test', region: 'x' },
    command: { StorageClass: 'GLACIER_IR', ServerSideEncryption: 'aws:kms', SSEKMSKeyId: 'k' },
  },
  { directives: { encryption: 'aws:kms:dsse' }, command: { ServerSideEncryption: 'aws:kms:dsse' } },
  {
    directives: { encryption: 'aws:kms:dsse:arn:aws:kms:k' },
    command: { ServerSideEncryption: 'aws:kms:dsse', SSEKMSKeyId: 'arn:aws:kms:k' },
  },
];

/** The URL, the scope of the signature, and the headers that depend on settings. */
function summaryOf(url: string, headers: Readonly<Variables>): unknown {
  const chosen = Object.entries(headers).filter(([name]) => /^(?:host|x-amz-s[et])/.test(name));
  const scope = /Credential=([^,]*)/.exec(headers.authorization)?.[1].replace(/\d{8}/, 'DAY');
  return { url, scope, ...Object.fromEntries(chosen) };
}

function ourRequest({ bucket = 'bucket', directives = {} }: Case, environment: Variables) {
  return new Promise((resolve) => {
    const web: Web = {
      ...nodeWeb,
      findBucket: (query, done) => findBucket(query, done, environment),
      request: ({ headers, url }) => resolve(summaryOf(url, headers)),
    };
    const directive = (name: string): string => directives[name] ?? '';
    const store = openStore({ ...nodePlatform(), web }, `s3://${bucket}/a b`, { directive });
    store.put('one', 'file', new Uint8Array(1), resolve);
  });
}

async function theirRequest({ bucket = 'bucket', client, command }: Case, environment: Variables) {
  const saved = process.env;
  process.env = environment;
  const handle = ({ headers, hostname, path, port, protocol }: HttpRequest): never => {
    const summary = summaryOf(`${protocol}//${hostname}${port ? `:${port}` : ''}${path}`, headers);
    throw Object.assign(new Error('not sent'), { summary });
  };
  const put = new PutObjectCommand({ Bucket: bucket, Key: 'a b/one/file', Body: 'x', ...command });
  const sdk = new S3Client({ ...client, requestHandler: { handle } });
  const result = await sdk.send(put).catch((error) => error.summary ?? error);
  process.env = saved;
  return result;
}

test("each setting gives the same request as in AWS's SDK", async (t) => {
  for (const one of cases) {
    const ownKeys = one.variables?.AWS_PROFILE === undefined ? keys : {};
    const environment = environmentWith(
      t,
      { ...ownKeys, ...one.variables },
      one.config ?? inIreland,
    );
    const ours = await ourRequest(one, environment);
    assert.deepEqual(ours, await theirRequest(one, environment), JSON.stringify(one));
  }
});

/** Returns the access key that was found, or the error's text. */
function lookUp(environment: Variables, more: Partial<BucketQuery> = {}): Promise<string> {
  const unset = { endpoint: '', region: '', addressingStyle: '', roleFrom: '' };
  const query = { ...unset, bucket: 'bucket', needsCredentials: true, ...more };
  return new Promise((resolve) => {
    const end: Parameters<Web['findBucket']>[1] = (found) =>
      resolve(found instanceof Failure ? found.message : String(found.credentials?.accessKey));
    findBucket(query, end, environment);
  });
}

type Respond = (request: IncomingMessage, response: ServerResponse, body: string) => void;

/** A service that resets its first connection. `asked` lists the requests after that. */
async function unreliable(t: TestContext, respond: Respond) {
  const asked: string[] = [];
  let resets = 1;
  const server = createServer(async (request, response) => {
    if (resets-- > 0) {
      request.socket.resetAndDestroy();
      return;
    }
    asked.push(`${request.method} ${request.url}`);
    respond(request, response, await text(request));
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  t.after(() => void server.close());
  return { asked, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

const Expiration = '2100-01-01T00:00:00Z';
const issued = (AccessKeyId: string): string =>
  JSON.stringify({ AccessKeyId, SecretAccessKey: 's', Token: 't', Expiration });
/** Nothing listens there, so a request through this proxy fails. */
const proxied = { NODE_USE_ENV_PROXY: '1', http_proxy: 'http://127.0.0.1:1' };

test("a container's credentials are requested only on demand, and never through a proxy", async (t) => {
  const { asked, url } = await unreliable(t, ({ headers }, response) =>
    response.end(issued(`task of ${headers.authorization}`)),
  );
  const environment = environmentWith(t, {
    ...proxied,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/keys/?id=1`,
    AWS_CONTAINER_AUTHORIZATION_TOKEN: 'pod',
  });
  assert.match(await lookUp(environment), /^No S3 credentials were found/);
  assert.equal(await lookUp({ ...environment, STARLING_S3_ROLE_FROM: 'container' }), 'task of pod');
  assert.equal(await lookUp(environment, { roleFrom: `${url}/other` }), 'task of pod');
  assert.deepEqual(asked, ['GET /keys/?id=1', 'GET /other']);
});

test("an instance's metadata service is contacted only if it is named", async (t) => {
  const { asked, url } = await unreliable(t, ({ headers, method, url: path }, response) => {
    if (method === 'PUT') response.end('token');
    else if (headers['x-aws-ec2-metadata-token'] !== 'token') response.writeHead(401).end();
    else response.end(path?.endsWith('/') ? 'backup' : issued('instance'));
  });
  const variables = {
    ...proxied,
    AWS_EC2_METADATA_SERVICE_ENDPOINT: url,
    AWS_DEFAULTS_MODE: 'auto',
  };
  const environment = environmentWith(t, variables);
  for (let i = 0; i < 2; i++) assert.match(await lookUp(environment), /^No S3 credentials/);
  assert.deepEqual(asked, []);
  assert.equal(await lookUp(environment, { roleFrom: 'ec2' }), 'instance');
  assert.equal(await lookUp(environmentWith(t, keys), { roleFrom: url }), 'instance');
});

test('a role is assumed with a web identity or a source profile, through the proxy', async (t) => {
  const { asked, url } = await unreliable(t, ({ headers }, response, body) => {
    const form = new URLSearchParams(body);
    const action = form.get('Action');
    const signer = /Credential=(\w+)/.exec(headers.authorization ?? '')?.[1];
    const fields =
      `<AccessKeyId>role of ${form.get('WebIdentityToken') ?? signer}</AccessKeyId>` +
      `<SecretAccessKey>s</SecretAccessKey><Expiration>${Expiration}</Expiration>`;
    const result = `<${action}Result><Credentials>${fields}</Credentials></${action}Result>`;
    const denial = '<Error><Code>AccessDenied</Code><Message>a\nb</Message></Error>';
    if (form.get('RoleArn') === 'denied')
      response.writeHead(403).end(`<ErrorResponse>${denial}</ErrorResponse>`);
    else response.end(`<${action}Response>${result}</${action}Response>`);
  });
  const sts = { AWS_ENDPOINT_URL_STS: 'http://sts.test', http_proxy: url };
  const directory = scratchDirectory(t);
  const [token, script] = [join(directory, 'token'), join(directory, 'get.cjs')];
  writeFileSync(token, 'pod');
  writeFileSync(
    script,
    `console.log('{"Version":1,"AccessKeyId":"process","SecretAccessKey":"s"}')`,
  );
  const identity = environmentWith(t, {
    ...sts,
    AWS_WEB_IDENTITY_TOKEN_FILE: token,
    AWS_ROLE_ARN: 'a',
  });
  assert.equal(await lookUp(identity), 'role of pod');
  assert.match(
    await lookUp({ ...identity, AWS_ROLE_ARN: 'denied' }),
    /role denied: AccessDenied: a b$/,
  );
  const chained = (command: string): Variables =>
    environmentWith(
      t,
      sts,
      `[default]\nrole_arn=a\nsource_profile=base\n[profile base]\ncredential_process = ${command}\n`,
    );
  assert.equal(await lookUp(chained(`"${process.execPath}" "${script}"`)), 'role of process');
  assert.equal(
    await lookUp(chained('echo secret >&2 && exit 3')),
    "Can't get S3 credentials from the profile default: credential_process exited with status 3",
  );
  assert.deepEqual(new Set(asked), new Set(['POST http://sts.test/']));
});

test("single sign-on is asked in its own region, and STS in the bucket's", async (t) => {
  const { url } = await unreliable(t, ({ headers }, response) => {
    const region = /\/\d{8}\/([\w-]+)\/sts/.exec(headers.authorization ?? '')?.[1];
    const roleCredentials = { accessKeyId: 'sso', secretAccessKey: 's', sessionToken: 't' };
    const fields = `<AccessKeyId>${region}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>`;
    const result = `<AssumeRoleResult><Credentials>${fields}</Credentials></AssumeRoleResult>`;
    if (region !== undefined) response.end(`<AssumeRoleResponse>${result}</AssumeRoleResponse>`);
    else
      response.end(JSON.stringify({ roleCredentials: { ...roleCredentials, expiration: 4e12 } }));
  });
  const HOME = scratchDirectory(t);
  const cache = join(HOME, '.aws/sso/cache');
  const token = JSON.stringify({ accessToken: 'a', expiresAt: Expiration });
  mkdirSync(cache, { recursive: true });
  writeFileSync(join(cache, `${hash('sha1', 'https://start.test')}.json`), token);
  const lookUpWith = (region: string): Promise<string> => {
    const config =
      `[default]\nsso_start_url=https://start.test\nsso_region=${region}\nsso_account_id=1\n` +
      'sso_role_name=r\n[profile role]\nrole_arn=a\nsource_profile=default\n';
    const mocked = { HOME, AWS_ENDPOINT_URL: url, AWS_PROFILE: 'role' };
    return lookUp(environmentWith(t, mocked, config), { region: 'sa-east-1' });
  };
  assert.equal(await lookUpWith('eu-north-1'), 'sa-east-1');
  // The request is unsigned and goes to the mock, so only an invalid region shows which is used.
  assert.match(await lookUpWith('no/region'), /no\/region/);
});

test('the messages of node --watch are not taken for credentials', async (t) => {
  assert.equal(
    await lookUp(environmentWith(t, { ...keys, WATCH_REPORT_DEPENDENCIES: '1' })),
    'key',
  );
});

test('a profile may be in UTF-16, and mistakes in the settings are named', async (t) => {
  const profile = '\ufeff[default]\r\naws_access_key_id=file\r\naws_secret_access_key=s\r\n';
  const environment = environmentWith(t, {}, Buffer.from(profile, 'utf16le'));
  assert.equal(await lookUp(environment), 'file');
  assert.equal(await lookUp({ ...environment, ...keys, AWS_PROFILE: 'default' }), 'key');
  assert.match(await lookUp({ ...environment, AWS_CA_BUNDLE: 'none' }), /CA bundle none: No such/);
  assert.match(await lookUp(environment, { endpoint: 's3.test' }), /^Invalid endpoint 's3.test'/);
});
