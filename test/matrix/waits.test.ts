/**
 * Crosses every reason for which a command can wait with what can happen meanwhile. The outcome
 * must be that of a server on which, as in Redis, only a pause or the debugger makes a command
 * wait. No event may make the server do the waiting work at once, which would block bystanders.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { latin1 } from '../../src/common/base/bytes.ts';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { type Command, commandFlags } from '../../src/database/engine/command.ts';
import { Digester } from '../../src/database/engine/digest.ts';
import type { Transfer } from '../../src/database/engine/waiting/moving-keys.ts';
import { waitKinds } from '../../src/database/engine/waiting/reasons.ts';
import { ask, numbers, tinySlices } from '../../src/server/scheduling/testing.ts';
import { type TestClient, TestServer } from '../../src/server/testing.ts';

type Step = (server: TestServer) => unknown;

interface Reason {
  readonly directives?: Readonly<Record<string, string>>;
  readonly setup?: readonly string[];
  /** What the client sends first. */
  readonly before?: string;
  /** That request waits, so the server has not looked at the following ones. */
  readonly isBehind?: true;
  /** What other clients send first. */
  readonly others?: readonly string[];
  readonly begin?: Step;
  /** Follows the client's requests. */
  readonly after?: Step;
  readonly end?: Step;
  /** Redis has this wait too. */
  readonly isInRedis?: true;
  /** It is a pause that Redis does not have. INFO shows it as one. */
  readonly isPause?: true;
  /** The wait outlasts these events, so the requests may count as sent after them. */
  readonly outlasts?: readonly string[];
}

function say(server: TestServer, lines: string): TestClient {
  const client = server.connect();
  client.send(`${lines.replaceAll('; ', '\r\n')}\r\n`);
  return client;
}
const keys = ['hash', 'list', 'set', 'stream', 'count', 'none'];
const transfers = new WeakMap<object, Transfer>();
const stopping = ['SHUTDOWN', 'SIGTERM', 'REPLICAOF'];
const pauseOf = (reason: 'restart' | 'snapshot'): Reason => ({
  isPause: true,
  begin: ({ server }) => server.engine.beginPause(reason, 'write', Number.MAX_SAFE_INTEGER),
  end: ({ server }) => server.event(() => server.engine.unpause(reason)),
});

const reasons: Readonly<Record<string, Reason>> = {
  time: { before: 'SORT none' },
  reply: { before: 'HGETALL other', isBehind: true },
  lock: { others: ['HGETALL hash', 'LRANGE list 0 -1', 'SMEMBERS set', 'SSCAN set 0 COUNT 99'] },
  freeing: { setup: [`SADD large ${numbers(3000)}`], before: 'DEL large' },
  eviction: {
    directives: { 'maxmemory-eviction-tenacity': '0' },
    setup: [
      `SADD large ${numbers(70, (i) => `${i}`.padEnd(60, '.'))}`,
      ...Array.from({ length: 90 }, (_, i) => `COPY large m${i}`),
    ],
    begin(server) {
      say(server, `UNLINK ${numbers(90)}`);
      server.iterate();
      server.configure({ maxmemory: `${server.server.engine.account.dataBytes - 330_000}` });
      server.readingUs = 1;
    },
    end: (server) => server.configure({ maxmemory: '0' }),
  },
  snapshot: {
    begin: ({ server }) => server.engine.gates.set('snapshot', true),
    end: ({ server }) => server.event(() => server.writePace.end()),
  },
  index: {
    setup: [`MSET ${numbers(2400, (i) => `m${i} 1`)}`],
    before: 'FT.CREATE index PREFIX 1 m SCHEMA f TAG\r\nFT.SEARCH index *',
    isBehind: true,
  },
  migration: {
    begin({ server }) {
      const plan = { database: 0, names: new Set(keys), slot: undefined, hasLinks: false };
      transfers.set(server, server.engine.moving.begin(plan));
    },
    end({ server }) {
      server.engine.moving.end(transfers.get(server)!);
      server.event(() => server.engine.waits.retry('migration'));
    },
  },
  claim: {
    begin(server) {
      const writes = keys.map((key) => `PERSIST ${key}\r\n`).join('');
      const { link } = say(server, `HGETALL other\r\n${writes}`);
      link.handler.finished?.();
    },
  },
  earlierWrites: {
    others: ['HGETALL other; SET earlier 1'],
    before: 'CLIENT PAUSE 0',
    isBehind: true,
  },
  restart: { ...pauseOf('restart'), outlasts: stopping },
  raftSnapshot: { ...pauseOf('snapshot'), outlasts: stopping },
  overtaken: {
    before: 'HGETALL other',
    isBehind: true,
    isPause: true,
    // As in a Raft group, where the pause may come from another member.
    after: ({ server }) => server.engine.beginPause('client', 'write', Number.MAX_SAFE_INTEGER),
    outlasts: stopping,
  },
  pause: { others: ['CLIENT PAUSE 99999 WRITE'], isInRedis: true },
  debugger: {
    begin: ({ server }) => server.engine.gates.set('debug', true),
    end({ server }) {
      server.engine.gates.set('debug', false);
      server.event(() => server.engine.waits.retry('debugger'));
    },
    isInRedis: true,
  },
};

