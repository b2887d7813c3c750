/**
 * The directives that are the same on all members, because they decide what commands do. All other
 * directives describe one server, such as its ports, files and logs, and are local.
 */

import type { Config } from '../../../database/engine/config/config.ts';
import { configPrefix } from './names.ts';

const names = new Set([
  'acl-pubsub-default',
  'busy-reply-threshold',
  'cache-prefixes',
  'client-output-buffer-limit',
  'client-query-buffer-limit',
  'hll-sparse-max-bytes',
  'lfu-decay-time',
  'lfu-log-factor',
  'masterauth',
  'masteruser',
  'maxmemory',
  'maxmemory-policy',
  'maxmemory-samples',
  'notify-keyspace-events',
  'proto-max-bulk-len',
  'raft-group-name',
  'requirepass',
  'timeout',
  'tracking-table-max-keys',
]);

/**
 * Settings that a group has only once they have been set, because a member of the previous release
 * exits at a setting that it does not know. Their default is empty.
 */
export const optionalSettings: readonly string[] = [`${configPrefix}cache-prefixes`];

/** The limits of compact encodings, and the defaults of the data types. */
const pattern = /^(array|bf|cf|hash|list|search|set|stream|ts|zset)-(?!proc-title)/;

/** These include the logs of commands and denials, which the leader keeps for the whole group. */
const logDirectives = /^(acllog|cluster-move|commandlog|slowlog)-/;

/** True if the directive may decide what a write stores. */
export function shapesData(name: string): boolean {
  return pattern.test(name) || name === 'hll-sparse-max-bytes' || name === 'proto-max-bulk-len';
}

/** `name` may be an alias. */
export function isSharedDirective(config: Config, name: string): boolean {
  const slot = config.find(name)?.slot;
  if (slot === undefined || slot.row.flags?.includes('immutable') === true) return false;
  return names.has(slot.name) || pattern.test(slot.name) || logDirectives.test(slot.name);
}

export function sharedDirectives(config: Config): string[] {
  return config
    .slots()
    .map(({ name }) => name)
    .filter((name) => isSharedDirective(config, name));
}
