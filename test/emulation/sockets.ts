/**
 * The rules for TCP ports that macOS and Windows share. They are applied to Node's handles, because
 * the server uses those without `node:net`.
 *
 * (1) An address can be bound only once. Linux allows more sockets while none of them listens.
 * (2) Free ports are assigned in sequence, up to 65535. Here they are all above 55535, the worst
 *     case, and above those that Linux assigns.
 */
import { constants } from 'node:os';
import { threadId } from 'node:worker_threads';

export interface Tcp {
  bind(host: string, port: number, flags?: number): number;
  listen(backlog: number): number;
  connect(request: object, host: string, port: number): number;
  getsockname(into: object): number;
}

export function binding<Parts>(name: string): Parts {
  return Reflect.get(process, 'binding')(name);
}

export const tcp = binding<{ TCP: { prototype: Tcp } }>('tcp_wrap').TCP.prototype;

const portMin = 61_000;
const portCount = 65_536 - portMin;
let assigned = 997 * (process.pid + threadId);
const bound = new Map<string, Tcp>();

/** Returns this thread's open socket that is bound to the address. */
export function boundTo(host: string, port: number): Tcp | undefined {
  const handle = bound.get(`${host}:${port}`);
  return handle?.getsockname({}) === 0 ? handle : undefined;
}

export function emulatePorts(): void {
  const { bind } = tcp;
  tcp.bind = function (host, wanted, flags) {
    for (let tries = wanted ? 1 : portCount; tries > 0; tries--) {
      const port = wanted || portMin + (assigned++ % portCount);
      if (boundTo(host, port) !== undefined) continue;
      const error = bind.call(this, host, port, flags);
      if (error !== 0) return error;
      // libuv reports EADDRINUSE with the next call.
      if (this.getsockname({}) !== 0) continue;
      bound.set(`${host}:${port}`, this);
      return 0;
    }
    return -constants.errno.EADDRINUSE;
  };
}
