/** `cluster-bus-port-protected-mode`: the cluster bus must require certificates of its peers. */
import type { Config } from './config.ts';
import { modeOf } from './mode.ts';

export const busProtectionNames = [
  'cluster-bus-port-protected-mode',
  'tls-cluster',
  'tls-auth-clients',
] as const;

/** Returns the error message if the protection is asked for but not given. */
export function unprotectedBus(config: Config): string | undefined {
  const isAsked = config.bool('cluster-bus-port-protected-mode') && modeOf(config).hasClusterBus;
  const isGiven = config.bool('tls-cluster') && config.enumeration('tls-auth-clients') === 'yes';
  if (!isAsked || isGiven) return undefined;
  return (
    "cluster-bus-port-protected-mode needs 'tls-cluster yes' and 'tls-auth-clients yes'. " +
    "If only trusted hosts can reach the cluster bus port, set it to 'no'."
  );
}
