/**
 * Opens the TLS connections of the tools.
 *
 * (1) The server's certificate must be signed by a trusted CA. As in redis-cli, that is enough for
 *     `starling-cli` and `starling-benchmark`, and for any tool if the CA is a private one.
 * (2) Anyone can get a certificate from a public CA, so the other tools also check its name. Nodes
 *     are often discovered by IP address or reached through a tunnel, so any name that the user
 *     gave is accepted as well as the node's own.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import {
  checkServerIdentity,
  connect,
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import { UsageError } from '../cli/usage-error.ts';
import { hasPublicCa, isFromPrivateCa } from './private-ca.ts';
import type { TlsOptions } from './tls-options.ts';

const suitesDefault = 'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256';

/** OpenSSL refuses a longer name. */
const serverNameBytesMax = 255;

interface Trust {
  readonly secureContext: SecureContext;
  /** False if the tool checks no names, or trusts only private CAs. */
  readonly checksNames: boolean;
  readonly privateBundles: readonly string[];
}

const trusts = new Map<TlsOptions, Trust>();
const trustMs = 1000;

/** Throws a UsageError if the options are invalid. */
export function connectTls(
  options: TlsOptions,
  at: { readonly host: string; readonly port: number } | { readonly path: string },
): TLSSocket {
  const { givenHost = '', isInsecure, names = [], serverName } = options;
  const trust = trusts.get(options) ?? trustOf(options);
  // A tool that runs for months must read renewed certificates, but a benchmark connects often.
  if (!trusts.has(options)) setTimeout(() => trusts.delete(options), trustMs).unref();
  trusts.set(options, trust);
  const isChecked = trust.checksNames && 'host' in at;
  const accepted = isChecked ? [serverName, at.host, givenHost, ...names].filter(Boolean) : [];
  // A server with several certificates needs the name to choose one.
  const announced = Buffer.from(serverName, 'latin1').toString() || (isChecked ? at.host : '');
  if (Buffer.byteLength(announced) > serverNameBytesMax) throw refusal('The name is too long');
  return connect({
    ...at,
    secureContext: trust.secureContext,
    // RFC 6066 allows no IP address here, and newer runtimes throw on one.
    servername: isIP(announced) === 0 ? announced : '',
    rejectUnauthorized: !isInsecure,
    checkServerIdentity(_, certificate) {
      const error = isChecked ? nameError(certificate, accepted) : undefined;
      return error && !isFromPrivateCa(certificate, trust.privateBundles) ? error : undefined;
    },
  });
}

function trustOf(options: TlsOptions): Trust {
  const bundles = bundlesOf(options);
  const secureContext = contextOf(options, bundles.length === 0 ? undefined : bundles.flat());
  if (options.givenHost === undefined || options.isInsecure) {
    return { secureContext, checksNames: false, privateBundles: [] };
  }
  const privateBundles = bundles
    .map((files) => files.join('\n'))
    .filter((one) => !hasPublicCa(one));
  const checksNames = bundles.length === 0 || privateBundles.length < bundles.length;
  return { secureContext, checksNames, privateBundles };
}

function nameError(certificate: PeerCertificate, accepted: readonly string[]): Error | undefined {
  if (accepted.some((name) => checkServerIdentity(name, certificate) === undefined))
    return undefined;
  const owner = certificate.subjectaltname ?? certificate.subject?.CN;
  return new Error(
    `The certificate is for ${owner}, not for ${[...new Set(accepted)].join(' or ')}. ` +
      'Give the expected name with --tls-name, or only a private CA with --cacert.',
  );
}

/** Without `ca`, Node's default CAs are trusted. */
function contextOf(options: TlsOptions, ca: Buffer[] | undefined): SecureContext {
  const { certificate, ciphers, key, suites } = options;
  const cert = certificate === '' ? undefined : read(certificate, 'Invalid client certificate');
  const secret = key === '' ? undefined : read(key, 'Invalid private key');
  const older = ciphers || 'DEFAULT';
  const newer = suites || suitesDefault;
  if (cert !== undefined) check({ cert }, 'Invalid client certificate');
  if (secret !== undefined) check({ cert, key: secret }, 'Invalid private key');
  check({ ciphers: `${suitesDefault}:${older}` }, 'Error while configuring ciphers');
  check({ ciphers: newer }, 'Error while setting cypher suites');
  return createSecureContext({ ca, cert, key: secret, ciphers: `${newer}:${older}` });
}

/** Returns the files of `--cacert` and those of `--cacertdir`, for each option that was given. */
function bundlesOf({ caFile, caDirectory }: TlsOptions): Buffer[][] {
  const wrong = 'Invalid CA Certificate File/Directory';
  const files = caFile === '' ? [] : [read(caFile, wrong)];
  if (files.some((file) => !file.includes('-----BEGIN'))) throw refusal(wrong);
  const bundles = files.map((file) => [file]);
  if (caDirectory === '') return bundles;
  // OpenSSL looks up certificates by hashed names such as `9d66eef0.0`.
  const names = attempt(() => readdirSync(pathOf(caDirectory), 'latin1'), wrong);
  const hashed = names.filter((name) => /^[0-9a-f]{8}\.\d+$/.test(name));
  return [...bundles, hashed.map((name) => read(join(caDirectory, name), wrong))];
}

function check(options: Parameters<typeof createSecureContext>[0], wrong: string): void {
  attempt(() => createSecureContext({ ca: [], ...options }), wrong);
}

function read(path: string, wrong: string): Buffer {
  return attempt(() => readFileSync(pathOf(path)), wrong);
}

function pathOf(path: string): Buffer {
  return Buffer.from(path, 'latin1');
}

function attempt<Result>(run: () => Result, wrong: string): Result {
  try {
    return run();
  } catch {
    throw refusal(wrong);
  }
}

function refusal(wrong: string): UsageError {
  return new UsageError(`Could not negotiate a TLS connection: ${wrong}`);
}
