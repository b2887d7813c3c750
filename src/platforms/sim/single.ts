/**
 * A single primary with `appendfsync always`, whose history must be linearizable under all common
 * faults. In the `replicas` profile it also has semi-synchronous replicas, which are never
 * promoted. This is the smallest topology, and the model for new ones.
 */
import { Prng } from '../../common/base/prng.ts';
import { environmentArgs } from './environment.ts';
import { HistoryClients } from './harness/history-clients.ts';
import { ServerMember } from './harness/member.ts';
import { Observer } from './harness/observer.ts';
import { drawSteps, type Scenario, type Step } from './harness/scenario.ts';
import { Stage } from './harness/stage.ts';
import type { Topology } from './harness/topology.ts';
import { serverPort } from './simulation.ts';

interface SingleScenario extends Scenario<never> {
  /** The command-line arguments of each server. The first is the primary. */
  readonly servers: readonly (readonly string[])[];
}

const troubleMs = 10_000;

export const single: Topology<SingleScenario> = {
  profiles: ['alone', 'replicas'],
  draw(seed, profile = seed % 2 === 1 ? 'alone' : 'replicas') {
    const durable = ['--appendonly', 'yes', '--appendfsync', 'always'];
    const primary = [...durable, '--repl-sync-replicas', '1', '--repl-diskless-sync-delay', '0'];
    const replica = ['--replicaof', 's1', String(serverPort)];
    const servers = profile === 'alone' ? [durable] : [primary, replica, replica];
    const steps = drawSteps(new Prng(seed), servers.length, troubleMs);
    return { seed, profile, servers, steps, troubleMs };
  },
  stage: (scenario) => new SingleStage(scenario),
};

class SingleStage extends Stage<SingleScenario> {
  readonly members = this.scenario.servers.map((own, i) => {
    const args = [...environmentArgs(this.world.environment), ...own];
    return new ServerMember(this.world.addMachine(`s${i + 1}`), args);
  });
  readonly observer = new Observer();
  readonly #clients: HistoryClients = new HistoryClients(this, () => 's1', /^UNCONFIRMED/);

  protected begin(): void {
    for (const member of this.members) member.boot();
  }

  protected inject(step: Step): void {
    this.injectCommon(step);
  }

  protected finish(): void {
    this.#clients.finish();
  }
}
