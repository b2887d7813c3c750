/**
 * Four processes share a directory, add 10,000 BullMQ jobs and process them, while the owner is
 * killed repeatedly. Every job whose `add` was acknowledged must complete.
 *
 * The test asks the processes for jobs in batches. It kills the owner whenever another share of
 * the jobs has been acknowledged, so batches and jobs are in flight at each kill.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import type { TestContext } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';

const kills = extent(3, 20);
const jobs = 500 * kills;
const processes = 4;
const batchJobs = 50;

const program = `
  import { Queue, Worker } from 'bullmq';
  import { open } from 'starling/embedded';
  const directives = { 'auto-aof-rewrite-min-size': '4mb' };
  const db = await open(process.argv[1], { appendfsync: 'always', directives });
  db.on('error', (error) => process.send({ error: error.message }));
  db.on('owner', () => process.send({ isOwner: true }));
  const connection = { ...db.ioredis, maxRetriesPerRequest: null, retryStrategy: () => 20 };
  const queue = new Queue('jobs', { connection }).on('error', () => {});
  // A killed process leaves jobs locked. Short timeouts return them to the queue quickly.
  const limits = { lockDuration: 2000, stalledInterval: 500, maxStalledCount: 1000 };
  const options = { connection, concurrency: 20, drainDelay: 1, runRetryDelay: 50, ...limits };
  new Worker('jobs', async (job) => job.data.n, options).on('error', () => {});
  process.on('message', async ({ batch, ask }) => {
    if (batch !== undefined) {
      await Promise.all(batch.map((n) => queue.add('job', { n }, { jobId: 'job-' + n })));
      process.send({ added: batch });
    } else if (ask === 'counts') process.send({ counts: await queue.getJobCounts() });
    else process.send({ completed: await queue.getRanges(['completed'], 0, -1) });
  });
  process.on('disconnect', () => process.exit());
  process.send({ isReady: true, isOwner: db.isOwner });`;

interface Report {
  readonly isReady?: boolean;
  readonly isOwner?: boolean;
  readonly error?: string;
  readonly added?: readonly number[];
  readonly counts?: Readonly<Record<string, number>>;
  readonly completed?: readonly string[];
}

export interface JobsPlan {
  /** A directory from which `starling` and `bullmq` can be imported. */
  readonly project: string;
  readonly directory: string;
}

export async function processJobsWithKills(t: TestContext, plan: JobsPlan): Promise<void> {
  const group = new Group(plan);
  t.after(() => group.stop());
  for (let i = 0; i < processes; i++) group.start();
  for (let kill = 1; kill <= kills; kill++) {
    await group.until(() => group.acknowledged >= group.allowed - 4 * batchJobs && group.hasOwner);
    await group.killOwner();
    group.allow(Math.min(jobs, ((kill + 1) * jobs) / kills));
  }
  await group.until(() => group.acknowledged === jobs);
  const unfinished = ({ active, delayed, waiting }: Readonly<Record<string, number>> = {}) =>
    active + delayed + waiting;
  while (unfinished((await group.ask('counts')).counts) > 0) {
    await new Promise((done) => setTimeout(done, 50));
  }
  const { completed = [] } = await group.ask('completed');
  const expected = Array.from({ length: jobs }, (_, n) => `job-${n}`);
  assert.deepEqual(completed.toSorted(), expected.sort());
  await group.stop();
}

class Group {
  /** How many jobs may be added so far, and how many have been. */
  allowed = jobs / kills;
  acknowledged = 0;
  readonly #plan: JobsPlan;
  readonly #changes = new EventEmitter();
  /** The running processes, each with the batch that it is adding. */
  readonly #batches = new Map<ChildProcess, readonly number[] | 'starting' | 'idle'>();
  /** An acknowledged batch is never added again, so a lost job stays lost. */
  readonly #unacknowledged: (readonly number[])[] = [];
  #next = 0;
  #owner: ChildProcess | undefined;
  #problem: string | undefined;

  constructor(plan: JobsPlan) {
    this.#plan = plan;
  }

  get hasOwner(): boolean {
    return this.#owner !== undefined;
  }

  start(): void {
    const { directory, project } = this.#plan;
    const child = spawn(process.execPath, ['--input-type=module', '-e', program, directory], {
      cwd: project,
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    this.#batches.set(child, 'starting');
    child.on('message', (report: Report) => this.#received(child, report));
    child.once('exit', (code) => {
      if (this.#batches.has(child)) this.#problem = `a process exited with code ${code}`;
      this.#changes.emit('change');
    });
  }

  #received(child: ChildProcess, report: Report): void {
    if (!this.#batches.has(child)) return;
    if (report.isOwner === true) {
      if (this.#owner !== undefined) this.#problem = 'there are two owners';
      this.#owner = child;
    }
    this.#problem ??= report.error;
    this.acknowledged += report.added?.length ?? 0;
    if (report.isReady === true || report.added !== undefined) this.#batches.set(child, 'idle');
    this.allow(this.allowed);
    this.#changes.emit('change', report);
  }

  allow(count: number): void {
    this.allowed = count;
    for (const [child, state] of this.#batches) {
      if (state !== 'idle') continue;
      if (this.#unacknowledged.length === 0 && this.#next < count) {
        this.#unacknowledged.push(Array.from({ length: batchJobs }, () => this.#next++));
      }
      const batch = this.#unacknowledged.pop();
      if (batch === undefined) return;
      this.#batches.set(child, batch);
      child.send({ batch });
    }
  }

  async until(condition: (report?: Report) => boolean): Promise<Report> {
    let report: Report = {};
    while (!condition(report)) {
      [report = {}] = await once(this.#changes, 'change');
      assert.equal(this.#problem, undefined);
    }
    return report;
  }

  async killOwner(): Promise<void> {
    const owner = this.#owner;
    assert(owner !== undefined);
    const batch = this.#batches.get(owner);
    if (typeof batch === 'object') this.#unacknowledged.push(batch);
    this.#owner = undefined;
    await this.#kill(owner);
    this.start();
  }

  async ask(ask: 'counts' | 'completed'): Promise<Report> {
    await this.until(() => this.hasOwner);
    this.#owner?.send({ ask });
    return this.until((report) => report?.[ask] !== undefined);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#batches.keys()].map((child) => this.#kill(child)));
  }

  async #kill(child: ChildProcess): Promise<void> {
    this.#batches.delete(child);
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }
}
