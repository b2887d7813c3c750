/**
 * Finds the availability zone of each node. The first of these that applies is used:
 *
 *   1. `--cluster-zone host:port=zone`
 *   2. `--cluster-zone host=zone`
 *   3. the node's `availability-zone`, which Starling and Valkey report in INFO
 *   4. the zone of the other nodes on its machine, if they agree
 *
 * (1) The node that the tool contacted first may have been named by a host name, and the others are
 *     known by their IP addresses. A node's machine is therefore the host in its own CLUSTER NODES.
 */
import { quoteText } from '../../common/base/words.ts';
import { listed } from '../../common/replies/units.ts';
import { infoOf } from '../client/node-client.ts';
import { address } from './description.ts';
import type { Member } from './members.ts';
import { printLine, stop } from './screen.ts';

export interface Location {
  /** Empty if it is unknown. */
  readonly zone: string;
  readonly machine: string;
}

export type LocatedMember = Member & Location;

/** `words` are the values of `--cluster-zone`. */
export async function locate(
  members: readonly Member[],
  words: readonly string[],
): Promise<LocatedMember[]> {
  const given = readZones(words);
  const unused = new Set(given.keys());
  const located = await Promise.all(
    members.map(async (member) => {
      const { host, link, port } = member;
      const machine = member.announcedHost || host;
      const names = [`${host}:${port}`, `${machine}:${port}`, host, machine];
      for (const name of names) unused.delete(name);
      const zone =
        names.map((name) => given.get(name)).find((found) => found !== undefined) ??
        infoOf(await link.askSoon('INFO', 'server')).text('availability_zone');
      return { ...member, machine, zone };
    }),
  );
  if (unused.size > 0) {
    printLine(
      'warning',
      `[WARNING] --cluster-zone matches no working node: ${listed([...unused])}`,
    );
  }
  return located.map((node) =>
    node.zone === '' ? { ...node, zone: zoneOfMachine(located, node.machine) } : node,
  );
}

function readZones(words: readonly string[]): Map<string, string> {
  const zones = new Map<string, string>();
  for (const word of words) {
    const [, name, zone] = /^([^=]+)=(.+)$/.exec(word) ?? [];
    if (name === undefined) {
      throw stop(`[ERR] Invalid --cluster-zone ${word}: use host=zone or host:port=zone`);
    }
    if ((zones.get(name) ?? zone) !== zone) throw stop(`[ERR] ${name} is given two zones`);
    zones.set(name, zone);
  }
  return zones;
}

function zoneOfMachine(nodes: readonly Location[], machine: string): string {
  const zones = zonesOf(nodes.filter((node) => node.machine === machine));
  return zones.length === 1 ? zones[0] : '';
}

/** Returns the known zones of the nodes, sorted by name. */
export function zonesOf(nodes: readonly Location[]): string[] {
  return [...new Set(nodes.map(({ zone }) => zone))].filter((zone) => zone !== '').sort();
}

/** Returns a message if only some of the nodes have a zone. */
export function missingZones(nodes: readonly LocatedMember[]): string | undefined {
  const missing = nodes.filter(({ zone }) => zone === '');
  if (missing.length === 0 || missing.length === nodes.length) return undefined;
  return (
    `No zone is known for ${listed(missing.map(address))}. ` +
    'Set availability-zone, or use --cluster-zone host=zone.'
  );
}

/** Returns true if replicas can be placed by zone. Warns if only some nodes have a zone. */
export function canPlaceByZone(nodes: readonly LocatedMember[]): boolean {
  const missing = missingZones(nodes);
  if (missing !== undefined) printLine('warning', `[WARNING] Zones are ignored. ${missing}`);
  return missing === undefined && zonesOf(nodes).length > 1;
}

/** Warns if a shard has replicas, but none outside its primary's zone. */
export function warnIfConfined(primary: LocatedMember, replicas: readonly Location[]): void {
  if (replicas.length === 0 || replicas.some(({ zone }) => zone !== primary.zone)) return;
  const where = `in its own zone, ${shownZone(primary.zone)}`;
  printLine('warning', `[WARNING] All replicas of ${address(primary)} are ${where}.`);
}

/** A zone's name comes from a server, and can contain control characters. */
export function shownZone(zone: string): string {
  return /^[!-~]+$/.test(zone) ? zone : quoteText(zone);
}
