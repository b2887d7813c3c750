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
import {
  driftOf,
  hasSavePoints,
  limitOf,
} from '../../../src/platforms/sim/operations/configuration.ts';
import {
  canLack,
  canPrecede,
  contentOf,
  type DataSet,
  dataInSnapshot,
  describeData,
  isSameData,
} from '../../../src/platforms/sim/operations/data.ts';
import {
  type Deployment,
  type Instance,
  isLinked,
} from '../../../src/platforms/sim/operations/deployment.ts';
import { failOver, isWithheld, repoint } from '../../../src/platforms/sim/operations/failover.ts';
import { describeAction } from '../../../src/platforms/sim/operations/sequence.ts';
import { settle } from '../../../src/platforms/sim/operations/settle.ts';
import type { Task } from '../../../src/platforms/sim/operations/site.ts';
import type { Difference } from './differences.ts';
import { HostOperator } from './host-operator.ts';
import { serveNames } from './name-server.ts';
import { type Paths, Processes } from './processes.ts';
import { Safeguards } from './safeguards.ts';
import { Traffic } from './traffic.ts';
import type { Plan, Step } from './variations.ts';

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
  /** `appendonly` at the last start, whatever CONFIG SET has done since. */
  wasAofConfigured: boolean;
  isAofOn: boolean;
  /** Whether it has been in sync, as a primary or a replica, since it started. */
  hasSynced: boolean;
  /** The other file that it may have loaded at its latest start. */
  otherFile: { readonly difference: Difference; readonly data: DataSet } | undefined;
}

/** How much longer than Redis a primary may refuse writes, if no failover follows. */
const refusedMsMax = 30_000;

class Inconclusive extends Error {}

export class Comparison {
  readonly #actions: readonly Step[];
  readonly #sites: readonly Processes[];
  readonly #operators: readonly HostOperator[];
  /** Empty, or one client for each side. */
  readonly #traffic: readonly Traffic[];
  readonly #safeguards: Safeguards;
  readonly #redis: Deployment;
  readonly #starling: Deployment;
  readonly #notes: readonly Notes[];
  readonly #differences: Difference[] = [];
  /** The data that the primary must load in this step, although Redis does not. */
  #promised: DataSet | undefined;

