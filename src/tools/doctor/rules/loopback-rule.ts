/**
 * Finds Sentinels and cluster nodes that give clients a loopback address, which works only on one
 * machine. Debian maps a machine's own name to 127.0.1.1, so this happens without anyone typing it.
 *
 * (1) A deployment that is entirely on loopback is meant for one machine, and is not reported.
 * (2) A host name is resolved by each client, so only a literal address counts as loopback.
 */
import { shownText } from '../../../common/replies/text.ts';
import { listed } from '../../../common/replies/units.ts';
import { addressOf, hostOf, isLoopback, type Node } from './node.ts';
import type { Risk } from './report.ts';
import type { Survey } from './survey.ts';

const addressesShownMax = 5;
const sentinelFix =
  'Give SENTINEL MONITOR and replicaof an address that other machines can reach, and check ' +
  'replica-announce-ip and sentinel announce-ip. A host name may be mapped to loopback in /etc/hosts.';
const clusterFix =
  'Set cluster-announce-ip, or cluster-announce-hostname if clients get that, to an address that other machines can reach.';

export function loopbackRisks({ at, ips }: Survey): Risk[] {
  const isRemote = (address: string): boolean => {
    const ip = ips.get(address) ?? hostOf(address);
    return /^[\d.]+$|:/.test(ip) && !isLoopback(ip);
  };
  const reachedRemotely = new Set([...at.keys()].filter(isRemote).map((one) => at.get(one)));
  return [...new Set(at.values())].flatMap((node) =>
    announcementsOf(node).flatMap((addresses): Risk[] => {
      const local = addresses.filter((address) => isLoopback(hostOf(address))).sort();
      if (local.length === 0 || !(reachedRemotely.has(node) || addresses.some(isRemote))) return [];
      const shown = local.map((address) => shownText(address));
      const text =
        `It gives clients ${listed(shown, addressesShownMax)}. Clients and nodes on other ` +
        'machines cannot reach a loopback address.';
      const fix = node.cluster === undefined ? sentinelFix : clusterFix;
      return [{ rule: 'address', level: 'bad', nodes: [node.address], text, fix }];
    }),
  );
}

/** Returns the addresses that a node gives to clients, for each deployment that it knows. */
function announcementsOf({ cluster = [], watches = [] }: Node): string[][] {
  return [
    cluster.flatMap(({ announced }) => announced ?? []),
    ...watches.map((one) => [one.primary, ...one.replicas, ...one.sentinels].map(addressOf)),
  ];
}
