/** A single cluster node across restarts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimServer } from '../testing.ts';

test('a restarted node immediately announces its address and role', () => {
  const server = new SimServer(1);
  const startAt = (port: string, name: string, refuses: string): string => {
    const announced = ['--cluster-announce-port', port, '--cluster-announce-hostname', name];
    const flags = ['--cluster-replica-no-failover', refuses];
    server.start(['--cluster-enabled', 'yes', ...announced, ...flags]);
    assert.ok(server.isReady());
    return String(server.ask('CLUSTER', 'NODES'));
  };
  assert.match(
    startAt('7001', 'one.example', 'no'),
    /^\w+ :7001@16379,one\.example myself,master /,
  );
  server.advance(1000);
  server.machine.stop();
  assert.match(
    startAt('7002', 'two.example', 'yes'),
    / :7002@16379,two\.example myself,master,nofailover /,
  );
  server.ask('CONFIG', 'SET', 'cluster-announce-port', '7003');
  assert.match(String(server.ask('CLUSTER', 'NODES')), /:7003@/);
});
