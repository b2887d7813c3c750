/**
 * Runs one sequence on Redis and on Starling, and compares them after each action.
 *
 * (1) Starling settles whenever Redis does, and answers with an error only if Redis does.
 * (2) Both have the same primary with the same data, and Starling's linked replicas have that data.
 * (3) An intended difference is accepted only if its condition holds, judged by the operator's
 *     actions and the data, and only with exactly the data that it predicts. Redis is then brought
 *     to Starling's state with ordinary commands, so that the rest of the sequence is as strict.
 * (4) A full sync leaves an RDB file, and one side may need it where the other resyncs partially.
 *     The server then saves on both sides, so that neither keeps a later crash's data by chance.
 */
import assert from 'node:assert/strict';
import { driftOf, limitOf } from '../../../src/sim/operations/configuration.ts';
import {
  canLack,
  canPrecede,
  contentOf,
  type DataSet,
  dataInSnapshot,
  describeData,
  isSameData,
} from '../../../src/sim/operations/data.ts';
import { Deployment, type Instance, isLinked } from '../../../src/sim/operations/deployment.ts';
import { failOver, isWithheld, repoint } from '../../../src/sim/operations/failover.ts';
import { Operator } from '../../../src/sim/operations/operator.ts';
import {
  type Action,
  describeAction,
  type Sequence,
} from '../../../src/sim/operations/sequence.ts';
import { settle } from '../../../src/sim/operations/settle.ts';
import type { Task } from '../../../src/sim/operations/site.ts';
import type { Difference } from './differences.ts';
import { type Paths, Processes } from './processes.ts';

export interface Result {
  /** `inconclusive` means that Redis could not continue. */
  readonly verdict: 'passed' | 'failed' | 'inconclusive';
  readonly problem: string;
  /** The actions that were begun. */
  readonly steps: readonly string[];
  readonly differences: readonly Difference[];
}

/** What is known about one of Starling's servers. */
interface Notes {
  data: DataSet;
  startedWithAof: boolean;
  isAofOn: boolean;
  /** Whether it has been in sync, as a primary or a replica, since it started. */
  hasSynced: boolean;
  /** The other file that it may have loaded at its latest start. */
  otherFile: { readonly difference: Difference; readonly data: DataSet } | undefined;
}

class Inconclusive extends Error {}

export class Comparison {
  readonly #actions: readonly Action[];
  readonly #sites: readonly Processes[];
  readonly #operators: readonly Operator[];
  readonly #redis: Deployment;
  readonly #starling: Deployment;
  readonly #notes: readonly Notes[];
  readonly #differences: Difference[] = [];