/** What the client sends, and what other clients send a moment later, each one line. */
const requests: readonly (readonly [own: string, later?: string])[] = [
  ['HSET hash new 1'],
  ['HSET hash new 1; MSET count 1; INCR count'],
  ['MULTI; HSET hash new 1; INCR count; EXEC'],
  [`EVAL "return redis.call('HSET', KEYS[1], 'new', 1)" 1 hash`],
  ['SDIFF set none; INCR count'],
  [`${'SORT set ALPHA STORE none; '.repeat(4)}INCR count`],
  ['BLPOP list 0; INCR count'],
  ['BLPOP none 0; INCR count', 'RPUSH none 1'],
  ['BLMOVE none list LEFT LEFT 0', 'BLPOP none 0; INCR count\nRPUSH none 1'],
  ['XREAD BLOCK 0 STREAMS stream $', 'XADD stream 9-9 f v'],
];

const events: Readonly<Record<string, (server: TestServer, client: TestClient) => unknown>> = {
  close: (_, { link }) => link.isOpen && link.handler.finished?.(),
  reset: (_, { link }) => link.hangUp(),
  UNBLOCK: (server, { id }) => say(server, `CLIENT UNBLOCK ${id}`),
  PAUSE: (server) => say(server, 'CLIENT PAUSE 99999 WRITE'),
  'PAUSE in MULTI': (server) => say(server, 'MULTI; CLIENT PAUSE 99999 WRITE; EXEC'),
  SHUTDOWN: (server) => say(server, 'SHUTDOWN NOSAVE'),
  SIGTERM({ server }) {
    server.platform.host.onSignal = (name, run) => name === 'SIGTERM' && run();
    server.shutdown.listenToSignals();
    server.event(() => server.shutdown.tick());
  },
  REPLICAOF: (server) => say(server, 'REPLICAOF 127.0.0.1 1'),
};
const leaving = ['close', 'reset'];
const eventSequences = Object.keys(events).flatMap((name) =>
  leaving.includes(name)
    ? [[name]]
    : [
        [name],
        ...leaving.flatMap((leaves) => [
          [leaves, name],
          [name, leaves],
        ]),
      ],
);

const sequences = [[], ...eventSequences];

function serverWith(reason: Reason, directives: Readonly<Record<string, string>>): TestServer {
  const server = new TestServer({
    ...{ save: '', 'notify-keyspace-events': 'Am', 'list-max-listpack-size': '4' },
    ...{ 'hash-max-listpack-entries': '0', 'set-max-listpack-entries': '0' },
    ...reason.directives,
    ...directives,
  });
  const loader = server.connect();
  const fields = numbers(40, (i) => `m${i} 1`);
  const data = [`HSET hash ${fields}`, `HSET other ${fields}`, 'XADD stream 1-1 f v'];
  for (const line of [...data, `RPUSH list ${numbers(40)}`, `SADD set ${numbers(40)}`])
    ask(loader, line);
  for (const line of reason.setup ?? []) ask(loader, line);
  loader.link.hangUp();
  // A shutdown stops where the data would be saved, and a primary never answers.
  server.server.backups.finish = () => {};
  server.server.platform.network.connect = () => ({ cancel() {} });
  return server;
}

/** A client of other keys. With `tinySlices`, an iteration should do one step of waiting work. */
class Bystander {
  /** What has made it wait, if anything. */
  stall: string | undefined;
  readonly #server: TestServer;
  readonly #client: TestClient;
  #slowCommands = 0;

