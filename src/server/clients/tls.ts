/**
 * Applies the TLS configuration. The network layer receives all settings whenever one changes. If
 * they are invalid, both the network layer and the configuration keep the old settings.
 */

import type { TlsSettings } from '../../common/platform/network.ts';
import type { Config } from '../../database/engine/config/config.ts';
import type { DirectiveName } from '../../database/engine/config/directives/table.ts';
import { modeOf } from '../../database/engine/config/mode.ts';
import { usesTls } from '../../topologies/raft/transport/address.ts';
import type { Runtime } from '../runtime.ts';

const users = ['tls-port', 'tls-replication', 'tls-cluster', 'http-tls', 'http-port'] as const;

/** The directives that TLS depends on. */
export const tlsNames: readonly DirectiveName[] = [
  ...users,
  'raft-tls',
  'tls-cert-file',
  'tls-key-file',
  'tls-key-file-pass',
  'tls-client-cert-file',
  'tls-client-key-file',
  'tls-client-key-file-pass',
  'tls-dh-params-file',
  'tls-ca-cert-file',
  'tls-ca-cert-dir',
  'tls-auth-clients',
  'tls-auth-clients-user',
  'tls-protocols',
  'tls-ciphers',
  'tls-ciphersuites',
  'tls-prefer-server-ciphers',
  'tls-session-caching',
  'tls-session-cache-timeout',
];

/**
 * Applies the settings if TLS is in use. Returns the error for CONFIG SET, if any. Unless
 * `keepsWorking` is set, a defective certificate is accepted as in Redis, but with a warning.
 */
export function applyTlsConfig(
  { config, log, platform }: Runtime,
  keepsWorking = false,
): string | undefined {
  if (!isTlsUsed(config)) return undefined;
  const warn = (text: string): void => log.write('warning', text);
  const wrong =
    missing(config) ?? platform.network.secure({ ...settingsOf(config), keepsWorking, warn });
  if (wrong === undefined) return undefined;
  warn(
    keepsWorking ? `Failed to reload the TLS files; keeping the previous ones. ${wrong}` : wrong,
  );
  return 'Unable to update TLS configuration. Check server logs.';
}

export function isTlsUsed(config: Config): boolean {
  const isHttpsUsed = config.bool('http-tls') && config.integer('http-port') !== 0;
  return config.integer('tls-port') !== 0 || peersUseTls(config) || isHttpsUsed;
}

/** Returns the port that this node announces to its primary or to other Sentinels. */
export function ownPort(config: Config): number {
  const tlsPort = config.bool('tls-replication') ? config.integer('tls-port') : 0;
  return tlsPort || config.integer('port');
}

export function peersUseTls(config: Config): boolean {
  const isForRaft = modeOf(config).isRaft && usesTls(config);
  return config.bool('tls-replication') || config.bool('tls-cluster') || isForRaft;
}

function missing(config: Config): string | undefined {
  for (const name of ['tls-cert-file', 'tls-key-file'] as const) {
    if (config.text(name) === '') return `No ${name} configured!`;
  }
  const hasAuthorities =
    config.text('tls-ca-cert-file') !== '' || config.text('tls-ca-cert-dir') !== '';
  const checksClients =
    config.integer('tls-port') !== 0 && config.enumeration('tls-auth-clients') !== 'no';
  if (hasAuthorities || !(checksClients || peersUseTls(config))) return undefined;
  return (
    'Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, ' +
    'tls-replication or tls-auth-clients are enabled!'
  );
}

function settingsOf(config: Config): TlsSettings {
  return {
    own: {
      certificateFile: config.text('tls-cert-file'),
      keyFile: config.text('tls-key-file'),
      keyPassword: config.text('tls-key-file-pass'),
    },
    client: {
      certificateFile: config.text('tls-client-cert-file'),
      keyFile: config.text('tls-client-key-file'),
      keyPassword: config.text('tls-client-key-file-pass'),
    },
    caFile: config.text('tls-ca-cert-file'),
    caDirectory: config.text('tls-ca-cert-dir'),
    clientCertificates: config.enumeration('tls-auth-clients'),
    protocols: config.text('tls-protocols'),
    ciphers: config.text('tls-ciphers'),
    suites: config.text('tls-ciphersuites'),
    prefersOwnCiphers: config.bool('tls-prefer-server-ciphers'),
    dhParametersFile: config.text('tls-dh-params-file'),
    sessionSeconds: config.bool('tls-session-caching')
      ? config.integer('tls-session-cache-timeout')
      : 0,
    namesClients: config.enumeration('tls-auth-clients-user') !== 'off',
  };
}
