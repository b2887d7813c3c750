/** Lets clients reach a server on the same thread without a socket. */
import type { Socket } from 'node:net';
import { delayMsMax } from '../../common/platform/clock.ts';
import { InProcessSocket } from '../../host/in-process/socket.ts';
import { clearTimeout, setTimeout } from '../../platforms/node/timers.ts';

/** ioredis's default `disconnectTimeout`. */
const disconnectMs = 2000;

/** Keeps the process alive while it is open and referenced, as a real socket does. */
export class InlineSocket extends InProcessSocket {
  readonly #hold = setTimeout(() => {}, delayMsMax);

  override ref(): this {
    this.#hold.ref();
    return this;
  }

  override unref(): this {
    this.#hold.unref();
    return this;
  }

  override destroy(error?: Error): this {
    clearTimeout(this.#hold);
    return super.destroy(error);
  }
}

/**
 * Returns a class for the `Connector` option of ioredis. `open` returns a real socket while another
 * process is the owner.
 */
export function connectorOf(open: () => InlineSocket | Socket): unknown {
  return class Connector {
    firstError: Error | undefined;
    #stream: InlineSocket | Socket | undefined;

    check(): boolean {
      return true;
    }

    async connect(): Promise<unknown> {
      this.#stream = open();
      return this.#stream.once('error', (error: Error) => {
        this.firstError = error;
      });
    }

    disconnect(): void {
      const stream = this.#stream;
      if (stream === undefined || stream.destroyed) return;
      const timer = setTimeout(() => stream.destroy(), disconnectMs);
      stream.once('close', () => clearTimeout(timer));
      stream.end();
    }
  };
}
