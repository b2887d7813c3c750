/** The rules about Sentinels that run, but could not do their part in a failover. */
import { shownText } from '../../../common/replies/text.ts';
import { addressOf, isSentinel, type Node } from './node.ts';
import type { Risk } from './report.ts';
import { isUnlisted, type Shard, type Watcher } from './shards.ts';
import type { Survey } from './survey.ts';

/** Sentinel learns of a promotion from INFO, which it sends once a second. */
const failoverMsMin = 2000;

export function sentinelRisks(survey: Survey, shards: readonly Shard[]): Risk[] {
  return [
    ...survey.nodes.flatMap(permissionRisks),
    ...survey.nodes
      .filter(({ info }) => info.number('config_stale_sentinel_logins') > 0)
      .map((node) =>
        risk(
          node,
          'A Sentinel is connected with a password that is no longer valid, and could not reconnect.',
          'Run SENTINEL SET with the current auth-pass on each Sentinel.',
        ),
      ),
    ...shards.flatMap((shard) =>
      shard.watchers.flatMap((watcher) => viewRisks(survey, shard, watcher)),
    ),
  ];
}

function risk({ address }: Node, text: string, fix: string): Risk {
  return { rule: 'sentinel', level: 'bad', nodes: [address], text, fix };
}

function permissionRisks(node: Node): Risk[] {
  const task = isSentinel(node) ? 'get its vote' : 'manage it';
  const fix = "Enable Sentinel's user on this node, with all the permissions that Sentinel needs.";
  return [...(node.obeys?.values() ?? [])]
    .filter(({ is }) => is === 'no')
    .map(({ reason }) => risk(node, `A Sentinel cannot ${task}, because ${reason}.`, fix));
}

/** Compares what one Sentinel knows with what the doctor has found. */
function viewRisks(
  { at }: Survey,
  { primary, synced, watchers }: Shard,
  { node, watch }: Watcher,
): Risk[] {
  const name = shownText(watch.primary.get('name') ?? '');
  const known = [...watch.replicas, ...watch.sentinels].flatMap(
    (row) => at.get(addressOf(row)) ?? [],
  );
  const sentinels = watchers.map((one) => one.node);
  const found = known
    .filter((one) => one.watches !== undefined && !sentinels.includes(one))
    .map((one) =>
      risk(
        one,
        `It does not monitor ${primary.address}, but other Sentinels count on its vote.`,
        `Run SENTINEL MONITOR for ${name} on it, or SENTINEL RESET ${name} on the others.`,
      ),
    );
  const listed = synced.filter((one) => !isUnlisted(one));
  for (const other of [...listed, ...sentinels]) {
    if (other === node || other.state !== 'read' || known.includes(other)) continue;
    const fix =
      'If this lasts for more than 10 seconds, check the address that it announces, and that all ' +
      'Sentinels use the same name and login for the primary.';
    found.push(risk(other, `A Sentinel of ${name} has not discovered it.`, fix));
  }
  if (Number(watch.primary.get('failover-timeout')) < failoverMsMin) {
    const fix = `Raise it with SENTINEL SET ${name} failover-timeout. The unit is milliseconds.`;
    found.push(risk(node, 'Its failover-timeout is too short for a promotion.', fix));
  }
  if (watch.primary.has('failover-state')) {
    found.push(risk(node, `It is running a failover of ${name}.`, 'Repeat the check afterwards.'));
  }
  if (node.info.number('sentinel_simulate_failure_flags') > 0) {
    found.push(risk(node, 'SENTINEL SIMULATE-FAILURE makes it exit in a failover.', 'Restart it.'));
  }
  return found;
}
