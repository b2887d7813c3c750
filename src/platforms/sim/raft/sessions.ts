/**
 * Clients that keep their connections through failovers, and so test forwarding. They use another
 * database than the history clients, so a session that lost its state is noticed.
 *
 *   writers   append numbered tokens in pipelines, and in transactions that also publish them
 *   a worker  moves tokens from a queue with a blocking command
 *   watchers  subscribe, or read stale data
 *   caches    read a tracked key, which must not change without an invalidation
 *   a scanner iterates over a set that never changes, and must find all of it
 *
 * At the end, each list must explain every reply: a token is there once if its command succeeded,
 * at the position that the reply gave, is absent if the command failed, and is there at most once
 * if the connection was lost. No watcher may have seen a token that is not there, and no subscriber
 * may have missed one while it was connected.
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Answer } from '../answer.ts';
import type { Stage } from '../harness/stage.ts';
import { PipelinedClient } from '../pipelined-client.ts';

/** A member that has lost power does not close its connections. */
const silenceMsMax = 15_000;

type Request = readonly [words: readonly string[], replied?: (answer: Answer) => void];

/**
 * Returns the next requests of a connection. Each batch is sent after the previous one's replies.
 */
type Script = (() => readonly Request[]) & { pushed?: (message: readonly Answer[]) => void };

/** More than a compact encoding holds. */
const scannedNames = Array.from({ length: 150 }, (_, i) => `e${i}`);

export class SessionClients {
  isStopped = false;
  /** A write that is sent before this time may be refused for lack of disk space. */
  noSpaceUntilUs = 0;
  /** The tokens that clients have seen in the list `log`, with their positions where known. */
  readonly seen = new Map<string, number | undefined>();
  readonly #failed = new Set<string>();
  readonly #moved: string[] = [];
  /** The messages that each subscriber's connection has received. */
  readonly #subscriptions: string[][] = [];
  readonly #stage: Stage;
  readonly #platform: Platform;
  readonly #random: Prng;
  readonly #route: (random: Prng) => string;
  #tokens = 0;

  constructor(stage: Stage, route: (random: Prng) => string) {
    this.#stage = stage;
    this.#route = route;
    this.#platform = stage.world.addMachine('sessions').boot();
    this.#random = stage.world.forkRandom();
    for (let i = 0; i < 3; i++) this.#connect([], () => this.#writer());
    const move: Request = [['BLMOVE', 'queue', 'done', 'LEFT', 'RIGHT', '2'], this.#onMoved];
    const read: Request = [['LRANGE', 'log', '-3', '-1'], (answer) => this.#saw(answer)];
    this.#connect([], () => () => [move]);
    this.#connect([[['RAFT', 'STALEREADS']]], () => () => [read]);
    for (let i = 0; i < 4; i++)
      this.#connect([[['SUBSCRIBE', 'tokens']]], () => this.#subscriber());
    const track: Request[] = [[['HELLO', '3']], [['CLIENT', 'TRACKING', 'ON']]];
    this.#connect(track, () => this.#cache());
    this.#connect([[['RAFT', 'STALEREADS']], ...track], () => this.#cache());
    this.#connect([[['SADD', 'scanned', ...scannedNames]]], () => this.#scanner());
  }

  #subscriber(): Script {
    const tokens: string[] = [];
    this.#subscriptions.push(tokens);
    const pushed = ([, , token]: readonly Answer[]): void => {
      tokens.push(String(token));
      this.#saw([token]);
    };
    return Object.assign((): Request[] => [[['PING']]], { pushed });
  }

  #cache(): Script {
    const { observer } = this.#stage;
    let cached: number | undefined;
    const replied = (length: Answer): void => {
      if (typeof length !== 'number') return;
      if (length !== (cached ?? length)) observer.report('S', 'a cached key changed silently');
      cached = length;
    };
    const pushed = (): void => {
      observer.count('invalidations');
      cached = undefined;
    };
    return Object.assign((): Request[] => [[['LLEN', 'log'], replied]], { pushed });
  }

