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
import { latin1 } from '../../base/bytes.ts';
import type { Machine } from '../machine.ts';
import { World } from '../world.ts';
import { type AcknowledgedWrite, Caller, type SharedState } from './caller.ts';
import { violationIn } from './grammar.ts';
import { Journal } from './journal.ts';
import { Marks } from './marks.ts';
import { Member } from './member.ts';
import { Observer, type Violation } from './observer.ts';
import type { Scenario, Step } from './scenario.ts';
import { leadsTo } from './streams.ts';
import { repeatHistory } from './witness.ts';

const usPerMs = 1000;
const dollar = 36;
const sampleUs = 100_000;
const convergenceUsMax = 240_000_000;
/** Commands sent before the faults ended may still arrive for this long. */
const lateUs = 100_000;
/**
 * The number of full syncs allowed per server after the faults have ended. A server is allowed one
 * more for each server upstream of it.
 */
const fullSyncsMax = 1;

export interface Outcome {
  readonly violations: readonly Violation[];
  readonly marks: Marks;
  readonly virtualUs: number;
  readonly requests: number;
  readonly steps: number;
  readonly compared: number;
  readonly hash: string;
}

export type Trace = (atUs: number, column: number, text: string) => void;

export class Stage implements SharedState {
  readonly world: World;
  readonly members: readonly Member[];
  readonly observer = new Observer();
  readonly marks = new Marks();
  readonly promised: AcknowledgedWrite[] = [];
  readonly taken = new Set<string>();
  readonly isUndisturbed: boolean;
  readonly hasTrueClocks: boolean;
  primary: Member;
  readonly #scenario: Scenario;
  readonly #callers: readonly Caller[];
  readonly #journals: readonly Journal[];
  readonly #trace: Trace;
  #isHealed = false;
  /** The replication offset of the most recently promoted replica at the time of its promotion. */
  #promotedAt = 0;

