/** Decides which findings are no fault of Starling's. */
import { unmeasuredFields } from '../../../scripts/reference/unmeasured-fields.ts';
import type { Finding } from './comparison.ts';

/** Kinds of figures whose direction is not compared. They must still exist and must vary. */
const undirected: readonly RegExp[] = [
  // Rates, durations and ages depend on the speed of the server and on the moment of the reading.
  /instantaneous|used_cpu|usec|duration|_ms\b|_ms_|milliseconds|exceeded_time|cpu-time/,
  /_ago|since_seconds|uptime|_time_sec|avg_ttl|stale_perc| (?:age|idle|lag)$/,
  /^SENTINEL \w+ (?:last-|info-refresh|link-pending|.*-time$)/,
  // So does the progress of a transfer. A Sentinel chooses its frequency at random.
  /sync_(?:read|left)_bytes|loading_(?:loaded|eta)| hz$/,
  // Timing also decides how input and output are divided into reads, cycles and buffers.
  /pipeline|prefetch|per_cycle|active_clients|reply_buffer_| (?:rbs|rbp|oll|qbuf-free)$/,
  // Each allocator has its own layout, and returns memory at its own pace.
  /allocator|rss|fragmentation/,
  // Redis computes these from a remainder that includes its temporary allocations.
  /dataset|bytes-per-key|peak_perc|peak\.perc/,
];

/** Findings that follow from a different way of doing the same work, by their summary. */
const otherMechanisms: readonly RegExp[] = [
  // The two ends of a slot migration speak a different protocol, which is not replication here.
  /(?: of |_)(?:auth|cluster\|syncslots|function\|restore|trimslots) /,
  /(?:_repl_|(?: of |_)(?:set|select) is missing).*: a slot has migrated/,
  // Redis frees a slot's keys in a thread, and reloads a file with more temporary memory.
  /lazyfreed_objects .*: (?:a slot has migrated|the replica has taken over)/,
  /peak.*: the data was loaded again/,
  // Redis allocates a whole block of its sync buffer for a PING.
  /buffers? rises only on Redis: .*data is (?:being )?loaded \(replica\)/,
  // A recent peak falls with time, whatever the state.
  /recent_max_\w+ falls/,
  // Redis also advances the replication offset for the AOF.
  /_repl_offset rises only on Redis: .* \(server\)/,
];

export function isFault({ expected, field, kind, summary }: Finding): boolean {
  const listed = unmeasuredFields.find(({ fields }) => fields.includes(field))?.is;
  if (listed === 'absent' || (listed === 'always 0' && kind !== 'missing')) return false;
  if (listed === 'omitted while 0' && (expected === 0 || kind === 'constant')) return false;
  if (kind === 'direction' && undirected.some((pattern) => pattern.test(field))) return false;
  return !otherMechanisms.some((pattern) => pattern.test(summary));
}
