/** Answers one `BucketQuery` with a `BucketAccess`, or with the text of an error. */
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { externalDataInterceptor, getHomeDir } from '@smithy/core/config';
import { fileLines, unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { BucketAccess, BucketQuery } from '../../../common/platform/web.ts';
import { attempt } from '../failures.ts';
import { credentialsFor } from './credentials.ts';
import { bucketEndpoint, configuredRegion, setting } from './endpoint.ts';

async function accessFor(query: BucketQuery): Promise<BucketAccess> {
  // With `NODE_USE_ENV_PROXY`, Node's own agent would send metadata requests to the proxy.
  http.globalAgent = new http.Agent();
  decodeSharedFiles();
  const region = query.region || (await configuredRegion());
  const endpoint = await bucketEndpoint({ ...query, region });
  const ca = certificatesIn(await setting('AWS_CA_BUNDLE', 'ca_bundle'));
  const access = { ...endpoint, ca, credentials: undefined, expiresMs: Number.POSITIVE_INFINITY };
  if (!query.needsCredentials) return access;
  const roleFrom = query.roleFrom || process.env.STARLING_S3_ROLE_FROM || '';
  const found = await credentialsFor({ ca, region, roleFrom });
  const { accessKeyId: accessKey, secretAccessKey: secretKey, sessionToken = '' } = found;
  const expiresMs = found.expiration?.getTime() || access.expiresMs;
  return { ...access, credentials: { accessKey, secretKey, sessionToken }, expiresMs };
}

/** AWS's packages read only UTF-8, but PowerShell saves UTF-16. */
function decodeSharedFiles(): void {
  const { AWS_CONFIG_FILE: config, AWS_SHARED_CREDENTIALS_FILE: credentials } = process.env;
  for (const [name, given] of Object.entries({ config, credentials })) {
    const path = given || join(getHomeDir(), '.aws', name);
    const bytes = attempt(() => readFileSync(path, 'latin1'));
    if (bytes instanceof Failure) continue;
    externalDataInterceptor.interceptFile(path, unicodeText(fileLines(bytes)));
  }
}

function certificatesIn(path: string): string | undefined {
  if (path === '') return undefined;
  const text = attempt(() => readFileSync(path, 'latin1'));
  if (typeof text === 'string' && text.includes('CERTIFICATE-----')) return text;
  const why = text instanceof Failure ? text.message : 'it contains no PEM certificate';
  throw new Error(`Can't load the CA bundle ${path}: ${why}`);
}

void accessFor(workerData.query)
  .catch((error: Error) => error.message)
  .then((result) => parentPort?.postMessage({ found: result }));
