/**
 * Minimal clients for RESP and for etcd's gRPC API. Both send prepared bytes and only count the
 * replies, so neither server pays for a slow client library. For etcd, a pipeline is a set of
 * concurrent HTTP/2 streams. The clients do not busy-poll, because three servers need the cores.
 */

import { Failure } from '../../../src/common/platform/failure.ts';
import type { Connection } from '../../../src/common/platform/network.ts';
import { nodeNetwork } from '../../../src/platforms/node/network/network.ts';
import { findSocketInternals } from '../../../src/platforms/node/network/socket-internals.ts';
import type { Endpoint } from '../../../test/system/raft/group.ts';
import { type Command, encode, RequestRow, randomSequence, writeDigits } from '../commands.ts';
import { ReplyCount } from '../reply-count.ts';

/** One connection's side of a protocol. */
export interface Dialect {
  /** The number of replies to a batch. */
  readonly replies: number;
  batch(): Buffer;
  /** Returns the number of replies that end in `bytes`, or -1 if one of them is an error. */
  take(bytes: Uint8Array, length: number): number;
}

export type Speaker = (send: (bytes: Buffer) => void) => Dialect;

export const value = 'x'.repeat(64);
const network = nodeNetwork(findSocketInternals());
const random = randomSequence();

export class Client {
  #connection: Connection | undefined;
  #dialect: Dialect | undefined;
  #missing = 0;
  #done: (isGood: boolean) => void = () => {};

  /** A client that cannot connect fails its first exchange. */
  static open({ host, port }: Endpoint, speaker: Speaker): Promise<Client> {
    const client = new Client();
    const handler = {
      received: (bytes: Uint8Array, length: number) => client.#received(bytes, length),
      drained() {},
      closed: () => client.close(),
    };
    return new Promise((resolve) => {
      network.connect({ host: host.address, port, isTls: false }, handler, (result) => {
        if (!(result instanceof Failure)) client.#connected(result, speaker);
        resolve(client);
      });
    });
  }

  /** Sends a batch. Resolves to false, and closes, after an error reply or a lost connection. */
  exchange(): Promise<boolean> {
    if (this.#connection === undefined || this.#dialect === undefined) {
      return Promise.resolve(false);
    }
    const done = new Promise<boolean>((resolve) => {
      this.#done = resolve;
    });
    this.#missing = this.#dialect.replies;
    this.#send(this.#dialect.batch());
    return done;
  }

  close(): void {
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.destroy();
    this.#done(false);
  }

  #connected(connection: Connection, speaker: Speaker): void {
    this.#connection = connection;
    this.#dialect = speaker((bytes) => this.#send(bytes));
  }

  #send(bytes: Buffer): void {
    this.#connection?.write(bytes, 0, bytes.length);
  }

  #received(bytes: Uint8Array, length: number): void {
    const replies = this.#dialect?.take(bytes, length) ?? 0;
    this.#missing -= replies;
    if (replies < 0) this.close();
    else if (replies > 0 && this.#missing === 0) this.#done(true);
  }
}

const minus = 0x2d;

/** Sends `command` `pipeline` times, and then `last` once. A null reply counts as an error. */
export function resp(command: Command, pipeline: number, last?: Command): Speaker {
  const tail = last === undefined ? undefined : Buffer.from(encode(last));
  return () => {
    const row = new RequestRow(command, pipeline, random);
    const count = new ReplyCount();
    return {
      replies: pipeline + (tail === undefined ? 0 : 1),
      batch: () => {
        row.number(pipeline, 0);
        return tail === undefined ? row.bytes : Buffer.concat([row.bytes, tail]);
      },
      take: (bytes, length) =>
        Buffer.from(bytes.buffer, bytes.byteOffset, length).includes(minus)
          ? -1
          : count.take(bytes, length),
    };
  };
}

const frames = { data: 0, headers: 1, settings: 4, ping: 6, goAway: 7, window: 8 };
const flags = { ack: 1, endStream: 1, endHeaders: 4 };
const frameHeadBytes = 9;

function frame(type: number, flag: number, stream: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(frameHeadBytes + payload.length);
  bytes.writeUInt32BE(payload.length * 256 + type);
  bytes[4] = flag;
  bytes.writeUInt32BE(stream, 5);
  bytes.set(payload, frameHeadBytes);
  return bytes;
}

const headers = [
  [':method', 'POST'],
  [':scheme', 'http'],
  [':path', '/etcdserverpb.KV/Put'],
  [':authority', 'etcd'],
  ['content-type', 'application/grpc'],
  ['te', 'trailers'],
];
/** The first request adds the headers to HPACK's dynamic table, and the others refer to them. */
const literalHeaders = Buffer.from(
  headers.flatMap((pair) => [0x40, ...pair.flatMap((one) => [one.length, ...Buffer.from(one)])]),
);
const indexedHeaders = Buffer.from(headers.map((_, i) => 0x80 + 61 + headers.length - i));

/** Sends `pipeline` PutRequests, with keys and values like those of the SET commands. */
export function etcdPut(pipeline: number): Speaker {
  const fields = `\x0a\x10key:000000000000\x12\x40${value}`;
  const put = Buffer.from(`\0\0\0\0${String.fromCharCode(fields.length)}${fields}`, 'latin1');
  const digitsAt = put.indexOf('key:') + 4;
  return (send) => {
    send(Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'));
    send(frame(frames.settings, 0, 0, Buffer.alloc(0)));
    send(frame(frames.window, 0, 0, Buffer.from([0x7f, 0, 0, 0])));
    let stream = -1;
    const request = (): Buffer[] => {
      stream += 2;
      writeDigits(put, digitsAt, random());
      const head = stream === 1 ? literalHeaders : indexedHeaders;
      return [
        frame(frames.headers, flags.endHeaders, stream, head),
        frame(frames.data, flags.endStream, stream, put),
      ];
    };
    const batch = (): Buffer => Buffer.concat(Array.from({ length: pipeline }, request).flat());
    return { replies: pipeline, batch, take: grpcReplies(send) };
  };
}

/** A call that fails ends without a DATA frame. */
function grpcReplies(send: (bytes: Buffer) => void): Dialect['take'] {
  const answered = new Set<number>();
  let rest = Buffer.alloc(0);
  return (bytes, length) => {
    let replies = 0;
    rest = Buffer.concat([rest, bytes.subarray(0, length)]);
    while (rest.length >= frameHeadBytes && rest.length >= frameHeadBytes + rest.readUIntBE(0, 3)) {
      const [type, flag, stream] = [rest[3], rest[4], rest.readUInt32BE(5)];
      const payload = rest.subarray(frameHeadBytes, frameHeadBytes + rest.readUIntBE(0, 3));
      rest = rest.subarray(frameHeadBytes + payload.length);
      if (type === frames.goAway) return -1;
      if (type === frames.data) answered.add(stream);
      else if (type === frames.headers && (flag & flags.endStream) !== 0) {
        if (!answered.delete(stream)) return -1;
        replies++;
      } else if ((type === frames.settings || type === frames.ping) && flag !== flags.ack) {
        send(frame(type, flags.ack, 0, type === frames.ping ? payload : Buffer.alloc(0)));
      }
    }
    return replies;
  };
}
