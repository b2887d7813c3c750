/**
 * The simulated servers of one case, and the means to keep them in a state that is normally brief.
 *
 * (1) The wall clock moves only when the test moves it. A command therefore sees the same time on
 *     the server under test and on the standalone server, although it reaches them one by one.
 * (2) While a state is held, the monotonic clock runs slowly, so that no timeout ends the state.
 */
import { Failure } from '../../src/common/platform/failure.ts';
import type { Connection, Network } from '../../src/common/platform/network.ts';
import type { Platform } from '../../src/common/platform/platform.ts';
import { type Answer, answerOf } from '../../src/platforms/sim/answer.ts';
import type { Machine } from '../../src/platforms/sim/machine.ts';
import { startServer } from '../../src/platforms/sim/server.ts';
import { World } from '../../src/platforms/sim/world.ts';
import type { Server } from '../../src/server/server.ts';
import type { Words } from '../compat/differential/wire.ts';
import { Client } from './client.ts';
import { limits, startMs } from './data.ts';
import { moduleArgs, withModules } from './modules.ts';

const waitMsMax = 15_000;
const slowRate = 0.05;
const common = [
  ...['--save', '', '--notify-keyspace-events', 'KAn', '--repl-diskless-sync-delay', '0'],
  ...['--latency-tracking', 'no', '--databases', '4'],
  ...limits,
  ...moduleArgs,
];

/** Stalls the first outgoing connection that sends `text`: before the text, or before its reply. */
export interface Stall {
  readonly text: string;
  readonly before: 'request' | 'reply';
  readonly reached?: () => void;
}

export class Node {
  readonly machine: Machine;
  readonly #stage: Stage;
  readonly #args: Words;
  #server: Server | undefined;
  #stall: Stall | undefined;
  /** Ends the stall. It is set while a connection is stalled. */
  release: (() => void) | undefined;

  constructor(stage: Stage, name: string, args: Words) {
    this.machine = stage.world.addMachine(name);
    this.#stage = stage;
    this.#args = [...common, ...args];
  }

  get server(): Server {
    if (this.#server !== undefined && this.machine.isRunning) return this.#server;
    throw new Error(`${this.machine.name} is down: ${this.machine.lines.slice(-5).join('\n')}`);
  }

  /** Starts the server, after killing it if it runs. */
  boot(): this {
    const stage = this.#stage;
    this.machine.stop();
    this.#server = undefined;
    const booted = this.machine.boot();
    const platform: Platform = {
      ...withModules(booted),
      clock: { ...booted.clock, nowMs: () => stage.wallMs, monotonicUs: () => stage.monotonicUs },
      network: this.#stallable(booted.network),
    };
    startServer(platform, (server) => (this.#server = server), this.#args);
    stage.until(`${this.machine.name} starts`, () => this.#server !== undefined, 1);
    return this;
  }

  send(commands: readonly Words[]): Client {
    return new Client(this.#stage.network, this.machine.address, commands);
  }

  askAll(commands: readonly Words[]): Answer[] {
    const client = this.send(commands);
    this.#stage.until(`${this.machine.name} answers ${commands[0]}`, () => client.isDone, 1);
    client.close();
    return client.replies.map(answerOf);
  }

  ask(line: string): string {
    return String(this.askAll([line.split(' ')])[0]);
  }

  /** Like `ask`, but throws an error reply. */
  order(line: string): void {
    const reply = this.ask(line);
    if (reply.startsWith('-')) throw new Error(`${line}: ${reply}`);
  }

  /** Repeats the command until its reply matches. */
  await(line: string, reply: RegExp): void {
    const what = `${line} on ${this.machine.name} matches ${reply}`;
    this.#stage.until(what, () => reply.test(this.ask(line)));
  }

  /** Waits until a member of a Raft group votes and serves. */
  awaitRaft(): void {
    this.await('INFO raft', /raft_role:(leader|follower)\s+raft_state:ok/);
  }

  stall(stall: Stall): void {
    this.#stall = stall;
  }

  #stallable(network: Network): Network {
    return {
      ...network,
      connect: (to, handler, done) =>
        network.connect(to, handler, (result) => {
          if (!(result instanceof Failure)) this.#watch(result);
          done(result);
        }),
    };
  }

  #watch(connection: Connection): void {
    const write = connection.write.bind(connection);
    let held: Uint8Array[] | undefined;
    connection.write = (bytes, start, end) => {
      if (held !== undefined) return held.push(bytes.slice(start, end)) > 0;
      const stall = this.#stall;
      const at = stall ? Buffer.from(bytes.subarray(start, end)).indexOf(stall.text) : -1;
      if (stall === undefined || at < 0) return write(bytes, start, end);
      this.#stall = undefined;
      stall.reached?.();
      if (stall.before === 'reply') {
        connection.pause();
        this.release = () => connection.resume();
        return write(bytes, start, end);
      }
      held = [bytes.slice(start + at, end)];
      this.release = () => {
        for (const piece of held ?? []) write(piece, 0, piece.length);
        held = undefined;
      };
      return write(bytes, start, start + at);
    };
  }
}

export class Stage {
  readonly world: World;
  /** The network as the clients see it. */
  readonly network: Network;
  readonly nodes: Node[] = [];
  wallMs = startMs;
  #pace = { rate: 1, sinceUs: 0, baseUs: 0 };

  constructor(seed: number) {
    this.world = new World(seed);
    this.world.isHashing = false;
    this.network = this.world.addMachine('clients').boot().network;
  }

  get monotonicUs(): number {
    const { baseUs, rate, sinceUs } = this.#pace;
    return baseUs + Math.floor(rate * (this.world.nowUs - sinceUs));
  }

  /** See (2). */
  setSlow(isSlow: boolean): void {
    const rate = isSlow ? slowRate : 1;
    this.#pace = { rate, sinceUs: this.world.nowUs, baseUs: this.monotonicUs };
  }

  /** Adds a server without starting it. */
  add(name: string, ...args: Words): Node {
    const node = new Node(this, name, args);
    this.nodes.push(node);
    return node;
  }

  until(what: string, isTrue: () => boolean, everyMs = 50): void {
    const endUs = this.world.nowUs + 1000 * waitMsMax;
    while (!isTrue()) {
      if (this.world.nowUs > endUs) throw new Error(`timed out waiting until ${what}`);
      this.world.advance(everyMs);
    }
  }
}
