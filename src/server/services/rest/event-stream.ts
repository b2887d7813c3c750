/** Streams the output of SUBSCRIBE, PSUBSCRIBE and MONITOR as server-sent events. */
import { latin1 } from '../../../common/base/bytes.ts';
import type { Timer } from '../../../common/platform/clock.ts';
import type { HttpStream } from '../../../common/platform/http.ts';
import { ByteBuffer } from './byte-buffer.ts';
import { type Call, errorResponse } from './call.ts';
import { type ClientListener, RestClient } from './client.ts';
import { elementAt, errorOf, itemsOf } from './replies.ts';
import { RestError } from './rest-error.ts';

/**
 * The interval between heartbeats, which keep an idle stream open. Node's `fetch` times out after
 * five minutes without body data, and proxies time out sooner.
 */
const heartbeatMs = 55_000;

export class EventStream implements ClientListener {
  readonly call: Call;
  readonly #client: RestClient;
  readonly #open: Set<EventStream>;
  #stream: HttpStream | undefined;
  #heartbeat: Timer | undefined;

  /**
   * `open` is the set of open streams. This stream adds itself to the set when `start` is called,
   * and removes itself when it ends.
   */
  constructor(call: Call, open: Set<EventStream>) {
    this.call = call;
    this.#open = open;
    this.#client = new RestClient(call.host, call.head, this);
  }

  start(): void {
    const { commands, reply } = this.call;
    this.#open.add(this);
    reply.onAbort(() => this.#stop());
    this.#client.open(this.call);
    this.#client.send(commands);
  }

  replied(replies: readonly Uint8Array[]): void {
    const error = errorOf(replies[0]);
    if (error !== undefined) {
      this.ended(new RestError(400, error));
      return;
    }
    if (this.#stream === undefined) {
      const { headers, reply } = this.call;
      this.#stream = reply.stream({ status: 200, type: 'text/event-stream', headers });
      this.#scheduleHeartbeat();
    }
    const events = new ByteBuffer();
    for (const reply of replies) addEvent(events, dataOf(reply));
    this.#stream.write(events.content);
  }

  ended(error: RestError): void {
    this.#stop();
    if (this.#stream !== undefined) this.#stream.end();
    else this.call.reply.send(errorResponse(error, this.call.headers));
  }

  #stop(): void {
    this.#open.delete(this);
    this.#heartbeat?.cancel();
    this.#client.close();
  }

  #scheduleHeartbeat(): void {
    this.#heartbeat = this.call.host.platform.clock.after(heartbeatMs, () => {
      this.#scheduleHeartbeat();
      this.#stream?.write(':\n\n');
    });
  }
}

function dataOf(reply: Uint8Array): string {
  if (elementAt(reply, 0).type === '*') return itemsOf(reply).map(textOf).join(',');
  const line = textOf(reply);
  return line === 'OK' ? '"OK"' : line;
}

function textOf(reply: Uint8Array): string {
  const { end, start } = elementAt(reply, 0);
  return latin1(reply, start, end);
}

/**
 * Appends one event. After each line break in `data`, the event continues in another `data` field.
 * Upstash's client treats every line that starts with "data: " as a separate message, so
 * continuation lines omit the optional space after the colon. Otherwise a payload could pose as a
 * message on another channel.
 */
function addEvent(out: ByteBuffer, data: string): void {
  const lineBreak = /\r\n?|\n/g;
  let at = 0;
  out.addText('data: ');
  for (;;) {
    const found = lineBreak.exec(data);
    out.addText(data.slice(at, found?.index));
    if (found === null) break;
    at = lineBreak.lastIndex;
    // A parser removes one space after the colon, so add one if the line itself starts with a
    // space.
    out.addText(data[at] === ' ' ? '\ndata: ' : '\ndata:');
  }
  out.addText('\n\n');
}
