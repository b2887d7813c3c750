/**
 * AWS Signature Version 4, which authenticates requests to S3.
 *
 *   request ──▶ canonical request ──▶ its hash, the time and the region ──▶ HMAC with a daily key
 */
import { hexToBytes } from '@noble/hashes/utils.js';
import { asciiUpper } from '../../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { isoText } from '../../../../common/base/calendar.ts';
import { hmacSha256Hex, sha256Hex } from '../../../../common/base/sha256.ts';
import type { S3Credentials } from '../../../../common/platform/web.ts';

export interface UnsignedRequest {
  readonly method: string;
  readonly host: string;
  /** URL-encoded, with a leading slash. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  /** Header names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body's SHA-256 in hexadecimal. */
  readonly bodyDigest: string;
}

export interface Signer {
  readonly credentials: S3Credentials;
  readonly region: string;
  readonly nowMs: number;
}

const algorithm = 'AWS4-HMAC-SHA256';

/** Returns all headers of the request, including `authorization`. */
export function signedHeaders(
  { bodyDigest, headers, host, method, path, query }: UnsignedRequest,
  { credentials, nowMs, region }: Signer,
): Readonly<Record<string, string>> {
  const time = `${isoText(nowMs).slice(0, 19).replace(/[-:]/g, '')}Z`;
  const day = time.slice(0, 8);
  const all: Record<string, string> = {
    ...headers,
    host,
    'x-amz-content-sha256': bodyDigest,
    'x-amz-date': time,
    ...(credentials.sessionToken === ''
      ? {}
      : { 'x-amz-security-token': credentials.sessionToken }),
  };
  const names = Object.keys(all).sort();
  const signedNames = names.join(';');
  const canonical = [
    method,
    path,
    queryText(query),
    ...names.map((name) => `${name}:${all[name]}`),
    '',
    signedNames,
    bodyDigest,
  ].join('\n');
  const scope = `${day}/${region}/s3/aws4_request`;
  const text = [algorithm, time, scope, sha256Hex(latin1Bytes(canonical))].join('\n');
  let key = latin1Bytes(`AWS4${credentials.secretKey}`);
  for (const part of [day, region, 's3', 'aws4_request'])
    key = hexToBytes(hmacSha256Hex(key, part));
  const signature = hmacSha256Hex(key, text);
  const proof = [
    `Credential=${credentials.accessKey}/${scope}`,
    `SignedHeaders=${signedNames}`,
    `Signature=${signature}`,
  ];
  return { ...all, authorization: `${algorithm} ${proof.join(', ')}` };
}

/** Returns the canonical query string, which is used both in the signature and in the URL. */
export function queryText(query: Readonly<Record<string, string>>): string {
  return Object.keys(query)
    .sort()
    .map((name) => `${escaped(name)}=${escaped(query[name])}`)
    .join('&');
}

/** Percent-encodes everything except letters, digits and `-._~`. */
export function escaped(text: string): string {
  return text.replace(/[^A-Za-z0-9\-._~]/g, (letter) => {
    return `%${asciiUpper(letter.charCodeAt(0).toString(16)).padStart(2, '0')}`;
  });
}
