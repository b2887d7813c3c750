/**
 * Sends what an application has written to its sockets, but the kernel has not accepted yet, when
 * the process exits. A Unix socket takes only about 200 KB, and Node drops the rest.
 *
 * (1) The exit continues when the server has read nothing for `stalledMsMax`.
 * (2) On Windows, a pipe has no descriptor, and nothing is sent.
 */
import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { Failure } from '../../common/platform/failure.ts';
import { attempt } from '../../platforms/node/failures.ts';
import { monotonicMs } from '../../platforms/node/timers.ts';

/** `net.Socket` replaces the entries of a batch with their chunks if these are all bytes. */
type Entry = { readonly chunk: unknown; readonly encoding: BufferEncoding } | Uint8Array;
type Written = (error?: Error | null) => void;

/** The undocumented parts of a socket. */
interface Internals {
  readonly _handle?: { readonly fd?: number; readonly writeQueueSize?: number } | null;
  readonly writableBuffer?: readonly Entry[];
}

const stalledMsMax = 5000;
const retryMs = 0.2;
const nothing: readonly Entry[] = [];

export class UnsentWrites {
  /** For each open socket, the write that is in progress. */
  readonly #sockets = new Map<Socket, { entries: readonly Entry[] }>();

  /** Call before the first write. */
  readonly watch = (socket: Socket): Socket => {
    const { _write, _writev } = socket;
    // A test may have replaced `connect` with a mock.
    if (_writev === undefined) return socket;
    const current = { entries: nothing };
    const begin = (entries: readonly Entry[], done: Written): Written => {
      current.entries = entries;
      return (error) => {
        current.entries = nothing;
        done(error);
      };
    };
    socket._write = (chunk, encoding, done) =>
      _write.call(socket, chunk, encoding, begin([{ chunk, encoding }], done));
    socket._writev = (entries, done) => _writev.call(socket, entries, begin(entries, done));
    this.#sockets.set(socket, current);
    return socket.once('close', () => this.#sockets.delete(socket));
  };

  /** Blocks until all is sent. Returns false in case (1). The sockets cannot be used afterwards. */
  sendNow(): boolean {
    let backlogs = [...this.#sockets].flatMap(([socket, { entries }]) =>
      backlogOf(socket, entries),
    );
    this.#sockets.clear();
    const sleeper = new Int32Array(new SharedArrayBuffer(4));
    let sentMs = monotonicMs();
    while (backlogs.length > 0 && monotonicMs() - sentMs < stalledMsMax) {
      // One connection may wait for a command of another, so they take turns.
      if (backlogs.map(sendSome).includes(true)) sentMs = monotonicMs();
      else Atomics.wait(sleeper, 0, 0, retryMs);
      backlogs = backlogs.filter(({ pieces }) => pieces.length > 0);
    }
    return backlogs.length === 0;
  }
}

interface Backlog {
  readonly fd: number;
  /** The next piece is the last. */
  readonly pieces: Uint8Array[];
}

function backlogOf(socket: Socket & Internals, current: readonly Entry[]): Backlog[] {
  const { fd = -1, writeQueueSize } = socket._handle ?? {};
  if (fd < 0 || writeQueueSize === undefined || socket.destroyed) return [];
  const begun = Buffer.concat(current.map(bytesOf));
  const rest = socket.connecting ? begun : begun.subarray(begun.length - writeQueueSize);
  const pieces = [rest, ...(socket.writableBuffer ?? []).map(bytesOf)];
  return [{ fd, pieces: pieces.filter(({ length }) => length > 0).reverse() }];
}

function bytesOf(entry: Entry): Uint8Array {
  if (ArrayBuffer.isView(entry)) return entry;
  const { chunk, encoding } = entry;
  return typeof chunk === 'string' ? Buffer.from(chunk, encoding) : (chunk as Uint8Array);
}

/** Returns true if the kernel has accepted anything. */
function sendSome({ fd, pieces }: Backlog): boolean {
  const piece = pieces.pop();
  if (piece === undefined) return false;
  const count = attempt(() => writeSync(fd, piece));
  if (count instanceof Failure) {
    if (count.code === 'EAGAIN') pieces.push(piece);
    else pieces.length = 0;
    return false;
  }
  if (count < piece.length) pieces.push(piece.subarray(count));
  return count > 0;
}