  constructor({ actions, settings }: Sequence, paths: Paths) {
    this.#actions = actions;
    this.#sites = (['redis', 'starling'] as const).map((it) => new Processes(it, settings, paths));
    this.#operators = this.#sites.map((site) => new Operator(new Deployment(settings, site)));
    [this.#redis, this.#starling] = this.#operators.map(({ deployment }) => deployment);
    this.#notes = this.#starling.servers.map(({ hasAof }) => {
      return {
        data: [],
        startedWithAof: hasAof,
        isAofOn: hasAof,
        hasSynced: false,
        otherFile: undefined,
      };
    });
  }

  async run(): Promise<Result> {
    const steps: string[] = [];
    const progress = { steps, differences: this.#differences };
    try {
      await this.#onBoth(({ deployment }) => deployment.create());
      for (const action of this.#actions) {
        steps.push(describeAction(action));
        await this.#step(action, `step ${steps.length}: ${steps.at(-1)}`);
      }
      return { verdict: 'passed', problem: '', ...progress };
    } catch (error) {
      const verdict = error instanceof Inconclusive ? 'inconclusive' : 'failed';
      return { verdict, problem: (error as Error).message, ...progress };
    }
  }

  async #step(action: Action, mark: string): Promise<void> {
    const [theirs, ours] = this.#operators;
    for (const site of this.#sites) site.log(mark);
    if ('rank' in action) this.#anticipate(action, ours.subjectOf(action));
    await this.#onBoth((operator) => operator.perform(action));
    assert.ok(
      ours.errors.length === 0 || theirs.errors.length > 0,
      `only Starling answers ${ours.errors}`,
    );
    if (ours.errors.length === 0 && theirs.errors.length > 0) {
      throw new Inconclusive(`only Redis answers ${theirs.errors}`);
    }
    const unsaved = this.#starling.running.filter(({ machine }) => {
      const [onRedis, onStarling] = this.#sites.map((site) =>
        site.linesSince(mark, machine).some((line) => line.includes('sync: Finished with success')),
      );
      return onRedis !== onStarling;
    });
    if (this.#starling.primary.isUp || this.#redis.primary.isUp)
      unsaved.push(...(await this.#compare()));
    for (const { machine } of new Set(unsaved)) {
      await this.#onBoth(({ deployment }) => deployment.order(deployment.servers[machine], 'SAVE'));
    }
    await finish(this.#inspect());
  }

  /** Notes the differences that an action on this server can cause. */
  #anticipate({ is }: Action, server: Instance): void {
    const { primary, sentinels, site } = this.#starling;
    const notes = this.#notes[server.machine];
    if (is === 'failover' && sentinels.length > 0 && !primary.isUp && isWithheld(server)) {
      assert.ok(!notes.hasSynced && notes.data.length === 0, `${server.name} declines promotion`);
      this.#differences.push('withheld');
    }
    if (is !== 'start' || server.isUp) return;
    const aof = site.read(server.machine, 'data/appendonlydir/appendonly.aof.manifest');
    const snapshot = site.read(server.machine, 'data/dump.rdb');
    if (server.files !== 'own') notes.otherFile = undefined;
    if (server.hasAof && snapshot !== undefined && (aof === undefined || !notes.isAofOn)) {
      notes.otherFile = { difference: 'snapshot', data: dataInSnapshot(snapshot) };
    } else if (!server.hasAof && notes.isAofOn && !notes.startedWithAof && server.files === 'own') {
      notes.otherFile = { difference: 'aof', data: this.#operators[1].lastData.get(server) ?? [] };
    }
    notes.startedWithAof = server.hasAof;
    notes.hasSynced = false;
  }

  /** Checks (2) and applies (3). Returns the servers whose files may differ as a result. */
  async #compare(): Promise<Instance[]> {
    const [redis, starling] = [this.#redis, this.#starling];
    const { primary, running } = starling;
    const counterpart = starling.servers[redis.primary.machine];
    assert.ok(
      primary.isUp && counterpart.isUp,
      `${primary.name} is the primary, not ${counterpart.name}`,
    );
    const [theirs, ours] = await Promise.all(
      [redis, starling].map((it) => finish(it.dataOf(it.primary))),
    );
    const problem =
      `Redis has ${describeData(theirs)} on ${counterpart.name}, ` +
      `but Starling has ${describeData(ours)} on ${primary.name}`;
    const { otherFile } = this.#notes[counterpart.machine];
    if (primary !== counterpart) {
      assert.ok(counterpart.files !== 'restored', `a restore was undone: ${problem}`);
      const loaded = otherFile === undefined ? [theirs] : [theirs, otherFile.data];
      const isOlder = loaded.some((data) => canPrecede(data, ours, this.#operators[1].flushes));
      assert.ok(isOlder, `a replica without newer data was promoted: ${problem}`);
      this.#differences.push('promotion');
    } else if (isSameData(theirs, ours)) return [];
    else {
      assert.ok(otherFile !== undefined && isSameData(otherFile.data, ours), problem);
      this.#differences.push(otherFile.difference);
    }
    await finish(this.#alignRedis(theirs, ours)).catch(giveUp);
    return running.filter((it) => it !== primary || primary !== counterpart);
  }

  *#alignRedis(theirs: DataSet, ours: DataSet): Task {
    const redis = this.#redis;
    const { settings, site } = redis;
    const successor = redis.servers[this.#starling.primary.machine];
    // A demoted server that cannot log in keeps what it loaded, on Starling too.
    if (
      successor !== redis.primary &&
      driftOf(settings, redis.primary.machine) === 'no-masterauth'
    ) {
      yield* failOver(redis, successor);
      yield* settle(redis);
    }
    const { primary } = redis;
    const [limit, value] = limitOf(settings);
    const commands = [
      ['CONFIG', 'SET', limit, '0'],
      ...theirs.filter((key) => !ours.includes(key)).map((key) => ['DEL', key]),
      ...ours.map((key) => ['SETNX', key, contentOf(key, site.unitBytes)]),
      ['CONFIG', 'SET', limit, driftOf(settings, primary.machine) === 'limit' ? value : '0'],
    ];
    for (const command of commands) yield* redis.order(primary, ...command);
    yield* settle(redis);
    if (successor !== primary) yield* failOver(redis, successor);
    yield* settle(redis);
    assert.ok(redis.primary === successor, `${successor.name} cannot be promoted`);
  }

  /** Checks the values and the replicas, and updates the notes. */
  *#inspect(): Task {
    const starling = this.#starling;
    const { primary, running, site } = starling;
    for (const server of running) this.#notes[server.machine].data = yield* starling.dataOf(server);
    for (const server of running) {
      const { info, machine, name, upstream = server } = server;
      const notes = this.#notes[machine];
      notes.isAofOn = info.get('aof_enabled') === '1';
      notes.startedWithAof &&= notes.isAofOn;
      if (server !== primary && !isLinked(server)) continue;
      notes.hasSynced = true;
      notes.otherFile = upstream === primary ? undefined : this.#notes[upstream.machine].otherFile;
      const { data } = this.#notes[upstream.machine];
      assert.ok(
        isSameData(notes.data, data),
        `${name} has ${describeData(notes.data)}, but ${upstream.name} has ${describeData(data)}`,
      );
    }
    const { data } = this.#notes[primary.machine];
    if (!primary.isUp || data.length === 0) return;
    const values = yield* starling.order(primary, 'MGET', ...data);
    const expected = data.map((key) => contentOf(key, site.unitBytes));
    assert.ok(
      `${values}` === `${expected}`,
      `${primary.name} answers MGET with ${`${values}`.slice(0, 200)}`,
    );
  }

  /** Does the same on both sides at once, and lets them settle. */
  async #onBoth(work: (operator: Operator) => Task<unknown>): Promise<void> {
    const [theirs, ours] = await Promise.allSettled(
      this.#operators.map((it) => finish(work(it)).then(() => finish(this.#settle(it)))),
    );
    if (theirs.status === 'rejected') giveUp(theirs.reason);
    if (ours.status === 'rejected') throw ours.reason;
  }

  /** If a replica is right to refuse a sync, the operator accepts the loss, as Redis does. */
  *#settle({ deployment, flushes }: Operator): Task {
    for (const sinceMs = deployment.site.nowMs; ; ) {
      const replica = yield* settle(deployment);
      if (replica?.upstream === undefined) return;
      const [kept, offered] = [
        yield* deployment.dataOf(replica),
        yield* deployment.dataOf(replica.upstream),
      ];
      const problem =
        `${replica.name} has ${describeData(kept)}, ` +
        `and refuses to sync to ${describeData(offered)}`;
      assert.ok(deployment.settings.isSemiSync && canLack(offered, kept, flushes), problem);
      this.#differences.push('refusal');
      yield* repoint(deployment, replica, replica.upstream);
      yield* deployment.retry(sinceMs, problem);
    }
  }
}

async function finish<T>(task: Task<T>): Promise<T> {
  for (;;) {
    const next = task.next();
    if (next.done) return next.value;
    await new Promise<void>(next.value);
  }
}

function giveUp({ message }: Error): never {
  throw new Inconclusive(`on Redis, ${message}`);
}
