/**
 * The control port of `starling-lab`, which accepts LAB commands that inject faults into the nodes.
 * It speaks RESP, so a test suite can use its own Redis client.
 *
 * (1) The port is separate from the nodes, so it replies even while they are killed, paused or
 *     partitioned.
 * (2) The port listens on loopback and accepts only RESP arrays. An HTTP request that a web page
 *     sends to it is a protocol error and closes the connection.
 * (3) Each connection runs one command at a time. Its socket is not read while the command runs.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { Broken, Reply } from '../../../common/resp/reply.ts';
import { ReplyParser } from '../../../common/resp/reply-parser.ts';
import { starlingVersion } from '../../../database/engine/version.ts';
import { alsoOnIpv6 } from '../live/ipv6-loopback.ts';
import { type LabReply, runLabCommand } from './lab-commands.ts';
import type { Lab } from './lab-topology.ts';

const host = '127.0.0.1';
const requestBytesMax = 64 * 1024;
const connectionsMax = 1000;
const ok = '+OK\r\n';

export interface ControlPort {
  readonly host: string;
  readonly port: number;
  close(): void;
}

/** If `port` is 0, a free port is chosen. */
export async function openControlPort(lab: Lab, port: number): Promise<ControlPort> {
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    // A client may disconnect in the middle of a request, so socket errors are ignored.
    socket.on('error', () => {});
    serve(lab, socket).then(
      () => socket.destroySoon(),
      () => socket.destroy(),
    );
  });
  server.maxConnections = connectionsMax;
  try {
    await once(server.listen(port, host), 'listening');
  } catch (error) {
    throw new Error(`cannot open the control port: ${(error as Error).message}`);
  }
  await alsoOnIpv6(server);
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { host, port: (server.address() as AddressInfo).port, close };
}

async function serve(lab: Lab, socket: Socket): Promise<void> {
  const parser = new ReplyParser();
  const send = (text: string): Promise<unknown> =>
    new Promise((resolve) => socket.write(text, resolve));
  let requestBytes = 0;
  for await (const bytes of socket as AsyncIterable<Buffer>) {
    for (let at = 0; at < bytes.length; at = parser.position) {
      const request = parser.next(bytes, at, bytes.length);
      requestBytes += parser.position - at;
      if (request === undefined && requestBytes <= requestBytesMax) break;
      const words = requestBytes <= requestBytesMax ? wordsOf(request) : undefined;
      if (words === undefined) {
        await send(errorText('Protocol error: expected an array of strings of at most 64 KiB'));
        return;
      }
      requestBytes = 0;
      await send(await replyTo(lab, words).catch((error: Error) => errorText(error.message)));
      if (words[0].toUpperCase() === 'QUIT') return;
    }
  }
}

function wordsOf(request: Reply | Broken | undefined): string[] | undefined {
  if (request?.is !== 'array' || request.items.length === 0) return undefined;
  const words = request.items.flatMap((item) =>
    item.is === 'bulk' ? [Buffer.from(item.bytes).toString()] : [],
  );
  return words.length === request.items.length ? words : undefined;
}

/** Handles LAB and the commands that client libraries send when they connect. */
async function replyTo(lab: Lab, [name, ...args]: readonly string[]): Promise<string> {
  switch (name.toUpperCase()) {
    case 'LAB':
      return encoded(await runLabCommand(lab, args));
    case 'PING':
      return args.length === 0 ? '+PONG\r\n' : encoded(args[0]);
    case 'HELLO':
      return hello(args[0] ?? '2');
    case 'INFO':
      return encoded('# Persistence\r\nloading:0\r\n');
    case 'COMMAND':
      return encoded([]);
    case 'AUTH':
    case 'CLIENT':
    case 'SELECT':
    case 'QUIT':
      return ok;
    default:
      throw new Error(`unknown command '${name}'. This is the lab's control port; try LAB HELP.`);
  }
}

/** The reply to HELLO is the only one here that differs between RESP2 and RESP3. */
function hello(protocol: string): string {
  if (protocol !== '2' && protocol !== '3') return '-NOPROTO unsupported protocol version\r\n';
  const fields = Object.entries({
    server: 'starling-lab',
    version: starlingVersion,
    proto: Number(protocol),
    id: 0,
    mode: 'standalone',
    role: 'master',
    modules: [],
  });
  const header = protocol === '3' ? `%${fields.length}` : `*${2 * fields.length}`;
  return `${header}\r\n${fields.map(([name, value]) => encoded(name) + encoded(value)).join('')}`;
}

function encoded(reply: LabReply): string {
  if (reply === undefined) return ok;
  if (typeof reply === 'number') return `:${reply}\r\n`;
  if (typeof reply === 'string') return `$${Buffer.byteLength(reply)}\r\n${reply}\r\n`;
  return `*${reply.length}\r\n${reply.map(encoded).join('')}`;
}

function errorText(message: string): string {
  return `-ERR ${message.replace(/[\r\n]+/g, ' | ')}\r\n`;
}