  constructor(scenario: Scenario, trace: Trace) {
    this.#scenario = scenario;
    this.#trace = trace;
    this.world = new World(scenario.seed);
    this.world.turnUs = scenario.turnUs;
    this.members = scenario.servers.map(
      (plan, i) => new Member(i, plan, this.world.addMachine(`s${i + 1}`)),
    );
    [this.primary] = this.members;
    const disturbing = new Set(['kill', 'crash', 'end', 'follow', 'promote']);
    this.hasTrueClocks = scenario.steps.every(({ is }) => is !== 'skew' && is !== 'pause');
    this.isUndisturbed = scenario.steps.every(({ is }) => !disturbing.has(is));
    this.#journals = this.members.map((member) => new Journal(member, this));
    this.#callers = scenario.callers.map(
      (plan, i) =>
        new Caller(plan, this.world.addMachine(`c${i + 1}`), this.world.forkRandom(), this),
    );
    this.world.wire.tap = (from, to, bytes) => this.#listen(from, to, bytes);
  }

  /** Inspects the bytes that one machine writes to another. */
  #listen(from: Machine, to: Machine, bytes: Uint8Array): void {
    const sender = this.members.find(({ machine }) => machine === from);
    if (sender === undefined) return;
    this.observer.sent(sender, bytes);
    const receiver = this.members.find(({ machine }) => machine === to);
    if (bytes[0] !== dollar || receiver === undefined) return;
    this.#dataSetComes(from, receiver, bytes);
  }

  /** Injects pending transfer faults. `bytes` starts with the header of an RDB payload. */
  #dataSetComes(from: Machine, receiver: Member, bytes: Uint8Array): void {
    const { wire } = this.world;
    const to = receiver.machine;
    const { stallsForMs } = receiver;
    if (stallsForMs > 0) {
      receiver.stallsForMs = 0;
      this.record(receiver, `✂ the RDB transfer, for ${stallsForMs} ms`);
      this.#cutFor(stallsForMs, from, to);
    }
    if (receiver.tearsAt === undefined) return;
    // Break the connection when `tearsAt` bytes of the payload remain.
    const total = Number.parseInt(latin1(bytes, 1, Math.min(bytes.length, 12)), 10);
    const passing = Number.isNaN(total) ? receiver.tearsAt : total - receiver.tearsAt;
    if (passing <= 0) return;
    receiver.tearsAt = undefined;
    this.record(receiver, `✂ the RDB transfer, after ${passing} bytes`);
    wire.snip(from, to, bytes.length + passing);
  }

  #cutFor(forMs: number, from: Machine, to: Machine): void {
    this.world.wire.cut(from, to);
    this.world.after(forMs * usPerMs, () => this.world.wire.heal(from, to));
  }

  record(member: Member | undefined, text: string): void {
    this.#trace(this.world.nowUs, member?.index ?? -1, text);
  }

  play(): Outcome {
    const { observer, world } = this;
    try {
      this.#act();
    } catch (error) {
      // Report a failed assertion in the server or the simulator as a violation.
      observer.report('A', error instanceof Error ? (error.stack ?? error.message) : `${error}`);
    }
    return {
      violations: observer.violations,
      marks: this.marks,
      virtualUs: world.nowUs,
      requests: this.#callers.reduce((sum, { client }) => sum + client.history.length, 0),
      steps: this.#scenario.steps.length,
      compared: observer.compared,
      hash: world.hash,
    };
  }

  #act(): void {
    const { steps, troubleMs } = this.#scenario;
    const { world } = this;
    for (const member of this.members) {
      const { follows } = member.plan;
      member.follows = follows < 0 ? undefined : this.members[follows];
      member.boot();
    }
    for (const { client } of this.#callers) client.start();
    for (const step of steps) world.after(step.atMs * usPerMs, () => this.#do(step));
    world.after(sampleUs, () => this.#sample());
    this.#run(() => world.nowUs >= troubleMs * usPerMs, convergenceUsMax);
    if (this.observer.violations.length === 0) this.#converge();
  }

  /**
   * Runs the simulation, checking the invariants after every event, until the condition holds or an
   * invariant is violated.
   */
  #run(condition: () => boolean, limitUs: number): boolean {
    const { violations } = this.observer;
    const isOver = (): boolean => {
      for (let i = 0; i < this.members.length; i++) {
        this.observer.check(this.members[i]);
        this.#journals[i].read();
      }
      return violations.length > 0 || condition();
    };
    return this.world.runUntil(isOver, limitUs);
  }

  #sample(): void {
    for (const journal of this.#journals) journal.sample();
    for (const caller of this.#callers) caller.checkTimeout();
    this.world.after(sampleUs, () => this.#sample());
  }

  // Performing the scenario's steps.

  #do(step: Step): void {
    if (this.#isHealed) return;
    const { members } = this;
    const machineOf = (index: number): Machine => members[index].machine;
    switch (step.is) {
      case 'cut': {
        const [from, to] = [machineOf(step.from), machineOf(step.to)];
        this.record(members[step.from], `✂ no traffic reaches ${to.name} for ${step.forMs} ms`);
        this.#cutFor(step.forMs, from, to);
        break;
      }
      case 'snip':
        this.record(members[step.from], `✂ link to s${step.to + 1} in ${step.afterBytes} bytes`);
        this.world.wire.snip(machineOf(step.from), machineOf(step.to), step.afterBytes);
        break;
      case 'follow':
        this.#replicateFrom(members[step.server], step.whom < 0 ? undefined : members[step.whom]);
        break;
      case 'promote':
        this.#promote(step.how, step.forMs);
        break;
      case 'failover':
        this.#failover(step.forMs);
        break;
      case 'burst':
        this.#burst(step.bytes);
        break;
      default:
        this.#doAt(members[step.server], step);
    }
  }

  #doAt(member: Member, step: Extract<Step, { readonly server: number }>): void {
    const { machine, server } = member;
    const { world } = this;
    this.record(member, `⚡ ${step.is}${'forMs' in step ? ` for ${step.forMs} ms` : ''}`);
    switch (step.is) {
      case 'disconnect':
        server?.event(() => server.replication.replicas.disconnectAll());
        break;
      case 'pause':
        machine.pause();
        world.after(step.forMs * usPerMs, () => machine.resume());
        break;
      case 'skew':
        machine.clockSkewMs += step.ms;
        member.clockSetUs = world.nowUs;
        break;
      case 'kill':
      case 'crash':
      case 'end':
        this.#end(member, step.is, step.forMs);
        break;
      case 'isolate':
        for (const other of this.members) {
          if (other === member) continue;
          this.#cutFor(step.forMs, machine, other.machine);
          this.#cutFor(step.forMs, other.machine, machine);
        }
        break;
      case 'tear':
        member.tearsAt = step.missingBytes;
        break;
      case 'stall':
        member.stallsForMs = step.forMs;
        break;
      case 'save':
        server?.event(() => server.saving.save());
        break;
      case 'configure':
        member.configure(...step.directive);
        break;
      default:
    }
  }

  #end(member: Member, how: 'kill' | 'crash' | 'end', forMs: number): void {
    const { machine } = member;
    if (!machine.isRunning) return;
    if (how === 'kill') machine.stop();
    else if (how === 'crash') machine.crash();
    else machine.signal('SIGTERM');
    const boot = (): void => {
      // A server that is waiting for its replicas at shutdown has not exited yet.
      if (machine.isRunning) this.world.after(sampleUs, boot);
      else member.boot();
    };
    this.world.after(forMs * usPerMs, boot);
  }

  #burst(bytes: number): void {
    const { server } = this.primary;
    if (server === undefined || server.replication.isReplica) return;
    this.record(this.primary, `⚡ ${bytes} bytes are written in one burst`);
    this.#callers[0].burst(bytes);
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
    if (this.#scenario.profile === 'promotion' && !this.#areAllAt(this.#promotedAt)) return;
    if (how !== 'switch') this.#end(before, how, forMs);
    const furthest = this.#furthest(before);
    if (furthest === undefined) return;
    this.marks.count('promotion', 1);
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
    this.record(before, `⚡ failover timeout ${timeoutMs}`);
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
      if (this.#isHealed || before.server !== server || this.primary !== before) return;
      if (!handover.failover.isIdle) {
        this.world.after(sampleUs, check);
        return;
      }
      const { link } = server.replication;
      const after = this.members.find(({ machine }) => machine.address === link?.host);
      if (after === undefined) return;
      this.marks.count('failover', 1);
      this.#checkHandover(before, after);
      after.follows = undefined;
      before.follows = after;
      this.primary = after;
    };
    this.world.after(sampleUs, check);
  }

  /** Checks that after FAILOVER the new primary has the old primary's whole stream (I17). */
  #checkHandover(before: Member, after: Member): void {
    const { stream } = this.observer.lastSeenOf(after);
    const left = stream?.owner === after.life ? stream.parent : undefined;
    if (left === undefined || left.stream.owner !== before.life) return;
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

  /** Returns true if every server has reached `offset` and every replica is connected. */
  #areAllAt(offset: number): boolean {
    return this.members.every(
      (member) => member.isLinked && (member.server?.replication.offset ?? -1) >= offset,
    );
  }

  get #isTogether(): boolean {
    const { server } = this.primary;
    if (server === undefined) return false;
    const { history, offset } = server.replication;
    return this.#areAllAt(offset) && this.members.every(({ id }) => id === history.id);
  }

  // Healing and final checks.

  #converge(): void {
    this.#heal();
    const settledUs = this.world.nowUs + lateUs;
    this.#run(() => this.world.nowUs >= settledUs, convergenceUsMax);
    this.#arrange();
    const isDone = this.#run(
      () => this.#callers.every(({ client }) => client.isDone) && this.#isTogether,
      convergenceUsMax,
    );
    if (this.observer.violations.length > 0) return;
    if (!isDone) {
      this.#traceLaggingMembers();
      return;
    }
    for (const member of this.members) {
      if (member.server !== undefined) this.observer.compareData(member, member.server);
    }
    this.#checkEconomy();
    this.#checkPromises();
    for (const stream of this.observer.streams.all()) {
      if (!stream.beginsWithUnit) continue;
      const violation = violationIn(stream.slice(stream.from, stream.end));
      if (violation !== undefined) this.observer.violations.push(violation);
    }
    if (this.#scenario.hasWitness) repeatHistory(this, this.observer);
  }

  #heal(): void {
    this.#isHealed = true;
    const { members, world } = this;
    this.record(undefined, 'all faults are healed');
    world.wire.healAll();
    for (const member of members) {
      member.tearsAt = undefined;
      member.stallsForMs = 0;
      member.machine.resume();
      member.boot();
    }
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
      if (this.#scenario.endsAsChain) above = member;
    }
    for (const journal of this.#journals) journal.fullSyncs = 0;
  }

  #traceLaggingMembers(): void {
    for (const { client, name } of this.#callers) {
      if (!client.isDone) this.observer.report('L', `${name} received no reply`);
    }
    for (const { isLinked, name, server } of this.members) {
      const state = server === undefined ? 'down' : isLinked ? server.replication.offset : 'apart';
      this.observer.report('L', `the servers did not converge: ${name} ${state}`);
    }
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
    if (this.#scenario.profile !== 'promotion' || stream === undefined) return;
    for (const { position, replicas, value } of this.promised) {
      if (leadsTo(position, { stream, offset })) continue;
      this.observer.report('I14', `${value} was on ${replicas} replicas, and is lost`);
    }
  }
}
