/**
 * Derives evidence from INFO, CONFIG GET and ACL LIST, for a user who may not run the trial write
 * or ACL DRYRUN. The permissions that 0.4.0 documented must stay enough for a healthy deployment.
 */
import { diskFailures } from '../../../common/base/promotion.ts';
import { refusalOf } from './health-findings.ts';
import { type Evidence, hasRun, type Node, setting, type User, upstreamOf } from './node.ts';

/** Returns undefined if only a trial write could decide. */
export function inferredWrites(node: Node): Evidence | undefined {
  const { config, info } = node;
  const reason = upstreamOf(node) === undefined ? refusalInInfo(node) : undefined;
  if (reason !== undefined) return { is: 'no', reason };
  const isInDoubt =
    config === undefined ||
    (info.text('paused_actions') === '' && hasRun(node, 'CLIENT PAUSE')) ||
    !['', 'no-failover'].includes(info.text('master_failover_state')) ||
    info.text('loading') === '1' ||
    (info.text('cluster_enabled') === '1' && info.text('cluster_state') !== 'ok') ||
    diskFailures((name) => info.text(name)).length > 0;
  return isInDoubt ? undefined : { is: 'yes', reason: '' };
}

function refusalInInfo(node: Node): string | undefined {
  const { info } = node;
  const reported = refusalOf(info, 'write_refusal');
  if (reported !== undefined) return reported;
  if (info.text('cluster_state') === 'fail') return 'CLUSTERDOWN The cluster is down';
  if (info.number('min_slaves_good_slaves') < Number(setting(node, 'min-replicas-to-write')))
    return 'NOREPLICAS Not enough good replicas to write';
  const policy = info.text('maxmemory_policy');
  const field = policy.startsWith('volatile') ? 'expires' : 'keys';
  const canEvict =
    policy !== 'noeviction' &&
    [...info.rows('db').values()].some((db) => Number(db.get(field)) > 0);
  const used = info.number('used_memory') - (info.number('mem_not_counted_for_evict') || 0);
  const isFull = info.number('maxmemory') > 0 && used > info.number('maxmemory');
  return isFull && !canEvict ? 'OOM, because it has reached maxmemory' : undefined;
}

/** The other commands that Sentinels and replicas send have `adminCategories`. */
const categories: Readonly<Record<string, string>> = {
  info: '@slow @dangerous',
  publish: '@pubsub @fast',
  subscribe: '@pubsub @slow',
  multi: '@fast @transaction',
  exec: '@slow @transaction',
  'client|kill': '@admin @slow @dangerous @connection',
};
const adminCategories = '@admin @slow @dangerous';

/** `command` is a name such as `CONFIG REWRITE`. Channels are not considered. */
export function mayRun({ commands, rules }: User, command: string): boolean {
  const name = command.toLowerCase().replace(' ', '|');
  const names = [
    '@all',
    name,
    name.split('|')[0],
    ...(categories[name] ?? adminCategories).split(' '),
  ];
  return [commands, ...rules.filter((rule) => rule.startsWith('('))].some((selector) => {
    const matching = selector
      .split(/[ ()]/)
      .filter((rule) => /^[+-]/.test(rule) && names.includes(rule.slice(1)));
    return matching.at(-1)?.startsWith('+');
  });
}
