/**
 * Operator commands at bad moments, in every topology: on a server that is loading, syncing, has
 * just restarted or has just joined. The rounds run one after another, each on a healthy
 * deployment, and consist only of planned operations. The checks are therefore strict:
 *
 *   M1  no acknowledged write is lost or repeated
 *   M2  no server reports lost writes
 *   M3  a server exits after one SIGTERM
 *   M4  in the end, all servers have the same data
 *   M5  no full sync loses its temporary file
 *   L   the deployment recovers after each round
 */
import { assert } from '../../../common/base/assert.ts';
import { Digester } from '../../../database/engine/digest.ts';
import type { Member, ServerMember } from '../harness/member.ts';
import { Observer } from '../harness/observer.ts';
import type { Step } from '../harness/scenario.ts';
import { Stage, samplePeriodUs, usPerMs } from '../harness/stage.ts';
import type { Topology } from '../harness/topology.ts';
import { raftDeployment } from '../raft/maintenance.ts';
import { RequestClient } from '../request-client.ts';
import { clusterDeployment } from './cluster.ts';
import type { Deployment, DeploymentKind, Order } from './deployment.ts';
import { replicationDeployment } from './replication.ts';
import { drawMaintenance, type MaintenanceScenario, type Round } from './scenario.ts';
import { sentinelDeployment } from './sentinels.ts';
import { Writer } from './writer.ts';

const kinds: Readonly<Record<string, DeploymentKind>> = {
  replication: replicationDeployment,
  sentinels: sentinelDeployment,
  cluster: clusterDeployment,
  raft: raftDeployment,
};
const profiles = Object.keys(kinds);
const recoveryUsMax = 90_000_000;
/** How long the deployment must stay healthy before a round is over. */
const restUs = 1_000_000;
/** The longest wait for the subject's next stage, which never comes if it has recovered. */
const stageUsMax = 2_000_000;

export const maintenance: Topology<MaintenanceScenario> = {
  profiles,
  draw: (seed, profile = profiles[seed % profiles.length]) =>
    drawMaintenance(seed, profile, kinds[profile]),
  stage: (scenario) => new MaintenanceStage(scenario, kinds[scenario.profile].create(scenario)),
};

class MaintenanceStage extends Stage<MaintenanceScenario> {
  readonly members: readonly Member[];
  readonly observer = new Observer();
  readonly #deployment: Deployment;
  readonly #writer: Writer;
  readonly #operator = this.world.addMachine('admin').boot();
  readonly #rounds: Round[] = [];
  /** The servers that have joined. */
  #servers: readonly ServerMember[];

  constructor(scenario: MaintenanceScenario, deployment: Deployment) {
    super(scenario, deployment.world);
    this.#deployment = deployment;
    this.members = deployment.members;
    this.#servers = deployment.servers.slice(0, -1);
    this.#writer = new Writer(deployment);
  }

  protected begin(): void {
    this.#deployment.start();
    this.#recover();
    if (!this.scenario.joinsLate) {
      this.#join();
      this.#recover();
    }
    this.#burst(false);
  }

  /** A round has no fixed time, because it waits for the previous one. `finish` plays them. */
  protected inject(step: Step<Round>): void {
    if (step.is === 'round') this.#rounds.push(step);
  }

  protected override heal(): void {}

