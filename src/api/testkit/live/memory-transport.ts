/**
 * Connects one server to its clients in memory (`src/host/in-process/`).
 *
 * (1) Nothing leaves the process. The server's outgoing connections are refused, and its platform
 *     has no HTTP server, HTTP client or shell.
 * (2) While a client waits for a reply, its socket's timeout is a timer of the test, like the
 *     deadline of a blocked command. An idle socket's timeout runs on real time, so that advancing
 *     fake timers to expire a key does not close it.
 */

import type { Timer } from '../../../common/platform/clock.ts';
import { failure } from '../../../common/platform/failure.ts';
import type { Network } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { keepContext } from '../../../host/in-process/contexts.ts';
import { JobRequests } from '../../../host/in-process/job-requests.ts';
import { InProcessNetwork } from '../../../host/in-process/network.ts';
import { slicedQueue } from '../../../host/in-process/sliced-queue.ts';
import { InProcessSocket } from '../../../host/in-process/socket.ts';
import { backgroundTimer } from '../../../platforms/node/timers.ts';
import { CallOrder } from './call-order.ts';
import { ScopeClock, type TimerScope } from './scope-clock.ts';

export class MemoryTransport {
  /** The test's global object, whether or not the server follows its clock. */
  testScope: object = globalThis;
  readonly order = new CallOrder();
  readonly #jobRequests = new JobRequests();
  /** A handshake has to end in the iteration in which it began, or calls lose their order. */
  readonly queue = slicedQueue(
    () => this.testScope,
    (): boolean => this.#jobRequests.take() && !this.order.isHolding,
  );
  readonly network = new InProcessNetwork(this.queue.soon);
  readonly clock: ScopeClock;
  /** The host name that the server reports in place of the loopback address. */
  readonly host: string | undefined;

  constructor(scope: TimerScope, host?: string) {
    this.host = host;
    this.clock = new ScopeClock(scope);
  }

  platformOf({ http: _http, web: _web, ...real }: Platform): Platform {
    const { soon } = this.queue;
    const own = this.network;
    const network: Network = {
      listen: (at, accepted, done) => own.listen(at, accepted, done),
      connect: (_to, _handler, done) => {
        let why = failure('ECONNREFUSED');
        soon(() => done(why));
        return { cancel: () => (why = failure('ECANCELED')) };
      },
      resolve: (name, done) => own.resolve(name, done),
      secure: () => undefined,
      batchWrites: (work) => work(),
    };
    return { ...real, clock: { ...real.clock, soon }, network };
  }

  /** Returns a socket that connects after `start`. It also satisfies a client that expects TLS. */
  socketTo(port: number, start?: Promise<unknown>): InProcessSocket {
    // See (2). A blocked command may have been written before the last reply arrived.
    const after = (delayMs: number, run: () => void, hasWritten: boolean): Timer =>
      hasWritten || this.clock.isBlocked(socket.localPort)
        ? this.clock.scopeTimer(delayMs, run)
        : backgroundTimer(delayMs, run);
    const to = { host: '127.0.0.1', port };
    const socket: InProcessSocket = keepContext(
      new InProcessSocket(this.network, to, { after, start, jobRequests: this.#jobRequests }),
    );
    return socket.once('connect', () => socket.emit('secureConnect'));
  }
}
