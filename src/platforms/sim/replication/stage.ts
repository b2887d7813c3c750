/**
 * Runs a replication scenario. A simulated operator performs the scenario's steps (faults and
 * administrative commands), clients send requests, and the observer checks the invariants.
 * Invariant numbers such as I5 refer to docs/internals/simulation.md.
 *
 *   faults ──▶ heal, form one replication tree ──▶ all reach one offset ──▶ compare all data sets
 *
 * (1) The simulated operator sees only what a real operator could see: which servers are running,
 *     and the offsets in INFO.
 * (2) After the faults end, all servers must converge within `convergenceUsMax`.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { Stage, samplePeriodUs, usPerMs } from '../harness/stage.ts';
import { sublists, type Topology } from '../harness/topology.ts';
import type { Machine } from '../machine.ts';
import { type AcknowledgedWrite, Caller } from './caller.ts';
import { violationIn } from './grammar.ts';
import { Journal } from './journal.ts';
import { markNames } from './marks.ts';
import { Member } from './member.ts';
import { ReplicationObserver } from './observer.ts';
import {
  profiles,
  type ReplicationScenario,
  type ReplicationStep,
  scenarioOf,
} from './scenario.ts';
import { leadsTo } from './streams.ts';
import { repeatHistory } from './witness.ts';

const dollar = 36;
const convergenceUsMax = 240_000_000;
/** Commands sent before the faults ended may still arrive for this long. */
const lateUs = 100_000;
/**
 * The number of full syncs allowed per server after the faults have ended. A server is allowed one
 * more for each server upstream of it.
 */
const fullSyncsMax = 1;

export const replication: Topology<ReplicationScenario> = {
  profiles,
  draw: scenarioOf,
  stage: (scenario) => new ReplicationStage(scenario),
  simplify(scenario) {
    const { callers } = scenario;
    const fewer = sublists(callers).filter(({ length }) => length > 0);
    if (callers.some(({ requests }) => requests > 1)) {
      fewer.push(callers.map((it) => ({ ...it, requests: Math.ceil(it.requests / 2) })));
    }
    return fewer.map((some) => ({ ...scenario, callers: some }));
  },
};

