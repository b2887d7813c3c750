/** One of the many connections of a dimension. It discards what it receives. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { encode } from '../harness/commands.ts';
import { ReplyCount } from '../harness/reply-count.ts';

export interface Role {
  /** Encoded requests to send once. */
  readonly setup: readonly string[];
  /** An encoded blocking request, which is sent again after each reply. */
  readonly loop: string | undefined;
  /** Called when a connection with a `loop` receives data. */
  readonly heard: () => void;
}

export class Member {
  /** The result of CLIENT ID. */
  readonly id: number;
  readonly #socket: Socket;

  private constructor(socket: Socket, id: number) {
    this.#socket = socket;
    this.id = id;
  }

  static async open(port: number, { heard, loop, setup }: Role): Promise<Member> {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true });
    const replies = new ReplyCount();
    let setupReplies = 1 + setup.length;
    // Some probes kill members.
    socket.on('error', () => {});
    socket.on('data', (bytes: Buffer) => {
      if (loop === undefined) return;
      heard();
      setupReplies -= replies.take(bytes, bytes.length);
      for (; setupReplies < 0; setupReplies++) socket.write(loop);
    });
    socket.write(encode(['CLIENT', 'ID']) + setup.join('') + (loop ?? ''));
    const [first] = await once(socket, 'data');
    const id = /^:(\d+)\r\n(?!-)/.exec(`${first}`)?.[1];
    if (id === undefined) throw new Error(`a new connection is answered with ${first}`);
    return new Member(socket, Number(id));
  }

  /** Resets the connection, so that its port is free at once. */
  close(): void {
    if (!this.#socket.destroyed) this.#socket.resetAndDestroy();
  }
}
