/**
 * Derives a node's Prometheus metrics from INFO, the command logs and the latency statistics.
 * `metric-names.ts` maps INFO fields to metric names. Metrics that only Starling has start with
 * `starling_`.
 */

import type { Engine } from '../../../database/engine/engine.ts';
import type { InfoField, InfoSection } from '../../../database/engine/info/info.ts';
import type { CommandLog } from '../../../database/engine/stats/command-log.ts';
import { LatencyHistogram } from '../../../database/engine/stats/latency-histogram.ts';
import type { Exposition, Labels } from './exposition.ts';
import { metricNames } from './metric-names.ts';
import { readRaftField } from './raft-metrics.ts';

type MetricsTextEngine = Pick<
  Engine,
  'config' | 'gates' | 'histograms' | 'keyspace' | 'latency' | 'logs' | 'registry' | 'stats'
>;

const millisecondsPerSecond = 1000;
const microsecondsPerSecond = 1e6;

/** The numeric values of INFO's status words. */
const states: ReadonlyMap<string, number> = new Map([
  ['ok', 1],
  ['err', 0],
  ['fail', 0],
  ['up', 1],
  ['down', 0],
]);

const instanceLabels = [
  ...['role', 'redis_version', 'redis_build_id', 'redis_mode', 'os', 'maxmemory_policy'],
  ...['tcp_port', 'run_id', 'process_id', 'master_replid'],
] as const;

/** Configuration limits that dashboards plot next to the current usage. */
const limits = ['maxclients', 'maxmemory', 'io-threads'] as const;
/**
 * INFO omits empty databases. Metrics for empty databases are added only if the server has at most
 * this many databases in total.
 */
const emptyDatabasesMax = 16;

/** Adds all metrics. `extra` holds fields that are not in INFO. */
export function addMetrics(
  out: Exposition,
  engine: MetricsTextEngine,
  sections: readonly InfoSection[],
  extra: readonly InfoField[],
): void {
  const all = new Map<string, string>();
  // Report 0 while the server replies BUSY to commands, as redis_exporter does.
  out.add('redis_up', 'gauge', engine.gates.busy === undefined ? 1 : 0);
  for (const { fields, names } of sections) {
    // That section is a list of files, for which the server reads its directory.
    if (names[0] === 'kept') continue;
    const read = readers[names[0]] ?? readField;
    for (const [name, value] of fields()) {
      const text = String(value);
      all.set(name, text);
      read(out, name, text, all);
    }
  }
  for (const [name, value] of extra) readField(out, name, String(value));
  for (const name of limits) {
    readField(out, `config_${name.replace('-', '_')}`, String(engine.config.integer(name)));
  }
  addEmptyDatabases(out, engine);
  addInstance(out, all, engine.keyspace.nowMs);
  addDurations(out, engine);
  addHistograms(out, engine);
  addLogs(out, engine);
}

type Read = (out: Exposition, name: string, text: string, all: ReadonlyMap<string, string>) => void;

/**
 * Readers for the INFO sections that need special handling. A section can have several names, and
 * this table is keyed by the section's first name.
 */
const readers: Readonly<Record<string, Read>> = {
  commandstats: readCommand,
  errorstats: (out, name, text) => {
    const count = partsOf(text).get('count');
    if (count !== undefined) {
      out.add('redis_errors_total', 'counter', count, { err: name.replace('errorstat_', '') });
    }
  },
  keyspace: readDatabase,
  latencystats: readPercentiles,
  raft: (out, name, text) => {
    if (!readRaftField(out, name, text)) readField(out, name, text);
  },
  replication: readReplication,
  // Export only the fields that are listed in `metricNames`. The others are not useful as metrics.
  server: (out, name, text) => {
    if (metricNames.has(name)) readField(out, name, text);
  },
};

function readField(out: Exposition, name: string, text: string): void {
  if (name === 'sync_reasons') {
    for (const [reason, count] of partsOf(text)) {
      out.add('starling_resyncs_total', 'counter', count, { reason });
    }
    return;
  }
  const value = states.get(text) ?? (text === '' ? Number.NaN : Number(text));
  if (!Number.isFinite(value)) return;
  const known = metricNames.get(name);
  if (name === 'latest_fork_usec') {
    out.add('redis_latest_fork_seconds', 'gauge', value / microsecondsPerSecond);
  } else if (known !== undefined) out.add(known.name, known.kind, value);
  else if (/^[a-z][a-z0-9_]*$/.test(name) && !name.includes('replid'))
    out.add(`starling_${name}`, name.endsWith('_total') ? 'counter' : 'gauge', value);
}