export class ReplicationStage extends Stage<ReplicationScenario, Member> {
  readonly members = this.scenario.servers.map(
    (plan, i) => new Member(this.world.addMachine(`s${i + 1}`), plan),
  );
  readonly observer = new ReplicationObserver();
  readonly promised: AcknowledgedWrite[] = [];
  /** Queue elements that have been delivered to a client. */
  readonly taken = new Set<string>();
  /** True if the scenario has no data loss or role change, so no element may be delivered twice. */
  readonly isUndisturbed = this.#lacks('kill', 'crash', 'blackout', 'end', 'follow', 'promote');
  /** True if the scenario has no clock jumps or pauses, so that timing can be checked. */
  readonly hasTrueClocks = this.#lacks('skew', 'pause');
  /** The server that the simulated operator has designated as the primary. */
  primary = this.members[0];
  readonly #journals: readonly Journal[] = this.members.map((it) => new Journal(it, this));
  readonly #callers: readonly Caller[] = this.scenario.callers.map(
    (plan, i) =>
      new Caller(plan, this.world.addMachine(`c${i + 1}`), this.world.forkRandom(), this),
  );
  /** The replication offset of the most recently promoted replica at the time of its promotion. */
  #promotedAt = 0;

  #lacks(...kinds: readonly ReplicationStep['is'][]): boolean {
    return this.scenario.steps.every(({ is }) => !kinds.includes(is));
  }

  protected begin(): void {
    const { members, world } = this;
    if (this.scenario.environment === undefined) world.turnUs = this.scenario.turnUs;
    world.wire.tap = (from, to, bytes) => this.#listen(from, to, bytes);
    for (const name of markNames) this.observer.mark(name, 0);
    for (const member of members) {
      member.follows = members[member.plan.follows];
      member.boot();
    }
    for (const { client } of this.#callers) client.start();
    world.after(samplePeriodUs, () => this.#tick());
  }

  #tick(): void {
    for (const journal of this.#journals) journal.sample();
    for (const caller of this.#callers) caller.checkTimeout();
    if (this.isHealed) for (const member of this.members) this.#acceptRollback(member);
    this.world.after(samplePeriodUs, () => this.#tick());
  }

  /** Repeats REPLICAOF on a replica that keeps confirmed writes which its primary has lost. */
  #acceptRollback(member: Member): void {
    const { server } = member;
    const link = server?.replication.link;
    if (server === undefined || link?.rollback.state === undefined) return;
    if (this.#lacks('kill', 'crash', 'blackout', 'end', 'promote')) {
      this.observer.report('L', `${member.name} reports a rollback, but no server has restarted`);
    }
    this.record(member, '⚡ accepts the rollback');
    server.event(() => server.replication.replicateFrom(link.host, link.port));
  }

  protected override logged(member: Member, line: string): void {
    this.#journals[this.members.indexOf(member)].read(line);
  }

  /** Inspects the bytes that one machine writes to another. */
  #listen(from: Machine, to: Machine, bytes: Uint8Array): void {
    const sender = this.members.find(({ machine }) => machine === from);
    if (sender === undefined) return;
    this.observer.sent(sender, bytes);
    const receiver = this.members.find(({ machine }) => machine === to);
    if (bytes[0] !== dollar || receiver === undefined) return;
    this.#dataSetComes(sender, receiver, bytes);
  }

  /** Injects pending transfer faults. `bytes` starts with the header of an RDB payload. */
  #dataSetComes(sender: Member, receiver: Member, bytes: Uint8Array): void {
    const { stallsForMs } = receiver;
    if (stallsForMs > 0) {
      receiver.stallsForMs = 0;
      this.record(receiver, `✂ the RDB transfer, for ${stallsForMs} ms`);
      this.cut(sender, receiver, stallsForMs);
    }
    if (receiver.tearsAt === undefined) return;
    // Break the connection when `tearsAt` bytes of the payload remain.
    const total = Number.parseInt(latin1(bytes, 1, Math.min(bytes.length, 12)), 10);
    const passing = Number.isNaN(total) ? receiver.tearsAt : total - receiver.tearsAt;
    if (passing <= 0) return;
    receiver.tearsAt = undefined;
    this.record(receiver, `✂ the RDB transfer, after ${passing} bytes`);
    this.world.wire.snip(sender.machine, receiver.machine, bytes.length + passing);
  }

  protected inject(step: ReplicationStep): void {
    const member = 'member' in step ? this.members[step.member] : this.primary;
    const { server } = member;
    if (step.is === 'skew') member.clockSetUs = this.world.nowUs;
    if (step.is === 'follow') this.#replicateFrom(member, this.members[step.whom]);
    else if (step.is === 'promote') this.#promote(step.how, step.forMs);
    else if (step.is === 'failover') this.#failover(step.forMs);
    else if (step.is === 'end') this.#shutDown(member, step.forMs);
    else if (step.is === 'tear') member.tearsAt = step.missingBytes;
    else if (step.is === 'stall') member.stallsForMs = step.forMs;
    else if (step.is === 'save') server?.event(() => server.saving.save());
    else if (step.is === 'configure') member.configure(...step.directive);
    else if (step.is === 'disconnect')
      server?.event(() => server.replication.replicas.disconnectAll());
    else if (step.is !== 'burst') this.injectCommon(step);
    else if (server?.replication.isReplica === false) this.#callers[0].burst(step.bytes);
  }

  #shutDown(member: Member, forMs: number): void {
    const { machine } = member;
    if (!machine.isRunning) return;
    machine.signal('SIGTERM');
    const boot = (): void => {
      // A server may wait for its replicas before it exits, even until the faults are healed.
      if (machine.isRunning) this.world.after(samplePeriodUs, boot);
      else member.boot();
    };
    this.world.after(forMs * usPerMs, boot);
  }

  // Role changes.

  #replicateFrom(member: Member, whom: Member | undefined): void {
    this.record(member, `⚡ replicaof ${whom?.name ?? 'no one'}`);
    member.replicateFrom(whom);
    if (whom === undefined) this.primary = member;
  }

  /**
   * Replaces the primary with the replica that has the highest offset, and makes all other servers
   * replicate from the new primary.
   */
  #promote(how: 'kill' | 'crash' | 'switch', forMs: number): void {
    const before = this.primary;
    // The `promotion` profile must lose no write, so skip this promotion if the previous one has
    // not completed.
    const isComplete = this.members.every((member) => member.hasReached(this.#promotedAt));
    if (this.scenario.profile === 'promotion' && !isComplete) return;
    if (how !== 'switch') this.stop(before, how, forMs);
    const furthest = this.#furthest(before);
    if (furthest === undefined) return;
    this.observer.mark('promotion');
    this.#promotedAt = furthest.server?.replication.offset ?? 0;
    this.#replicateFrom(furthest, undefined);
    for (const member of this.members) if (member !== furthest) member.replicateFrom(furthest);
  }

  /** Runs FAILOVER on the primary. The primary aborts the failover after `timeoutMs`. */
  #failover(timeoutMs: number): void {
    const before = this.primary;
    const { server } = before;
    if (server === undefined) return;
    const { handover } = server.replication;
    let refusal: string | undefined;
    server.event(() => {
      refusal = handover.begin({
        target: undefined,
        timeoutMs,
        isForced: false,
        isForSentinel: false,
      });
    });
    if (refusal !== undefined) return;
    const check = (): void => {
      if (this.isHealed || before.server !== server || this.primary !== before) return;
      if (!handover.failover.isIdle) {
        this.world.after(samplePeriodUs, check);
        return;
      }
      const { link } = server.replication;
      const after = this.members.find(({ machine }) => machine.address === link?.host);
      if (after === undefined) return;
      this.observer.mark('failover');
      this.#checkHandover(before, after);
      after.follows = undefined;
      before.follows = after;
      this.primary = after;
    };
    this.world.after(samplePeriodUs, check);
  }

  /** Checks that after FAILOVER the new primary has the old primary's whole stream (I17). */
  #checkHandover(before: Member, after: Member): void {
    const { stream } = this.observer.lastSeenOf(after);
    const left = stream?.owner === after.run ? stream.parent : undefined;
    if (left === undefined || left.stream.owner !== before.run) return;
    const lostBytes = left.stream.end - left.offset;
    if (lostBytes === 0) return;
    const text = `${before.name} hands over to ${after.name}, which lacks ${lostBytes} bytes`;
    this.observer.report('I17', text);
  }

  #furthest(except: Member | undefined): Member | undefined {
    let furthest: Member | undefined;
    let most = -1;
    for (const member of this.members) {
      const offset = member.server?.replication.offset ?? -1;
      if (member === except || offset <= most) continue;
      furthest = member;
      most = offset;
    }
    return furthest;
  }

  // Healing and final checks.

  protected finish(): void {
    this.advance(lateUs);
    this.#arrange();
    if (!this.expect('L', () => this.#convergenceProblem(), convergenceUsMax)) return;
    for (const member of this.members) {
      if (member.server !== undefined) this.observer.compareData(member, member.server);
    }
    for (const { client } of this.#callers) this.observer.count('requests', client.history.length);
    this.#checkEconomy();
    this.#checkPromises();
    for (const stream of this.observer.streams.all()) {
      if (!stream.beginsWithUnit) continue;
      const violation = violationIn(stream.slice(stream.from, stream.end));
      if (violation !== undefined) this.observer.violations.push(violation);
    }
    if (this.scenario.hasWitness) repeatHistory(this);
  }

  protected override heal(): void {
    for (const member of this.members) {
      member.tearsAt = undefined;
      member.stallsForMs = 0;
    }
    super.heal();
  }

  /** Sets the final topology. All earlier commands must have taken effect by this time. */
  #arrange(): void {
    const { members } = this;
    const isPrimary = this.primary.follows === undefined;
    const leader = isPrimary ? this.primary : (this.#furthest(undefined) ?? this.primary);
    this.#replicateFrom(leader, undefined);
    let above = leader;
    for (const member of members) {
      if (member === leader) continue;
      this.#replicateFrom(member, above);
      if (this.scenario.endsAsChain) above = member;
    }
    for (const journal of this.#journals) journal.fullSyncs = 0;
  }

  #convergenceProblem(): string | undefined {
    const waiting = this.#callers.find(({ client }) => !client.isDone);
    if (waiting !== undefined) return `${waiting.name} received no reply`;
    const { id, server } = this.primary;
    const offset = server?.replication.offset ?? 0;
    const lagging = this.members.find((it) => !it.hasReached(offset) || it.id !== id);
    return lagging && `the servers did not converge: ${lagging.name} is not at offset ${offset}`;
  }

  /** Checks that no server needed more full syncs after healing than it is allowed (I5). */
  #checkEconomy(): void {
    for (const { fullSyncs, member } of this.#journals) {
      let above = 0;
      for (let m = member.follows; m !== undefined; m = m.follows) above++;
      if (fullSyncs > fullSyncsMax + above) {
        this.observer.report('I5', `${member.name} performed ${fullSyncs} full syncs`);
      }
    }
  }

  /**
   * Checks that the writes confirmed by WAIT survived the promotion of the most advanced replica
   * (I14).
   */
  #checkPromises(): void {
    const { offset, stream } = this.observer.lastSeenOf(this.primary);
    if (this.scenario.profile !== 'promotion' || stream === undefined) return;
    for (const { position, replicas, value } of this.promised) {
      if (leadsTo(position, { stream, offset })) continue;
      this.observer.report('I14', `${value} was on ${replicas} replicas, and is lost`);
    }
  }
}
