/**
 * Sends requests as a cluster client would, each on its own connection. A request that the servers
 * under test have run is then sent to a standalone server, at the same wall-clock time.
 */
import type { Reply } from '../../src/common/resp/reply.ts';
import type { Words } from '../compat/differential/wire.ts';
import type { Client } from './client.ts';
import { commandsOf } from './data.ts';
import type { Request } from './requests.ts';
import type { Node, Stage } from './stage.ts';
import { type Held, refusals } from './state.ts';
import { equivalents } from './templates.ts';

export interface Exchange {
  readonly request: Request;
  node: Node;
  client: Client;
  hops: number;
  /** The standalone server's side. A refused request has none. */
  expected?: Client;
}

/** `empty` stands for a node that has no visible keys. */
export interface References {
  readonly full: Node;
  readonly empty: Node;
}

/** A request counts as waiting if nothing has been answered for this long. */
const quietMs = 120;
const hopsMax = 4;
/** More than the timeout of any blocking request. */
const timeoutMs = 5;

/** True if the command concerns only the keys of the node that runs it. */
export function isLocal({ entry: { name, reach } }: Request): boolean {
  return reach !== 'keys' && !/^(_?ft|ts)\./.test(name);
}

/** The command's own reply, also if it was in a transaction. */
export function replyOf({ isTransaction }: Request, { pushes, replies }: Client): Reply {
  const last = pushes[0] ?? replies.at(-1) ?? { is: 'error', text: 'no reply' };
  if (!isTransaction) return last;
  const queued = replies.at(-2);
  if (queued?.is === 'error') return queued;
  return last.is === 'array' ? last.items[0] : last;
}

export class Traffic {
  readonly finished: Exchange[] = [];
  waiting: Exchange[] = [];
  owner: Node;
  readonly #stage: Stage;
  readonly #held: Held;
  readonly #references: References;

  constructor(stage: Stage, held: Held, references: References) {
    this.#stage = stage;
    this.#held = held;
    this.#references = references;
    this.owner = held.owner;
  }

  /** Returns when each request, including the earlier ones, is finished or waiting. */
  run(requests: readonly Request[]): void {
    const { prelude = '', shards, subject } = this.#held;
    const asked =
      shards.length > 1 && !this.#held.isDisputed ? shards.map(([first]) => first) : [subject];
    for (const request of requests) {
      const { reach } = request.entry;
      const isForAll =
        reach === 'query' || (reach === 'sweep' && this.#held.isUnpredictable?.(request));
      for (const node of isForAll ? asked : [subject]) {
        const client = node.send(pipeline(request, prelude, request.words));
        this.waiting.push({ request, node, client, hops: 0 });
      }
    }
    while (this.#step());
    if (!this.waiting.some(({ request }) => request.entry.flags.includes('blocking'))) return;
    // Blocked requests time out, first here and then on the standalone server.
    for (let i = 0; i < 2; i++) {
      this.#stage.wallMs += timeoutMs;
      this.#stage.world.advance(timeoutMs);
      while (this.#step());
    }
  }

  /** Handles the replies that arrive. Returns false if there were none. */
  #step(): boolean {
    this.#await(this.waiting.map(({ client }) => client));
    const answered = this.waiting.filter(({ client }) => client.isDone);
    this.waiting = this.waiting.filter(({ client }) => !client.isDone);
    const executed: Exchange[] = [];
    const passedOn: [Exchange, Node, string][] = [];
    for (const exchange of answered) {
      exchange.client.close();
      const next = this.#nextOf(exchange);
      if (Array.isArray(next)) passedOn.push([exchange, ...next]);
      else this.finished.push(exchange);
      if (next === 'executed') executed.push(exchange);
    }
    this.#repeat(executed.filter(({ request }) => request.entry.reach === 'keys'));
    this.#repeat(executed.filter(({ request }) => request.entry.reach !== 'keys'));
    const hasKeys = passedOn.some(([{ request }]) => request.entry.reach === 'keys');
    for (const [exchange, node, prelude] of passedOn) {
      const { hops, request } = exchange;
      // A query goes in the next step, so that it does not race with writes.
      if (hasKeys && request.entry.reach !== 'keys') {
        this.waiting.push(exchange);
        continue;
      }
      const client = node.send(pipeline(request, prelude, request.words));
      this.waiting.push({ request, node, client, hops: hops + 1 });
    }
    return answered.length > 0;
  }

  #nextOf({ client, hops, node, request }: Exchange): 'executed' | 'refused' | [Node, string] {
    const reply = replyOf(request, client);
    if (reply.is !== 'error' || hops === hopsMax) return 'executed';
    const [, kind, host] = /^(MOVED|ASK) \d+ (.*):/.exec(reply.text) ?? [];
    const to = this.#stage.nodes.find(({ machine }) =>
      [machine.address, machine.name].includes(host),
    );
    if (to !== undefined) return [to, kind === 'ASK' ? 'ASKING' : ''];
    const { refusals: own = [], shards } = this.#held;
    const allowed = shards.length > 1 ? own : own.concat(refusals.noCluster);
    const refusal = allowed.find(({ allows, error }) => {
      return error.test(reply.text) && allows?.(request) !== false;
    });
    if (refusal === undefined) return 'executed';
    if (!refusal.isPassedOn) return 'refused';
    return node === this.owner ? 'executed' : [this.owner, ''];
  }

  #repeat(exchanges: readonly Exchange[]): void {
    const { empty, full } = this.#references;
    const owners = this.#held.shards.find((nodes) => nodes.includes(this.owner)) ?? [];
    const clients = exchanges.flatMap((exchange) => {
      const { node, request } = exchange;
      if (request.entry.reach === 'server') return [];
      const reference = isLocal(request) && !owners.includes(node) ? empty : full;
      const words = equivalents[request.entry.name] ?? request.words;
      exchange.expected = reference.send(pipeline(request, '', words));
      return [exchange.expected];
    });
    this.#await(clients);
    for (const client of clients) if (client.isDone) client.close();
  }

  #await(clients: readonly Client[]): void {
    let left = clients.filter(({ isDone }) => !isDone);
    for (let idleMs = 0; left.length > 0 && idleMs < quietMs; idleMs += 5) {
      const { length } = left;
      this.#stage.world.advance(5);
      left = left.filter(({ isDone }) => !isDone);
      if (left.length < length) idleMs = 0;
    }
  }
}

function pipeline(request: Request, prelude: string, words: Words): Words[] {
  return [
    ...(request.protocol === 3 ? [['HELLO', '3']] : []),
    ...(request.entry.name === 'himport|set' ? commandsOf('HIMPORT PREPARE fields 7 z') : []),
    ...commandsOf(prelude),
    ...(request.isTransaction ? [['MULTI'], words, ['EXEC']] : [words]),
  ];
}
