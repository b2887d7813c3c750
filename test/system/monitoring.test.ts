/** Tests the HTTP endpoints: the metrics that redis_exporter dashboards use, and readiness. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

/**
 * The metrics in the dashboards and alerts of redis_exporter, except the obsolete
 * `redis_command_calls_total`.
 */
const dashboardMetrics = `
redis_blocked_clients redis_commands_duration_seconds_total redis_commands_total
redis_connected_clients redis_connected_slaves redis_db_keys redis_db_keys_expiring
redis_evicted_keys_total redis_expired_keys_total redis_keyspace_hits_total
redis_keyspace_misses_total redis_memory_max_bytes redis_memory_used_bytes
redis_memory_used_rss_bytes redis_net_input_bytes_total redis_net_output_bytes_total
redis_total_system_memory_bytes redis_up redis_uptime_in_seconds redis_start_time_seconds
redis_slowlog_length redis_commands_latencies_usec_bucket redis_latency_percentiles_usec_count
`;

const get = async (port: number, path: string, accept = '*/*'): Promise<[number, string]> => {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, {
    headers: { accept, connection: 'close' },
  });
  return [response.status, await response.text()];
};

test('scrapers find the usual metrics, with the values of INFO', async (t) => {
  const port = await freePort();
  const server = await startServer(t, ['--http-port', String(port)]);
  const client = await Client.connect(t, server.port);
  await client.run('SET', 'k', 'v', 'EX', '1000');
  await client.run('GET', 'none');
  const [status, text] = await get(port, '/metrics');
  assert.equal(status, 200);
  for (const name of dashboardMetrics.trim().split(/\s+/)) {
    assert.match(text, new RegExp(`^${name}[ {]`, 'm'), name);
  }
  assert.match(text, /^redis_db_keys_expiring\{db="db0"\} 1$/m);
  assert.match(text, /^redis_keyspace_misses_total 1$/m);
  assert.match(text, /^redis_commands_total\{cmd="set"\} 1$/m);
  const [, open] = await get(port, '/metrics', 'application/openmetrics-text;version=1.0.0');
  assert.match(open, /^# TYPE redis_keyspace_misses counter$/m);
  assert.ok(open.endsWith('# EOF\n'));
  assert.equal((await get(port, '/nothing'))[0], 404);
});

test('http-bind * serves probes over IPv4 and IPv6', async (t) => {
  const port = await freePort();
  await startServer(t, ['--http-port', String(port), '--http-bind', '*']);
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
  const hasIpv6 = own.some(({ address }) => address === '::1');
  for (const host of hasIpv6 ? ['127.0.0.1', '[::1]'] : ['127.0.0.1']) {
    const response = await fetch(`http://${host}:${port}/readyz`, {
      headers: { connection: 'close' },
    });
    assert.equal(await response.text(), 'ready\n');
  }
});

test('a replica is ready once it is connected to its primary', async (t) => {
  const port = await freePort();
  const unusedPort = await freePort();
  const server = await startServer(t, ['--http-port', String(port)]);
  const client = await Client.connect(t, server.port);
  assert.deepEqual(await get(port, '/readyz'), [200, 'ready\n']);
  await client.run('REPLICAOF', '127.0.0.1', String(unusedPort));
  assert.deepEqual(await get(port, '/readyz'), [
    503,
    'not ready: there is no link to the primary\n',
  ]);
  assert.deepEqual(await get(port, '/healthz'), [200, 'ok\n']);
  await client.run('CONFIG', 'SET', 'http-port', '0');
  await assert.rejects(get(port, '/healthz'));
});

/**
 * Sends a health check like that of HAProxy's `option httpchk`, and returns the status line of the
 * response.
 */
async function haproxyCheck(port: number, path: string): Promise<string> {
  const socket = connect(port, '127.0.0.1');
  socket.write(`OPTIONS ${path} HTTP/1.0\r\n\r\n`);
  return (await socket.toArray()).join('').split('\r\n')[0];
}

test('a server whose clients get BUSY is alive but not ready', async (t) => {
  const port = await freePort();
  const server = await startServer(t, ['--http-port', `${port}`, '--busy-reply-threshold', '1']);
  const [runner, other] = await Promise.all([1, 2].map(() => Client.connect(t, server.port)));
  assert.equal(await haproxyCheck(port, '/'), 'HTTP/1.1 200 OK');
  const script = runner.run('EVAL', 'while true do end', '0');
  await server.program.line('Slow script detected');
  const reason = 'not ready: a script is running and clients get BUSY\n';
  assert.deepEqual(await get(port, '/readyz'), [503, reason]);
  for (const path of ['/', '/readyz']) assert.match(await haproxyCheck(port, path), / 503 /);
  assert.equal(await haproxyCheck(port, '/healthz'), 'HTTP/1.1 200 OK');
  const [, metrics] = await get(port, '/metrics');
  assert.match(metrics, /^redis_up 0$/m);
  assert.match(metrics, /^starling_ready 0$/m);
  await other.run('SCRIPT', 'KILL');
  await script;
  assert.deepEqual(await get(port, '/readyz'), [200, 'ready\n']);
});

test('an error code that is not UTF-8 does not invalidate the scrape', async (t) => {
  const port = await freePort();
  const server = await startServer(t, ['--http-port', String(port)]);
  const client = await Client.connect(t, server.port);
  await client.run('EVAL', 'return redis.error_reply("\\252ber x")', '0');
  const [, text] = await get(port, '/metrics');
  assert.ok(text.includes('redis_errors_total{err="\\\\xfcber"} 1\n'));
  assert.ok(!text.includes('\ufffd'));
});

test('idle keep-alive connections do not lock out a probe', async (t) => {
  const port = await freePort();
  await startServer(t, ['--http-port', String(port)]);
  for (let i = 0; i < 100; i++) {
    const socket = connect(port, '127.0.0.1').on('error', () => {});
    t.after(() => socket.destroy());
    socket.write('GET /healthz HTTP/1.1\r\nHost: db\r\n\r\n');
    await once(socket, 'data');
  }
  assert.deepEqual(await get(port, '/healthz'), [200, 'ok\n']);
});

const directory = new URL('../../docs/monitoring/', import.meta.url);
/** Matches metric names. `up` is left out, because Prometheus itself produces it. */
const metricPattern = /\b(?:redis|starling)_[a-z_]+\b/g;

/** The names of all metrics of a node. */
async function metricsOf(port: number): Promise<readonly string[]> {
  const [, text] = await get(port, '/metrics');
  return text.match(/^[a-z_]+/gm) ?? [];
}

async function metricsWith(t: TestContext, ...args: readonly string[]): Promise<readonly string[]> {
  const port = await freePort();
  const server = await startServer(t, ['--http-port', String(port), ...args]);
  const client = await Client.connect(t, server.port);
  await client.run('GET');
  await client.run('SET', 'k', 'v');
  if (args.includes('--backup-to')) await server.program.line('Backup done');
  return metricsOf(port);
}

async function raftMetrics(t: TestContext, ...args: string[]): Promise<readonly string[]> {
  const port = String(await freePort());
  const http = await freePort();
  const own = ['--port', port, '--bind', '127.0.0.1', '--http-port', String(http), ...args];
  await new Program(t, [...own, '--raft-members', `127.0.0.1:${port}`]).line('is the Raft leader');
  return metricsOf(http);
}

async function sentinelMetrics(t: TestContext): Promise<readonly string[]> {
  const port = await freePort();
  const file = join(scratchDirectory(t), 'sentinel.conf');
  const own = `port ${await freePort()}\nbind 127.0.0.1\nhttp-port ${port}\n`;
  writeFileSync(file, `${own}sentinel monitor group 127.0.0.1 ${await freePort()} 1\n`);
  await new Program(t, [file, '--sentinel']).line('+monitor');
  return metricsOf(port);
}

test('the shipped alerts and dashboard use only existing metrics', async (t) => {
  const primaryAt = await freePort();
  const primary = await startServer(t, ['--http-port', String(primaryAt)]);
  const groups = await Promise.all([
    metricsWith(t, '--backup-to', scratchDirectory(t), '--backup-changes-every', '1'),
    metricsWith(t, '--replicaof', `127.0.0.1 ${primary.port}`),
    metricsWith(t, '--cluster-enabled', 'yes', '--cluster-port', String(await freePort())),
    sentinelMetrics(t),
    raftMetrics(t),
    raftMetrics(t, '--cluster-enabled', 'yes'),
  ]);
  const there = new Set([...groups, await metricsOf(primaryAt)].flat());
  for (const name of ['alerts.yaml', 'grafana.json']) {
    const wanted = new Set(readFileSync(new URL(name, directory), 'utf8').match(metricPattern));
    assert.ok(wanted.size > 10);
    assert.deepEqual(
      [...wanted].filter((metric) => !there.has(metric)),
      [],
      name,
    );
  }
});

test('command latency histograms have the same buckets on every server', async (t) => {
  const port = await freePort();
  const server = await startServer(t, ['--http-port', String(port)]);
  const client = await Client.connect(t, server.port);
  await client.run('SET', 'k', 'v');
  const [, text] = await get(port, '/metrics');
  const buckets = text.matchAll(/^starling_command_duration_seconds_bucket\{le="(.+)"\} (\d+)$/gm);
  const [levels, counts] = [[], []] as [string[], number[]];
  for (const [, level, count] of buckets) {
    levels.push(level);
    counts.push(Number(count));
  }
  assert.deepEqual([levels.length, levels[0], ...levels.slice(-2)], [17, '0.00001', '1', '+Inf']);
  assert.deepEqual(
    counts,
    [...counts].sort((one, other) => one - other),
  );
  assert.equal(counts.at(-1), Number(/duration_seconds_count (\d+)/.exec(text)?.[1]));
});
