/**
 * The settings of an S3 destination. In order of precedence, a setting comes from its configuration
 * directive, an environment variable or the AWS profile.
 */

import type { Platform } from '../../../../common/platform/platform.ts';
import { environmentOf, readProfile } from './profiles.ts';

export interface S3Settings {
  /** Empty for Amazon S3, whose endpoint follows from the region. */
  readonly endpoint: string;
  /** The endpoint of the Security Token Service; empty for Amazon's. */
  readonly stsEndpoint: string;
  readonly region: string;
  /** `path`, `virtual`, or anything else for the endpoint's default. */
  readonly addressingStyle: string;
  readonly storageClass: string;
  /** `AES256`, `aws:kms`, or `aws:kms:KEY`. */
  readonly encryption: string;
  /** The metadata service to get a role's credentials from: a URL, `ec2`, `container` or empty. */
  readonly roleFrom: string;
  /**
   * A file of CA certificates to trust. If the path is empty, the built-in certificates are used.
   */
  readonly caBundle: string;
  /**
   * Reads a directive. The access keys are read through this function for each request, so that
   * CONFIG SET takes effect at once.
   */
  readonly directive: S3Directive;
}

/** Returns the value of a `backup-s3-…` directive, or an empty string. */
export type S3Directive = (
  name:
    | 'access-key'
    | 'secret-key'
    | 'session-token'
    | 'endpoint'
    | 'region'
    | 'path-style'
    | 'addressing-style'
    | 'storage-class'
    | 'encryption'
    | 'role-from',
) => string;

export function s3Settings(platform: Platform, directive: S3Directive): S3Settings {
  const variable = environmentOf(platform);
  const profile = readProfile(platform);
  const anyService = variable('AWS_ENDPOINT_URL') || profile('endpoint_url');
  const style = directive('path-style') === 'yes' ? 'path' : directive('addressing-style');
  return {
    endpoint: directive('endpoint') || variable('AWS_ENDPOINT_URL_S3') || anyService,
    stsEndpoint: variable('AWS_ENDPOINT_URL_STS') || anyService,
    region:
      directive('region') ||
      variable('AWS_REGION') ||
      variable('AWS_DEFAULT_REGION') ||
      profile('region') ||
      'us-east-1',
    addressingStyle:
      (style === 'auto' ? '' : style) ||
      variable('STARLING_S3_ADDRESSING_STYLE') ||
      profile('s3.addressing_style'),
    storageClass: directive('storage-class'),
    encryption: directive('encryption'),
    roleFrom: directive('role-from') || variable('STARLING_S3_ROLE_FROM'),
    caBundle: variable('AWS_CA_BUNDLE') || profile('ca_bundle'),
    directive,
  };
}
