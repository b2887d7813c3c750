/**
 * Draws mixed loads, and compares the wait of every request with execution in order of arrival.
 * Clients also leave, pause the server and exceed the budget of waiting requests. A bystander with
 * a cheap command must not notice any of that.
 *
 * Time is virtual: it passes when a key changes, a read takes a step or memory is freed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../src/common/base/bytes.ts';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { ask, numbers } from '../../src/server/scheduling/testing.ts';
import { requestOf, type TestClient, TestServer } from '../../src/server/testing.ts';

/** The bound that docs/operations/slow-commands.md states. */
const bound = { inOrderFactor: 4, longestCommands: 8 };
const sliceUs = 1000;
const costs = { stepUs: 500, blockUs: 1, iterationUs: 20 };
const loadUs = 600_000;

/** Writing the key `us:N` takes N microseconds. */
const script = (us: number): string[] => ['EVAL', "redis.call('SET', KEYS[1], 1)", '1', `us:${us}`];
const words = (line: string): string[] => line.split(' ');
const repeated = (count: number, request: string[]): string[][] => Array(count).fill(request);

/** Each kind of client draws the pipeline that it sends. `own` returns a new set of its own. */
const kinds: Record<string, (random: Prng, own: () => string) => string[][]> = {
  cheap: (random) => repeated(1 + random.below(3), words('SET us:5 1')),
  'cheap script': () => [script(30)],
  script: (random) => [script(random.pick([2000, 10_000, 50_000]))],
  'scripts in a pipeline': (random) => [script(random.pick([3000, 50_000])), script(30)],
  // The first one stands for a garbage collection.
  'short commands in a pipeline': (random) => [
    words('MSET us:1500 1'),
    ...repeated(random.pick([200, 900]), words('MSET us:10 1')),
  ],
  'command that cannot wait': (random) => [words(`SET us:${random.pick([4000, 50_000])} 1`)],
  'long read': (random) => [words(`HKEYS h${random.below(2)}`)],
  'shorter read': () => [words('ZRANGE z 0 -1'), words('SET us:5 1')],
  'writer of a key that is read': (random) =>
    Array.from({ length: random.pick([1, 40]) }, () => [
      ...words(`EVAL redis.call('SET',KEYS[2],1) 2 h${random.below(2)}`),
      'us:400',
    ]),
  deletions: (random, own) => Array.from({ length: random.pick([1, 60]) }, () => ['DEL', own()]),
  'write behind long reads': (random) => [
    ...repeated(random.pick([1, 30]), words(`HKEYS h${random.below(2)}`)),
    words('HDEL h1 none'),
  ],
  'many scripts': () => repeated(100, script(2000)),
  pause: () => [words('CLIENT PAUSE 0 WRITE')],
  'beyond the budget': () => [script(2000), ['EXISTS', 'k'.repeat(60_000)]],
};

type Departure = (client: TestClient) => void;
const departures: readonly Departure[] = [
  ({ link }) => link.handler.finished?.(),
  ({ link }) => link.hangUp(),
];

/** Returns a server with the data of the loads, whose work advances its clock. */
function timedServer(directives: Readonly<Record<string, string>>): TestServer {
  const server = new TestServer({ ...directives, 'set-max-intset-entries': '0' });
  const { engine, platform } = server.server;
  const { keyspace, reads } = engine;
  const client = server.connect();
  ask(client, `HSET h0 ${numbers(2500, (i) => `${i} 1`)}`);
  ask(client, `HSET h1 ${numbers(6000, (i) => `${i} 1`)}`);
  ask(client, `ZADD z ${numbers(700, (i) => `0 ${i}`)}`);
  ask(client, `SADD s ${numbers(2000)}`);
  // The first calls of a command are not charged, because V8 has yet to compile it.
  engine.stats.commands.calls.fill(1_000_000);
  const { stall } = platform.host;
  const changed = engine.changed.bind(engine);
  engine.changed = (database, key, start, end, skipsSize) => {
    stall(Number(/^us:(\d+)$/.exec(latin1(key, start, end))?.[1] ?? 0));
    changed(database, key, start, end, skipsSize);
  };
  const continueRead = reads.continue.bind(reads);
  reads.continue = (refs, step) =>
    continueRead(refs, (reply, mayDelete) => {
      stall(costs.stepUs);
      return step(reply, mayDelete);
    });
  const { arena } = keyspace;
  const free = arena.free.bind(arena);
  arena.free = (ref) => {
    stall(costs.blockUs);
    free(ref);
  };
  return server;
}

const serial = timedServer({ 'scheduler-slice-us': '0' });
const serialClient = serial.connect();
const measured = new Map<string, number>();

/** Returns the time that a request takes on a server that does nothing else. */
function costUs(request: readonly string[]): number {
  const line = request[0] === 'DEL' ? 'DEL own' : request.join('\t');
  if (!measured.has(line)) {
    const { monotonicUs } = serial.server.engine;
    if (request[0] === 'DEL') serialClient.ask('COPY', 's', request[1]);
    const startUs = monotonicUs();
    serialClient.ask(...request);
    measured.set(line, monotonicUs() - startUs);
  }
  return measured.get(line) as number;
}

interface Pipeline {
  readonly sentUs: number;
  /** When its last reply would be ready if all requests ran in their order of arrival. */
  readonly inOrderUs: number;
}

