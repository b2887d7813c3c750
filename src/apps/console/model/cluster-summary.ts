/**
 * Sums up the keys and the backups of a cluster. Each shard is represented by its primary, which
 * also knows the state of the backups that one of its replicas makes.
 */

import { Info } from '../../../common/replies/info.ts';
import { counted, grouped, unknown } from '../../../common/replies/units.ts';
import { backupFindings, backupText } from '../../../tools/doctor/rules/backup-findings.ts';
import type { Finding } from '../../../tools/doctor/rules/health-findings.ts';
import { ownersOf, type Topology } from './topology.ts';

/** `own` is the INFO of the node that serves the console. */
export function clusterSummary({ nodes }: Topology, own: Info): { keys: string; backups: string } {
  const owners = ownersOf(nodes);
  const known = owners
    .flatMap(({ data, isHere }) => (isHere ? own : data === undefined ? [] : new Info(data)))
    .filter((info) => info.text('loading') !== '1');
  if (known.length === 0) return { keys: unknown, backups: unknown };
  const silent = owners.length - known.length;
  const rest = silent === 0 ? '' : `; unknown for ${counted(silent, 'shard')}`;
  const keys = known.reduce((sum, { keyCount }) => sum + keyCount, 0);
  return {
    keys: `${grouped(keys)} in ${counted(known.length, 'shard')}${rest}`,
    backups: backupsOf(known) + rest,
  };
}

/** A cluster can be restored only as far as its worst shard. */
function backupsOf(shards: readonly Info[]): string {
  const on = shards.filter((info) => info.text('backup_health') !== '');
  if (on.length === 0) return 'off';
  const failing = on.filter((info) => info.text('backup_health') === 'err');
  const ageOf = (info: Info): number =>
    info.number('backup_safe_time') > 0 ? info.number('backup_safe_age_seconds') : Number.MAX_VALUE;
  const [worst] = (failing.length > 0 ? failing : on).sort((a, b) => ageOf(b) - ageOf(a));
  const off = shards.length - on.length;
  return backupText(worst) + (off === 0 ? '' : `; off for ${counted(off, 'shard')}`);
}

/** The backup problems of the other primaries. */
export function shardBackupFindings({ nodes }: Topology): Finding[] {
  return ownersOf(nodes).flatMap(({ address, data = '' }) =>
    backupFindings(new Info(data)).map((finding) => {
      return { ...finding, text: `Shard of ${address}: ${finding.text}` };
    }),
  );
}
