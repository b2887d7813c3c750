/**
 * Opens the TLS connections of the tools.
 *
 * (1) The server's certificate must be signed by a trusted CA. As in redis-cli, that is enough for
 *     `starling-cli` and `starling-benchmark`, and for any tool if the user has chosen the CA.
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
import { textToUtf8 } from '../cli/words.ts';
import { isFromPrivateCa } from './private-ca.ts';
import type { TlsOptions } from './tls-options.ts';

const suitesDefault = 'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256';

const contexts = new Map<TlsOptions, SecureContext>();
const contextMs = 1000;

/** Throws a UsageError if the options are invalid. */
export function connectTls(
  options: TlsOptions,
  at: { readonly host: string; readonly port: number } | { readonly path: string },
): TLSSocket {
  const { caDirectory, caFile, givenHost, isInsecure, names = [], serverName } = options;
  const isChecked =
    givenHost !== undefined && !isInsecure && caFile + caDirectory === '' && 'host' in at;
  const accepted = isChecked ? [serverName, at.host, givenHost, ...names].filter(Boolean) : [];
  const secureContext = contexts.get(options) ?? contextOf(options);
  // A tool that runs for months must read renewed certificates, but a benchmark connects often.
  if (!contexts.has(options)) setTimeout(() => contexts.delete(options), contextMs).unref();
  contexts.set(options, secureContext);
  return connect({
    ...at,
    secureContext,
    // A server with several certificates needs the name to choose one.
    servername: textToUtf8(serverName) || (isChecked && isIP(at.host) === 0 ? at.host : ''),
    rejectUnauthorized: !isInsecure,
    checkServerIdentity: (_, certificate) =>
      isChecked && !isFromPrivateCa(certificate) ? nameError(certificate, accepted) : undefined,
  });
}

function nameError(certificate: PeerCertificate, accepted: readonly string[]): Error | undefined {
  if (accepted.some((name) => checkServerIdentity(name, certificate) === undefined))
    return undefined;
  const owner = certificate.subjectaltname ?? certificate.subject?.CN;
  return new Error(
    `The certificate is for ${owner}, not for ${[...new Set(accepted)].join(' or ')}. ` +
      'Give the expected name with --tls-name, or a private CA with --cacert.',
  );
}

function contextOf(options: TlsOptions): SecureContext {
  const { certificate, ciphers, key, suites } = options;
  const ca = authorities(options);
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

/** Returns the CA certificates, or undefined to use Node's defaults. */
function authorities({ caFile, caDirectory }: TlsOptions): Buffer[] | undefined {
  const wrong = 'Invalid CA Certificate File/Directory';
  const files = caFile === '' ? [] : [read(caFile, wrong)];
  if (files.some((file) => !file.includes('-----BEGIN'))) throw refusal(wrong);
  if (caDirectory === '') return files.length === 0 ? undefined : files;
  // OpenSSL looks up certificates by hashed names such as `9d66eef0.0`.
  const names = attempt(() => readdirSync(pathOf(caDirectory), 'latin1'), wrong);
  const hashed = names.filter((name) => /^[0-9a-f]{8}\.\d+$/.test(name));
  return [...files, ...hashed.map((name) => read(join(caDirectory, name), wrong))];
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
