/**
 * Jobs in the order of a number, which must not change while a job is here. Ties keep their order.
 */
import { assert } from '../../../common/base/assert.ts';

export class SortedJobs<Order extends string, Job extends Readonly<Record<Order, number>>> {
  /** In descending order, so that removing the first job moves nothing. */
  readonly #jobs: Job[] = [];
  readonly #key: Order;

  constructor(key: Order) {
    this.#key = key;
  }

  get first(): Job | undefined {
    return this.#jobs.at(-1);
  }

  add(job: Job): void {
    this.#jobs.splice(this.#countAbove(job[this.#key]), 0, job);
  }

  remove(job: Job): void {
    const jobs = this.#jobs;
    const at =
      job === this.first ? jobs.length - 1 : jobs.indexOf(job, this.#countAbove(job[this.#key]));
    assert(at >= 0, 'sorted jobs: a job is removed once');
    jobs.splice(at, 1);
  }

  /** Returns the last job whose number is below `value`. */
  before(value: number): Job | undefined {
    const jobs = this.#jobs;
    let at = this.#countAbove(value);
    while (at < jobs.length && jobs[at][this.#key] === value) at++;
    return jobs.at(at);
  }

  #countAbove(value: number): number {
    let at = 0;
    for (let end = this.#jobs.length; at < end;) {
      const middle = (at + end) >>> 1;
      if (this.#jobs[middle][this.#key] > value) at = middle + 1;
      else end = middle;
    }
    return at;
  }
}
