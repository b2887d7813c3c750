/** The connection through which tests poll a server. */
import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { ServerProcess } from '../server-process.ts';
import { scratchDirectory } from '../system/program.ts';
import { Peer } from './peer.ts';

test('a peer outlasts several disconnections, but not a server that is gone', async (t) => {
  const directory = scratchDirectory(t);
  let kills = 2;
  const server = createServer((socket) => {
    t.after(() => socket.destroy());
    socket.on('data', () => (kills-- > 0 ? socket.destroy() : socket.write('+PONG\r\n')));
  });
  server.listen(join(directory, 'socket')).unref();
  const peer = await Peer.of(new ServerProcess([process.execPath, '--version'], { directory }));
  kills = 6;
  assert.equal(await peer.text('PING'), 'PONG');
  kills = 100;
  await assert.rejects(peer.text('PING'), /closed the connection/);
  server.close();
  await assert.rejects(peer.text('PING'), /the server is gone/);
});
