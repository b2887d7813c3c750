/** Prints the plan of `spread`, and the risks that it cannot remove. */
import { counted } from '../../../common/replies/units.ts';
import { address } from '../description.ts';
import type { ShardNodes } from '../members.ts';
import { printLine } from '../screen.ts';
import { type LocatedMember, type Location, shownZone } from '../zones.ts';
import { type Failover, losableCount, primariesAfter } from './plan.ts';

type Shards = readonly ShardNodes<LocatedMember>[];

interface Domain {
  readonly name: string;
  readonly isZone: boolean;
  readonly count: (primaries: readonly Location[]) => number;
}

/** `nodes` also has the replicas that cannot be promoted, so that their zones are listed. */
export function showPlan(
  nodes: readonly Location[],
  shards: Shards,
  plan: readonly Failover<LocatedMember>[],
): void {
  const [before, after] = [primariesAfter(shards, []), primariesAfter(shards, plan)];
  const domains = domainsOf(nodes);
  const hasZones = domains.some(({ isZone }) => isZone);
  for (const { count, isZone, name } of domains) {
    const [now, planned] = [count(before), count(after)];
    const change = now === planned ? '' : `, ${planned} afterwards`;
    if (change === '' && hasZones && !isZone) continue;
    printLine('plain', `${name}: ${counted(now, 'primary', 'primaries')}${change}`);
  }
  if (plan.length > 0) printLine('plain', `The plan has ${counted(plan.length, 'failover')}:`);
  for (const failover of plan) printLine('plain', `    ${describeFailover(failover)}`);
}

export function describeFailover({ primary, replica }: Failover<LocatedMember>): string {
  const [from, to] = [primary, replica].map(
    (node) => address(node) + (node.zone === '' ? '' : ` (${shownZone(node.zone)})`),
  );
  return `${to} replaces ${from}`;
}

/** Warns of each zone and machine without which the primaries have no majority. */
export function warnOfMajorities(nodes: readonly Location[], primaries: readonly Location[]): void {
  for (const { count, name } of domainsOf(nodes)) {
    const held = count(primaries);
    if (held <= losableCount(primaries.length)) continue;
    const share = `${held} of the ${primaries.length} primaries`;
    printLine('warning', `[WARNING] ${name} has ${share}. The cluster stops if it fails.`);
  }
}

/** Leaves out a zone or a machine that has all nodes, because nothing can be spread over it. */
function domainsOf(nodes: readonly Location[]): Domain[] {
  return (['zone', 'machine'] as const).flatMap((kind) => {
    const places = [...new Set(nodes.map((node) => node[kind]))].sort();
    return (places.length > 1 ? places : []).map((place) => ({
      name: kind === 'zone' ? `Zone ${shownZone(place)}` : `Machine ${place}`,
      isZone: kind === 'zone',
      count: (primaries: readonly Location[]) =>
        primaries.filter((node) => node[kind] === place).length,
    }));
  });
}
