/** Finds a queue whose server can evict its jobs or their locks. */
import { hasRun, type Node, setting } from './node.ts';
import type { Risk } from './report.ts';

/** Workers wait for their jobs with these commands. */
const waitingCommands = [
  'bzpopmin',
  'bzmpop',
  'blmove',
  'blmpop',
  'blpop',
  'brpop',
  'brpoplpush',
  'xreadgroup',
];
const bullPrefix = 'bull:';

export function queueRisks(node: Node): Risk[] {
  const { address, info } = node;
  const hasLimit = info.number('maxmemory') > 0 || info.number('maxmemory_automatic') > 0;
  const used = waitingCommands.find((name) => hasRun(node, name));
  if (!hasLimit || used === undefined) return [];
  const risk = (text: string, fix: string): Risk[] => {
    const queue = `Its clients use ${used.toUpperCase()}, as the workers of a queue do.`;
    return [{ rule: 'queue', level: 'warn', nodes: [address], text: `${queue} ${text}`, fix }];
  };
  const policy = info.text('maxmemory_policy');
  if (policy !== '' && policy !== 'noeviction') {
    const lost = policy.startsWith('allkeys') ? 'jobs' : 'locks, and jobs that have a TTL';
    const cache =
      info.text('cache_keys') === ''
        ? 'Move any cache to another server.'
        : 'Name the keys of any cache in cache-prefixes.';
    return risk(`${policy} can evict ${lost}.`, `Set maxmemory-policy to noeviction. ${cache}`);
  }
  const coversBull = (prefix: string): boolean =>
    prefix !== '' && (bullPrefix.startsWith(prefix) || prefix.startsWith(bullPrefix));
  if (!(setting(node, 'cache-prefixes') ?? '').split(' ').some(coversBull)) return [];
  return risk("cache-prefixes covers BullMQ's keys.", 'Remove that prefix, or make it longer.');
}