/** Parses a list such as `calls=21,usec=175` into numbers. */
function partsOf(text: string): ReadonlyMap<string, number> {
  const pairs = text.split(',').map((part) => part.split('='));
  return new Map(pairs.map(([name, value]) => [name, Number(value)]));
}

const commandMetrics = [
  ['calls', 'redis_commands_total', 1],
  ['usec', 'redis_commands_duration_seconds_total', microsecondsPerSecond],
  ['rejected_calls', 'redis_commands_rejected_calls_total', 1],
  ['failed_calls', 'redis_commands_failed_calls_total', 1],
] as const;

function readCommand(out: Exposition, name: string, text: string): void {
  const parts = partsOf(text);
  const labels = { cmd: name.replace('cmdstat_', '') };
  for (const [part, metric, unit] of commandMetrics) {
    out.add(metric, 'counter', (parts.get(part) ?? 0) / unit, labels);
  }
}

function readDatabase(out: Exposition, db: string, text: string): void {
  const parts = partsOf(text);
  const ttlMs = parts.get('avg_ttl') ?? 0;
  out.add('redis_db_keys', 'gauge', parts.get('keys') ?? 0, { db });
  out.add('redis_db_keys_expiring', 'gauge', parts.get('expires') ?? 0, { db });
  out.add('redis_db_avg_ttl_seconds', 'gauge', ttlMs / millisecondsPerSecond, { db });
}

function addEmptyDatabases(out: Exposition, { keyspace }: MetricsTextEngine): void {
  const { databases } = keyspace;
  if (databases.length > emptyDatabasesMax) return;
  for (const { index, size } of databases) {
    if (size > 0) continue;
    out.add('redis_db_keys', 'gauge', 0, { db: `db${index}` });
    out.add('redis_db_keys_expiring', 'gauge', 0, { db: `db${index}` });
  }
}

/**
 * Adds a command's latency percentiles as a Prometheus summary. A summary also needs the call
 * count, which comes from the commandstats section that was read earlier.
 */
function readPercentiles(
  out: Exposition,
  name: string,
  text: string,
  all: ReadonlyMap<string, string>,
): void {
  const family = 'redis_latency_percentiles_usec';
  const cmd = name.replace('latency_percentiles_usec_', '');
  const stats = partsOf(all.get(`cmdstat_${cmd}`) ?? '');
  for (const [part, value] of partsOf(text)) {
    // redis_exporter labels a quantile as 99.9, but OpenMetrics requires 0.999.
    const percentile = part.slice(1);
    const quantile = out.isOpenMetrics ? String(Number(percentile) / 100) : percentile;
    out.sample(family, 'summary', family, value, { cmd, quantile });
  }
  out.sample(family, 'summary', `${family}_sum`, stats.get('usec') ?? 0, { cmd });
  out.sample(family, 'summary', `${family}_count`, stats.get('calls') ?? 0, { cmd });
}

const linkMetrics: ReadonlyMap<string, string> = new Map([
  ['master_link_status', 'redis_master_link_up'],
  ['master_last_io_seconds_ago', 'redis_master_last_io_seconds_ago'],
  ['master_sync_in_progress', 'redis_master_sync_in_progress'],
  ['slave_repl_offset', 'redis_slave_repl_offset'],
]);

function readReplication(
  out: Exposition,
  name: string,
  text: string,
  all: ReadonlyMap<string, string>,
): void {
  const link = linkMetrics.get(name);
  if (link !== undefined) {
    const labels = {
      master_host: all.get('master_host') ?? '',
      master_port: all.get('master_port') ?? '',
    };
    out.add(link, 'gauge', states.get(text) ?? Number(text), labels);
  } else if (/^slave\d+$/.test(name)) readReplica(out, text);
  else readField(out, name, text);
}

/**
 * Adds the metrics of a replica from its INFO line, such as
 * `ip=10.0.0.1,port=6379,state=online,offset=17,lag=0`.
 */
