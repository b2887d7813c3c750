/** Presents a connection of the platform as the socket that the embedded API's client expects. */

import { Failure } from '../../common/platform/failure.ts';
import type { ConnectionHandler, ConnectTo, Network } from '../../common/platform/network.ts';
import type { InProcessConnection } from '../../host/in-process/connection.ts';
import type { Stream } from '../embedded/calls.ts';

export function openStream(network: Network, to: ConnectTo): Promise<Stream> {
  const listeners = new Map<string, (bytes?: Uint8Array) => void>();
  let isClosed = false;
  const handler: ConnectionHandler = {
    received: (bytes, end) => listeners.get('data')?.(Buffer.from(bytes.subarray(0, end))),
    drained() {},
    closed() {
      isClosed = true;
      listeners.get('close')?.();
    },
  };
  return new Promise((resolve, reject) => {
    network.connect(to, handler, (connection) => {
      if (connection instanceof Failure) return reject(new Error(connection.message));
      const stream = {
        get destroyed() {
          return isClosed;
        },
        on: (name: string, listener: () => void) => listeners.set(name, listener),
        write: (bytes: Uint8Array) => connection.write(bytes, 0, bytes.length),
        end: () => (connection as InProcessConnection).halfClose(),
        unref() {},
        destroy: () => connection.destroy(),
      };
      // The client adds one listener for each event, and needs no more of `EventEmitter`.
      resolve(stream as unknown as Stream);
    });
  });
}
