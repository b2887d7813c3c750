/**
 * Serves the web console on request. A browser needs a TCP port, which every user of the machine
 * can reach, so the port is open only while it is needed and admits only the holder of a token.
 *
 *   starling-cli --console ── connects to the private socket ──▶ a port opens on 127.0.0.1
 *                          ── the token of an earlier server, if any, which is accepted too ──▶
 *                          ◀── one line: the URL with the token
 *                          ── disconnects ──▶ the port closes, and the logins end
 */
import { randomBytes } from 'node:crypto';
import { createServer, type Socket } from 'node:net';
import { Failure } from '../../../common/platform/failure.ts';
import { consoleHost } from '../../../server/http.ts';
import type { Server } from '../../../server/server.ts';
import { Console } from '../../../server/services/console/console.ts';
import { serverSubject } from '../../../server/services/console/server-subject.ts';
import { SocketFile } from './socket-file.ts';

const host = '127.0.0.1';
const requestersMax = 16;

/**
 * Listens for requests, and returns a function that ends this. The database also works without
 * them, so a failure is only logged.
 */
export function offerConsole(server: Server, address: string): () => void {
  let site: Console | undefined;
  const requesters = new Set<Socket>();
  const listener = createServer((requester) => {
    site ??= new Console(
      consoleHost(server),
      serverSubject(server, () => []),
      true,
    );
    requesters.add(requester);
    requester.on('error', () => {}).unref();
    requester.once('close', () => {
      requesters.delete(requester);
      if (requesters.size === 0) server.event(() => site?.close());
    });
    serve(server, site, requester);
  });
  listener.maxConnections = requestersMax;
  listener.on('error', ({ message }) => {
    server.log.write('warning', `The console is not available: ${message}`);
  });
  const file = new SocketFile(address);
  // With `exclusive`, the socket is bound before `listen` returns.
  listener.listen({ path: file.boundPath, exclusive: true }).unref();
  file.publish();
  return () => {
    listener.close();
    for (const requester of requesters) requester.destroy();
  };
}

function serve(server: Server, site: Console, requester: Socket): void {
  const revocations: (() => void)[] = [];
  const invite = (token: string): void => {
    const password = server.config.text('requirepass');
    revocations.push(site.consoleLogins.invite(token, { user: 'default', password }));
  };
  requester.once('data', (line) => {
    const [earlier] = /^[\w-]{24}(?=\n)/.exec(String(line)) ?? [];
    if (earlier !== undefined) invite(earlier);
  });
  requester.once('close', () => {
    for (const revoke of revocations) revoke();
  });
  site.applyConfig();
  server.platform.http?.listen({ host, port: 0, isTls: false }, site, (listening) => {
    if (listening instanceof Failure) requester.end(`${listening.message}\n`);
    else if (requester.destroyed) listening.close();
    else {
      const token = randomBytes(18).toString('base64url');
      invite(token);
      requester.once('close', () => listening.close());
      requester.write(`http://${host}:${listening.port}/#token=${token}\n`);
    }
  });
}
