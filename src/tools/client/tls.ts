/**
 * Opens the TLS connections of `starling-cli`.
 *
 * (1) As in redis-cli, the server's certificate must be signed by a trusted CA, but its host name
 *     is not verified.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { UsageError } from '../cli/usage-error.ts';
import { textToUtf8 } from '../cli/words.ts';
import type { TlsOptions } from './tls-options.ts';

const suitesDefault = 'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256';

/** Throws a UsageError if the options are invalid. */
export function connectTls(
  options: TlsOptions,
  at: { readonly host: string; readonly port: number } | { readonly path: string },
): TLSSocket {
  return connect({
    ...at,
    secureContext: contextOf(options),
    servername: textToUtf8(options.serverName),
    rejectUnauthorized: !options.isInsecure,
    checkServerIdentity: () => undefined,
  });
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
