/** One server with one dimension at one size. Builds the state, runs probes in it and clears it. */
import { setImmediate, setTimeout } from 'node:timers/promises';
import { Client } from '../../test/sweep/server.ts';
import { CpuClock } from '../every-command/cpu-clock.ts';
import { encode } from '../harness/commands.ts';
import type { Server } from '../harness/server.ts';
import type { Dimension } from './dimensions.ts';
import { Member } from './member.ts';
import { actions, fixturesOf, type Probe } from './subjects.ts';

const callsMax = 2000;
const pipelineBytesMax = 1_000_000;
/** A probe changes at most this share of the items at a time. */
const changedShare = 0.25;
/** A prime, so that its multiples visit every item. */
const stride = 611_953;
const openedAtOnce = 100;
const idleMs = 100;
const clearing = 'RESET & FLUSHALL SYNC & SCRIPT FLUSH SYNC & FUNCTION FLUSH SYNC';
const warmedByServer = new Map<Server, Set<string>>();

export class State {
  /** The probes that this server has already run many times. */
  readonly warmed: Set<string>;
  readonly #server: Server;
  readonly #dimension: Dimension;
  readonly #size: number;
  readonly #client: Client;
  readonly #clock: CpuClock;
  readonly #members: Member[] = [];
  readonly #pipelines = new Map<string, Buffer>();
  readonly #commands = new Set<string>();
  #holder: Client | undefined;
  #hasHeard = false;

  private constructor(server: Server, dimension: Dimension, size: number) {
    this.#server = server;
    this.#dimension = dimension;
    this.#size = size;
    this.#client = new Client(server);
    this.#clock = new CpuClock(server.pid);
    this.warmed = warmedByServer.get(server) ?? new Set();
    warmedByServer.set(server, this.warmed);
  }

  static async build(server: Server, dimension: Dimension, size: number): Promise<State> {
    const state = new State(server, dimension, size);
    const names = await state.#client.run('COMMAND LIST');
    for (const name of names.toUpperCase().split('\r\n')) state.#commands.add(name);
    for (const fixture of fixturesOf(dimension)) await state.#sendIfKnown(fixture, [0]);
    await state.#sendIfKnown(dimension.setup, [0]);
    await state.#sendIfKnown(dimension.add, state.#items(size));
    if (dimension.client !== undefined) await state.#connect(state.#items(size));
    if (dimension.held !== undefined) await state.#hold(dimension.held);
    await state.#settle();
    return state;
  }

  async clear(): Promise<void> {
    for (const member of this.#members) member.close();
    this.#holder?.close();
    await this.#sendIfKnown(this.#dimension.remove, this.#items(this.#size));
    await this.#sendIfKnown(this.#dimension.teardown, [0]);
    await this.#sendIfKnown(clearing, [0]);
    while ((await this.#client.info('clients', 'connected_clients')) > 1) await setTimeout(10);
    this.#client.close();
    this.#clock.close();
  }

  supports({ steps }: Pick<Probe, 'steps'>): boolean {
    const names = steps.flatMap((step) => step.split(' & ')).map((call) => call.split(' ')[0]);
    return names.every((name) => this.#commands.has(name) || name.startsWith('('));
  }

  /** The greatest number of calls in a pipeline that leaves the state at about its size. */
  countMax({ steps }: Probe): number {
    if (steps.includes(actions.idle)) return 1;
    const { add, loop } = this.#dimension;
    const serves = loop !== undefined && /ADD|PUSH/.test(steps[0]);
    const changes = serves || (steps.length > 1 && (add !== undefined || /[#$(]/.test(`${steps}`)));
    const bytes = Math.max(...steps.map((step) => this.#requests(step, 0).join('').length));
    const count = changes ? changedShare * this.#size : callsMax;
    return Math.ceil(Math.min(count, callsMax, pipelineBytesMax / bytes));
  }

  /** Calls each step `count` times, and returns the CPU microseconds of each step. */
  async run({ steps }: Probe, count: number): Promise<number[]> {
    const items = this.#items(count);
    const readings = [this.#clock.readUs()];
    for (const step of steps) {
      if (step === actions.idle) await setTimeout(idleMs);
      else if (step === actions.connect) await this.#connect(items);
      else if (step === actions.disconnect) for (const item of items) this.#members[item].close();
      else await this.#send(step, items);
      if (this.#members.length > 0 && step !== actions.idle) await this.#settle();
      readings.push(this.#clock.readUs());
    }
    return readings.slice(1).map((us, i) => us - readings[i]);
  }

  /** Returns the numbers of `count` items, in a shuffled order. */
  #items(count: number): number[] {
    return Array.from({ length: count }, (_, i) => ((i + 1) * stride) % this.#size);
  }

  /** Expands the notation of subjects.ts. */
  #requests(step: string, item: number, call = 0): string[] {
    const padding = this.#dimension.padsNames ? 'n'.repeat(this.#size) : '';
    return step.split(' & ').map((request) => {
      const words = request
        .split(' ')
        .map((word) =>
          word
            .replaceAll('#', `${item}`)
            .replaceAll('%', `${call}`)
            .replaceAll('$ID', `${this.#members[item]?.id}`)
            .replaceAll('$N', `${this.#size}`)
            .replace(/^:/, padding)
            .replaceAll('^', ' ')
            .replace('SHEBANG', '#!lua')
            .replace('\\n', '\n'),
        );
      return encode(words);
    });
  }

  async #sendIfKnown(step: string | undefined, items: readonly number[]): Promise<void> {
    if (step !== undefined && this.supports({ steps: [step] })) await this.#send(step, items);
  }

  async #send(step: string, items: readonly number[]): Promise<void> {
    const key = `${items.length} ${step}`;
    const pipeline =
      this.#pipelines.get(key) ??
      Buffer.from(items.flatMap((item, call) => this.#requests(step, item, call)).join(''));
    if (!step.includes('$ID')) this.#pipelines.set(key, pipeline);
    const reply = await this.#client.exchange([pipeline]);
    const error = /^-(?!WRONGPASS)[A-Z]{3,}.*/m.exec(reply.toString('latin1', 0, 4096));
    if (error !== null) throw new Error(`${this.#dimension.name}: ${step}: ${error[0]}`);
  }

  async #connect(items: readonly number[]): Promise<void> {
    const { client, loop } = this.#dimension;
    const heard = (): void => {
      this.#hasHeard = true;
    };
    for (let from = 0; from < items.length; from += openedAtOnce) {
      const opened = items.slice(from, from + openedAtOnce).map(async (item) => {
        this.#members[item]?.close();
        this.#members[item] = await Member.open(this.#server.port, {
          setup: client ? this.#requests(client, item) : [],
          loop: loop && this.#requests(loop, item).join(''),
          heard,
        });
      });
      await Promise.all(opened);
    }
  }

  async #hold(step: string): Promise<void> {
    const setup = this.#items(this.#size).flatMap((item) => this.#requests(step, item));
    this.#holder = new Client(this.#server);
    // A subscriber's PING has the usual reply in RESP3.
    await this.#holder.exchange([Buffer.from(encode(['HELLO', '3']) + setup.join(''))]);
  }

  /** Waits until the members have received their replies and have blocked again. */
  async #settle(): Promise<void> {
    do {
      this.#hasHeard = false;
      await this.#client.exchange([]);
      await setImmediate();
    } while (this.#hasHeard);
  }
}
