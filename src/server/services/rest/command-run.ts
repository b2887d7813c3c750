/**
 * Runs a command, a pipeline or a transaction, and responds with the replies.
 *
 * (1) Commands are sent in batches. This lets other clients run between the batches, and lets a
 *     request stop early if its replies exceed the size limit.
 * (2) MULTI is sent in a batch of its own, because the commands after it must not run if it is
 *     refused.
 * (3) A request that was received completely runs to its end, even if its client has disconnected.
 */
import { joinBytes, latin1Bytes } from '../../../common/base/bytes.ts';
import { type Call, errorResponse } from './call.ts';
import { type ClientListener, RestClient, tooLarge } from './client.ts';
import { repliesJson, replyJson } from './json-replies.ts';
import { replyBytesMax } from './limits.ts';
import { errorOf, itemsOf } from './replies.ts';
import type { Words } from './request.ts';
import { RestError } from './rest-error.ts';

const batchCommandsMax = 128;

export class CommandRun implements ClientListener {
  readonly #call: Call;
  readonly #client: RestClient;
  /** The commands that go to the server. */
  readonly #commands: readonly Words[];
  readonly #replies: Uint8Array[] = [];
  #sentCount = 0;
  #replyBytes = 0;

  constructor(call: Call) {
    const allowed = call.commands.filter((_, i) => call.refusals[i] === undefined);
    this.#call = call;
    this.#client = new RestClient(call.host, call.head, this);
    this.#commands = call.kind === 'transaction' ? [['MULTI'], ...allowed, ['EXEC']] : allowed;
  }

  start(): void {
    this.#client.open(this.#call);
    this.#continue();
  }

  replied(replies: readonly Uint8Array[]): void {
    for (const reply of replies) {
      this.#replies.push(reply);
      this.#replyBytes += reply.length;
    }
    // Any error before EXEC discards the transaction. The first error gives the reason.
    const isTransaction = this.#call.kind === 'transaction';
    const error = isTransaction ? replies.map(errorOf).find((text) => text) : undefined;
    if (error !== undefined) this.ended(new RestError(400, error));
    else if (this.#replyBytes > replyBytesMax) this.ended(tooLarge());
    else if (this.#replies.length >= this.#sentCount) this.#continue();
  }

  ended(error: RestError): void {
    this.#client.close();
    this.#call.reply.send(errorResponse(error, this.#call.headers));
  }

  #continue(): void {
    const from = this.#sentCount;
    if (from === this.#commands.length) {
      this.#client.close();
      this.#respond();
      return;
    }
    const size = this.#call.kind === 'transaction' && from === 0 ? 1 : batchCommandsMax;
    const batch = this.#commands.slice(from, from + size);
    this.#sentCount += batch.length;
    this.#client.send(batch);
  }

  #respond(): void {
    const { format, headers, kind, reply } = this.#call;
    const results = this.#results();
    const status = kind === 'command' && errorOf(results[0]) !== undefined ? 400 : 200;
    if (format === 'resp2') {
      reply.send({ status, headers, type: 'application/octet-stream', body: joinBytes(results) });
      return;
    }
    const isBase64 = format === 'base64';
    const body =
      kind === 'command' ? replyJson(results[0], isBase64) : repliesJson(results, isBase64);
    reply.send({ status, headers, type: 'application/json', body });
  }

  /** Returns one reply for each command of the request. */
  #results(): Uint8Array[] {
    const replies = this.#replies;
    if (this.#call.kind === 'transaction') return itemsOf(replies[replies.length - 1]);
    let next = 0;
    return this.#call.refusals.map((error) =>
      error === undefined ? replies[next++] : latin1Bytes(`-${error}\r\n`),
    );
  }
}
