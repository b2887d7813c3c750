/**
 * Opens the sockets of ioredis. Unlike its own, these send each node's name in the TLS handshake,
 * keep no process alive, and are known to `starling/intercept`.
 */
import { isIP, type Socket } from 'node:net';
import { AbstractConnector, type RedisOptions } from 'ioredis';
import { ownClient } from '../../../host/in-process/client-options.ts';

type Options = RedisOptions & { host: string; port: number; disconnectTimeout: number };

export class Connector extends AbstractConnector {
  readonly #options: Options;

  constructor(options: unknown) {
    super((options as Options).disconnectTimeout);
    this.#options = options as Options;
  }

  async connect(): Promise<Socket> {
    const { family, host, port, tls } = this.#options;
    const to = { host, port, ...(family ? { family } : {}), [ownClient]: true };
    const socket =
      tls === undefined
        ? process.getBuiltinModule('node:net').connect(to)
        : process
            .getBuiltinModule('node:tls')
            .connect({ ...nameOf(host), ...(tls as object), ...to });
    this.stream = socket.unref().once('error', (error) => {
      this.firstError = error;
    });
    return socket;
  }
}

export function nameOf(host: string): { servername?: string } {
  return isIP(host) === 0 ? { servername: host } : {};
}
