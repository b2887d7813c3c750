/**
 * Finds the credentials for S3. The first source that is configured is used:
 *
 *   1. the metadata service that `backup-s3-role-from` names
 *   2. the access key directives
 *   3. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
 *   4. the AWS profile: a role, access keys or `credential_process`
 *   5. AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN
 *
 * (1) A metadata service is contacted only if the configuration names it.
 * (2) Temporary credentials are cached until shortly before they expire, and one renewal serves all
 *     waiting requests. If the renewal fails, the previous credentials are used until they expire.
 */

import { type Done, Failure } from '../../../../common/platform/failure.ts';
import {
  fromAssumedRole,
  fromMetadata,
  fromProcess,
  fromWebIdentity,
  type SourceContext,
  type TemporaryCredentials,
} from './credential-sources.ts';
import { environmentOf, type Profile, readProfile } from './profiles.ts';
import type { S3Credentials } from './signature.ts';

/**
 * Credentials are renewed this long before they expire, to allow for slow requests and clock skew.
 */
const renewAheadMs = 300_000;
/** Limits the length of a `source_profile` chain, which may contain a cycle. */
const chainedRolesMax = 5;

type Issuer = (done: Done<TemporaryCredentials>) => void;
type Source = S3Credentials | Issuer | Failure;

export class CredentialChain {
  readonly #context: SourceContext;
  #cached: TemporaryCredentials | undefined;
  readonly #waiting: Done<S3Credentials>[] = [];

  constructor(context: SourceContext) {
    this.#context = context;
  }

  /** Calls `done` synchronously if credentials are available, and otherwise asynchronously. */
  get(done: Done<S3Credentials>): void {
    const { clock } = this.#context.platform;
    const source = findSource(this.#context);
    if (source instanceof Failure) clock.soon(() => done(source));
    else if (typeof source !== 'function') done(source);
    else if (this.#cached !== undefined && clock.nowMs() < this.#cached.expiresMs - renewAheadMs) {
      done(this.#cached);
    } else if (this.#waiting.push(done) === 1) source((issued) => this.#renewed(issued));
  }

  #renewed(issued: TemporaryCredentials | Failure): void {
    const previous = this.#cached;
    const lasts =
      previous !== undefined && this.#context.platform.clock.nowMs() < previous.expiresMs;
    if (!(issued instanceof Failure)) this.#cached = issued;
    const result = issued instanceof Failure && lasts ? previous : issued;
    for (const done of this.#waiting.splice(0)) done(result);
  }

  /** Drops the cached credentials. Called when S3 has rejected them. */
  forget(): void {
    this.#cached = undefined;
  }
}

function findSource(context: SourceContext): Source {
  const { directive, roleFrom } = context.settings;
  if (roleFrom !== '') return (done) => fromMetadata(context, done);
  const variable = environmentOf(context.platform);
  const source =
    accessKeys(directive('access-key'), directive('secret-key'), directive('session-token')) ??
    accessKeys(
      variable('AWS_ACCESS_KEY_ID'),
      variable('AWS_SECRET_ACCESS_KEY'),
      variable('AWS_SESSION_TOKEN'),
    ) ??
    profileSource(context, readProfile(context.platform), 0);
  if (source !== undefined) return source;
  const tokenFile = variable('AWS_WEB_IDENTITY_TOKEN_FILE');
  const role = { arn: variable('AWS_ROLE_ARN'), sessionName: variable('AWS_ROLE_SESSION_NAME') };
  if (tokenFile !== '' && role.arn !== '') {
    return (done) => fromWebIdentity(context, { role, tokenFile }, done);
  }
  return denied(
    'No S3 credentials were found. Set access keys or an AWS profile. To use the role of an ' +
      'instance or a container, set backup-s3-role-from or STARLING_S3_ROLE_FROM to ec2 or container',
  );
}

function profileSource(
  context: SourceContext,
  profile: Profile,
  depth: number,
): Source | undefined {
  const keys = accessKeys(
    profile('aws_access_key_id'),
    profile('aws_secret_access_key'),
    profile('aws_session_token'),
  );
  // A profile may name itself as `source_profile`. Its keys then sign the AssumeRole request.
  if (keys !== undefined && depth > 0) return keys;
  const role = {
    arn: profile('role_arn'),
    sessionName: profile('role_session_name'),
    externalId: profile('external_id'),
  };
  const tokenFile = profile('web_identity_token_file');
  if (role.arn !== '' && tokenFile !== '') {
    return (done) => fromWebIdentity(context, { role, tokenFile }, done);
  }
  const parent = profile('source_profile');
  if (role.arn !== '' && parent !== '') {
    if (depth === chainedRolesMax) return denied('The source_profile settings form a cycle');
    const base = profileSource(context, readProfile(context.platform, parent), depth + 1);
    if (base === undefined) return denied(`The source_profile '${parent}' has no credentials`);
    if (base instanceof Failure) return base;
    return (done) => {
      const assume: Done<S3Credentials> = (credentials) => {
        if (credentials instanceof Failure) done(credentials);
        else fromAssumedRole(context, { credentials, role }, done);
      };
      if (typeof base === 'function') base(assume);
      else assume(base);
    };
  }
  if (keys !== undefined) return keys;
  const command = profile('credential_process');
  if (command !== '') return (done) => fromProcess(context.platform, command, done);
  const unsupported = ['sso_session', 'sso_start_url', 'credential_source'].find(profile);
  if (unsupported === undefined) return undefined;
  return denied(
    `The AWS profile uses ${unsupported}, which is not supported. Use another profile with ` +
      "'credential_process = aws configure export-credentials --profile NAME'",
  );
}

function accessKeys(
  accessKey: string,
  secretKey: string,
  sessionToken: string,
): S3Credentials | undefined {
  return accessKey === '' || secretKey === '' ? undefined : { accessKey, secretKey, sessionToken };
}

function denied(message: string): Failure {
  return new Failure('EACCES', message);
}
