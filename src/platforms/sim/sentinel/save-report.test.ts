/** A primary under Sentinel tells its replicas of each save. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { versionPrefix } from '../../../topologies/replication/restart/files-version.ts';
import { serverPort } from '../simulation.ts';
import { Group } from './group.ts';

function settledGroup(): Group {
  const group = new Group(1, {
    downAfterMs: 30_000,
    failoverTimeoutMs: 180_000,
    serverLines: () => ['repl-diskless-sync-delay 2'],
  });
  group.settle();
  return group;
}

test('a save can end in the turn in which a waiting replica gets output', () => {
  const group = settledGroup();
  const { server } = group.primary;
  assert.ok(server !== undefined);
  const { ownFiles, replicas } = server.replication;
  group.world.turnUs = 20_000;
  const [, replica] = group.servers;
  replica.machine.stop();
  replica.boot();
  // A replica that waits for its full sync gets a newline every second.
  const hasOutput = (): boolean =>
    [...replicas.all()].some(({ connection }) => connection.session.reply.length > 0);
  group.until(hasOutput);
  server.event(() => ownFiles.saved());
  group.advance(30);
  assert.equal(hasOutput(), false);
});

test('the replicas learn of a save before the client that asked for it', () => {
  const group = settledGroup();
  const { machine, server } = group.primary;
  assert.ok(server !== undefined);
  const sent: string[] = [];
  const record = (link: Connection): void => {
    const write = link.write.bind(link);
    link.write = (bytes, start, end) => {
      const text = latin1(bytes, start, end);
      if (text.startsWith(versionPrefix)) sent.push('version');
      if (text === '+OK\r\n') sent.push('reply');
      return write(bytes, start, end);
    };
  };
  const linkOf = (session: Parameters<typeof server.clients.connectionOf>[0]): Connection =>
    server.clients.connectionOf(session)?.link ?? assert.fail('the session has a connection');
  group.order(machine, serverPort, ['SET', 'k', 'v']);
  group.advance(3000);
  for (const { connection } of server.replication.replicas.all()) {
    record(linkOf(connection.session));
  }
  const sessions = new Set(server.engine.sessions.values());
  group.order(machine, serverPort, ['SAVE']);
  group.until(() => server.engine.sessions.size > sessions.size);
  const client = [...server.engine.sessions.values()].find((session) => !sessions.has(session));
  record(linkOf(client ?? assert.fail('the client has connected')));
  group.until(() => sent.includes('reply'));
  assert.deepEqual(sent, ['version', 'version', 'reply']);
});
