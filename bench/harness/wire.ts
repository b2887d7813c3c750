/** A TCP proxy between two local servers that can simulate a network outage. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

const host = '127.0.0.1';

export class Wire {
  port = 0;
  readonly #to: number;
  readonly #ends = new Set<Socket>();
  #server: Server | undefined;

  constructor(to: number) {
    this.#to = to;
  }

  /** Starts or resumes forwarding, on the same port as before. */
  async heal(): Promise<void> {
    const server = createServer({ noDelay: true }, (from) => {
      const to = connect({ host, port: this.#to, noDelay: true });
      for (const [end, other] of [
        [from, to],
        [to, from],
      ]) {
        this.#ends.add(end);
        end.on('error', () => {});
        end.on('close', () => {
          this.#ends.delete(end);
          other.destroy();
        });
        end.pipe(other);
      }
    });
    server.listen(this.port, host);
    await once(server, 'listening');
    const address = server.address();
    if (typeof address === 'object' && address !== null) this.port = address.port;
    this.#server = server;
  }

  /** Closes all connections and refuses new ones. */
  cut(): void {
    this.#server?.close();
    for (const end of this.#ends) end.destroy();
  }
}