interface Sender {
  readonly kind: string;
  readonly client: TestClient;
  readonly text: string;
  readonly costUs: number;
  /** How many pipelines may be unanswered. */
  readonly depth: number;
  readonly pauseUs: number;
  readonly unanswered: Pipeline[];
  /** Applied in the iteration after it has sent its only pipeline. */
  leave: Departure | undefined;
  remaining: number;
  nextUs: number;
}

function drawSenders(server: TestServer, random: Prng): { senders: Sender[]; longestUs: number } {
  const loader = server.connect();
  const senders: Sender[] = [];
  let longestUs = sliceUs;
  let sets = 0;
  const own = (): string => {
    loader.ask('COPY', 's', `s${++sets}`);
    return `s${sets}`;
  };
  for (let groups = 2 + random.below(3); groups > 0; groups--) {
    const kind = random.pick(Object.keys(kinds));
    const isFlood = kind === 'beyond the budget';
    const mayLeave = /write|many/.test(kind);
    const leave = mayLeave && random.chance(0.6) ? random.pick(departures) : undefined;
    const isOnce = kind === 'deletions' || isFlood || leave !== undefined || random.chance(0.4);
    const isCrowd = kind.endsWith('read') || kind.startsWith('cheap');
    const spreadUs = isFlood ? 1 : isOnce ? 60_000 : 5000;
    for (
      let count = isFlood ? 170 : random.pick(isCrowd ? [1, 4, 30] : [1, 1, 3]);
      count > 0;
      count--
    ) {
      const requests = kinds[kind](random, own);
      longestUs = Math.max(longestUs, ...requests.map(costUs));
      senders.push({
        kind,
        client: server.connect(),
        text: [...requests, ['ECHO', 'end']].map((request) => requestOf(...request)).join(''),
        costUs: requests.reduce((sum, request) => sum + costUs(request), 0),
        depth: random.pick(isCrowd ? [1, 1, 3] : [1, 3, 8]),
        pauseUs: random.pick([0, 0, 5000]),
        unanswered: [],
        leave,
        remaining: isOnce ? 1 : 1000,
        nextUs: random.below(spreadUs),
      });
    }
  }
  return { senders, longestUs };
}

/** Returns a description of each kind of client that has waited for too long. */
function play(seed: number): string[] {
  const server = timedServer({});
  const { engine, platform } = server.server;
  const { longestUs, senders } = drawSenders(server, new Prng(seed));
  const startUs = engine.monotonicUs();
  const nowUs = (): number => engine.monotonicUs() - startUs;
  const late = new Map<string, string>();
  let inOrderUs = 0;
  // These commands run in the iteration in which they arrive, so together they are like one.
  const urgentUs = senders
    .filter(({ kind }) => /cannot wait|short commands/.test(kind))
    .reduce((sum, sender) => sum + sender.costUs, 0);
  const allowanceUs = bound.longestCommands * Math.max(longestUs, urgentUs);
  const maySend = ({ depth, nextUs, remaining, unanswered }: Sender): boolean =>
    remaining > 0 && unanswered.length < depth && nextUs < loadUs + 2 * allowanceUs;
  const send = (sender: Sender): void => {
    inOrderUs = Math.max(inOrderUs, nowUs()) + sender.costUs;
    sender.unanswered.push({ sentUs: nowUs(), inOrderUs });
    sender.remaining--;
    sender.nextUs = nowUs() + sender.pauseUs;
    sender.client.send(sender.text);
  };
  const depart = (sender: Sender, leave: Departure): void => {
    sender.leave = undefined;
    leave(sender.client);
    if (!sender.client.isOpen) sender.unanswered.length = 0;
  };
  const receive = (sender: Sender): void => {
    for (let ends = sender.client.heard().split('\nend\r').length - 1; ends > 0; ends--) {
      const pipeline = sender.unanswered.shift();
      if (pipeline === undefined) return;
      const [waitUs, orderedUs] = [nowUs() - pipeline.sentUs, pipeline.inOrderUs - pipeline.sentUs];
      sender.nextUs = nowUs() + sender.pauseUs;
      if (waitUs > bound.inOrderFactor * orderedUs + allowanceUs)
        late.set(sender.kind, `${sender.kind}: ${waitUs} µs instead of ${orderedUs}`);
    }
  };
  server.inOneTurn(() => {
    while (senders.some((sender) => sender.unanswered.length > 0 || maySend(sender))) {
      const askedUs = nowUs();
      for (const sender of senders) {
        if (sender.remaining === 0 && sender.leave !== undefined) depart(sender, sender.leave);
        if (maySend(sender) && sender.nextUs <= nowUs()) send(sender);
      }
      const hasWork = server.iterate();
      // This is how long a bystander's GET can wait, whatever has arrived before it.
      if (nowUs() - askedUs > allowanceUs) late.set('', `a bystander: ${nowUs() - askedUs} µs`);
      for (const sender of senders) receive(sender);
      // The loop's own time delays serial execution too.
      const idleUs = hasWork ? costs.iterationUs : 10 * costs.iterationUs;
      platform.host.stall(idleUs);
      inOrderUs += inOrderUs > nowUs() - idleUs ? idleUs : 0;
    }
  });
  const mix = [...new Set(senders.map(({ kind }) => kind))].join(', ');
  return [...late.values()].map((text) => `seed ${seed} (${mix}): ${text}`);
}

test('no client waits much longer than if all requests ran in their order of arrival', () => {
  const first = Number(process.env.STARLING_PROPERTY_SEED ?? 1);
  const seeds = Array.from({ length: extent(40, 400) }, (_, i) => first + i);
  assert.deepEqual(seeds.flatMap(play), []);
});
