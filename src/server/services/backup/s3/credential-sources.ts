/** The services and programs that issue temporary credentials. */

import { trimEnds } from '../../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { momentOf } from '../../../../common/base/calendar.ts';
import { sha256Hex } from '../../../../common/base/sha256.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { Platform } from '../../../../common/platform/platform.ts';
import { type Address, amazonEndpoint, parseAddress } from './addresses.ts';
import { type Environment, environmentOf } from './profiles.ts';
import { element, refusal, textOf } from './responses.ts';
import type { S3Settings } from './settings.ts';
import { queryText, type S3Credentials, signedHeaders } from './signature.ts';
import { type HttpRequest, noBody, type Transport } from './transport.ts';

export interface TemporaryCredentials extends S3Credentials {
  /** The expiry time; infinite if the issuer gave none. */
  readonly expiresMs: number;
}

export interface SourceContext {
  readonly platform: Platform;
  readonly transport: Transport;
  readonly settings: S3Settings;
}

export interface Role {
  readonly arn: string;
  /** Empty for the default. */
  readonly sessionName: string;
  readonly externalId?: string;
}

type Issued = Done<TemporaryCredentials>;

const tokenPath = '/latest/api/token';
const rolePath = '/latest/meta-data/iam/security-credentials/';
const tokenSeconds = '21600';

/**
 * Returns the address of the metadata service that `roleFrom` selects. An address without a path is
 * an instance metadata service (IMDSv2). An address with a path returns credentials directly, as in
 * ECS and EKS Pod Identity.
 */
export function metadataAddress(roleFrom: string, variable: Environment): Address | Failure {
  if (roleFrom === 'ec2') {
    return parseAddress(variable('AWS_EC2_METADATA_SERVICE_ENDPOINT') || 'http://169.254.169.254');
  }
  if (roleFrom !== 'container') return parseAddress(roleFrom);
  const relative = variable('AWS_CONTAINER_CREDENTIALS_RELATIVE_URI');
  if (relative !== '') return { scheme: 'http', host: '169.254.170.2', path: relative };
  const full = variable('AWS_CONTAINER_CREDENTIALS_FULL_URI');
  if (full !== '') return parseAddress(full);
  return new Failure(
    'EINVAL',
    'neither AWS_CONTAINER_CREDENTIALS_RELATIVE_URI nor AWS_CONTAINER_CREDENTIALS_FULL_URI is set',
  );
}

export function fromMetadata({ platform, settings, transport }: SourceContext, done: Issued): void {
  const fail = failing('backup-s3-role-from', done);
  const [roleFrom, query = ''] = settings.roleFrom.split('?');
  const service = metadataAddress(roleFrom, environmentOf(platform));
  if (service instanceof Failure) {
    platform.clock.soon(() => fail(service));
    return;
  }
  type Request = Pick<HttpRequest, 'method' | 'headers'> & { readonly path: string };
  const ask = ({ path, ...request }: Request, next: (text: string) => void): void => {
    const address = { ...service, path };
    transport.send({ ...request, address, query, body: noBody, isDirect: true }, (response) => {
      if (response instanceof Failure) fail(response);
      else if (response.status === 200) next(textOf(response));
      else fail(new Failure('EACCES', `${service.host} returned status ${response.status}`));
    });
  };
  const take = (json: string): void => {
    const credentials = parseJson(json);
    if (credentials instanceof Failure) fail(credentials);
    else done(credentials);
  };
  if (service.path !== '' || roleFrom === 'container') {
    ask({ method: 'GET', path: service.path, headers: containerAuthorization(platform) }, take);
    return;
  }
  const ttl = { 'x-aws-ec2-metadata-token-ttl-seconds': tokenSeconds };
  ask({ method: 'PUT', path: tokenPath, headers: ttl }, (token) => {
    const headers = { 'x-aws-ec2-metadata-token': token };
    ask({ method: 'GET', path: rolePath, headers }, (roles) =>
      ask({ method: 'GET', path: rolePath + trimEnds(roles.split('\n')[0]), headers }, take),
    );
  });
}

function containerAuthorization({ disk, host }: Platform): Readonly<Record<string, string>> {
  const path = host.environment('AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE');
  const text = path === undefined ? '' : disk.loadTextNow(path);
  const token = typeof text === 'string' && text !== '' ? trimEnds(text) : undefined;
  const authorization = token ?? host.environment('AWS_CONTAINER_AUTHORIZATION_TOKEN');
  return authorization === undefined ? {} : { authorization };
}

