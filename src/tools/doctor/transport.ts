/** The doctor's connections from the command line. Each request has a connection of its own. */

import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { bytesOf, errorOf, listOf } from '../../common/replies/reply.ts';
import { addressFrom } from '../client/address.ts';
import type { Login, Role } from '../client/login.ts';
import { Client } from '../inspection/client.ts';
import type { Peer, Transport } from './rules/node.ts';

const silenceMsMax = 5000;
const messagesMax = 1000;
const chainLengthMax = 10;

export function socketTransport(login: Login): Transport {
  const peers = new Map<string, Peer>();
  const roles = new Map<string, Role>();
  async function using<Result>(
    address: string,
    use: (client: Client) => Promise<Result>,
  ): Promise<Result> {
    const client = await Client.open(
      address,
      { ...login, role: roles.get(address) ?? 'server' },
      silenceMsMax,
    );
    const { socket } = client.connection;
    const ip = addressFrom(address).port === 0 ? '127.0.0.1' : socket.remoteAddress;
    if (ip !== undefined) peers.set(address, { ip, certificates: certificatesOf(socket) });
    return use(client).finally(() => client.connection.close());
  }
  return {
    ask: (address, commands) => using(address, (client) => client.ask(commands)),
    expect: (address, role) => roles.set(address, role),
    pause: (ms) => new Promise((done) => setTimeout(done, ms)),
    peer: (address) => peers.get(address),
    listen: (address, channel, ms) =>
      using(address, (client) => messagesOn(client, channel, ms)).catch(() => []),
  };
}

async function messagesOn(client: Client, channel: string, ms: number): Promise<string[]> {
  const [reply] = await client.ask([['SUBSCRIBE', channel]]);
  if (errorOf(reply) !== undefined) return [];
  const timer = setTimeout(() => client.connection.close(), ms);
  const messages: string[] = [];
  while (messages.length < messagesMax) {
    const message = await client.next().catch(() => undefined);
    if (message === undefined) break;
    messages.push(bytesOf(listOf(message)[2]));
  }
  clearTimeout(timer);
  return messages;
}

function certificatesOf(socket: Socket | TLSSocket): Peer['certificates'] {
  const found: Peer['certificates'][number][] = [];
  let certificate = 'getPeerCertificate' in socket ? socket.getPeerCertificate(true) : undefined;
  while (certificate?.valid_to !== undefined && found.length < chainLengthMax) {
    const endMs = Date.parse(certificate.valid_to);
    found.push({
      lifetimeMs: endMs - Date.parse(certificate.valid_from),
      leftMs: endMs - Date.now(),
    });
    if (certificate.issuerCertificate === certificate) break;
    certificate = certificate.issuerCertificate;
  }
  return found;
}
