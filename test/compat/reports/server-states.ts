/** Scenarios that take a single server through its states. They know nothing of the comparison. */
import { mkdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { encodeRequest } from '../../../src/common/resp/request-writer.ts';
import { until } from '../../until.ts';
import type { Words } from './reading.ts';
import type { Node, Trial } from './trial.ts';

export const megabyte = 'x'.repeat(1 << 20);
const large = megabyte.repeat(12);

export async function clients(trial: Trial): Promise<void> {
  const server = await trial.start('server');
  const look = (state: string): Promise<void> => trial.look(state, [server]);
  const [a, b, c] = await Promise.all(['a', 'b', 'c'].map((name) => server.visitor(name)));
  await look('idle clients');
  a.send('SELECT 1', 'WATCH one two', 'MULTI', ['SET', 'one', megabyte]);
  b.send('SUBSCRIBE news', 'PSUBSCRIBE n*', 'SSUBSCRIBE shard');
  c.send('HELLO 3', 'CLIENT SETINFO LIB-NAME l', 'CLIENT SETINFO LIB-VER 1');
  c.send('CLIENT TRACKING ON', 'MGET one two');
  await server.reports(/multi=1 /, 'CLIENT LIST');
  await server.reports(/tracking_total_keys:2/);
  await look('a transaction, a subscriber and a tracking client');
  a.send('DISCARD', 'BLPOP list 1000');
  b.send('RESET', 'CLIENT SETNAME b', 'XGROUP CREATE s g $ MKSTREAM');
  b.send('XREADGROUP GROUP g b BLOCK 0 STREAMS s >');
  c.send('CLIENT TRACKING OFF', 'CLIENT TRACKING ON BCAST PREFIX p');
  await server.reports(/blocked_clients:2/);
  await look('blocked clients');
  await server.run('XADD s * field value');
  await server.run('RPUSH list one two');
  await server.run('MOVE list 1');
  await server.run('ACL SETUSER limited on nopass ~own &own +get +publish');
  c.send('AUTH limited any', 'GET other', 'SET own 1', 'PUBLISH other 1', 'AUTH nobody wrong');
  await server.reports(/acl_access_denied_auth:1/);
  await look('refused commands');
  await server.run('CONFIG SET maxclients 4');
  (await server.visitor('surplus').catch(() => undefined))?.socket.destroy();
  await server.run('CONFIG SET maxclients 100');
  await slowCommand(server, 200);
  await look('a refused connection and a slow command');
  await slowCommand(server, 1000);
  await server.run('HOTKEYS START METRICS 2 CPU NET');
  await server.repeat(100, () => ['SET', 'hot', 'value']);
  await look('a slower command and hot keys');
  await server.run('HOTKEYS STOP');
  for (const { socket } of [a, b, c]) socket.destroy();
  await server.reports(/connected_clients:1\r/);
  await look('the clients have left');
  await server.run('CONFIG RESETSTAT');
  await look('after CONFIG RESETSTAT');
}

/** The logs are enabled only for this command, because on a busy machine any command is slow. */
async function slowCommand(server: Node, ms: number): Promise<void> {
  const commands = [
    'CONFIG SET latency-monitor-threshold 150 slowlog-log-slower-than 150000',
    `DEBUG SLEEP ${ms / 1000}`,
    'CONFIG SET latency-monitor-threshold 0 slowlog-log-slower-than -1',
  ];
  await server.repeat(commands.length, (i) => commands[i].split(' '));
}

export async function buffers(trial: Trial): Promise<void> {
  const server = await trial.start('server');
  const look = (state: string): Promise<void> => trial.look(state, [server]);
  const client = await server.visitor('client');
  await server.repeat(2000, (i) => ['RPUSH', 'list', `${i}`.padEnd(6000)]);
  await look('an idle client');
  client.send(['EXISTS', large]);
  await server.reports(/cmdstat_exists/, 'INFO commandstats');
  await look('a large request has just ended');
  client.send('LRANGE list 0 -1');
  await server.reports(/name=client .* omem=0 .*tot-net-out=120\d{5}/, 'CLIENT LIST');
  await look('a large reply has just ended');
  const slow = await server.visitor('slow');
  await look('another idle client');
  const request = encodeRequest(['MSET', 'first', large, 'second', large]);
  slow.socket.pause();
  slow.socket.write(request.subarray(0, -100));
  await server.reports(/name=slow .* tot-net-in=2516\d{4}/, 'CLIENT LIST');
  await look('a large request is incomplete');
  slow.socket.write(request.subarray(-100));
  await server.reports(/cmdstat_mset/, 'INFO commandstats');
  await server.reports(/name=slow .*tot-mem=\d{1,5} /, 'CLIENT LIST');
  await look('its buffer has been released');
  slow.send('LRANGE list 0 -1', 'LRANGE list 0 -1', 'GET first');
  await server.reports(/name=slow .*cmd=get/, 'CLIENT LIST');
  await look('large replies are unread');
  await server.run('CONFIG SET maxmemory-clients 5mb');
  await server.reports(/evicted_clients:1/);
  await server.run('CONFIG', 'SET', 'maxmemory-clients', '0', 'client-query-buffer-limit', '1mb');
  await server.run('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 1mb 0 0');
  (await server.visitor('reader')).send('LRANGE list 0 -1');
  (await server.visitor('writer')).send(['EXISTS', large]);
  await server.reports(
    /query_buffer_limit_disconnections:1.*output_buffer_limit_disconnections:1/s,
  );
  await look('clients have exceeded their limits');
}

export async function keys(trial: Trial): Promise<void> {
  const server = await trial.start('server', ['sanitize-dump-payload yes']);
  const look = (state: string): Promise<void> => trial.look(state, [server]);
  await server.run('SET first 1');
  await look('one key');
  await server.run('DEBUG POPULATE 20000 key 500');
  await server.repeat(2000, (i) => ['SET', `volatile:${i}`, 'value', 'EX', '1000']);
  await server.repeat(200, (i) => ['SADD', 'set', `member:${i}`]);
  await server.repeat(200, (i) => ['GET', `key:${i * 200}`]);
  await server.run('HSETEX hash EX 1000 FIELDS 2 a 1 b 2');
  await server.run('HSET small a 1 b 2');
  await server.run('RESTORE', 'copy', '0', await server.run('DUMP small'));
  await look('many keys');
  await server.repeat(2000, (i) => ['PEXPIRE', `volatile:${i}`, '50']);
  await server.run('HPEXPIRE hash 50 FIELDS 2 a b');
  await server.reports(/expired_subkeys:2\r.*expired_keys:2000\r/s);
  await look('keys and fields have expired');
  await trial.look(
    'a value waits to be freed',
    [server],
    [
      ['SUNIONSTORE', 'u', 'set'],
      ['UNLINK', 'u'],
    ],
  );
  await server.run('CONFIG SET maxmemory 1');
  await server.repeat(10, () => ['SET', 'refused', 'value']);
  await look('memory is full');
  await server.run('CONFIG SET maxmemory 4mb maxmemory-policy allkeys-random');
  await server.reports(/current_eviction_exceeded_time:0\r/);
  await server.run('CONFIG SET maxmemory 0');
  await look('keys have been evicted');
  await server.run('FLUSHALL ASYNC');
  await server.reports(/lazyfree_pending_objects:0/);
  await look('no keys');
  await server.repeat(600, (i) => ['EVAL', `return ${i} --${' '.repeat(1000)}`, '0']);
  const fill = 'function() for i = 1, 20000 do t[i] = "v" .. i end end';
  const library = `#!lua name=l\nlocal t = {} redis.register_function("f", ${fill})`;
  // Loading has a time limit, which a busy machine can exceed.
  await until(async () => (await server.client.run('FUNCTION', 'LOAD', library)) === 'l');
  await server.run('FCALL f 0');
  await look('scripts and functions');
  await server.run('SCRIPT FLUSH SYNC');
  await server.run('FUNCTION FLUSH SYNC');
  await look('no scripts or functions');
}

export async function persistence(trial: Trial): Promise<void> {
  const server = await trial.start('server', ['stop-writes-on-bgsave-error no']);
  const look = (state: string): Promise<void> => trial.look(state, [server]);
  const write = (i: number): Words => ['SETRANGE', `key:${i}`, '0', 'changed'];
  const overwrite = (): Promise<void> => server.repeat(2000, write);
  // The writes directly follow the command, so that the snapshot has pages to copy.
  const during = (words: Words): Promise<void> =>
    server.repeat(2000, (i) => (i === 0 ? words : write(i)));
  await server.run('DEBUG POPULATE 2000 key 1000');
  await overwrite();
  await look('unsaved changes');
  await server.run('CONFIG SET rdb-key-save-delay 100000');
  await server.run('BGSAVE');
  await overwrite();
  await server.reports(/keys_processed:[1-9].*rdb_current_bgsave_time_sec:[1-9]/s);
  await look('a save is running');
  await server.run('BGREWRITEAOF');
  await look('a rewrite is scheduled');
  await server.run('FLUSHALL ASYNC');
  await server.reports(/rdb_bgsave_in_progress:0.*aof_rewrite_in_progress:0.*aof_rewrites:1/s);
  await server.run('DEBUG POPULATE 2000 key 1000');
  await look('the save was cancelled');
  await server.run('CONFIG SET rdb-key-save-delay 0');
  await during(['BGSAVE']);
  await server.reports(/rdb_bgsave_in_progress:0/);
  await look('a save has ended');
  await server.run('CONFIG SET rdb-key-save-delay 100000 appendonly yes');
  await server.reports(/keys_processed:[1-9].*aof_current_rewrite_time_sec:[1-9]/s);
  await look('a rewrite is running');
  await server.run('CONFIG SET appendonly no');
  await server.reports(/aof_rewrite_in_progress:0/);
  await server.run('CONFIG SET rdb-key-save-delay 0');
  await during(['CONFIG', 'SET', 'appendonly', 'yes']);
  await server.reports(/aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0/);
  await look('a rewrite has ended');
  await trial.look('a write is not yet logged', [server], [['SET', 'large', megabyte.repeat(2)]]);
  await server.run('DEBUG SET-ACTIVE-EXPIRE 0');
  await server.run('SET expired value PX 1');
  await server.pass(10);
  await server.run('DEBUG RELOAD');
  await look('the data was loaded again');
  const file = join(server.program.directory, 'dump.rdb');
  rmSync(file);
  mkdirSync(file);
  await server.client.run('BGSAVE');
  await server.reports(/rdb_last_bgsave_status:err/);
  await look('a save has failed');
  rmdirSync(file);
}

export async function maintenance(trial: Trial): Promise<void> {
  const slowLoading = ['key-load-delay 5000', 'loading-process-events-interval-bytes 1024'];
  const [server, replica] = await Promise.all([
    trial.start('server', ['io-threads 2', 'rdbcompression no']),
    trial.start('replica', slowLoading),
  ]);
  const look = (state: string): Promise<void> => trial.look(state, [server]);
  await server.run('DEBUG POPULATE 30000 key 400');
  await trial.look('no gaps', [server, replica]);
  const everyOther = Array.from({ length: 15_000 }, (_, i) => `key:${2 * i}`);
  await server.run('DEL', ...everyOther);
  await server.run(
    'CONFIG SET active-defrag-ignore-bytes 1mb active-defrag-cycle-min 25 activedefrag yes',
  );
  await server.reports(/active_defrag_running:0.*active_defrag_hits:[1-9]/s);
  await server.run('CONFIG SET activedefrag no');
  await look('defragmentation has ended');
  await replica.run(`REPLICAOF 127.0.0.1 ${server.port}`);
  await replica.reports(/\nloading:1.*loading_loaded_bytes:[1-9]/s);
  await trial.look('the data is being loaded', [replica]);
  const loaded = /loading_loaded_bytes:\d+/.exec(await replica.run('INFO'));
  await replica.reports(new RegExp(`^(?!.*${loaded}\r)`, 's'));
  await trial.look('more data is loaded', [replica]);
}
