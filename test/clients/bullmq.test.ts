/**
 * Tests BullMQ as its guide uses it, with both of the Node clients that it supports.
 *
 * (1) Each test has its own queue, so the tests can run concurrently on one server. They spend most
 *     of their time waiting for delays.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import {
  createIORedisClient,
  createNodeRedisClient,
  FlowProducer,
  type Job,
  Queue,
  QueueEvents,
  UnrecoverableError,
  Worker,
  type WorkerOptions,
} from 'bullmq';
import { connectIoredis, connectNodeRedis, durable, limit, Server } from './server.ts';

const clients = {
  ioredis: async (t: TestContext, port: number) =>
    createIORedisClient(await connectIoredis(t, port)),
  'node-redis': async (t: TestContext, port: number) =>
    createNodeRedisClient(await connectNodeRedis(t, port)),
};

type Process = (job: Job) => Promise<unknown>;

type Connection = ReturnType<typeof createIORedisClient>;

/** A queue with its workers; all are closed after the test. */
class Fixture {
  readonly queue: Queue;
  readonly events: QueueEvents;
  readonly #connection: Connection;
  readonly #closing: (() => Promise<void>)[] = [];

  constructor(t: TestContext, connection: Connection) {
    this.#connection = connection;
    const name = t.name.replaceAll(' ', '-');
    this.queue = new Queue(name, { connection });
    this.queue.setMaxListeners(0);
    this.events = new QueueEvents(name, { connection });
    // Without a listener, both objects log to standard error while the server is down.
    this.queue.on('error', () => {});
    this.events.on('error', () => {});
    t.after(async () => {
      await Promise.all(this.#closing.map((close) => close()));
      await this.events.close();
      await this.queue.close();
    });
  }

  /** Starts a worker, by default for this queue. */
  worker(process: Process, options: Partial<WorkerOptions> = {}, name = this.queue.name): Worker {
    const worker = new Worker(name, process, { connection: this.#connection, ...options });
    worker.on('error', () => {});
    this.#closing.push(() => worker.close(true));
    return worker;
  }

  flows(): FlowProducer {
    const flows = new FlowProducer({ connection: this.#connection });
    this.#closing.push(() => flows.close());
    return flows;
  }
}

/** Collects values. `isFull` resolves when there are `count` of them. */
class Record<Value> {
  readonly values: Value[] = [];
  readonly #full = Promise.withResolvers<void>();
  readonly isFull = this.#full.promise;
  readonly #count: number;

  constructor(count: number) {
    this.#count = count;
  }

  add(value: Value): void {
    this.values.push(value);
    if (this.values.length === this.#count) this.#full.resolve();
  }
}

const cases: { readonly [name: string]: (fixture: Fixture) => Promise<void> } = {
  'processes every job once, a bounded number at a time': async (fixture) => {
    const { queue, events } = fixture;
    await events.waitUntilReady();
    const counts = new Map<number, number>();
    let [now, most] = [0, 0];
    const process: Process = async ({ data }) => {
      most = Math.max(most, ++now);
      counts.set(data.n, (counts.get(data.n) ?? 0) + 1);
      await new Promise((done) => setImmediate(done));
      now--;
      return { square: data.n ** 2 };
    };
    fixture.worker(process, { concurrency: 10 });
    fixture.worker(process, { concurrency: 10 });
    const numbers = Array.from({ length: 300 }, (_, n) => n);
    const jobs = await queue.addBulk(numbers.map((n) => ({ name: 'square', data: { n } })));
    const results = await Promise.all(jobs.map((job) => job.waitUntilFinished(events)));
    assert.deepEqual(
      results,
      numbers.map((n) => ({ square: n ** 2 })),
    );
    assert.equal(counts.size, 300);
    assert([...counts.values()].every((count) => count === 1));
    assert(most > 1 && most <= 20, `${most} at a time`);
    assert.deepEqual(await queue.getJobCounts('wait', 'active', 'completed', 'failed'), {
      wait: 0,
      active: 0,
      completed: 300,
      failed: 0,
    });
  },

  'wakes an idle worker, and reports progress and logs': async (fixture) => {
    const { queue, events } = fixture;
    await events.waitUntilReady();
    const worker = fixture.worker(async (job) => {
      await job.log('half of it');
      await job.updateProgress({ percent: 50 });
      return job.data.text.toUpperCase();
    });
    await worker.waitUntilReady();
    await queue.add('first', { text: 'a' }).then((job) => job.waitUntilFinished(events));
    // The worker is idle and blocked on the server.
    const progress = once(events as never, 'progress');
    const job = await queue.add('shout', { text: 'naïve ✓' });
    assert.deepEqual((await progress)[0], { jobId: job.id, data: { percent: 50 } });
    assert.equal(await job.waitUntilFinished(events), 'NAÏVE ✓');
    assert.deepEqual(await queue.getJobLogs(job.id ?? ''), { logs: ['half of it'], count: 1 });
  },

  'runs a delayed job not before its time': async (fixture) => {
    const { queue } = fixture;
    const done = new Record<{ name: string; delayMs: number }>(4);
    await queue.add('in an hour', {}, { delay: 3_600_000 });
    const promoted = await queue.add('promoted', {}, { delay: 3_600_000 });
    const changed = await queue.add('changed', {}, { delay: 3_600_000 });
    await queue.add('delayed', {}, { delay: 200 });
    await queue.add('at once', {});
    assert.equal(await queue.getDelayedCount(), 4);
    await promoted.promote();
    await changed.changeDelay(400);
    fixture.worker(async ({ name, timestamp }) => {
      done.add({ name, delayMs: Date.now() - timestamp });
    });
    await done.isFull;
    assert.deepEqual(
      done.values.map(({ name }) => name),
      ['at once', 'promoted', 'delayed', 'changed'],
    );
    assert(done.values[2].delayMs >= 200);
    assert(done.values[3].delayMs >= 400);
    assert.equal(await queue.getDelayedCount(), 1);
  },

  'takes jobs by priority, then in the order they came': async (fixture) => {
    const { queue } = fixture;
    const names = new Record<string>(8);
    await queue.add('low 1', {}, { priority: 10 });
    await queue.add('high 1', {}, { priority: 1 });
    await queue.add('low 2', {}, { priority: 10 });
    await queue.add('high 2', {}, { priority: 1 });
    const raised = await queue.add('raised', {}, { priority: 100 });
    await queue.add('none 1', {});
    await queue.add('none 2', {});
    await queue.add('last in', {}, { lifo: true });
    await raised.changePriority({ priority: 2 });
    fixture.worker(async ({ name }) => names.add(name));
    await names.isFull;
    const none = ['last in', 'none 1', 'none 2'];
    assert.deepEqual(names.values, [...none, 'high 1', 'high 2', 'raised', 'low 1', 'low 2']);
  },

  'runs a parent after its children, with their results': async (fixture) => {
    const { queue, events } = fixture;
    await events.waitUntilReady();
    const parts = `${queue.name}-parts`;
    const order: string[] = [];
    fixture.worker(
      async (job) => {
        order.push(job.name);
        if (job.name === 'broken') throw new Error('no paint');
        return Object.values(await job.getChildrenValues()).reduce((sum, n) => sum + n, job.data.n);
      },
      { concurrency: 4 },
      parts,
    );
    fixture.worker(async (job) => {
      order.push(job.name);
      return Object.values(await job.getChildrenValues()).sort();
    });
    const part = (name: string, n: number) => ({ name, queueName: parts, data: { n } });
    const tree = await fixture.flows().add({
      name: 'house',
      queueName: queue.name,
      children: [part('wall', 1), { ...part('roof', 10), children: [part('tile', 100)] }],
    });
    assert.deepEqual(await tree.job.waitUntilFinished(events), [1, 110]);
    assert.equal(order.at(-1), 'house');
    assert(order.indexOf('tile') < order.indexOf('roof'));
    const failing = await fixture.flows().add({
      name: 'ruin',
      queueName: queue.name,
      children: [{ ...part('broken', 1), opts: { failParentOnFailure: true } }],
    });
    await assert.rejects(failing.job.waitUntilFinished(events), /child .* failed/);
  },

  'keeps to its rate limit': async (fixture) => {
    const { queue } = fixture;
    const starts = new Record<{ sentMs: number; startedMs: number }>(7);
    await queue.addBulk(Array.from({ length: 7 }, () => ({ name: 'call', data: {} })));
    fixture.worker(
      async ({ processedOn }) => {
        starts.add({ sentMs: processedOn ?? 0, startedMs: Date.now() });
      },
      { limiter: { max: 3, duration: 200 }, concurrency: 5 },
    );
    await starts.isFull;
    // A window starts with its first job and admits at most three, or fewer on a busy machine. So
    // job 4 is at least one window after job 1, and job 7 at least two.
    const firstMs = Math.min(...starts.values.map(({ sentMs }) => sentMs));
    const startsMs = starts.values.map(({ startedMs }) => startedMs).sort((a, b) => a - b);
    assert(startsMs[3] - firstMs >= 200);
    assert(startsMs[6] - firstMs >= 400);
    await queue.rateLimit(60_000);
    assert((await queue.getRateLimitTtl()) > 0);
  },

  'retries the configured number of times, with backoff': async (fixture) => {
    const { queue, events } = fixture;
    await events.waitUntilReady();
    const triesMs: number[] = [];
    fixture.worker(async ({ name, attemptsMade }) => {
      if (name === 'hopeless') throw new UnrecoverableError('never');
      triesMs.push(Date.now());
      if (attemptsMade < 2) throw new Error(`try ${attemptsMade}`);
      return 'done';
    });
    const options = { attempts: 3, backoff: { type: 'exponential', delay: 50 } };
    const job = await queue.add('flaky', {}, options);
    assert.equal(await job.waitUntilFinished(events), 'done');
    assert.equal(triesMs.length, 3);
    assert(triesMs[1] - triesMs[0] >= 50 && triesMs[2] - triesMs[1] >= 100);
    const hopeless = await queue.add('hopeless', {}, options);
    await assert.rejects(hopeless.waitUntilFinished(events), /never/);
    const [failed] = await queue.getFailed();
    assert.deepEqual([failed.id, failed.attemptsMade], [hopeless.id, 1]);
    assert.match(String(failed.stacktrace?.[0]), /UnrecoverableError: never/);
  },

  'gives a job to another worker when its own has gone silent': async (fixture) => {
    const { queue, events } = fixture;
    await events.waitUntilReady();
    const taken = new Record<string>(1);
    const silent = fixture.worker(
      (job) => {
        taken.add(job.name);
        return new Promise(() => {});
      },
      { lockDuration: 100, skipLockRenewal: true, skipStalledCheck: true },
    );
    const job = await queue.add('orphan', {});
    await taken.isFull;
    await silent.close(true);
    const stalled = once(events as never, 'stalled');
    fixture.worker(async () => 'found', { stalledInterval: 100 });
    assert.deepEqual((await stalled)[0], { jobId: job.id });
    assert.equal(await job.waitUntilFinished(events), 'found');
  },

  'repeats jobs by their schedules': async (fixture) => {
    const { queue } = fixture;
    const ticks = new Record<string>(4);
    fixture.worker(async ({ name, data }) => ticks.add(`${name} ${data.of}`));
    await queue.upsertJobScheduler(
      'often',
      { every: 100, limit: 3 },
      { name: 'tick', data: { of: 'clock' } },
    );
    await queue.upsertJobScheduler(
      'seconds',
      { pattern: '* * * * * *', limit: 1 },
      { name: 'tock', data: { of: 'cron' } },
    );
    await queue.upsertJobScheduler('yearly', { pattern: '0 0 1 1 *', tz: 'Europe/Paris' });
    await ticks.isFull;
    assert.deepEqual(ticks.values.toSorted(), [
      'tick clock',
      'tick clock',
      'tick clock',
      'tock cron',
    ]);
    assert.equal((await queue.getJobScheduler('yearly'))?.pattern, '0 0 1 1 *');
    assert.equal(await queue.removeJobScheduler('yearly'), true);
    assert.equal(await queue.removeJobScheduler('yearly'), false);
    assert.equal(await queue.getDelayedCount(), 0);
  },

  'pauses, drops duplicates, cleans up and forgets': async (fixture) => {
    const { queue, events } = fixture;
    await events.waitUntilReady();
    await queue.pause();
    const options = { deduplication: { id: 'one' } };
    const [first, second] = [await queue.add('a', {}, options), await queue.add('b', {}, options)];
    assert.equal(second.id, first.id);
    fixture.worker(async () => 1, { removeOnComplete: { count: 2 } });
    const jobs = await queue.addBulk(Array.from({ length: 5 }, () => ({ name: 'c', data: {} })));
    assert.equal(await queue.getWaitingCount(), 6);
    const last = jobs[4].waitUntilFinished(events);
    await queue.resume();
    await last;
    assert.equal(await queue.getCompletedCount(), 2);
    assert.equal((await queue.clean(0, 10, 'completed')).length, 2);
    await queue.obliterate({ force: true });
    assert.deepEqual(await queue.getJobs(), []);
  },
};

test('BullMQ', { concurrency: true }, async (t) => {
  const server = await Server.start(t);
  await Promise.all(
    Object.entries(clients).flatMap(([client, connect]) =>
      Object.entries(cases).map(([name, run]) =>
        t.test(`${name} (${client})`, limit, async (one) => {
          // The connection outlives the workers, which need it to stop.
          await run(new Fixture(one, await connect(t, server.port)));
        }),
      ),
    ),
  );
});

test('BullMQ continues after the server is killed and restarted', limit, async (t) => {
  const server = await Server.start(t, durable);
  const connection = await clients.ioredis(t, server.port);
  await t.test('queue', async (one) => {
    const fixture = new Fixture(one, connection);
    const names = new Record<string>(3);
    const worker = fixture.worker(async ({ name }) => names.add(name));
    const completed = once(worker as never, 'completed');
    await fixture.queue.add('before', {});
    await completed;
    await fixture.queue.add('delayed', {}, { delay: 500 });
    await server.kill();
    const added = fixture.queue.add('while it was away', {});
    await server.startAgain();
    await added;
    await names.isFull;
    assert.deepEqual(names.values.toSorted(), ['before', 'delayed', 'while it was away']);
  });
});
