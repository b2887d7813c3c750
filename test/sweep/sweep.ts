/**
 * Runs inputs against the two servers of a mode, and checks for each that:
 *
 * (1) Both servers survive and reply.
 * (2) There is no error that the input does not state, and a refused command changes nothing.
 * (3) A replica applies the changes without an error or another full sync, and has the same
 *     results. Above `digestSizeMax` only lengths are compared, because a digest takes seconds.
 *
 * After a failure, the next input gets new servers.
 */
import assert from 'node:assert/strict';
import { type Mode, modes } from './modes.ts';
import { Client, type Server, type ServerOptions } from './server.ts';
import { encode, type Family, fixturesOf, stepsOf } from './template.ts';

const digestSizeMax = 10_000;
const waitsMax = 1800;
const lengths = ['STRLEN', 'LLEN', 'SCARD', 'ZCARD', 'HLEN', 'XLEN', 'ARCOUNT', 'JSON.ARRLEN']
  .map((command) => `${command} copy & ${command} out`)
  .join(' & ');

export interface Outcome {
  readonly failure?: string;
  /** The errors of the steps that exceeded a limit. */
  readonly refusals: readonly string[];
}

interface Pair {
  readonly mode: Mode;
  readonly first: Server;
  readonly second: Server;
  readonly toFirst: Client;
  readonly toSecond: Client;
}

export class Sweep {
  readonly #options: ServerOptions;
  readonly #size: number;
  readonly #built = new Set<string>();
  #family: Family | undefined;
  #pair: Pair | undefined;

  constructor(options: ServerOptions, size: number) {
    this.#options = options;
    this.#size = size;
  }

  async run(family: Family, input: string): Promise<Outcome> {
    const { mode = 'replication' } = family;
    if (this.#pair?.mode !== mode) await this.stop();
    this.#pair ??= await this.#start(mode);
    const pair = this.#pair;
    try {
      await this.#prepare(pair, family, input);
      const refusals = await this.#send(pair, input);
      if (mode === 'replication') await this.#checkReplica(pair);
      else await pair.toSecond.run('PING');
      await pair.toFirst.run('DEL copy out & CONFIG SET notify-keyspace-events K');
      return { refusals };
    } catch (error) {
      return {
        failure: [(error as Error).message, ...(await this.stop())].join('\n'),
        refusals: [],
      };
    }
  }

  /** Stops the servers, and returns the failures that they logged. */
  async stop(): Promise<string[]> {
    const pair = this.#pair;
    this.#pair = undefined;
    this.#family = undefined;
    pair?.toFirst.close();
    pair?.toSecond.close();
    const logged: string[] = [];
    for (const role of ['second', 'first'] as const) {
      const lines = await pair?.[role].stop();
      if (lines !== undefined) logged.push(`${role}: ${lines}`);
    }
    return logged;
  }

  async #start(mode: Mode): Promise<Pair> {
    const [first, second] = await modes[mode](this.#options);
    return { mode, first, second, toFirst: new Client(first), toSecond: new Client(second) };
  }

  async #prepare(pair: Pair, family: Family, input: string): Promise<void> {
    if (family !== this.#family) {
      this.#family = family;
      this.#built.clear();
      // FLUSHALL would cancel the first full sync.
      await catchUp(pair);
      await pair.toFirst.run('FLUSHALL SYNC');
      await catchUp(pair);
    }
    for (const name of fixturesOf(input)) {
      if (this.#built.has(name)) continue;
      this.#built.add(name);
      await this.#send(pair, family.fixtures[name]);
    }
  }

  async #send(pair: Pair, input: string): Promise<string[]> {
    // A Sentinel has no data, and a follower may still be applying an earlier step.
    const writer = ['sentinel', 'raft'].includes(pair.mode) ? pair.toSecond : pair.toFirst;
    const changes = (): Promise<number> =>
      writer.info('persistence', 'rdb_changes_since_last_save');
    const clients = [new Client(pair.first), new Client(pair.second)];
    const refusals: string[] = [];
    let reply: Buffer | undefined;
    try {
      for (const { error, isForSecond, mustFail, template } of stepsOf(
        input.replace('$P', `${pair.second.port}`),
      )) {
        const before = error === undefined ? 0 : await changes();
        reply = await clients[Number(isForSecond)]
          .exchange(encode(template, this.#size, reply))
          .catch(({ message }) => assert.fail(`${template}: ${message}`));
        const got = /^-(?![\d@]|inf|nan).{1,200}/m.exec(textOf(reply))?.[0];
        if (got === undefined) {
          assert.ok(!mustFail, `${template}: no error`);
          // Several large steps could exceed the replica's output buffer limit together.
          if (this.#size > digestSizeMax) await catchUp(pair);
          continue;
        }
        assert.ok(error !== undefined && new RegExp(error).test(got), `${template}: ${got}`);
        assert.equal(await changes(), before, `${template}: changed data before its error`);
        if (!mustFail) refusals.push(got);
      }
    } finally {
      for (const client of clients) client.close();
    }
    return refusals;
  }

  async #checkReplica(pair: Pair): Promise<void> {
    const { toFirst, toSecond } = pair;
    await catchUp(pair);
    assert.equal(await toSecond.info('stats', 'unexpected_error_replies'), 0, 'the replica failed');
    assert.equal(await toFirst.info('stats', 'sync_full'), 1, 'the replica synced again');
    const values = this.#size > digestSizeMax ? lengths : 'DEBUG DIGEST-VALUE copy out';
    const summary = `DBSIZE & ${values}`;
    const [expected, actual] = await Promise.all([toFirst.run(summary), toSecond.run(summary)]);
    assert.equal(actual, expected, 'the replica has other data');
  }
}

/** Returns the part of a reply that is searched for errors. Binary payloads are left out. */
function textOf(reply: Buffer): string {
  const text = reply.toString('latin1', 0, 4096);
  return text.includes('\0') || text.startsWith('$') ? '' : `${text} ${reply.subarray(-256)}`;
}

async function catchUp({ mode, toFirst, toSecond }: Pair): Promise<void> {
  if (mode !== 'replication') return;
  // WAIT covers only the writes up to this client's last one.
  await toFirst.run('SET sweep 1');
  for (let i = 0; i < waitsMax; i++) {
    if ((await toFirst.run('WAIT 1 100')) === ':1\r\n') return;
    await toSecond.run('PING');
  }
  assert.fail('the replica did not catch up');
}