  constructor(server: TestServer) {
    this.#server = server;
    this.#client = server.connect();
    server.server.engine.monitors.addObserver(({ command }) => {
      if (command.name === 'sort' && ++this.#slowCommands > 2)
        this.stall = 'slow commands run without a break';
    });
    const iterate = server.iterate.bind(server);
    server.iterate = () => {
      this.#slowCommands = 0;
      return iterate();
    };
  }

  /** Applies an event, and ends the iteration of the event loop. */
  during(name: string, apply: () => unknown): void {
    const { gates } = this.#server.server.engine;
    this.#client.heard();
    apply();
    this.#client.say('PERSIST', 'bystander');
    this.#server.iterate();
    const isHeld = (['pause', 'debug', 'snapshot'] as const).some((gate) => gates.isOn(gate));
    if (!isHeld && this.#client.heard() === '') this.stall = `${name} delays a bystander`;
  }
}

interface Case {
  readonly reason: Reason;
  readonly request: (typeof requests)[number];
  readonly sequence: readonly string[];
}

const seen = new Set<string | undefined>();

/** An order in which the requests reach a server that is like Redis. */
interface Order {
  /** How many of the client's requests come before the events. */
  readonly early: number;
  /** How many events come before the other client's request. With -1, it comes first of all. */
  readonly other: number;
  /** The client leaves first, because the event before that has waited for the other's write. */
  readonly leavesFirst?: boolean;
}

const inOrder: Order = { early: Number.POSITIVE_INFINITY, other: 0 };

/** Without an order, the server is the one under test. */
function outcomeOf({ reason, request, sequence }: Case, order?: Order) {
  const server = serverWith(
    reason,
    order === undefined ? tinySlices : { 'scheduler-slice-us': '0' },
  );
  const { early, leavesFirst, other } = order ?? inOrder;
  const lines = request[0].split('; ');
  const { engine } = server.server;
  const client = server.connect();
  const session = engine.sessions.get(client.id);
  const shown: string[] = [];
  const commands = new Set<Command>();
  engine.monitors.addObserver(({ command, session: by }) => {
    if (by !== session) return;
    shown.push(command.name);
    commands.add(command);
  });
  engine.resetStats();
  const begin = engine.waits.begin.bind(engine.waits);
  engine.waits.begin = (...args) => {
    if (args[0] === session) seen.add(args[2]);
    return begin(...args);
  };
  const notified: string[] = [];
  engine.notify = (eventClass, event, _database, key, start, end) => {
    const name = latin1(key, start, end);
    if ((engine.notifyFlags & eventClass) !== 0 && keys.includes(name))
      notified.push(`${event} ${name}`);
  };
  const send = (sent: readonly (string | undefined)[]): void => {
    client.send(sent.map((line) => (line === undefined ? '' : `${line}\r\n`)).join(''));
    // This runs the input, but no slice.
    server.server.event(() => {});
  };
  const sendOther = (when: Order['other']): void => {
    if (when === other) for (const sent of request[1]?.split('\n') ?? []) say(server, sent);
    server.iterate();
  };
  const applies = order === undefined || reason.isInRedis === true;
  let isBlocked = false;
  const bystander = new Bystander(server);
  server.inOneTurn(() => {
    if (applies || reason.directives !== undefined) reason.begin?.(server);
    for (const line of reason.others ?? []) say(server, line);
    if (other === -1) sendOther(-1);
    send([reason.before, ...lines.slice(0, early)]);
    isBlocked = session !== undefined && / flags=\w*b/.test(engine.describe(session));
    if (applies) reason.after?.(server);
    for (const [i, name] of (leavesFirst ? [...sequence].reverse() : sequence).entries()) {
      sendOther(i);
      // A client that has yet to be heard leaves afterwards.
      const applies = early >= lines.length || !leaving.includes(name);
      bystander.during(name, () => applies && events[name](server, client));
    }
    if (early < lines.length) {
      send(lines.slice(early));
      for (const name of sequence) if (leaving.includes(name)) events[name](server, client);
    }
    sendOther(sequence.length);
  });
  reason.end?.(server);
  server.advance(200);
  server.server.event(() => engine.unpause('client'));
  server.advance(200);
  const isOver = sequence.some((name) => name === 'reset' || name.startsWith('S'));
  // A read may be skipped if its reply cannot be delivered.
  const counts = ({ flags }: Command): boolean => !isOver || (flags & commandFlags.readonly) === 0;
  const counted = [...commands].filter(counts);
  const outcome = {
    data: new Digester(engine.keyspace).dataSet(),
    notified: notified.filter((event) => !isOver || !event.startsWith('keymiss')).sort(),
    shown: shown.filter((name) => counted.some((command) => command.name === name)),
    calls: counted.map(({ id, name }) => `${name} ${engine.stats.commands.calls[id]}`),
    heard: isOver ? '' : client.heard(),
  };
  assert.equal(engine.pause.isFrozen ? 0 : engine.waits.count(), 0, 'every wait ends');
  // A blocked BLMOVE cannot wait once it has its element.
  const isForced = engine.reads.forced > 0 && !request[0].startsWith('BLMOVE');
  const stall = isForced ? 'a long read is finished without a break' : bystander.stall;
  return { isBlocked, outcome, stall };
}

/** Returns the differences from the order of arrival that the manual allows. */
function otherOrders({ reason, request, sequence }: Case): Order[] {
  const count = request[0].split('; ').length;
  const isUnseen = reason.isBehind === true && request[1] !== undefined;
  const mayBeLate = isUnseen || sequence.some((name) => reason.outlasts?.includes(name));
  const earlies = [count, ...Array(mayBeLate ? count : 0).keys()];
  // If the reason is server-wide, the other client's write waits too, and has then not been
  // answered.
  const mayWait = request[1] !== undefined && (reason.begin ?? reason.after) !== undefined;
  const others = mayWait || isUnseen ? [...sequence.keys(), sequence.length] : [0];
  if (isUnseen) others.push(-1);
  const orders = earlies.flatMap((early) => others.map((other) => ({ early, other })));
  const mayLeaveFirst = mayWait && leaving.includes(sequence[1]);
  return mayLeaveFirst ? [...orders, { early: count, other: 1, leavesFirst: true }] : orders;
}

/** Returns what is wrong, if anything. */
function problemOf(one: Case): string | undefined {
  const { reason, request } = one;
  const [own, redis] = [outcomeOf(one), outcomeOf(one, inOrder)];
  const mayShow = redis.isBlocked || reason.isPause === true;
  if (own.isBlocked && !mayShow) return 'the client is shown as blocked';
  if (own.stall !== undefined) return `${request[0]}: ${own.stall}`;
  if (isDeepStrictEqual(own.outcome, redis.outcome)) return undefined;
  if (
    otherOrders(one).some((order) => isDeepStrictEqual(own.outcome, outcomeOf(one, order).outcome))
  )
    return undefined;
  const [got, wanted] = [own, redis].map(({ outcome }) =>
    JSON.stringify({ ...outcome, data: outcome.data.slice(0, 4), heard: outcome.heard.slice(-30) }),
  );
  return `${request[0]}: ${got} instead of ${wanted}`;
}

for (const [name, reason] of Object.entries(reasons)) {
  test(`whatever happens while a command waits for ${name}, Redis could have done the same`, () => {
    const problems: string[] = [];
    for (const [i, sequence] of sequences.entries()) {
      for (const [k, request] of requests.entries()) {
        if (extent(i > 2 && (i + k) % 7 !== 0, false)) continue;
        const problem = problemOf({ reason, request, sequence });
        if (problem !== undefined) problems.push(`${sequence.join(', ')}: ${problem}`);
      }
    }
    assert.deepEqual(problems, []);
    assert.ok(seen.has(name), 'a command has waited for this reason');
  });
}

test('every reason is crossed with the events', () => {
  // A handover needs a cluster. It is a pause.
  const others = ['handover'] as const;
  for (const name of others) assert.deepEqual(waitKinds[name], waitKinds.pause);
  assert.deepEqual([...Object.keys(reasons), ...others].sort(), Object.keys(waitKinds).sort());
});

/** The writes of three clients, which all set `m1` or `count` to the client's name. */
const writers: Readonly<Record<string, (name: string) => string>> = {
  commands: (name) => `HMSET hash m1 ${name}; MSET count ${name}`,
  transactions: (name) => `MULTI; MSET count ${name}; HSET hash m1 ${name}; EXEC`,
  scripts: (name) =>
    `EVAL "redis.call('HSET', KEYS[1], 'm1', ARGV[1]) redis.call('SET', KEYS[2], ARGV[1])" ` +
    `2 hash count ${name}`,
};

for (const name of ['time', 'reply', 'lock', 'freeing', 'snapshot', 'migration', 'restart']) {
  test(`a write that waits for ${name} is not overtaken after its client has left`, () => {
    const reason = reasons[name];
    for (const [kind, write] of Object.entries(writers)) {
      for (const leaves of leaving) {
        const server = serverWith(reason, tinySlices);
        server.inOneTurn(() => {
          reason.begin?.(server);
          for (const line of reason.others ?? []) say(server, line);
          const client = say(server, `${reason.before ?? 'PING'}; ${write('first')}`);
          server.server.event(() => {});
          events[leaves](server, client);
          // After a server-wide wait, a cheap write may overtake the script of a connected client.
          if (reason.end === undefined) say(server, writers.scripts('second'));
          say(server, 'SET count third');
          say(server, 'HSET hash m1 third');
        });
        reason.end?.(server);
        const values = say(server, 'GET count; HGET hash m1').heard();
        assert.equal(values, '$5\r\nthird\r\n'.repeat(2), `${kind}, ${leaves}`);
      }
    }
  });
}

test('no event lets a write overtake an earlier one that waits for the same key', () => {
  for (const [kind, write] of Object.entries(writers)) {
    for (const name of [...leaving, 'PAUSE']) {
      const server = serverWith(reasons.lock, tinySlices);
      server.inOneTurn(() => {
        say(server, 'HGETALL hash');
        say(server, writers.transactions('first'));
        const client = say(server, write('second'));
        server.server.event(() => {});
        events[name](server, client);
      });
      server.server.event(() => server.server.engine.unpause('client'));
      const values = say(server, 'HGET hash m1; GET count').heard();
      assert.equal(values, '$6\r\nsecond\r\n'.repeat(2), `${kind}, ${name}`);
    }
  }
});
