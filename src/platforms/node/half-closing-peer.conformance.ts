/** The peer for the half-close conformance tests, built on Node's documented sockets. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { ConnectPeer } from '../../common/platform/network-half-close.conformance.ts';
import { certificate } from './tls.testing.ts';

/** With `tls`, TCP connections use TLS. */
export function halfClosingPeer(transport: 'plain' | 'tls'): ConnectPeer {
  return async (_, to, handler) => {
    const isTls = transport === 'tls' && 'port' in to;
    const [cert, key] = ['client.crt', 'client.key'].map((name) => readFileSync(certificate(name)));
    const socket = isTls
      ? connectTls({ ...to, cert, key, rejectUnauthorized: false })
      : connect(to);
    await once(socket, isTls ? 'secureConnect' : 'connect');
    socket.on('data', (bytes: Buffer) => handler.received(bytes, bytes.length));
    socket.on('error', () => {});
    socket.on('close', () => handler.closed(''));
    return {
      write: (bytes, start, end) => socket.write(bytes.slice(start, end)),
      pause: () => socket.pause(),
      resume: () => socket.resume(),
      halfClose: () => socket.end(),
      destroy: () => socket.destroy(),
    };
  };
}
