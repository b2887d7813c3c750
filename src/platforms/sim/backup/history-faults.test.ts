/**
 * Draws restarts, replacements, copies, empty restarts and other services, in buckets that may
 * refuse overwrites or deletes. Each write appends a unique word to one key.
 *
 * (1) A restore that succeeds has the writes of exactly one data set, and lacks no write of any
 *     data set that is older than the lag.
 * (2) A restore refuses only after a copy or an empty restart. Each data set can then be chosen.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { backingUp, listedIds, recipe, Site, type SiteServer } from './testing.ts';

const seeds = Number(process.env.SEEDS ?? repetitions(24));
/** Three upload intervals, and the retries of failed requests. */
const lagSeconds = 8;
const options = '--appendonly yes --appendfsync always --backup-schedule 20s';

/** One run of a server, with its data after each second. */
interface Run {
  readonly server: SiteServer;
  readonly states: string[];
}

class Scenario {
  readonly #site: Site;
  readonly #random: Prng;
  readonly #runs: Run[] = [];
  readonly #events: string[] = [];
  #running: Run[] = [];
  #isForked = false;
  #writes = 0;

  constructor(seed: number) {
    this.#site = new Site(seed);
    this.#random = new Prng(seed);
    const { bucket } = this.#site;
    bucket.faults = seed % 3 === 0 ? 0 : 0.01;
    bucket.refusesOverwrites = seed % 2 === 0;
    bucket.refusesDeletes = seed % 4 < 2;
    this.#add(this.#site.start(`${recipe} ${options}`));
  }

  #add(server: SiteServer): void {
    if (!server.machine.isRunning) {
      assert(this.#isForked, `${this.#events}: ${server.refusal}`);
      return;
    }
    const run = { server, states: [String(server.ask('GET', 'log') ?? '')] };
    this.#runs.push(run);
    this.#running.push(run);
  }

  #kill(run: Run): SiteServer {
    this.#running = this.#running.filter((one) => one !== run);
    run.server.machine.crash();
    return run.server;
  }

  live(seconds: number): void {
    for (let i = 0; i < seconds; i++) {
      for (const { server, states } of this.#running) {
        const word = `${++this.#writes},`;
        assert.equal(typeof server.ask('APPEND', 'log', word), 'number');
        states.push(states.at(-1) + word);
      }
      this.#site.live(1);
    }
  }

  happen(mayFork: boolean): void {
    const site = this.#site;
    const run = this.#running[this.#random.below(this.#running.length || 1)];
    const events: Record<string, () => void> = {
      restart: () => this.#add(this.#kill(run).start()),
      replacement: () => {
        this.#kill(run);
        site.live(1);
        this.#add(site.start(`${recipe} ${options}`));
      },
      'other service': () => {
        const other = site.start(`${recipe} --backup-name other${this.#events.length}`);
        assert.equal(other.ask('APPEND', 'log', 'X'), 1);
      },
      preview: () => this.#add(site.start(`${recipe} ${options}`)),
      copy: () => this.#add(site.start(`${recipe} ${options}`, run.server)),
      'empty restart': () => {
        this.#kill(run);
        this.#add(site.start(`${backingUp} ${options}`));
      },
    };
    const index = this.#random.below(mayFork ? 6 : 3);
    const [name, event] = Object.entries(events)[run === undefined ? 3 : index];
    this.#events.push(name);
    this.#isForked ||= index >= 3;
    event();
  }

  check(): void {
    const context = this.#events.join(', ');
    const restore = (suffix: string): string =>
      String(this.#site.restored(`shop${suffix}`, 'GET', 'log'));
    const latest = restore('');
    const ids = listedIds(latest);
    assert(ids.length === 0 || (this.#isForked && ids.length > 1), `${context}: ${latest}`);
    const results = ids.length === 0 ? [latest] : ids.map((id) => restore(`@${id}`));
    for (const result of results) {
      const isOfOne = this.#runs.some(({ states }) => states.includes(result));
      assert(isOfOne, `${context}: no server had ${result}`);
    }
    for (const { states } of this.#runs) {
      const due = states.at(-1 - lagSeconds) ?? '';
      const isKept = results.some((result) => result.startsWith(due));
      assert(isKept, `${context}: ${due} is in none of ${results.join(' or ')}`);
    }
  }
}

test('a restore has the acknowledged writes of one history, or refuses', () => {
  for (let seed = 1; seed <= seeds; seed++) {
    const scenario = new Scenario(seed);
    scenario.live(12);
    for (let round = 0; round < 6; round++) {
      scenario.happen(round >= seed % 4);
      scenario.live(12 + ((seed * round) % 15));
      assert.doesNotThrow(() => scenario.check(), `seed ${seed}`);
    }
  }
});
