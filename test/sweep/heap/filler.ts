/**
 * Repeats each variant of a step for as long as the server's heap grows, and checks that the server
 * then still serves, reports, saves and restarts. It does not matter whether the server refuses,
 * trims or keeps nothing.
 *
 * The steps of an input run in order, so each one finds the state that the earlier ones made. The
 * step `generous` raises the length of every log, and makes every command qualify for it.
 */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { modes } from '../modes.ts';
import { Client, Server, type ServerOptions } from '../server.ts';
import { encode, type Family, fixturesOf, stepsOf } from '../template.ts';
import { reportsOf } from './reports.ts';
import { floodsOf, size, type Variant, variantsOf } from './variants.ts';

/** Less growth than this in one round is noise, such as compiled code. */
const noiseBytes = 100 * 1024;
/** A server that has grown by more than this is restarted, and then replaced. */
const spentBytes = 4 * 1024 * 1024;
const sampleShare = 0.02;
/** A command that allocates less than this in total cannot fill the heap. */
const harmlessBytes = 50_000_000;
const dosesMax = 16;
/** A repeated command such as SUNIONSTORE would otherwise fill the machine with copies. */
const dataLimit = '2gb';
const connectionsMax = 16_000;
const connectionsAtOnce = 200;
/** These would block with another key, or contact another server. */
const unrepeatable = /^(B[LRZ](?!ESS)|WAIT|MIGRATE)/;

export interface Finding {
  readonly variant: string;
  /** The heap in use when it stopped growing. Absent if the server failed. */
  readonly heapBytes?: number;
  readonly failure?: string;
}

export class Filler {
  readonly #options: ServerOptions;
  readonly #isWanted: (variant: string) => boolean;
  #servers: Server[] = [];
  readonly #clients: Client[] = [];
  #client: Client | undefined;
  #previous: Buffer | undefined;
  #repetitions = 0;

  constructor(options: ServerOptions, isWanted: (variant: string) => boolean) {
    this.#isWanted = isWanted;
    const { heapMb, nodeOptions = [`--max-old-space-size=${heapMb}`] } = options;
    const probe = ['--expose-gc', `--import=${new URL('probe.ts', import.meta.url)}`];
    this.#options = { ...options, nodeOptions: [...nodeOptions, ...probe] };
  }

