/**
 * Runs a generated sequence without waiting for the deployment to settle, so that actions hit
 * servers that are loading, syncing or failing over. Besides the invariants of `observer.ts`:
 *
 *   O5  in the end, the primary takes a write, and its linked replicas have the same data
 *   L   servers exit only when they are stopped, and the deployment settles once all are running
 */
import { Prng } from '../../../common/base/prng.ts';
import type { ServerMember } from '../harness/member.ts';
import type { Scenario, Step } from '../harness/scenario.ts';
import { Stage } from '../harness/stage.ts';
import type { Topology } from '../harness/topology.ts';
import { driftOf } from './configuration.ts';
import { describeData } from './data.ts';
import { Deployment, isLinked } from './deployment.ts';
import { repoint } from './failover.ts';
import { Machines } from './machines.ts';
import { RuleObserver } from './observer.ts';
import { Operator } from './operator.ts';
import {
  type Action,
  describeAction,
  drawSequence,
  type Layout,
  layouts,
  type Settings,
} from './sequence.ts';
import { settle } from './settle.ts';
import type { Task } from './site.ts';

interface Operation {
  readonly is: 'operation';
  readonly action: Action;
  /** The pause before the action. */
  readonly pauseMs: number;
}

interface OperationsScenario extends Scenario<Operation> {
  readonly profile: Layout;
  readonly settings: Settings;
}

export const operations: Topology<OperationsScenario> = {
  profiles: layouts,
  draw(seed, profile) {
    const { actions, settings } = drawSequence(seed, profile);
    const random = new Prng(seed).fork();
    const steps = actions.map((action): Step<Operation> => {
      return {
        atMs: 0,
        is: 'operation',
        action,
        pauseMs: 1 + random.below(random.pick([20, 500, 3000])),
      };
    });
    return { seed, profile: settings.layout, settings, steps, troubleMs: 1 };
  },
  stage: (scenario) => new OperationsStage(scenario),
};

class OperationsStage extends Stage<OperationsScenario, ServerMember> {
  readonly #machines = new Machines(this.world, this.scenario.settings);
  readonly #deployment = new Deployment(this.scenario.settings, this.#machines);
  readonly #operator = new Operator(this.#deployment);
  readonly #operations: Operation[] = [];
  readonly members = this.#machines.members;
  readonly observer = new RuleObserver(this.#operator, this.members);

  protected begin(): void {
    this.#machines.starting = (machine) => this.observer.starting(machine);
    this.#complete(this.#deployment.create());
    this.#complete(this.#settle());
  }

  /** An operation has no fixed time, because it follows the previous one. `finish` plays them. */
  protected inject(step: Step<Operation>): void {
    if (step.is === 'operation') this.#operations.push(step);
  }

  protected override heal(): void {}

  protected finish(): void {
    this.#complete(this.#operate());
    this.#complete(this.#recover());
  }

  *#operate(): Task {
    for (const { action, pauseMs } of this.#operations) {
      yield* this.#deployment.sleep(pauseMs);
      yield* this.#deployment.survey();
      this.record(undefined, `⚡ ${describeAction(action)}`);
      yield* this.#operator.perform(action);
    }
  }

  *#recover(): Task {
    const [deployment, operator] = [this.#deployment, this.#operator];
    yield* operator.perform({ is: 'start-sentinels' });
    for (const rank of deployment.ranks.keys())
      yield* operator.perform({ is: 'start', rank, isRepointed: true });
    yield* this.#settle();
    yield* operator.perform({ is: 'write' });
    const { primary, servers, settings } = deployment;
    const drift = driftOf(settings, primary.machine);
    if (operator.errors.length > 0 && drift !== 'limit' && drift !== 'no-user') {
      this.observer.report('O5', `${primary.name} answers a write with ${operator.errors}`);
    }
    yield* this.#settle();
    const all = new Set<string>();
    for (const server of [primary, ...servers.filter(isLinked)])
      all.add(describeData(yield* deployment.dataOf(server)));
    if (all.size > 1) this.observer.report('O5', `the data sets differ: ${[...all]}`);
  }

  /** The observer has checked each refusal, so the operator accepts the loss. */
  *#settle(): Task {
    const deployment = this.#deployment;
    for (const sinceMs = deployment.site.nowMs; ;) {
      const replica = yield* settle(deployment);
      if (replica?.upstream === undefined) return;
      yield* repoint(deployment, replica, replica.upstream);
      yield* deployment.retry(sinceMs, `${replica.name} keeps refusing to sync`);
    }
  }

  #complete(task: Task): void {
    for (const wait of this.#reportingTimeouts(task)) {
      let isOver = false;
      wait(() => {
        isOver = true;
      });
      if (!this.run(() => isOver, Number.POSITIVE_INFINITY)) return;
    }
  }

  *#reportingTimeouts(task: Task): Task {
    try {
      if (this.isSound) yield* task;
    } catch (error) {
      this.observer.report('L', `${error}`);
    }
  }
}
