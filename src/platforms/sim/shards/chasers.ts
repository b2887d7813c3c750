/**
 * Clients that run the history checker's workload on the slots that are moving. Each hash tag has a
 * workload of its own. A handover takes a few milliseconds, so the stage wakes the clients for it.
 *
 * (1) Half of the pops block. One that times out has seen an empty queue, like an LPOP.
 * (2) Every writer soon waits at a source that has frozen its slots. To find stale reads there, one
 *     client only reads, and another writes to the target as soon as that owns the slots.
 */
import type { Timer } from '../../../common/platform/clock.ts';
import type { Stage } from '../harness/stage.ts';
import { checkHistory, describeAnomaly } from '../history/checker.ts';
import { isRead } from '../history/operation.ts';
import {
  commandsToSend,
  indirectCommandsToSend,
  type Request,
  Workload,
} from '../history/workload.ts';
import { Caller, type Setting } from './caller.ts';
import { tags } from './tags.ts';

const writers = 4;
const reader = 'reader';
const earlyOperations = 4;
const restMsMax = 200;
/** The operations that follow a call of `chase` without a rest. */
const hurriedMax = 8;
const finalReadsUsMax = 60_000_000;

type Call = readonly [tag: string, Request];

export class Chasers {
  readonly #stage: Stage;
  readonly #setting: Setting;
  readonly #workloads = new Map(tags.map((tag) => [tag, new Workload()]));
  /** For each resting client, its timer and what it does next. */
  readonly #resting = new Map<Timer, () => void>();
  readonly #early: Caller;
  #chased = tags[0];
  #hurried = 0;
  /** The final reads that no client is running. Undefined until `finish`. */
  #finalReads: Call[] | undefined;
  #inFlight = 0;

  constructor(stage: Stage, setting: Setting) {
    this.#stage = stage;
    this.#setting = setting;
    this.#early = new Caller(setting);
    for (let i = 1; i <= writers; i++) this.#perform(`h${i}`, new Caller(setting));
    this.#perform(reader, new Caller(setting));
  }

  /** Makes the clients turn to a tag at once. */
  chase(tag: string): void {
    this.#chased = tag;
    this.#hurried = hurriedMax;
    for (const [timer, next] of this.#resting) {
      timer.cancel();
      this.#setting.platform.clock.soon(next);
    }
    this.#resting.clear();
  }

  /** Sends some operations straight to a new owner; see (2). */
  greet(tag: string, owner: string): void {
    this.#early.prefer(tag, owner);
    const next = (left: number): void => {
      if (left === 0 || this.#finalReads !== undefined) return;
      const request = this.#workloadOf(tag).next(this.#setting.random);
      this.#send('early', this.#early, [tag, request], () => next(left - 1));
    };
    next(earlyOperations);
  }

  /** Reads every object once more, and checks the history. */
  finish(): void {
    const { observer } = this.#stage;
    const reads = [...this.#workloads].flatMap(([tag, workload]) => {
      return workload.finalReads().map((request) => [tag, request] as const);
    });
    this.#finalReads = reads;
    const problem = (): string | undefined =>
      reads.length + this.#inFlight > 0 ? 'the final reads were not answered' : undefined;
    this.#stage.expect('L', problem, finalReadsUsMax);
    for (const [tag, { history }] of this.#workloads) {
      for (const { outcome } of history) {
        observer.count(`${typeof outcome === 'string' ? outcome : 'completed'} operations`);
      }
      for (const anomaly of checkHistory(history)) {
        observer.report('H', `${tag} is ${describeAnomaly(anomaly)}`);
      }
    }
  }

  #workloadOf(tag: string): Workload {
    return this.#workloads.get(tag) as Workload;
  }

  #draw(onlyReads: boolean): Call {
    const { random } = this.#setting;
    const tag = random.chance(0.8) ? this.#chased : random.pick(tags);
    const request = this.#workloadOf(tag).next(random);
    return onlyReads && !isRead(request) ? this.#draw(true) : [tag, request];
  }

  #perform(name: string, caller: Caller): void {
    const reads = this.#finalReads;
    const call = reads === undefined ? this.#draw(name === reader) : reads.pop();
    if (call === undefined) return;
    this.#send(name, caller, call, (isCompleted) => {
      const next = (): void => this.#perform(name, caller);
      if (!isCompleted) reads?.push(call);
      if (isCompleted && (reads !== undefined || this.#hurried-- > 0)) next();
      else this.#rest(next);
    });
  }

  #send(name: string, caller: Caller, call: Call, done: (isCompleted: boolean) => void): void {
    const { world } = this.#stage;
    const [tag, request] = call;
    const workload = this.#workloadOf(tag);
    const operation = workload.invoke(name, request, world.nowUs);
    const commands = request.commands.map(([word, key, ...rest]) => {
      return [word, tag + key, ...rest] as const;
    });
    const [[word, key]] = commands;
    const blocks = word === 'LPOP' && this.#setting.random.chance(0.5);
    const sent = blocks ? [['BLPOP', key, '0.1']] : this.#commandsOf({ ...request, commands });
    this.#inFlight++;
    caller.call(tag, sent, (answer) => {
      const result = blocks && Array.isArray(answer) ? answer[1] : answer;
      this.#inFlight--;
      workload.complete(operation, result, world.nowUs);
      done(typeof operation.outcome === 'object');
    });
  }

  #commandsOf(request: Request): readonly (readonly string[])[] {
    return this.#stage.world.environment.hasIndirectWrites
      ? indirectCommandsToSend(request, this.#setting.random)
      : commandsToSend(request);
  }

  #rest(next: () => void): void {
    const { platform, random } = this.#setting;
    const timer = platform.clock.after(1 + random.below(restMsMax), () => {
      this.#resting.delete(timer);
      next();
    });
    this.#resting.set(timer, next);
  }
}