  /** Yields the variants that made the heap grow or the server fail. */
  async *run(family: Family, input: string): AsyncGenerator<Finding> {
    const fixtures = [...new Set(fixturesOf(input))].map((name) => family.fixtures[name]);
    const steps = [...fixtures, input].flatMap(stepsOf).map(({ template }) => template);
    const isMarked = /\$U|(^|; )(clients|waiting) /.test(input);
    let done = 0;
    const reach = async (at: number): Promise<void> => {
      if (this.#servers.length === 0) {
        await this.#start(family, isMarked ? '0' : dataLimit);
        done = 0;
      }
      for (; done < at; done++) await this.#prepare(steps[done]);
    };
    for (let at = steps.length - stepsOf(input).length; at < steps.length; at++) {
      if (isMarked ? at < steps.length - 1 : unrepeatable.test(steps[at])) continue;
      if (steps[at] === 'generous') continue;
      await reach(at);
      const step = (): string => steps[at].replace('$P', `${this.#servers.at(-1)?.port}`);
      const repeated = variantsOf(step()).filter(({ name }) => this.#isWanted(name));
      const isQuiet = !isMarked && (await this.#keepsNothing(repeated));
      const variants = (): Variant[] => [
        ...(isQuiet ? [] : variantsOf(step())),
        ...floodsOf(step()),
      ];
      for (let i = 0; i < variants().length; i++) {
        if (!this.#isWanted(variants()[i].name)) continue;
        await reach(at);
        const { dose, name } = variants()[i];
        const sample = floodsOf(step(), sampleShare).find((flood) => flood.name === name);
        if (dose === 0 && !isMarked && (await this.#allocatesLittle(sample!))) continue;
        await reach(at);
        const finding = await this.#fill(variants()[i]);
        if (finding !== undefined) yield finding;
      }
    }
    // A start costs more than most inputs of the command sweep, which can share a server.
    if (isMarked) await this.stop();
    else if (this.#servers.length > 0) await this.#exchange(encode('RESET & FLUSHALL', 0));
  }

  /** Returns the failures that the servers logged. */
  async stop(): Promise<string> {
    const logged = await Promise.all(this.#servers.splice(0).map((server) => server.stop()));
    this.#disconnect();
    return logged.join('\n').trim();
  }

  async #start({ mode }: Family, maxmemory: string): Promise<void> {
    const args = ['--maxclients', `${2 * connectionsMax}`, '--maxmemory', maxmemory];
    this.#servers =
      mode === undefined
        ? [await Server.start(this.#options, args)]
        : await modes[mode](this.#options);
  }

  async #prepare(step: string): Promise<void> {
    if (unrepeatable.test(step)) return;
    if (step !== 'generous') {
      const template = step.replace('$P', `${this.#servers.at(-1)?.port}`);
      this.#previous = await this.#exchange(encode(template, size, this.#previous));
      return;
    }
    const reply = await this.#exchange(encode('CONFIG GET *-max-len *-than', 0));
    for (const [name] of String(reply).matchAll(/^\S+-(max-len|than)(?=\r)/gm)) {
      await this.#exchange(encode(`CONFIG SET ${name} ${name.endsWith('than') ? 0 : 1e9}`, 0));
    }
  }

  /** Tries all variants with one measurement, because most steps keep nothing. */
  async #keepsNothing(variants: readonly Variant[]): Promise<boolean> {
    if (variants.length === 0) return true;
    try {
      // The first round also loads and compiles code.
      for (let round = 0, before = await this.#measure(); round < 2; round++) {
        for (const variant of variants) await this.#repeat(variant, variant.dose);
        const after = await this.#measure();
        if (after - before < noiseBytes) return true;
        before = after;
      }
      if ((await this.#measure()) < 6 * spentBytes) return false;
    } catch {
      // The variants now run one by one, which shows the one that failed.
    }
    await this.stop();
    return false;
  }

  /** Most commands work on bytes, and would only waste time on a request of the full size. */
  async #allocatesLittle(sample: Variant): Promise<boolean> {
    try {
      const before = await this.#measure('allocated');
      await this.#repeat(sample, 1);
      return (await this.#measure('allocated')) - before < sampleShare * harmlessBytes;
    } catch {
      await this.stop();
      return false;
    }
  }

  async #fill(variant: Variant): Promise<Finding | undefined> {
    let stage = 'filling';
    try {
      const startBytes = await this.#measure();
      let heapBytes = startBytes;
      for (let doses = 1, before = 0; heapBytes - before >= noiseBytes; doses *= 2) {
        before = variant.dose === 0 ? Number.POSITIVE_INFINITY : heapBytes;
        await this.#repeat(variant, variant.dose * Math.min(doses, dosesMax) || 1);
        heapBytes = await this.#measure();
      }
      // The server may have no room for another client.
      for (const client of this.#clients.splice(0, connectionsAtOnce)) client.close();
      await this.#measure();
      const client = await this.#connect();
      if (heapBytes - startBytes < spentBytes) return undefined;
      stage = 'reports';
      await client.run((await reportsOf(client)).join(' & '));
      stage = 'restart';
      this.#disconnect();
      await this.#servers[0].restart();
      await (await this.#connect()).run('FT.SEARCH i * & INFO everything');
      await this.stop();
      return { variant: variant.name, heapBytes };
    } catch (error) {
      const reason = `${stage}: ${String(error).slice(-300)}`;
      return { variant: variant.name, failure: `${reason} ${await this.stop()}` };
    }
  }

  /** Opens a connection that has none of the state of the others. */
  async #connect(): Promise<Client> {
    const client = new Client(this.#servers[0]);
    this.#clients.push(client);
    assert.equal(await client.run('PING'), '+PONG\r\n');
    return client;
  }

  async #repeat({ connections, requests }: Variant, count: number): Promise<void> {
    const next = (): Buffer[] => requests(++this.#repetitions, this.#previous);
    if (connections === 'one') {
      await this.#exchange([Buffer.concat(Array.from({ length: count }, next).flat())]);
      return;
    }
    let left = Math.min(count, connectionsMax - this.#clients.length);
    for (; left > 0; left -= connectionsAtOnce) {
      const length = Math.min(left, connectionsAtOnce);
      const clients = Array.from({ length }, () => new Client(this.#servers[0]));
      this.#clients.push(...clients);
      await Promise.allSettled(
        clients.map((one) => (connections === 'waiting' ? one.send(next()) : one.exchange(next()))),
      );
      await this.#exchange([]);
    }
  }

  /** Returns nothing if the server closes the connection, which is a way to refuse. */
  async #exchange(requests: readonly Buffer[]): Promise<Buffer | undefined> {
    this.#client ??= new Client(this.#servers[0]);
    try {
      return await this.#client.exchange(requests);
    } catch {
      this.#client = undefined;
      return undefined;
    }
  }

  /** Returns the largest heap of the servers. Fails if one of them has ended. */
  async #measure(kind: 'live' | 'allocated' = 'live'): Promise<number> {
    const ports = this.#servers.map(({ log }) => Number(/Heap probe: (\d+)/.exec(log)?.[1]));
    const sizes = await Promise.all(
      ports.map((port) => text(connect(port, '127.0.0.1').end(kind))),
    );
    assert.ok(!sizes.includes(''), 'the server ended');
    return Math.max(...sizes.map(Number));
  }

  #disconnect(): void {
    for (const client of [this.#client, ...this.#clients.splice(0)]) client?.close();
    this.#client = undefined;
  }
}
