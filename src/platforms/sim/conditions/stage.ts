/**
 * Runs a script on servers with default settings, under conditions that last for the whole run.
 * Each step of the script has a time limit that follows from the conditions (L). Raft groups are
 * also checked for their invariants.
 */
import { Prng } from '../../../common/base/prng.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import type { Answer } from '../answer.ts';
import { plainEnvironment } from '../environment.ts';
import type { Member } from '../harness/member.ts';
import { Observer } from '../harness/observer.ts';
import type { Scenario } from '../harness/scenario.ts';
import { Stage, usPerMs } from '../harness/stage.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { RaftMember } from '../raft/member.ts';
import { RaftObserver } from '../raft/observer.ts';
import { World } from '../world.ts';
import { bytesPerMs, type Conditions } from './conditions.ts';

export interface ConditionsScenario extends Scenario<never> {
  readonly conditions: Conditions;
  /** Selects the variant of the script that involves more servers, if it has one. */
  readonly isLarge: boolean;
}

/** What a step may cost. `ms` is for the servers' own timers. */
export interface Budget {
  readonly ms: number;
  readonly roundTrips?: number;
  readonly syncs?: number;
  readonly lookups?: number;
  readonly bytes?: number;
}

export type Script = (stage: ConditionsStage) => void;

export const megabyte = 1_000_000;
/** One command, which may have to wait for an earlier commit. */
export const commandBudget = { ms: 200, roundTrips: 4, syncs: 5 };
const checkPeriodUs = 10_000;
const valueBytes = 100_000;

/** Ends a script after a violation. */
class Abort extends Error {}

export class ConditionsStage extends Stage<ConditionsScenario> {
  readonly members: Member[] = [];
  readonly observer = new Observer();
  readonly #script: Script;
  readonly #clients: Platform;
  readonly #raftObservers = new Map<Member, RaftObserver>();

  constructor(scenario: ConditionsScenario, script: Script) {
    const { conditions, environment = plainEnvironment, seed } = scenario;
    super(scenario, new World(seed, { ...environment, conditions }));
    const machine = this.world.addMachine('clients');
    machine.isNearby = true;
    this.world.isHashing = false;
    this.#clients = machine.boot();
    this.#script = script;
  }

  protected begin(): void {
    try {
      this.#script(this);
    } catch (error) {
      if (!(error instanceof Abort)) throw error;
    }
  }

  protected inject(): void {}
  protected override heal(): void {}
  protected finish(): void {}

  protected override inspected(member: Member): void {
    const observer = this.#raftObservers.get(member);
    observer?.check(member as RaftMember);
    if (observer?.violations.length) this.observer.violations.push(...observer.violations);
  }

  start<M extends Member>(member: M): M {
    this.members.push(member);
    member.boot();
    return member;
  }

  /** Starts the members of a Raft group, which know each other by name. */
  startGroup(names: readonly string[], args: readonly string[] = []): RaftMember[] {
    const observer = new RaftObserver();
    const group = names.map((name) => new RaftMember(this.world.addMachine(name), names, args));
    for (const member of group) this.#raftObservers.set(this.start(member), observer);
    return group;
  }

  check(isTrue: boolean, problem: string): void {
    if (!isTrue && this.isSound) this.observer.report('L', problem);
    if (!this.isSound) throw new Abort();
  }

  within(what: string, budget: Budget, isDone: () => boolean): void {
    const { conditions } = this.scenario;
    const { bytes = 0, lookups = 0, ms, roundTrips = 0, syncs = 0 } = budget;
    // A message waits for the end of a turn at its sender and at its receiver.
    const { lateMsMax, turnUs } = this.world.environment;
    const hopMs = lateMsMax + 2 * Math.floor(turnUs / usPerMs);
    const limitMs =
      ms +
      roundTrips * (conditions.roundTripMs + 2 * hopMs) +
      syncs * conditions.syncMs +
      lookups * conditions.lookupMs +
      bytes / bytesPerMs(conditions);
    const startUs = this.world.nowUs;
    const isInTime = this.run(isDone, limitMs * usPerMs, checkPeriodUs);
    this.check(isInTime, `${what} took more than ${limitMs} ms`);
    this.record(undefined, `${what}: ${(this.world.nowUs - startUs) / usPerMs} of ${limitMs} ms`);
  }

  connect({ machine }: Member, port?: number): PipelinedClient {
    const client = PipelinedClient.open(this.#clients, machine.address, port);
    this.within('connecting', { ms: 200, syncs: 20 }, () => client.connection !== undefined);
    return client;
  }

  /** Runs a command, which must not fail. */
  ask(member: Member, words: readonly RequestWord[], budget: Budget = commandBudget): Answer {
    const client = this.connect(member);
    client.send(words);
    this.within(`${words[0]}`, budget, () => client.isLost || client.replies.length > 0);
    const [reply = '-the connection was closed'] = client.take();
    client.close();
    this.check(!String(reply).startsWith('-'), `${words[0]} got ${reply}`);
    return reply;
  }

  /** Stores values that do not compress. Returns the number of keys. */
  fill(member: Member, bytes: number, prefix = 'key'): number {
    const random = new Prng(this.scenario.seed);
    const value = new Uint8Array(valueBytes).map(() => random.below(256));
    const count = Math.ceil(bytes / valueBytes);
    const client = this.connect(member);
    for (let i = 0; i < count; i++) client.send(['SET', `${prefix}${i}`, value]);
    const rounds = 5 + bytes / megabyte;
    const budget = { ms: 300 * rounds, roundTrips: rounds, syncs: 2 * rounds, bytes: 1.2 * bytes };
    this.within('filling', budget, () => client.replies.length === count);
    const error = client.replies.find((reply) => reply !== 'OK');
    this.check(error === undefined, `SET got ${error}`);
    client.close();
    return count;
  }

  /** Sends a write every `periodMs`, none of which may fail. Returns a function that stops that. */
  keepWriting(member: Member, periodMs: number): () => void {
    const client = this.connect(member);
    let count = 0;
    let isStopped = false;
    const send = (): void => {
      if (isStopped) return;
      count++;
      client.send(['INCR', `counter of ${member.machine.name}`]);
      this.#clients.clock.after(periodMs, send);
    };
    send();
    return () => {
      isStopped = true;
      this.check(!client.isLost, 'a writer was disconnected');
      this.within('the last write', commandBudget, () => client.replies.length === count);
      const wrong = client.replies.find((reply, i) => reply !== i + 1);
      this.check(wrong === undefined, `a writer got ${wrong}`);
    };
  }
}
