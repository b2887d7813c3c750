/**
 * The simulated `Threads`. A background job runs one step at a time, and each step is a separate
 * simulation event, called a slice. The delays between slices are drawn from the seed, so commands
 * interleave with a job's steps differently for each seed.
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import {
  type Job,
  type JobHost,
  type JobKind,
  type JobOwner,
  type RunningJob,
  stepUnits,
  type ThreadData,
  type Threads,
} from '../../../common/platform/threads.ts';
import type { SimProcess } from '../machine.ts';

export function simThreads(simProcess: SimProcess, random: Prng, disk: Disk): Threads {
  return {
    run(kind, data, owner, done) {
      return new SlicedJob(simProcess, random.fork(), owner, done).start(kind, data, disk);
    },
  };
}

class SlicedJob implements RunningJob {
  readonly #simProcess: SimProcess;
  readonly #random: Prng;
  readonly #owner: JobOwner;
  readonly #done: (result: Failure | undefined) => void;
  readonly #receive: ThreadData[] = [];
  readonly #reports: ThreadData[] = [];
  #job: Job | undefined;
  #isRunning = true;
  /** Extra delay before the next slice. */
  #pausedUs = 0;

  constructor(
    simProcess: SimProcess,
    random: Prng,
    owner: JobOwner,
    done: (result: Failure | undefined) => void,
  ) {
    this.#simProcess = simProcess;
    this.#random = random;
    this.#owner = owner;
    this.#done = done;
  }

  start<Data extends ThreadData>(kind: JobKind<Data>, data: Data, disk: Disk): this {
    const copy = copyOf(data) as Data;
    const world: JobHost = {
      report: (message) => {
        this.#reports.push(copyOf(message));
      },
      disk,
      pause: (us) => {
        this.#pausedUs += us;
      },
    };
    this.#slice(() => {
      this.#job = kind.begin(copy, world);
      return false;
    });
    return this;
  }

  send(message: ThreadData): void {
    this.#receive.push(copyOf(message));
  }

  cancel(): void {
    this.#simProcess.after(0, () => this.#finish(failure('ECANCELED')));
  }

  /**
   * Schedules a slice, which runs `work` and delivers the messages that the job has reported. The
   * job finishes if `work` returns true or throws. Otherwise the next slice is scheduled.
   */
  #slice(work: () => boolean): void {
    const { jobStepUsMax } = this.#simProcess.machine.world.environment;
    const delayUs = 1 + this.#random.below(jobStepUsMax) + Math.ceil(this.#pausedUs);
    this.#pausedUs = 0;
    this.#simProcess.after(delayUs, () => {
      if (!this.#isRunning) return;
      let isDone = false;
      let thrown: Failure | undefined;
      try {
        isDone = work();
      } catch (error) {
        thrown = new Failure('EJOB', error instanceof Error ? error.message : String(error));
      }
      const blockedUs = this.#simProcess.takeBlockedUs();
      this.#pausedUs += blockedUs;
      for (const report of this.#reports.splice(0)) this.#owner.reported(report);
      if (thrown === undefined && !isDone) this.#slice(() => this.#step());
      else if (blockedUs === 0) this.#finish(thrown);
      else this.#simProcess.after(blockedUs, () => this.#finish(thrown));
    });
  }

  #step(): boolean {
    const job = this.#job as Job;
    for (const message of this.#receive.splice(0)) job.receive(message);
    return job.step(1 + this.#random.below(stepUnits));
  }

  #finish(result: Failure | undefined): void {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    const { machine } = this.#simProcess;
    machine.world.note(machine.name, result === undefined ? 'job done' : 'job failed', 0);
    this.#done(result);
  }
}

/** Copies data as `postMessage` does. Only shared memory is passed by reference. */
function copyOf(data: ThreadData): ThreadData {
  if (typeof data !== 'object' || data instanceof SharedArrayBuffer) return data;
  if (data instanceof Uint8Array) {
    return data.buffer instanceof SharedArrayBuffer ? data : data.slice();
  }
  if (Array.isArray(data)) return data.map(copyOf);
  return Object.fromEntries(Object.entries(data).map(([name, value]) => [name, copyOf(value)]));
}
