/**
 * Connects this process's clients to the database, whoever owns it. The owner's own clients reach
 * its server directly. All others get a carried session, which survives a change of owner.
 */
import type { Socket } from 'node:net';
import { DrainingSocket } from './draining-socket.ts';
import type { RunningServer } from './running-server.ts';
import type { Owners } from './sessions/carried-session.ts';
import { CarriedSocket } from './sessions/carried-socket.ts';
import { UnsentWrites } from './unsent-writes.ts';

export interface StreamsHost extends Omit<Owners, 'dial'> {
  readonly address: string;
  /** This process's server, or else whether another one is known to accept connections. */
  owner(): RunningServer | 'other' | 'none' | 'closed';
}

export class Streams {
  readonly unsent = new UnsentWrites();
  readonly #host: StreamsHost;
  readonly #owners: Owners;
  readonly #carried = new Set<CarriedSocket>();

  constructor(host: StreamsHost) {
    this.#host = host;
    const dial: Owners['dial'] = () => {
      const owner = host.owner();
      if (owner === 'none' || owner === 'closed') return owner;
      return (owner === 'other' ? undefined : owner.connectCarried?.()) ?? this.socket();
    };
    this.#owners = { ...host, dial };
  }

  socket(): Socket {
    return this.unsent.watch(new DrainingSocket().connect(this.#host.address));
  }

  carried(): CarriedSocket {
    const socket = new CarriedSocket(this.#owners);
    this.#carried.add(socket);
    return socket.once('close', () => this.#carried.delete(socket));
  }

  /** While the process exits, passes on what the carried sessions still hold. */
  flush(): void {
    for (const socket of this.#carried) socket.flush();
  }
}
