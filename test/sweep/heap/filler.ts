/**
 * Repeats each variant of a step for as long as the server's heap grows, and checks that the server
 * then still serves. It does not matter whether the server refuses, trims or keeps nothing.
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
import { size, type Variant, variantsOf } from './variants.ts';

/** Less growth than this in one round is noise, such as compiled code. */
const noiseBytes = 100 * 1024;
/** A server that has grown by more than this is replaced before the next variant. */
const spentBytes = 8 * 1024 * 1024;
const dosesMax = 16;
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
  #servers: Server[] = [];
  readonly #clients: Client[] = [];
  #client: Client | undefined;
  #previous: Buffer | undefined;
  #repetitions = 0;

  constructor(options: ServerOptions) {
    const { heapMb, nodeOptions = [`--max-old-space-size=${heapMb}`] } = options;
    const probe = ['--expose-gc', `--import=${new URL('probe.js', import.meta.url)}`];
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
        await this.#start(family);
        done = 0;
      }
      for (; done < at; done++) await this.#prepare(steps[done]);
    };
    for (let at = steps.length - stepsOf(input).length; at < steps.length; at++) {
      if (isMarked ? at < steps.length - 1 : unrepeatable.test(steps[at])) continue;
      if (steps[at] === 'generous') continue;
      await reach(at);
      const variants = variantsOf(steps[at].replace('$P', `${this.#servers.at(-1)?.port}`));
      if (variants.length === 0 || (!isMarked && (await this.#keepsNothing(variants)))) continue;
      for (let i = 0; i < variants.length; i++) {
        await reach(at);
        const port = `${this.#servers.at(-1)?.port}`;
        const finding = await this.#fill(variantsOf(steps[at].replace('$P', port))[i]);
        if (finding !== undefined) yield finding;
      }
    }
    await this.stop();
  }

  /** Returns the failures that the servers logged. */
  async stop(): Promise<string> {
    const logged = await Promise.all(this.#servers.splice(0).map((server) => server.stop()));
    this.#disconnect();
    return logged.join('\n').trim();
  }

  async #start({ mode }: Family): Promise<void> {
    this.#servers =
      mode === undefined
        ? [await Server.start(this.#options, ['--maxclients', `${2 * connectionsMax}`])]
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
    try {
      // The first round also loads and compiles code.
      for (let round = 0, before = await this.#measure(); round < 2; round++) {
        for (const variant of variants) await this.#repeat(variant, variant.dose);
        const after = await this.#measure();
        if (after - before < noiseBytes) return true;
        before = after;
      }
      if ((await this.#measure()) < 3 * spentBytes) return false;
    } catch {
      // The variants now run one by one, which shows the one that failed.
    }
    await this.stop();
    return false;
  }

  async #fill(variant: Variant): Promise<Finding | undefined> {
    try {
      const startBytes = await this.#measure();
      let heapBytes = startBytes;
      for (let doses = 1, before = 0; heapBytes - before >= noiseBytes; doses *= 2) {
        before = heapBytes;
        await this.#repeat(variant, variant.dose * Math.min(doses, dosesMax));
        heapBytes = await this.#measure();
      }
      // The server may have no room for another client.
      for (const client of this.#clients.splice(0, connectionsAtOnce)) client.close();
      await this.#measure();
      this.#client?.close();
      this.#client = new Client(this.#servers[0]);
      assert.equal(await this.#client.run('PING'), '+PONG\r\n');
      if (heapBytes - startBytes < spentBytes) return undefined;
      await this.stop();
      return { variant: variant.name, heapBytes };
    } catch (error) {
      return { variant: variant.name, failure: `${error} ${await this.stop()}` };
    }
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
  async #measure(): Promise<number> {
    const ports = this.#servers.map(({ log }) => Number(/Heap probe: (\d+)/.exec(log)?.[1]));
    const sizes = await Promise.all(ports.map((port) => text(connect(port, '127.0.0.1'))));
    assert.ok(!sizes.includes(''), 'the server ended');
    return Math.max(...sizes.map(Number));
  }

  #disconnect(): void {
    for (const client of [this.#client, ...this.#clients.splice(0)]) client?.close();
    this.#client = undefined;
  }
}