  protected override logged(_member: Member, line: string): void {
    if (line.includes('Lost writes')) this.observer.report('M2', line);
    if (/Can't open .*temp-/.test(line)) this.observer.report('M5', line);
  }

  protected finish(): void {
    for (const round of this.#rounds) if (this.isSound) this.#play(round);
    this.observer.count('writes', this.#writer.writes);
    const difference = (): string | undefined => {
      const digests = this.#servers.map(
        ({ server }) => server && new Digester(server.engine.keyspace).dataSet(),
      );
      return new Set(digests).size === 1 ? undefined : `the data sets differ: ${digests}`;
    };
    if (this.isSound) this.expect('M4', difference, recoveryUsMax, restUs);
  }

  #play(round: Round): void {
    const { primary } = this.#deployment;
    assert(primary !== undefined, 'maintenance: a healthy deployment has a primary');
    this.#writer.isBusy = round.isBusy;
    const isJoining = this.#servers.length < this.#deployment.servers.length;
    const subject = isJoining ? this.#join() : this.#work(round, primary);
    for (let stage = 0; stage < round.stage; stage++) {
      const { length } = subject.machine.lines;
      if (!this.run(() => subject.machine.lines.length > length, stageUsMax)) break;
    }
    this.advance(round.afterUs);
    this.observer.mark(`the subject ${stateOf(subject)}${isJoining ? ' after joining' : ''}`);
    for (const order of round.orders) this.#give(order, subject, primary);
    this.#recover();
    if (this.#deployment.primary !== primary) this.observer.count('promotions');
    this.#writer.isBusy = false;
    this.#awaitWriter();
    if (this.isSound) this.#writer.verify((problem) => this.observer.report('M1', problem));
    this.#awaitWriter();
  }

  #join(): ServerMember {
    this.#servers = this.#deployment.servers;
    this.#deployment.join();
    return this.#servers[this.#servers.length - 1];
  }

  /** Takes a replica away, and returns it at the moment when it comes back. */
  #work({ awayMs, missesBacklog, subject: choice, work }: Round, primary: Member): ServerMember {
    const replicas = this.#servers.filter((server) => server !== primary);
    const subject = replicas[choice % replicas.length];
    this.record(subject, `⚡ ${work}`);
    if (work === 'isolate') {
      this.world.wire.snip(primary.machine, subject.machine, 1);
      this.partition([subject], [primary], awayMs);
    } else if (work === 'restart') this.#terminate(subject);
    else subject.machine.stop();
    if (work === 'replace') this.#deployment.erase(subject);
    this.#burst(missesBacklog);
    this.advance(awayMs * usPerMs);
    subject.boot();
    return subject;
  }

  #give(order: Order, subject: ServerMember, primary: ServerMember): void {
    const deployment = this.#deployment;
    const [to, text] = order.split(': ');
    const recipient = to === 'subject' ? subject : primary;
    const words = text
      .replace('$subject', deployment.nameOf(subject))
      .replace('$primary', deployment.nameOf(primary))
      .split(' ');
    this.record(undefined, `⚡ ${order}`);
    if (to === 'sentinel') deployment.askSentinel?.(words);
    else if (text === 'SIGTERM') this.#terminate(recipient);
    else {
      let isOver = false;
      new RequestClient(this.#operator).ask(recipient.machine.address, words, () => {
        isOver = true;
      });
      this.run(() => isOver, recoveryUsMax);
    }
    recipient.boot();
  }

  #terminate({ machine, name }: ServerMember): void {
    machine.signal('SIGTERM');
    this.expect(
      'M3',
      () => (machine.isRunning ? `${name} does not exit` : undefined),
      recoveryUsMax,
    );
  }

  #burst(overflows: boolean): void {
    this.#writer.burst(overflows);
    this.#awaitWriter();
  }

  #awaitWriter(): void {
    this.run(() => this.#writer.pending === 0, recoveryUsMax);
  }

  #recover(): void {
    const { world } = this;
    let troubledUs = world.nowUs;
    const problem = (): string | undefined => {
      for (const server of this.#servers) server.boot();
      this.#deployment.repair?.();
      const found = this.#deployment.problem(this.#servers);
      if (found !== undefined) troubledUs = world.nowUs;
      return world.nowUs - troubledUs > restUs ? undefined : (found ?? 'it does not stay healthy');
    };
    this.expect('L', problem, recoveryUsMax, samplePeriodUs);
  }
}

function stateOf({ server }: ServerMember): string {
  if (server === undefined) return 'loads its own files';
  if (server.engine.isLoading) return 'loads a full sync';
  if (server.raft !== undefined) return server.raft.whyUnready ? 'is catching up' : 'is in sync';
  const { link } = server.replication;
  if (link?.state !== 'connected') return link?.isSyncing ? 'is syncing' : 'has no link';
  return server.aof.log.state === 'starting' ? 'writes its initial AOF' : 'is in sync';
}
