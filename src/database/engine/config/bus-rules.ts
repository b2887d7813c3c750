/** The rules for directives that apply only to a node with a cluster bus. */
import type { Config } from './config.ts';
import { modeOf } from './mode.ts';

export const busRuleNames = [
  'cluster-announce-ip',
  'cluster-bus-port-protected-mode',
  'tls-cluster',
  'tls-auth-clients',
] as const;

/** The length of the address field in a bus message, without its terminator. */
const hostLengthMax = 45;

/** Returns the error message if a rule is broken. */
export function busError(config: Config): string | undefined {
  if (!modeOf(config).hasClusterBus) return undefined;
  if (config.text('cluster-announce-ip').length > hostLengthMax) {
    return 'Hostnames for cluster-announce-ip must be less than 46 characters';
  }
  const isAsked = config.bool('cluster-bus-port-protected-mode');
  const isGiven = config.bool('tls-cluster') && config.enumeration('tls-auth-clients') === 'yes';
  if (!isAsked || isGiven) return undefined;
  return (
    "cluster-bus-port-protected-mode needs 'tls-cluster yes' and 'tls-auth-clients yes'. " +
    "If only trusted hosts can reach the cluster bus port, set it to 'no'."
  );
}
