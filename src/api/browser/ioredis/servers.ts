/**
 * The servers of ioredis in a page: one for each address, started on first use, and those that the
 * application has opened itself.
 *
 * (1) A server starts asynchronously. Until it has, and has stored the `data` of earlier clients,
 *     new sockets are connecting, and ioredis queues their commands.
 * (2) An ended server runs no callbacks, so its sockets are closed from here.
 */

import type { Timer } from '../../../common/platform/clock.ts';
import { failure } from '../../../common/platform/failure.ts';
import type { InProcessConnection } from '../../../host/in-process/connection.ts';
import type { InProcessNetwork } from '../../../host/in-process/network.ts';
import { InProcessSocket, type SocketNetwork } from '../../../host/in-process/socket.ts';
import { type Address, keyOf } from '../../testkit/drop-in/address.ts';
import type { MockOptions } from '../../testkit/drop-in/mock-options.ts';
import { CallOrder } from '../../testkit/live/call-order.ts';
import type { IoredisOptions } from '../database.ts';
import type { BrowserDatabase, BrowserOptions } from '../index.ts';
import type { LocalServer } from '../local-server.ts';
import { mockCommands } from './mock-commands.ts';

export type Open = (options: BrowserOptions) => Promise<BrowserDatabase>;
export type PageOptions = Address & MockOptions & Partial<Pick<IoredisOptions, 'starling'>>;
type Modules = NonNullable<BrowserOptions['modules']>;

interface Opened {
  readonly db: BrowserDatabase;
  readonly local: LocalServer;
}

export class PageServers {
  readonly #open: Open;
  readonly #byAddress = new Map<string, PageServer>();
  readonly #ofApplication = new WeakMap<object, PageServer>();
  readonly #modules = new Map<string, Modules[number]>();

  constructor(open: Open) {
    this.#open = open;
  }

  /** A server at an address that has been shut down is replaced by an empty one. */
  at(options: PageOptions): PageServer {
    const { starling } = options;
    if (starling !== undefined) {
      const server =
        this.#ofApplication.get(starling) ?? new PageServer(Promise.resolve(starling()));
      this.#ofApplication.set(starling, server);
      return server;
    }
    const known = this.#byAddress.get(keyOf(options));
    const server = known?.isEnded === false ? known : new PageServer(this.#start());
    this.#byAddress.set(keyOf(options), server);
    return server;
  }

  loadModules(modules: Modules): void {
    if (this.#byAddress.size > 0) throw new Error('Call loadModules before creating a client');
    if (modules.some((module) => typeof module !== 'object')) {
      throw new TypeError('In a browser, loadModules takes only results of defineModule');
    }
    for (const module of modules) this.#modules.set(module.name, module);
  }

  async #start(): Promise<Opened> {
    const db = await this.#open({ modules: [...this.#modules.values()] });
    const opened = (db.ioredis as IoredisOptions).starling();
    // As on Node.js, the application's own credentials work until a test sets a password.
    opened.local.server.engine.acl.acceptsAnyLogin = true;
    return opened;
  }
}

class PageServer {
  readonly order = new CallOrder();
  isEnded = false;
  /** See (1). */
  #ready: Promise<Opened>;
  #local: LocalServer | undefined;
  readonly #sockets = new Set<InProcessSocket>();

  constructor(opened: Promise<Opened>) {
    this.#ready = opened.then((result) => {
      const { local } = result;
      const { onEnd } = local;
      this.#local = local;
      this.isEnded = local.isEnded;
      local.onEnd = (why) => {
        onEnd(why);
        this.isEnded = true;
        for (const socket of this.#sockets) socket.destroy();
      };
      return result;
    });
  }

  /** Invalid data throws at once. */
  prepare(options: MockOptions): void {
    const commands = mockCommands(options);
    if (commands.length === 0) return;
    this.#ready = this.#ready.then(async (opened) => {
      const connection = opened.db.connection();
      await connection.call('SELECT', options.db ?? 0);
      await connection.transaction(commands).finally(connection.close);
      return opened;
    });
  }

  socket(start: Promise<unknown> | undefined): InProcessSocket {
    const ready = this.#ready.catch((error: Error) => socket.destroy(error));
    const options = { after, start: Promise.all([start, ready]) };
    const socket: InProcessSocket = new InProcessSocket(this.#network, address, options);
    this.#sockets.add(socket);
    // As on Node.js, TLS is ignored. A client that asks for it waits for this event.
    socket.once('connect', () => socket.emit('secureConnect'));
    return socket.once('close', () => this.#sockets.delete(socket));
  }

  /** See (2). */
  readonly #network: SocketNetwork = {
    soon: (run) => void Promise.resolve().then(run),
    inOrder: (action, connection, data) => this.#inner?.inOrder(action, connection, data),
    connect: (to, handler, done) => {
      const refuse = (): void => done(failure('ECONNREFUSED'));
      // A `Failure` of the server's bundle is no instance of this bundle's class.
      const connecting = this.#inner?.connect(to, handler, (result) =>
        'code' in result ? refuse() : done(result as InProcessConnection),
      );
      if (connecting === undefined) this.#network.soon(refuse);
      return connecting ?? { cancel() {} };
    },
  };

  get #inner(): InProcessNetwork | undefined {
    return this.isEnded ? undefined : (this.#local?.platform.network as InProcessNetwork);
  }
}

/** Every server of a page has a network of its own, and listens here. */
const address = { host: '127.0.0.1', port: 6379 };

function after(delayMs: number, run: () => void): Timer {
  const timer = setTimeout(run, delayMs);
  return { cancel: () => clearTimeout(timer) };
}
