/**
 * One case: a batch of requests in one state.
 *
 *   create the data ─▶ enter the state ─▶ early TTLs pass ─▶ commands with keys
 *     ─▶ late TTLs pass ─▶ commands without keys ─▶ leave the state ─▶ compare ─▶ reload, compare
 */
import { Script } from 'node:vm';
import { scripts } from '../compat/differential/sources/scripts.ts';
import { contentsOf } from './contents.ts';
import { commandsOf, earlyMs, lateMs } from './data.ts';
import { Listener } from './listener.ts';
import type { Request } from './requests.ts';
import { type Node, Stage } from './stage.ts';
import type { Held, State } from './state.ts';
import { type Exchange, type References, Traffic } from './traffic.ts';
import { Verdict } from './verdict.ts';

export interface Outcome {
  readonly problems: readonly string[];
  readonly exchanges: readonly Exchange[];
}

/** An endless loop takes no virtual time, so only the real clock can end it. */
const hangMs = { fixed: 90_000, perRequest: 1000 };
/** Enough for active expiry to run, and for the copies to catch up. */
const settleMs = 250;
export const indexes =
  'FT.CREATE hashes SCHEMA 7 TEXT 1 TAG; FT.CREATE documents ON JSON SCHEMA $.s TEXT';
const library = `#!lua name=matrix
redis.register_function('push', function(keys) return redis.call('RPUSH', keys[1], 'x') end)
redis.register_function{function_name='length', flags={'no-writes'},
  callback=function(keys) return redis.call('LLEN', keys[1]) end}`;
export const code = [
  ['FUNCTION', 'LOAD', 'REPLACE', library],
  ...scripts.map((script) => ['SCRIPT', 'LOAD', script]),
];

export function runCase(state: State, requests: readonly Request[], seed: number): Outcome {
  const one = new Case(requests, seed);
  const timeout = hangMs.fixed + hangMs.perRequest * requests.length;
  try {
    new Script('run()').runInNewContext({ run: () => one.run(state) }, { timeout });
  } catch (error) {
    one.verdict.report(`${(error as Error).stack}\n${one.activity}`);
  }
  return { problems: one.verdict.problems, exchanges: one.exchanges };
}

class Case {
  readonly verdict: Verdict;
  exchanges: readonly Exchange[] = [];
  readonly #stage: Stage;
  readonly #requests: readonly Request[];
  readonly #references: References;
  readonly #heard = new Listener();
  readonly #expected = new Listener();

  constructor(requests: readonly Request[], seed: number) {
    this.verdict = new Verdict(requests);
    this.#stage = new Stage(seed);
    this.#requests = requests;
    const [full, empty] = ['standalone', 'empty'].map((name) => this.#stage.add(name).boot());
    this.#references = { full, empty };
  }

  /** What the servers did last. */
  get activity(): string {
    const { nodes, world } = this.#stage;
    const acting = nodes.find(({ machine }) => machine === world.acting && machine.isRunning);
    const logs = nodes
      .slice(2)
      .flatMap(({ machine }) => [machine.name, ...machine.lines.slice(-3)]);
    return [`Last command: ${acting?.server.engine.context.command?.name}`, ...logs].join('\n');
  }

  run(state: State): void {
    const stage = this.#stage;
    const { full } = this.#references;
    const setup = [...commandsOf(indexes), ...this.#requests.flatMap((request) => request.setup)];
    const fill = (...primaries: Node[]): void => {
      for (const node of primaries) node.askAll(code);
      const error = primaries[0].askAll(setup).find((reply) => /^-[A-Z]/.test(String(reply)));
      if (error !== undefined) throw new Error(`the data was refused: ${error}`);
    };
    fill(full);
    this.#expected.listen(stage, [full]);
    const held = state({ stage, fill, listen: (...nodes) => this.#heard.listen(stage, nodes) });
    const owner = this.#send(held);
    // Active expiry may leave some keys.
    const scans = [0, 1].map((db) => `SELECT ${db}; SCAN 0 COUNT 100000`).join(';');
    for (const node of [owner, full]) node.askAll(commandsOf(scans));
    stage.world.advance(settleMs);
    this.#compareClients(held);
    this.#compareData(held, owner);
  }

  /** Returns the server that has the data in the end. */
  #send(held: Held): Node {
    const stage = this.#stage;
    const traffic = new Traffic(stage, held, this.#references);
    const reportWaiting = (what: string): void => {
      for (const { request } of traffic.waiting) this.verdict.report(what, request);
    };
    this.exchanges = traffic.finished;
    this.#setActiveExpiry(false);
    stage.wallMs = earlyMs + 1;
    stage.world.advance(settleMs);
    traffic.run(this.#requests.filter(({ entry }) => entry.reach === 'keys'));
    if (!held.mayWait) reportWaiting('it waits');
    for (const { request } of traffic.waiting) this.verdict.waited.add(request);
    this.#setActiveExpiry(!held.defersExpiry);
    stage.wallMs = lateMs + 1;
    stage.world.advance(settleMs);
    if (held.holds?.() === false) this.verdict.report('the state has ended too early');
    traffic.run(this.#requests.filter(({ entry }) => entry.reach !== 'keys'));
    stage.setSlow(false);
    traffic.owner = held.leave?.() ?? held.owner;
    stage.world.advance(settleMs);
    for (let i = 0; i < 20 && traffic.waiting.length > 0; i++) traffic.run([]);
    reportWaiting('it does not return');
    this.#setActiveExpiry(true);
    return traffic.owner;
  }

  /** DEBUG SET-ACTIVE-EXPIRE would wait on a paused server. */
  #setActiveExpiry(isOn: boolean): void {
    for (const { server } of this.#stage.nodes)
      server.engine.keyspace.activeExpiry.isEnabled = isOn;
  }

  #compareClients({ isUnpredictable, loses, ownEvents }: Held): void {
    const { verdict } = this;
    const events = this.#heard.events(ownEvents);
    const evicted = [...events].filter(([, names]) => names.includes('evicted'));
    for (const [key] of evicted) verdict.excuse(key);
    for (const { entry, prefix } of this.#requests) {
      if (entry.name === loses) verdict.excuse(prefix);
    }
    for (const exchange of this.exchanges) {
      const { request } = exchange;
      if (request.entry.reach === 'query' && isUnpredictable?.(request)) continue;
      verdict.compareReplies(exchange);
    }
    // CONFIG SET may have turned the events off.
    if (this.#requests.some(({ entry }) => entry.reach === 'server')) return;
    verdict.compareEvents(events, this.#expected.events(ownEvents));
    verdict.compareInvalidations(this.#heard.invalidated, this.#expected.invalidated);
  }

  #compareData({ shards }: Held, owner: Node): void {
    const { verdict } = this;
    const contents = contentsOf(owner);
    verdict.compareWithStandalone('data', contents, contentsOf(this.#references.full));
    for (const nodes of shards) {
      const expected = nodes.includes(owner) ? contents : new Map();
      for (const node of nodes.filter((one) => one !== owner)) {
        verdict.compare(`the copy on ${node.machine.name}`, contentsOf(node), expected);
      }
    }
    if (owner.server.raft === undefined) {
      for (const command of ['DEBUG LOADAOF', 'DEBUG RELOAD']) {
        owner.order(command);
        verdict.compare(`after ${command}`, contentsOf(owner), contents);
      }
      return;
    }
    owner.order('RAFT COMPARE');
    const follower = shards.find((nodes) => nodes.includes(owner))![1];
    follower.boot().awaitRaft();
    this.#stage.world.advance(settleMs);
    verdict.compare('after a restart', contentsOf(follower), contents);
  }
}