  constructor({ hasTraffic, settings, steps }: Plan, paths: Paths) {
    this.#actions = steps;
    this.#sites = (['redis', 'starling'] as const).map((it) => new Processes(it, settings, paths));
    this.#operators = this.#sites.map((site) => new HostOperator(settings, site));
    this.#traffic = hasTraffic ? this.#operators.map((it) => new Traffic(it.deployment)) : [];
    this.#safeguards = new Safeguards(this.#operators[1], this.#sites[1]);
    const zones = new Map(this.#sites.map(({ kind, zone }) => [kind, zone]));
    if (settings.usesNames) serveNames(zones, paths.directory);
    [this.#redis, this.#starling] = this.#operators.map(({ deployment }) => deployment);
    this.#notes = this.#starling.servers.map(({ hasAof }) => {
      return {
        data: [],
        startedWithAof: hasAof,
        wasAofConfigured: hasAof,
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

  async #step(action: Step, mark: string): Promise<void> {
    const [theirs, ours] = this.#operators;
    for (const site of this.#sites) site.log(mark);
    if (action.is === 'start' || action.is === 'upgrade' || action.is === 'failover') {
      this.#anticipate(action, ours.subjectOf(action));
    }
    await finish(this.#safeguards.before(action));
    const known = this.#differences.length;
    await this.#onBoth((operator) => operator.perform(action), this.#traffic);
    await finish(this.#safeguards.checkRestart());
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
    if (this.#traffic.length > 0) {
      const [onRedis, onStarling] = this.#traffic;
      await finish(this.#safeguards.checkTraffic(onStarling, action));
      const isExcused = this.#differences.length > known || onRedis.acknowledged.size === 0;
      assert.ok(
        isExcused || onStarling.refusedMs < onRedis.refusedMs + refusedMsMax,
        `writes were refused for ${Math.round(onStarling.refusedMs)} ms without a failover`,
      );
    }
    await finish(this.#alignAofs());
    for (const { machine } of new Set(unsaved)) {
      await this.#onBoth(({ deployment }) => deployment.order(deployment.servers[machine], 'SAVE'));
    }
    await finish(this.#inspect());
  }

  /** Notes the differences that an action on this server can cause. */
  #anticipate({ is }: Step, server: Instance): void {
    const { primary, sentinels, settings, site } = this.#starling;
    const notes = this.#notes[server.machine];
    if (is === 'failover' && sentinels.length > 0 && !primary.isUp && isWithheld(server)) {
      assert.ok(!notes.hasSynced && notes.data.length === 0, `${server.name} declines promotion`);
      this.#differences.push('withheld');
    }
    if (is === 'failover' || (is === 'start' && server.isUp)) return;
    const { copied, lastData, unsaved } = this.#operators[1];
    const copy = copied.get(server);
    const isOwn = server.files === 'own' || is === 'upgrade';
    const aof = site.read(server.machine, 'data/appendonlydir/appendonly.aof.manifest');
    const snapshot = site.read(server.machine, 'data/dump.rdb');
    if (!isOwn) notes.otherFile = undefined;
    const isAofOlder = !notes.isAofOn && copy !== 'aof';
    if (
      server.hasAof &&
      is === 'upgrade' &&
      isAofOlder &&
      hasSavePoints(settings, server.machine)
    ) {
      notes.otherFile = { difference: 'snapshot', data: notes.data };
    } else if (server.hasAof && snapshot !== undefined && (aof === undefined || isAofOlder)) {
      notes.otherFile = { difference: 'snapshot', data: dataInSnapshot(snapshot) };
    } else if (!server.hasAof && notes.isAofOn && !notes.startedWithAof && isOwn) {
      const data = server.isUp ? notes.data : (lastData.get(server) ?? []);
      notes.otherFile = { difference: 'aof', data };
      const choosesRdb = copy !== undefined || unsaved.has(server) || notes.wasAofConfigured;
      if (server === primary && !choosesRdb) this.#promised = data;
    } else if (!server.hasAof && aof !== undefined && snapshot === undefined && notes.isAofOn) {
      notes.otherFile = { difference: 'aof', data: lastData.get(server) ?? notes.data };
    }
    notes.startedWithAof = server.hasAof;
    notes.wasAofConfigured = server.hasAof;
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
    const promised = this.#promised ?? ours;
    this.#promised = undefined;
    if (primary === counterpart)
      assert.ok(isSameData(promised, ours), `the AOF was ignored: ${problem}`);
    if (primary !== counterpart) {
      assert.ok(counterpart.files !== 'restored', `a restore was undone: ${problem}`);
      const loaded = otherFile === undefined ? [theirs] : [theirs, otherFile.data];
      const isOlder = loaded.some(
        (data) =>
          canPrecede(data, ours, this.#operators[1].flushes) ||
          (this.#traffic.length > 0 && isSameData(data, ours)),
      );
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

  /** Turns off an AOF that Starling has kept on because it loaded it, whereas Redis ignored it. */
  *#alignAofs(): Task {
    for (const server of this.#starling.running) {
      const isOn = ({ info }: Instance): boolean => info.get('aof_enabled') === '1';
      const counterpart = this.#redis.servers[server.machine];
      if (server.hasAof || !isOn(server) || !counterpart.isUp || isOn(counterpart)) continue;
      yield* this.#starling.order(server, 'CONFIG', 'SET', 'appendonly', 'no');
      yield* settle(this.#starling);
    }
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
  async #onBoth(
    work: (operator: HostOperator) => Task<unknown>,
    traffic: readonly Traffic[] = [],
  ): Promise<void> {
    const [theirs, ours] = await Promise.allSettled(
      this.#operators.map(async (operator, side) => {
        const settled = () => finish(this.#settle(operator));
        const perform = () => finish(work(operator)).then(settled);
        await (traffic.at(side)?.during(perform).then(settled) ?? perform());
      }),
    );
    if (theirs.status === 'rejected') giveUp(theirs.reason);
    if (ours.status === 'rejected') throw ours.reason;
  }

  /** If a replica is right to refuse a sync, the operator accepts the loss, as Redis does. */
  *#settle({ deployment, flushes }: HostOperator): Task {
    for (const sinceMs = deployment.site.nowMs; ;) {
      const replica = yield* settle(deployment);
      if (replica?.upstream === undefined) return;
      if (/complete|partial/.test(`${replica.upstream.info.get('startup_data_copy')}`)) {
        yield* this.#operators[1].chooseAfterCopy(replica.upstream);
        yield* deployment.retry(sinceMs, `${replica.name} still waits after the choice`);
        continue;
      }
      const [kept, offered] = [
        yield* deployment.dataOf(replica),
        yield* deployment.dataOf(replica.upstream),
      ];
      const problem =
        `${replica.name} has ${describeData(kept)}, ` +
        `and refuses to sync to ${describeData(offered)}`;
      const mayLack = this.#traffic.length > 0 || canLack(offered, kept, flushes);
      assert.ok(deployment.settings.isSemiSync && mayLack, problem);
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