function readReplica(out: Exposition, text: string): void {
  const parts = new Map(text.split(',').map((part) => part.split('=') as [string, string]));
  const labels: Labels = {
    slave_ip: parts.get('ip') ?? '',
    slave_port: parts.get('port') ?? '',
    slave_state: parts.get('state') ?? '',
  };
  out.add('redis_connected_slave_offset_bytes', 'gauge', Number(parts.get('offset')), labels);
  out.add('redis_connected_slave_lag_seconds', 'gauge', Number(parts.get('lag')), labels);
}

function addInstance(out: Exposition, all: ReadonlyMap<string, string>, nowMs: number): void {
  const labelsOf = (names: readonly string[]): Labels =>
    Object.fromEntries(names.map((name) => [name, all.get(name) ?? '']));
  out.add('redis_instance_info', 'gauge', 1, labelsOf(instanceLabels));
  const startedAt =
    Math.floor(nowMs / millisecondsPerSecond) - Number(all.get('uptime_in_seconds'));
  out.add('redis_start_time_seconds', 'gauge', startedAt);
  if (all.get('role') !== 'slave') return;
  const { master_host, master_port } = labelsOf(['master_host', 'master_port']);
  const read_only = all.get('slave_read_only') ?? '';
  out.add('redis_slave_info', 'gauge', 1, { master_host, master_port, read_only });
}

/**
 * The buckets of the latency histogram that covers all commands. They are fixed, so that the
 * histograms of several servers can be summed.
 */
const bucketsUs = [
  ...[10, 25, 50, 100, 250, 500, 1000, 2500, 5000],
  ...[10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 999_999],
] as const;

function addDurations(out: Exposition, { histograms, stats }: MetricsTextEngine): void {
  const family = 'starling_command_duration_seconds';
  const all = new LatencyHistogram();
  all.sum(histograms.all());
  const add = (part: string, value: number, labels: Labels = {}): void =>
    out.sample(family, 'histogram', `${family}_${part}`, value, labels);
  for (const [i, calls] of all.atMost(bucketsUs).entries()) {
    add('bucket', calls, { le: String(Math.round(bucketsUs[i] / 10) / 1e5) });
  }
  add('bucket', all.total, { le: '+Inf' });
  add('sum', stats.commands.usec.reduce((sum, us) => sum + us, 0) / microsecondsPerSecond);
  add('count', all.total);
}

function addHistograms(out: Exposition, { histograms, registry, stats }: MetricsTextEngine): void {
  const family = 'redis_commands_latencies_usec';
  for (let id = 0; id < registry.idCount; id++) {
    const histogram = histograms.of(id);
    if (histogram === undefined) continue;
    const cmd = registry.byId(id).name;
    const add = (part: string, value: number, labels: Labels): void =>
      out.sample(family, 'histogram', `${family}_${part}`, value, labels);
    for (const [us, calls] of histogram.distribution())
      add('bucket', calls, { cmd, le: String(us) });
    add('bucket', histogram.total, { cmd, le: '+Inf' });
    add('sum', stats.commands.usec[id], { cmd });
    add('count', histogram.total, { cmd });
  }
}

function addLogs(out: Exposition, { latency, logs }: MetricsTextEngine): void {
  const lengths: readonly (readonly [string, CommandLog])[] = [
    ['redis_slowlog_length', logs.slow],
    ['redis_commandlog_slow_length', logs.slow],
    ['redis_commandlog_large_request_length', logs.largeRequests],
    ['redis_commandlog_large_reply_length', logs.largeReplies],
  ];
  for (const [name, log] of lengths) out.add(name, 'gauge', log.length);
  const [last] = logs.slow.latest(1);
  out.add('redis_slowlog_last_id', 'gauge', last?.id ?? 0);
  const seconds = (last?.value ?? 0) / microsecondsPerSecond;
  out.add('redis_last_slow_execution_duration_seconds', 'gauge', seconds);
  for (const [event, { samples }] of latency.events) {
    const { atSeconds, ms } = samples[samples.length - 1];
    const labels = { event_name: event };
    out.add('redis_latency_spike_last', 'gauge', atSeconds, labels);
    out.add('redis_latency_spike_duration_seconds', 'gauge', ms / millisecondsPerSecond, labels);
  }
}
