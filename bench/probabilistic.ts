/**
 * Compares the speed of the probabilistic types' commands with that of INCR on the same server.
 *
 *   node dist/bench/probabilistic.js
 *
 * The rate is in requests per second of the server's CPU time. One connection sends the requests
 * without waiting for replies, so that network overhead masks the cost of the commands as little as
 * possible. The best round is reported for each command.
 */
import type { Command } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { cpuSeconds } from './harness/process-stats.ts';
import { Server } from './harness/server.ts';

const rounds = 3;
const count = 1_000_000;
const item = 'item:__rand_int__';

const setup: readonly Command[] = [
  ['FLUSHALL', 'SYNC'],
  ['BF.RESERVE', 'bloom', '0.01', '1000000'],
  ['CF.RESERVE', 'cuckoo', '2000000'],
  ['CMS.INITBYPROB', 'cms', '0.001', '0.01'],
  ['TOPK.RESERVE', 'topk', '50', '2000', '5', '0.9'],
  ['TDIGEST.CREATE', 'tdigest'],
];

/**
 * The first row is the baseline. `share` is the fraction of `count` requests to send, which
 * shortens the run of a slow command.
 */
const rows: readonly (readonly [name: string, command: Command, share: number])[] = [
  ['INCR, a million keys', ['INCR', 'counter:__rand_int__'], 1],
  ['INCR, one key', ['INCR', 'counter'], 1],
  ['BF.ADD', ['BF.ADD', 'bloom', item], 1],
  ['BF.EXISTS, present', ['BF.EXISTS', 'bloom', item], 1],
  ['BF.EXISTS, absent', ['BF.EXISTS', 'bloom', 'none:__rand_int__'], 1],
  ['CF.ADDNX', ['CF.ADDNX', 'cuckoo', item], 0.3],
  ['CMS.INCRBY', ['CMS.INCRBY', 'cms', item, '1'], 0.3],
  ['TOPK.ADD', ['TOPK.ADD', 'topk', item], 0.1],
  ['TDIGEST.ADD', ['TDIGEST.ADD', 'tdigest', '__rand_int__'], 0.05],
];

const server = await Server.start('starling', { args: ['--io-threads', '1'] });
const connection = await Connection.open(server.port);
const rates = rows.map(() => 0);
for (let round = 0; round < rounds; round++) {
  for (const command of setup) await connection.run(command);
  for (const [i, [, command, share]] of rows.entries()) {
    const before = cpuSeconds(server.pid);
    await connection.load({ command, count: count * share });
    rates[i] = Math.max(rates[i], (count * share) / (cpuSeconds(server.pid) - before));
  }
}
connection.close();
await server.stop();
for (const [i, [name]] of rows.entries()) {
  const rate = `${Math.round(rates[i] / 1000)}k/s`.padStart(9);
  console.log(`${name.padEnd(22)}${rate}  ${(rates[i] / rates[0]).toFixed(2)} of INCR`);
}