export function fromProcess({ clock, shell }: Platform, command: string, done: Issued): void {
  const fail = failing('credential_process', done);
  if (shell === undefined) {
    clock.soon(() => fail(new Failure('ENOSYS', 'this platform cannot run programs')));
    return;
  }
  shell.output(command, (output) => {
    const credentials = output instanceof Failure ? output : parseJson(output);
    if (credentials instanceof Failure) fail(credentials);
    else done(credentials);
  });
}

/** The token file is read each time, because Kubernetes rotates it. */
export function fromWebIdentity(
  context: SourceContext,
  { role, tokenFile }: { readonly role: Role; readonly tokenFile: string },
  done: Issued,
): void {
  const { clock, disk } = context.platform;
  const token = disk.loadTextNow(tokenFile);
  if (token instanceof Failure) {
    clock.soon(() => failing(`the web identity token ${tokenFile}`, done)(token));
    return;
  }
  const form = { Action: 'AssumeRoleWithWebIdentity', WebIdentityToken: trimEnds(token) };
  callSts(context, { role, form }, done);
}

export function fromAssumedRole(
  context: SourceContext,
  { credentials, role }: { readonly credentials: S3Credentials; readonly role: Role },
  done: Issued,
): void {
  const form = {
    Action: 'AssumeRole',
    ...(role.externalId ? { ExternalId: role.externalId } : {}),
  };
  callSts(context, { role, form, credentials }, done);
}

interface StsCall {
  readonly role: Role;
  readonly form: Readonly<Record<string, string>>;
  /** If present, the request is signed with these credentials. */
  readonly credentials?: S3Credentials;
}

function callSts(context: SourceContext, { credentials, form, role }: StsCall, done: Issued): void {
  const { clock } = context.platform;
  const { region, stsEndpoint } = context.settings;
  const fail = failing(`the role ${role.arn}`, done);
  const address = parseAddress(stsEndpoint || amazonEndpoint('sts', region));
  if (address instanceof Failure) {
    clock.soon(() => fail(address));
    return;
  }
  const session = { RoleArn: role.arn, RoleSessionName: role.sessionName || 'starling-backup' };
  const body = latin1Bytes(queryText({ ...form, ...session, Version: '2011-06-15' }));
  const plain = { 'content-type': 'application/x-www-form-urlencoded' };
  const target = { method: 'POST', host: address.host, path: address.path || '/', query: {} };
  const headers =
    credentials === undefined
      ? plain
      : signedHeaders(
          { ...target, headers: plain, bodyDigest: sha256Hex(body) },
          { credentials, region, nowMs: clock.nowMs(), service: 'sts' },
        );
  context.transport.send({ method: 'POST', address, headers, body }, (response) => {
    if (response instanceof Failure) {
      fail(response);
      return;
    }
    const xml = textOf(response);
    const issued =
      response.status === 200
        ? credentialsOf((name) => element(xml, name))
        : refusal('STS', response.status, xml);
    if (issued instanceof Failure) fail(issued);
    else done(issued);
  });
}

function failing(source: string, done: Issued): (failure: Failure) => void {
  return ({ code, message }) =>
    done(new Failure(code, `Can't get S3 credentials from ${source}: ${message}`));
}

function parseJson(text: string): TemporaryCredentials | Failure {
  let fields: Readonly<Record<string, unknown>>;
  try {
    fields = { ...JSON.parse(text) };
  } catch {
    return new Failure('EINVAL', 'the result is not JSON');
  }
  return credentialsOf((name) => {
    const value = fields[name];
    return typeof value === 'string' ? value : '';
  });
}

function credentialsOf(field: (name: string) => string): TemporaryCredentials | Failure {
  const accessKey = field('AccessKeyId');
  const secretKey = field('SecretAccessKey');
  if (accessKey === '' || secretKey === '') {
    return new Failure('EACCES', 'the result has no AccessKeyId or SecretAccessKey');
  }
  const sessionToken = field('SessionToken') || field('Token');
  return { accessKey, secretKey, sessionToken, expiresMs: expiryOf(field('Expiration')) };
}

/** Parses a time in RFC 3339 format. */
function expiryOf(text: string): number {
  const found = /^(.{19})(?:\.\d+)?(?:Z|([+-])(\d\d):?(\d\d))?$/.exec(text);
  const [, time = '', sign, hours = '0', minutes = '0'] = found ?? [];
  const offsetMs = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return (momentOf(time) ?? Number.POSITIVE_INFINITY) - offsetMs;
}
