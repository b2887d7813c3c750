/**
 * Pipe mode: sends raw RESP data from standard input to the server, counts replies and prints
 * errors.
 *
 *   stdin ──chunks──▶ socket                reading pauses while the socket is full
 *   then  CR LF, ECHO <20 random bytes>     the reply to ECHO marks the end, whatever the input was
 *
 * (1) Replies are read continuously, because the server stops reading commands if the client does
 *     not read its replies.
 * (2) The CR LF before ECHO terminates any incomplete inline command at the end of the input.
 * (3) After the end of the input, the program waits at most `pipeTimeout` seconds for each reply. A
 *     timeout of 0 means no limit.
 */
import { randomBytes } from 'node:crypto';
import type { Readable } from 'node:stream';
import { markedEncoding } from '../../../common/base/byte-text.ts';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { ConnectionLost } from '../../client/connection.ts';
import { replyText } from '../format.ts';
import { Exit, print, printError } from '../output.ts';
import type { Session } from '../session.ts';

const sentinelBytes = 20;

export async function runPipe(session: Session): Promise<number> {
  const pipe = new Pipe(session);
  await Promise.all([pipe.feed(process.stdin), pipe.readReplies()]);
  print(`errors: ${pipe.errors}, replies: ${pipe.replies}\n`);
  return pipe.errors > 0 ? 1 : 0;
}

/** Converting the input would change the lengths of its values. */
function refuseText(start: Buffer): void {
  const encoding = markedEncoding(start.toString('latin1', 0, 3));
  if (encoding === undefined) return;
  printError(
    `The input begins with a ${encoding.toUpperCase()} byte order mark, but --pipe sends it ` +
      'unchanged. Save it as UTF-8 without a mark, or omit --pipe if it has one command per line.',
  );
  throw new Exit(1);
}

class Pipe {
  errors = 0;
  replies = 0;
  readonly #session: Session;
  readonly #sentinel = latin1(randomBytes(sentinelBytes), 0, sentinelBytes);
  #allSent = false;
  #timedOut = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(session: Session) {
    this.#session = session;
  }

  async feed(input: Readable): Promise<void> {
    let isFirst = true;
    for await (const chunk of input as AsyncIterable<Buffer>) {
      if (isFirst) refuseText(chunk);
      isFirst = false;
      await this.#session.connection?.write(chunk);
    }
    this.#allSent = true;
    print('All data transferred. Waiting for the last reply...\n');
    const echo = `\r\n*2\r\n$4\r\nECHO\r\n$${sentinelBytes}\r\n${this.#sentinel}\r\n`;
    await this.#session.connection?.write(latin1Bytes(echo));
    this.#startTimer();
  }

  async readReplies(): Promise<void> {
    try {
      while (!(await this.#readReply())) this.#timer?.refresh();
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      if (!this.#timedOut) {
        printError('Error reading replies from server');
        throw new Exit(1);
      }
      this.errors++;
    }
    clearTimeout(this.#timer);
  }

  /** Reads one reply. Returns true if it is the reply to the final ECHO. */
  async #readReply(): Promise<boolean> {
    const reply = await this.#session.nextReply();
    if (reply.is === 'bulk' && this.#allSent && replyText(reply) === this.#sentinel) {
      print('Last reply received from server.\n');
      return true;
    }
    this.replies++;
    if (reply.is === 'error') {
      printError(reply.text);
      this.errors++;
    }
    return false;
  }

  /** Starts the timeout for the next reply; see (3). */
  #startTimer(): void {
    const { pipeTimeout } = this.#session.options;
    if (pipeTimeout <= 0) return;
    this.#timer = setTimeout(() => {
      printError(`No replies for ${pipeTimeout} seconds: exiting.`);
      this.#timedOut = true;
      this.#session.connection?.close();
    }, pipeTimeout * 1000);
  }
}
