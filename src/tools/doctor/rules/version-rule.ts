/**
 * Finds replicas that cannot load their primary's full sync. Such a replica works for as long as
 * partial resyncs succeed, as they do after a failover to a newer server. In a full sync, Redis
 * deletes its data and then refuses the new data, but can still be promoted.
 */
import { shownText } from '../../../common/replies/text.ts';
import { isStarling, type Node, setting, upstreamOf } from './node.ts';
import type { Risk } from './report.ts';
import type { Survey } from './survey.ts';

/** The first release of Redis that writes each RDB version, newest first. */
const redisFormats: readonly (readonly [major: number, minor: number, rdb: number])[] = [
  [8, 12, 17],
  [8, 10, 15],
  [8, 8, 14],
  [8, 6, 13],
  [7, 4, 12],
  [7, 2, 11],
  [7, 0, 10],
  [5, 0, 9],
];
/** Valkey's formats have branched off after this version. */
const sharedFormat = 11;
const timedHashFormat = 12;
const valkeyFormat = 80;

export function versionRisks({ at, nodes }: Survey): Risk[] {
  return nodes.flatMap((replica): Risk[] => {
    const primary = at.get(upstreamOf(replica) ?? '');
    if (primary === undefined || !refusesSync(replica, primary)) return [];
    const text =
      `${productOf(replica)} cannot load a full sync from its primary, ${productOf(primary)}. ` +
      'After a restart or a long disconnection, it can stop replicating and lose its data.';
    const fix =
      'Upgrade or replace it. Until then, prevent its promotion with replica-priority 0, or in a ' +
      'cluster with cluster-replica-no-failover yes.';
    return [{ rule: 'version', level: 'bad', nodes: [replica.address], text, fix }];
  });
}

/** Leaves out a node that has the problem with its present primary too. */
export function futureVersionRisks(node: Node, successor: Node, primary: Node): Risk[] {
  if (!refusesSync(node, successor) || refusesSync(node, primary)) return [];
  const text =
    `After a failover to ${successor.address}, ${productOf(node)} could not load a full sync ` +
    `from ${productOf(successor)}.`;
  const fix = 'Upgrade or replace it. In a rolling upgrade, do so right after the failover.';
  return [{ rule: 'version', level: 'warn', nodes: [node.address], text, fix }];
}

/** A version that is unknown is NaN, and fails every comparison. */
function refusesSync(replica: Node, primary: Node): boolean {
  if (isStarling(replica) || setting(replica, 'rdb-version-check') === 'relaxed') return false;
  const sent = formatSentBy(primary);
  if (!isValkey(replica)) return sent > redisFormatOf(replica);
  const hasTimedHashes = replica.info.number('valkey_version') >= 9;
  // Starling converts that version for Valkey.
  const converted = isStarling(primary) ? timedHashFormat : valkeyFormat;
  return sent > sharedFormat && !(hasTimedHashes && sent === converted);
}

/** Starling and Valkey use an old format if the data allows it. Redis always uses its newest. */
function formatSentBy(node: Node): number {
  const { info } = node;
  const hasAny = (field: string): boolean =>
    [...info.rows('db').values()].some((db) => Number(db.get(field)) > 0);
  if (isStarling(node)) {
    return info.number('config_rdb_version_needed') || (hasAny('subexpiry') ? timedHashFormat : 10);
  }
  if (isValkey(node)) return hasAny('keys_with_volatile_items') ? valkeyFormat : sharedFormat;
  return redisFormatOf(node);
}

function redisFormatOf({ info }: Node): number {
  const [major, minor] = info.text('redis_version').split('.').map(Number);
  const found = redisFormats.find(([a, b]) => major > a || (major === a && minor >= b));
  return found?.[2] ?? Number.NaN;
}

const isValkey = ({ info }: Node): boolean => info.text('valkey_version') !== '';

function productOf(node: Node): string {
  const name = isStarling(node) ? 'Starling' : isValkey(node) ? 'Valkey' : 'Redis';
  return `${name} ${shownText(node.info.text(`${name.toLowerCase()}_version`))}`;
}
