/** The warm-up leaves no trace, and gives way to clients and to a memory limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { WarmUp } from '../../../server/warm-up/warm-up.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { SimServer } from '../testing.ts';

const MB = 2 ** 20;

/** `opened` is called with the port of each rehearsal, before its clients connect. */
function started(args: readonly string[] = [], opened = (_port: number): void => {}) {
  const sim = new SimServer(1);
  sim.start(['--appendonly', 'yes', '--loglevel', 'verbose', ...args]);
  assert(sim.isReady() && sim.server !== undefined);
  const { host, network } = sim.server.platform;
  host.memoryLimitBytes = () => 1000 * MB;
  const ports: number[] = [];
  const listen = network.listen.bind(network);
  network.listen = (at, accepted, done) =>
    listen(at, accepted, (listening) => {
      assert(!(listening instanceof Failure));
      ports.push(listening.port);
      opened(listening.port);
      done(listening);
    });
  new WarmUp(sim.server).start();
  const outcome = () => sim.machine.lines.join('\n').match(/(?<=The warm-up ).*/)?.[0];
  return { host, network, outcome, ports, sim };
}

test('an idle server warms up without changing its data, files or statistics', () => {
  const [warm, cold] = ['yes', 'no'].map((value) => {
    const { outcome, sim } = started(['--warm-up', value]);
    sim.ask('SET', 'key', 'value');
    sim.advance(60_000);
    const info = String(sim.ask('INFO', 'everything')).split('\r\n');
    return {
      outcome: outcome(),
      info: info.filter((line) => !/^(server_time_usec|used_cpu|eventloop_cycles)/.test(line)),
      aof: sim.content('/appendonlydir/appendonly.aof.1.incr.aof'),
      slowLog: sim.ask('SLOWLOG', 'GET'),
    };
  });
  assert.equal(cold.outcome, undefined);
  assert.deepEqual(warm, { ...cold, outcome: 'is complete' });
});

test('the warm-up stops for clients, and continues when they rest', () => {
  const { outcome, ports, sim } = started();
  sim.world.runUntil(() => ports.length > 0, 10_000_000);
  for (let i = 0; i < 300; i++) {
    assert.equal(sim.ask('SET', 'key', 'v'.repeat(20_000)), 'OK');
    sim.advance(200);
  }
  assert.deepEqual([ports.length, outcome()], [1, undefined]);
  sim.advance(60_000);
  assert.equal(outcome(), 'is complete');
});

test('a server that clients have already made warm does not warm up when they rest', () => {
  const { ports, sim } = started();
  assert(sim.server !== undefined);
  sim.server.engine.stats.writes += 50_000;
  sim.advance(10_000);
  assert.deepEqual(ports, []);
});

test('a server does not warm up if its data may need the memory', () => {
  const { ports, sim } = started(['--maxmemory', '800mb']);
  sim.advance(10_000);
  assert.deepEqual(ports, []);
});

test('a server does not warm up if it has few file descriptors left', () => {
  const { host, ports, sim } = started();
  host.openFilesMax = () => 100;
  sim.advance(10_000);
  assert.deepEqual(ports, []);
});

test('another program gets no reply from the temporary server', () => {
  const stranger = new PipelinedClient();
  const ping = latin1Bytes('PING\r\n');
  const { network, sim } = started([], (port) =>
    network.connect({ host: '127.0.0.1', port }, stranger, (link) => {
      if (!(link instanceof Failure)) link.write(ping, 0, ping.length);
    }),
  );
  assert(sim.world.runUntil(() => stranger.isLost, 10_000_000));
  assert.deepEqual(stranger.replies, []);
  assert.equal(sim.ask('PING'), 'PONG');
});
