/**
 * Runs one input at one size on one server, any number of times and always on the same data.
 *
 * A round trip to an idle server costs more than most commands, so each step is sent many times in
 * one pipeline. Each of these calls writes to keys of its own, whose names end in its number.
 */
import type { Client } from '../../test/sweep/server.ts';
import { encode } from '../../test/sweep/template.ts';
import type { CpuClock } from './cpu-clock.ts';
import { callNumber, type Input } from './inputs.ts';

const cleanup = `DEL copy${callNumber} out${callNumber}`;
/** A DUMP payload can contain the placeholder too. */
const afterKeyName = new RegExp(`(?<=\\b(?:copy|out|k\\d+))${callNumber}`);
const flush = 'RESET & FLUSHALL SYNC & CONFIG SET notify-keyspace-events ';

export interface Outcome {
  /** The size of the request and the reply. */
  readonly bytes: number;
  readonly hasFailed: boolean;
}

export class Trial {
  readonly #client: Client;
  readonly #steps: readonly string[];
  readonly #size: number;
  readonly #setup: Buffer[];
  readonly #requests: Buffer[] = [];
  #pipelines: Buffer[] = [];
  #cleanup: Buffer[] = [];
  #keyCount = '';

  constructor(client: Client, { scale, setup, steps }: Input, size: number) {
    this.#client = client;
    this.#steps = steps;
    this.#size = size * scale;
    this.#setup = [flush, ...setup].flatMap((step) => encode(step, this.#size));
  }

  /** Builds the data and calls each step once. */
  async prepare(): Promise<Outcome[]> {
    let reply = await this.#client.exchange(this.#setup);
    if (hasError(reply)) return this.#steps.map(() => ({ bytes: 0, hasFailed: true }));
    this.#keyCount = await this.#client.run('DBSIZE');
    const outcomes: Outcome[] = [];
    for (const step of this.#steps) {
      const request = Buffer.concat(encode(step, this.#size, reply));
      this.#requests.push(request);
      reply = await this.#client.exchange([numbered(request, 1)]);
      outcomes.push({
        bytes: request.length + reply.length,
        hasFailed: hasError(reply),
      });
    }
    this.setCounts(this.#steps.map(() => 1));
    await this.#restore();
    return outcomes;
  }

  /** Sets the number of calls of each step. */
  setCounts(counts: readonly number[]): void {
    this.#pipelines = this.#requests.map((request, i) => numbered(request, counts[i]));
    const keyCount = counts[this.#steps.findIndex((step) => step.includes(callNumber))] ?? 0;
    const deletions = numbered(Buffer.concat(encode(cleanup, 0)), keyCount);
    this.#cleanup = [
      ...[1, 0].flatMap((db) => [...encode(`RESET & SELECT ${db}`, 0), deletions]),
      ...encode('DBSIZE', 0),
    ];
  }

  /** Returns the microseconds of each step's pipeline. */
  async run(clock: CpuClock): Promise<number[]> {
    const readings = [clock.readUs()];
    for (const pipeline of this.#pipelines) {
      await this.#client.exchange([pipeline]);
      readings.push(clock.readUs());
    }
    await this.#restore();
    return readings.slice(1).map((us, i) => us - readings[i]);
  }

  async #restore(): Promise<void> {
    const reply = await this.#client.exchange(this.#cleanup);
    if (!`${reply}`.endsWith(this.#keyCount)) await this.#client.exchange(this.#setup);
  }
}

function numbered(request: Buffer, count: number): Buffer {
  const parts = request.toString('latin1').split(afterKeyName);
  const calls = Array.from({ length: count }, (_, i) =>
    parts.join(`${i}`.padStart(callNumber.length, '0')),
  );
  return Buffer.from(calls.join(''), 'latin1');
}

function hasError(reply: Buffer): boolean {
  return /^-[A-Z]{3,} /m.test(reply.toString('latin1', 0, 64));
}