  #scanner(): Script {
    const { observer } = this.#stage;
    const found = new Set<Answer>();
    let cursor = '0';
    const replied = (answer: Answer): void => {
      if (!Array.isArray(answer)) return;
      cursor = answer[0];
      for (const name of answer[1]) found.add(name);
      if (cursor !== '0') return;
      observer.count('complete scans');
      if (found.size < scannedNames.length) observer.report('S', 'a scan missed elements');
      found.clear();
    };
    return () => [[['SSCAN', 'scanned', cursor, 'COUNT', '15'], replied]];
  }

  #writer(): Script {
    let rest: Request[] = [];
    return () => {
      const random = this.#random;
      const batch = rest;
      rest = [];
      for (let i = random.below(4); i >= 0; i--) {
        const token = `t${++this.#tokens}`;
        const push = ['RPUSH', 'log', token];
        const replied = (answer: Answer): void => this.#pushed(token, answer);
        if (random.chance(0.6)) {
          batch.push([push, replied]);
          continue;
        }
        batch.push([['MULTI']], [push], [['RPUSH', 'queue', token]]);
        const end: Request[] = [[['PUBLISH', 'tokens', token]], [['EXEC'], replied]];
        // Some transactions stay open for a while.
        if (i === 0 && random.chance(0.5)) rest = end;
        else batch.push(...end);
      }
      return batch;
    };
  }

  #pushed(token: string, answer: Answer): void {
    const length = Array.isArray(answer) ? answer[0] : answer;
    if (typeof length === 'number') this.seen.set(token, length - 1);
    else this.#failed.add(token);
  }

  readonly #onMoved = (answer: Answer): void => {
    if (typeof answer === 'string' && !answer.startsWith('-')) this.#moved.push(answer);
  };

  #saw(tokens: Answer): void {
    for (const token of Array.isArray(tokens) ? tokens : []) {
      if (!this.seen.has(String(token))) this.seen.set(String(token), undefined);
    }
  }

  #connect(setUp: readonly Request[], newScript: () => Script): void {
    const { observer } = this.#stage;
    const { clock } = this.#platform;
    const client = PipelinedClient.open(this.#platform, this.#route(this.#random));
    const script = newScript();
    const waiting: Request[] = [];
    let isBegun = false;
    let sentUs = 0;
    let timer = clock.after(silenceMsMax, () => end());
    const end = (): void => {
      timer.cancel();
      client.changed = () => {};
      client.close();
      if (!this.isStopped) clock.after(100, () => this.#connect(setUp, newScript));
    };
    const send = (batch: readonly Request[]): void => {
      sentUs = this.#stage.world.nowUs;
      waiting.push(...batch);
      client.send(...batch.map(([words]) => words));
    };
    client.changed = () => {
      for (const answer of client.take()) {
        if (Array.isArray(answer) && ['message', 'invalidate'].includes(answer[0])) {
          script.pushed?.(answer);
          continue;
        }
        const [words, replied] = waiting.shift() ?? [['nothing']];
        const isError = typeof answer === 'string' && answer.startsWith('-');
        const isExpected = !isError || this.#isJustified(answer, sentUs);
        if (words[0] === 'nothing' || !isExpected) observer.report('S', `${words} got ${answer}`);
        replied?.(answer);
        if (isError && (words[0] === 'SELECT' || setUp.some(([one]) => one === words))) {
          end();
          return;
        }
        if (waiting.length > 0) continue;
        timer.cancel();
        timer = clock.after(this.#random.below(150), () => {
          timer = clock.after(silenceMsMax, end);
          if (this.isStopped) end();
          else send(script());
        });
      }
      if (client.isLost) end();
      else if (!isBegun) send([[['SELECT', '1']], ...setUp]);
      isBegun = true;
    };
  }

  #isJustified(error: string, sentUs: number): boolean {
    if (error.includes('MISCONF')) return sentUs < this.noSpaceUntilUs;
    return /NOLEADER|^-EXECABORT|^-LOADING/.test(error);
  }

  /** Checks the replies against the final lists. */
  check(log: readonly string[], queue: readonly string[], done: readonly string[]): void {
    const { observer } = this.#stage;
    const positions = new Map(log.map((token, at) => [token, at]));
    const report = (text: string): void => observer.report('S', text);
    observer.count('forwarded tokens', log.length);
    if (positions.size < log.length) report('a command ran twice');
    for (const [token, at] of this.seen) {
      const actual = positions.get(token);
      if (actual === undefined) report(`${token} was acknowledged or seen, but is not in the list`);
      else if (at !== undefined && at !== actual) report(`${token} is at ${actual}, not ${at}`);
    }
    for (const token of this.#failed) if (positions.has(token)) report(`${token} failed, but ran`);
    const queued = [...done, ...queue];
    if (queued.some((token) => !positions.has(token))) report('half a transaction took effect');
    // The transactions that publish also fill the queue, so it has the order of the messages.
    for (const tokens of this.#subscriptions) {
      const first = queued.indexOf(tokens[0]);
      const at = tokens.findIndex((token, i) => token !== queued[first + i]);
      if (at >= 0) report(`a subscriber got ${tokens[at]} instead of ${queued[first + at]}`);
      observer.count('messages', tokens.length);
    }
    if (new Set(this.#moved).size < this.#moved.length) report('a token was moved twice');
    if (this.#moved.some((token) => !done.includes(token))) report('a move was lost');
  }
}
