/**
 * The protocol of a _carried session_, which continues on the next owner of the database
 * (docs/formats/embedded.md). It makes the session's two byte streams resumable, and knows nothing
 * of their commands and replies.
 *
 *   client: a greeting, and then the requests as they are
 *   server: an answer, and then frames
 *
 * (1) The greeting is an inline command, which the previous release rejects with a single line.
 */

export interface Greeting {
  /** Identifies the session. */
  readonly token: string;
  /** The name of the lock that the client's process holds. */
  readonly process: string;
  readonly timeoutMs: number;
  /** To resume the session, the number of bytes that the client has received in it. */
  readonly from: number | 'new' | 'closed';
  /** True if the client has closed its sending side. */
  readonly hasEnded: boolean;
}

export type Answer =
  /** `run` identifies the server, and `readBytes` counts the input that the session has had. */
  | { readonly is: 'accepted'; readonly run: string; readonly readBytes: number }
  | { readonly is: 'gone' }
  /** See (1). */
  | { readonly is: 'unsupported' }
  /** The server has refused the connection, and the line is meant for the client. */
  | { readonly is: 'other' };

export const frameKinds = {
  /** The server owes the client nothing, and may stay silent. */
  idle: 0,
  /** Another frame follows within a quarter of the timeout. Only this kind has a payload. */
  working: 1,
  /** The server has stopped. All replies have been sent, and no other command has had an effect. */
  farewell: 2,
} as const;

export interface Frames {
  readonly payloads: Buffer[];
  /** Those of the last frame. */
  readonly kind: number;
  readonly readBytes: number;
}

export const goneAnswer = Buffer.from('-GONE\r\n');

const command = 'STARLING.SESSION';
const greetingLine =
  /^STARLING\.SESSION (\w+) ([\w-]+\.lock) ([1-9]\d*) (\d+|new|closed)( ended)?\r\n/;
const greetingBytesMax = 200;
const countBytes = 6;
const headerBytes = 1 + 2 * countBytes;

export function encodeGreeting({ from, hasEnded, process, timeoutMs, token }: Greeting): Buffer {
  const words = [command, token, process, Math.ceil(timeoutMs), from];
  return Buffer.from(`${words.join(' ')}${hasEnded ? ' ended' : ''}\r\n`);
}

/** Returns undefined unless the first bytes of a connection begin with a greeting. */
export function decodeGreeting(bytes: Uint8Array): (Greeting & { length: number }) | undefined {
  const found = greetingLine.exec(String.fromCharCode(...bytes.subarray(0, greetingBytesMax)));
  if (found === null) return undefined;
  const [{ length }, token, process, timeoutMs, word, ended] = found;
  const from = word === 'new' || word === 'closed' ? word : Number(word);
  return {
    token,
    process,
    timeoutMs: Number(timeoutMs),
    from,
    hasEnded: ended !== undefined,
    length,
  };
}

export function encodeAnswer(run: string, readBytes: number): Buffer {
  return Buffer.from(`+${run} ${readBytes}\r\n`);
}

export function decodeAnswer(line: string): Answer {
  const found = /^\+(\w+) (\d+)\r\n/.exec(line);
  if (found !== null) return { is: 'accepted', run: found[1], readBytes: Number(found[2]) };
  if (line.startsWith('-GONE')) return { is: 'gone' };
  return { is: line.startsWith('-ERR unknown command') ? 'unsupported' : 'other' };
}

export function encodeFrame(kind: number, readBytes: number, payload?: Uint8Array): Buffer {
  const length = payload?.length ?? 0;
  const frame = Buffer.allocUnsafe(headerBytes + length);
  frame[0] = kind;
  frame.writeUIntLE(readBytes, 1, countBytes);
  frame.writeUIntLE(length, 1 + countBytes, countBytes);
  if (payload !== undefined) frame.set(payload, headerBytes);
  return frame;
}

export function payloadOf(frame: Buffer): Buffer {
  return frame.subarray(headerBytes);
}

export class FrameReader {
  readonly #header = Buffer.alloc(headerBytes);
  #headerEnd = 0;
  #payloadBytes = 0;
  #kind: number = frameKinds.idle;
  #readBytes: number;

  constructor(readBytes: number) {
    this.#readBytes = readBytes;
  }

  /** The payloads are views of `bytes`. The last may be a part of one. */
  read(bytes: Buffer): Frames {
    const header = this.#header;
    const payloads: Buffer[] = [];
    for (let at = 0; at < bytes.length;) {
      if (this.#payloadBytes > 0) {
        const part = bytes.subarray(at, at + this.#payloadBytes);
        payloads.push(part);
        this.#payloadBytes -= part.length;
        at += part.length;
        continue;
      }
      while (at < bytes.length && this.#headerEnd < headerBytes)
        header[this.#headerEnd++] = bytes[at++];
      if (this.#headerEnd < headerBytes) break;
      this.#headerEnd = 0;
      this.#kind = header[0];
      this.#readBytes = header.readUIntLE(1, countBytes);
      this.#payloadBytes = header.readUIntLE(1 + countBytes, countBytes);
    }
    return { payloads, kind: this.#kind, readBytes: this.#readBytes };
  }
}
