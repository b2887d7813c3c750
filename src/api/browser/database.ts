/** The database that `open` returns: a `LocalServer`, and the embedded API's client for it. */

import {
  checkOptions,
  directivesByName,
  moduleObjects,
  type OptionTable,
} from '../../host/options/check.ts';
import type { Stream } from '../embedded/calls.ts';
import { Connections } from '../embedded/connections.ts';
import type { BrowserDatabase, BrowserOptions, Bytes } from './index.ts';
import { LocalServer } from './local-server.ts';
import { withPlainBytes } from './plain-bytes.ts';
import { openStream } from './stream.ts';

/** `starling` leads `starling/ioredis` to the server. It is a function, so that copies share it. */
export type IoredisOptions = BrowserDatabase['ioredis'] & {
  readonly starling: () => { readonly db: BrowserDatabase; readonly local: LocalServer };
};

const aFunction = { takes: 'a function', accepts: (value: unknown) => typeof value === 'function' };

const optionTable: OptionTable<BrowserOptions> = {
  name: 'open',
  example: 'open({ rdb: file })',
  rows: {
    rdb: {
      takes: 'a Uint8Array, an ArrayBuffer or a Blob',
      accepts: (value) => [Uint8Array, ArrayBuffer, Blob].some((type) => value instanceof type),
    },
    onProgress: aFunction,
    directives: directivesByName,
    modules: moduleObjects,
    log: aFunction,
  },
};

export async function openDatabase(options: BrowserOptions): Promise<BrowserDatabase> {
  checkOptions(optionTable, options);
  const local = await LocalServer.start(options);
  const connect = (): Promise<Stream> => openStream(local.platform.network, local.address);
  const connections = new Connections(connect, local.password);
  const { calls } = connections;
  local.onEnd = (why) => connections.close(why);
  const { address, password } = local;
  const ioredis: IoredisOptions = {
    ...address,
    ...(password !== '' && { password }),
    starling: () => ({ db, local }),
  };
  // The caller states the type of a reply.
  const db: BrowserDatabase = withPlainBytes<BrowserDatabase>({
    ioredis,
    call: (...words) => calls.call(words, false) as Promise<never>,
    callBuffer: (...words) => calls.call(words, true) as Promise<never>,
    transaction: (commands) => calls.transaction(commands, false) as Promise<never>,
    transactionBuffer: (commands) => calls.transaction(commands, true) as Promise<never>,
    connection: () => withPlainBytes(connections.open()),
    async dump() {
      await connections.settled();
      return local.dump() as Promise<Bytes>;
    },
    async close() {
      await connections.drain();
      local.end(new Error('The database is closed'));
    },
  });
  return db;
}
