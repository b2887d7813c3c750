/**
 * Gets credentials from AWS's providers. The first source that is configured is used:
 *
 *   1. the metadata service that `backup-s3-role-from` names
 *   2. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
 *   3. the AWS profile
 *   4. AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN
 *
 * AWS's default chain is not used. It tries the next source when one fails, which would change the
 * identity, and it ends at the instance metadata service.
 */
import { type ExecException, exec } from 'node:child_process';
import { fromEnv } from '@aws-sdk/credential-provider-env';
import { fromHttp } from '@aws-sdk/credential-provider-http';
import { fromIni } from '@aws-sdk/credential-provider-ini';
import { fromTokenFile } from '@aws-sdk/credential-provider-web-identity';
import { externalDataInterceptor, getProfileName } from '@smithy/core/config';
import { buildQueryString, type HttpRequest, HttpResponse } from '@smithy/core/protocols';
import { fromInstanceMetadata } from '@smithy/credential-provider-imds';
import { Failure } from '../../../common/platform/failure.ts';
import type { WebRequest } from '../../../common/platform/web.ts';
import { nodeWeb } from '../web.ts';
import { clientDefaults } from './endpoint.ts';

type Identity = Awaited<ReturnType<ReturnType<typeof fromEnv>>>;

interface Settings {
  readonly ca: string | undefined;
  readonly region: string;
  readonly roleFrom: string;
}

const metadataMsMax = 2000;
const metadataTriesMax = 3;
const processMsMax = 60_000;

const noCredentials =
  'No S3 credentials were found. Set access keys or an AWS profile. To use the role of an ' +
  'instance or a container, set backup-s3-role-from or STARLING_S3_ROLE_FROM to ec2 or container';

export async function credentialsFor({ ca, region, roleFrom }: Settings): Promise<Identity> {
  const { env } = process;
  if (roleFrom !== '') return fromMetadata(roleFrom).catch(failing('backup-s3-role-from'));
  if (env.AWS_ACCESS_KEY_ID && env.AWS_SECRET_ACCESS_KEY) return fromEnv()();
  const clientConfig = { ...clientDefaults, requestHandler: handlerTrusting(ca) };
  // A region in `clientConfig` would override the profile's `sso_region`.
  const init = { clientConfig, parentClientConfig: { region } };
  const profile = getProfileName({});
  externalDataInterceptor.interceptToken('exec', runProcess);
  const found = await fromIni(init)().catch((error: Error) =>
    error.message.startsWith(`Could not resolve credentials using profile: [${profile}]`)
      ? undefined
      : failing(`the profile ${profile}`)(error),
  );
  if (found !== undefined) return found;
  if (!env.AWS_WEB_IDENTITY_TOKEN_FILE || !env.AWS_ROLE_ARN) throw new Error(noCredentials);
  const roleSessionName = env.AWS_ROLE_SESSION_NAME || 'starling-backup';
  const provider = fromTokenFile({ ...init, roleSessionName });
  return provider().catch(failing(`the role ${env.AWS_ROLE_ARN}`));
}

function failing(source: string): (error: Error) => never {
  return ({ message, name }) => {
    const code = name.endsWith('Error') ? '' : `${name}: `;
    throw new Error(`Can't get S3 credentials from ${source}: ${code}${message}`);
  };
}

/** A URL with a path returns a container's credentials. One without is an instance's service. */
async function fromMetadata(roleFrom: string): Promise<Identity> {
  const timeout = metadataMsMax;
  if (roleFrom === 'container') return fromHttp({ timeout })();
  if (roleFrom !== 'ec2') {
    if (new URL(roleFrom).pathname !== '/') {
      const uris = {
        awsContainerCredentialsFullUri: roleFrom,
        awsContainerCredentialsRelativeUri: '',
      };
      return fromHttp({ ...uris, timeout })();
    }
    // This thread has its own copy of the environment.
    process.env.AWS_EC2_METADATA_SERVICE_ENDPOINT = roleFrom;
  }
  // The provider's own retries leave out the request for a token.
  for (let tries = 1; ; tries++) {
    try {
      return await fromInstanceMetadata({ timeout })();
    } catch (error) {
      if (tries === metadataTriesMax) throw error;
    }
  }
}

/** Runs `credential_process` with a timeout. An error quotes neither the command nor its output. */
function runProcess(command: string, _: object, done: (error: unknown, result: object) => void) {
  const options = { timeout: processMsMax, killSignal: 'SIGKILL', windowsHide: true } as const;
  const whyOf = ({ code, killed, signal }: ExecException): string =>
    killed ? `timed out after ${processMsMax} ms` : `exited with ${signal ?? `status ${code}`}`;
  const child = exec(command, options, (error, stdout) =>
    done(error && new Error(`credential_process ${whyOf(error)}`), { stdout }),
  );
  child.stdin?.end();
}

/** The SDK's own handler would ignore the proxy variables and the CA bundle. */
function handlerTrusting(ca: string | undefined) {
  const handle = (request: HttpRequest): Promise<{ response: HttpResponse }> => {
    const { headers, hostname, path, port, protocol } = request;
    const query = buildQueryString(request.query);
    const url = `${protocol}//${hostname}${port ? `:${port}` : ''}${path}${query && `?${query}`}`;
    const method = request.method as WebRequest['method'];
    return new Promise((resolve, reject) =>
      nodeWeb.request(
        { method, url, headers, ca, body: Buffer.from(request.body ?? '') },
        (got) => {
          if (got instanceof Failure) {
            reject(Object.assign(new Error(got.message), { code: got.code }));
            return;
          }
          const received = got.headers as Record<string, string>;
          const { body, status: statusCode } = got;
          resolve({ response: new HttpResponse({ statusCode, headers: received, body }) });
        },
      ),
    );
  };
  return { handle };
}
