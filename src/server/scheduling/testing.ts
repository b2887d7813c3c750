/** Compares a server whose slices have one element with a server that runs commands serially. */
import { assert } from '../../common/base/assert.ts';
import { type TestClient, TestServer } from '../testing.ts';

export const tinySlices = { 'scheduler-slice-elements': '1' };

/** Every command that runs in slices, by the type of its key `@`. */
export const slicedReads: Readonly<Record<string, readonly string[]>> = {
  hash: ['HGETALL @', 'HKEYS @', 'HVALS @', 'HSCAN @ 0 COUNT 9999 MATCH ?*', 'DUMP @'],
  set: [
    ...['SMEMBERS @', 'SSCAN @ 0 COUNT 9999', 'SINTER @ @', 'SINTERCARD 2 @ @', 'SUNION @'],
    ...['SDIFF @ missing', 'SDIFFCARD 2 @ missing', 'DUMP @'],
  ],
  zset: [
    ...['ZRANGE @ 0 -1 WITHSCORES', 'ZREVRANGE @ 1 -1', 'ZRANGEBYSCORE @ -inf +inf LIMIT 1 99'],
    ...['ZREVRANGEBYSCORE @ +inf -inf', 'ZRANGEBYLEX @ - +', 'ZREVRANGEBYLEX @ + -'],
    ...['ZSCAN @ 0 COUNT 9999', 'DUMP @'],
  ],
  list: ['LRANGE @ 0 -1', 'DUMP @'],
  stream: ['XRANGE @ - +', 'XREVRANGE @ + -', 'XREAD STREAMS @ @ 0 1-1', 'DUMP @'],
  any: ['KEYS *', 'SCAN 0 COUNT 99999 MATCH ?*'],
};

/** Sends a command whose arguments are separated by spaces, and returns the reply. */
export function ask(client: TestClient, line: string): string {
  return client.ask(...line.split(' '));
}

export function numbers(count: number, make = (i: number): string => `m${i}`): string {
  return Array.from({ length: count }, (_, i) => make(i)).join(' ');
}

/** Connects a client whose commands never wait, like those of a primary. */
export function impatient(test: TestServer): TestClient {
  const client = test.connect();
  const session = test.server.engine.sessions.get(client.id);
  assert(session !== undefined, 'test: a client has a session');
  session.user = undefined;
  return client;
}

export interface Interleaving {
  readonly read: string;
  /** What the reader sends before. */
  readonly greeting?: readonly string[];
  /** The iterations of the event loop between the start of the read and the event. */
  readonly iterations: number;
  /** Returns the clients whose output is to be compared. */
  event(test: TestServer): readonly TestClient[];
}

export class Twins {
  readonly sliced: TestServer;
  readonly serial: TestServer;
  /** The commands that were in progress when an event came. */
  readonly interrupted = new Set<string>();

  constructor(directives: Readonly<Record<string, string>> = {}) {
    this.sliced = new TestServer({ ...directives, save: '', ...tinySlices });
    this.serial = new TestServer({ ...directives, save: '', 'scheduler-slice-us': '0' });
  }

  /** Runs the commands on both servers. Returns the last reply of each. */
  run(commands: readonly (readonly string[])[]): string[] {
    return [this.sliced, this.serial].map((test) => {
      const client = test.connect();
      const replies = commands.map((words) => client.ask(...words));
      client.link.hangUp();
      return replies.at(-1) ?? '';
    });
  }

  /** Returns what the clients of each server receive, which must be the same. */
  play(interleaving: Interleaving): [string[], string[]] {
    return [this.#play(this.sliced, interleaving), this.#play(this.serial, interleaving)];
  }

  #play(test: TestServer, { event, greeting = [], iterations, read }: Interleaving): string[] {
    const { reads } = test.server.engine;
    const clients = [test.connect()];
    for (const line of greeting) ask(clients[0], line);
    test.inOneTurn(() => {
      clients[0].send(`PING\r\n${read}\r\n`);
      for (let i = 0; i <= iterations; i++) test.iterate();
      if (reads.count > 0) this.interrupted.add(read.split(' ')[0]);
      clients.push(...event(test));
    });
    assert(reads.count === 0, 'test: every read ends');
    // Active expiry skips a key while it is being read.
    test.advance(100);
    const heard = clients.map((client) => client.heard());
    for (const { link } of clients) link.hangUp();
    // A key that is removed meanwhile is listed earlier.
    if (/^(KEYS|SCAN)/.test(read)) heard[0] = heard[0].split('\r\n').sort().join();
    return heard;
  }
}
