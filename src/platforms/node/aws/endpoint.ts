/** Finds a bucket's address by the rules of AWS's SDK. Nothing here contacts a service. */
import { GetObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { loadConfig } from '@smithy/core/config';
import { getEndpointFromInstructions } from '@smithy/core/endpoints';
import { unicodeText } from '../../../common/base/byte-text.ts';
import type { BucketAccess, BucketQuery } from '../../../common/platform/web.ts';

/** With the defaults mode `auto`, a client would ask the instance metadata service. */
export const clientDefaults = { defaultsMode: 'standard' } as const;

/**
 * Matches Amazon's standard S3 endpoints. Each serves only the buckets of one region, so such an
 * endpoint is replaced with the endpoint of the bucket's region.
 */
const regionalEndpoint = /^https:\/\/s3(?:\.[a-z]{2}(?:-[a-z]+)+-\d+)?\.amazonaws\.com\/*$/;

/** Returns an environment variable, or else a setting of the AWS profile, or an empty string. */
export function setting(variable: string, name: string): Promise<string> {
  const selectors = {
    environmentVariableSelector: (env: NodeJS.ProcessEnv) => env[variable] || undefined,
    configFileSelector: (profile: Record<string, string | undefined>) => profile[name],
    default: '',
  };
  return loadConfig(selectors, { preferredFile: 'credentials' })();
}

/** The SDK ignores `AWS_DEFAULT_REGION`, and would ask the instance metadata service instead. */
export async function configuredRegion(): Promise<string> {
  return process.env.AWS_REGION || (await setting('AWS_DEFAULT_REGION', 'region')) || 'us-east-1';
}

export async function bucketEndpoint(
  query: BucketQuery,
): Promise<Pick<BucketAccess, 'origin' | 'path' | 'region'>> {
  const { region } = query;
  const common = { ...clientDefaults, region };
  const given = query.endpoint || (await new S3Client(common).config.serviceConfiguredEndpoint?.());
  if (given && !/^https?:\/\/[^/?#@ ]+[^?# ]*$/i.test(given)) {
    const shown = given.replace(/[^/]*@/, '');
    throw new Error(`Invalid endpoint '${shown}': expected http[s]://HOST[:PORT][/PATH]`);
  }
  const style =
    query.addressingStyle || (await setting('STARLING_S3_ADDRESSING_STYLE', 's3.addressing_style'));
  const { config } = new S3Client({
    ...common,
    ...(given && !regionalEndpoint.test(given) ? { endpoint: given } : {}),
    ignoreConfiguredEndpointUrls: true,
    // Other providers seldom have a host name for each bucket.
    forcePathStyle: style === 'path' || (style !== 'virtual' && Boolean(given)),
  });
  const input = { Bucket: unicodeText(query.bucket) };
  const { properties, url } = await getEndpointFromInstructions(input, GetObjectCommand, {
    ...config,
  });
  return {
    origin: url.origin,
    path: url.pathname.replace(/\/+$/, ''),
    region: properties?.authSchemes?.[0].signingRegion ?? region,
  };
}
