/**
 * A group of the test kit in the simulator, with a client that writes all the time and an operator
 * who sends commands. The client and the operator have machines of their own.
 *
 * (1) Only `step`, `inject` and the operator change the simulation. The same calls in the same
 *     order therefore give the same run, however often it is looked at.
 * (2) There is at most one partition. A machine is either behind it or not. The operator reaches
 *     both sides.
 */

import type { Group } from '../../../api/testkit/groups/group.ts';
import { SimGroupHost } from '../../../api/testkit/lab/group-host.ts';
import type { SimNode } from '../../../api/testkit/lab/nodes.ts';
import { Run } from '../../../api/testkit/lab/run.ts';
import type { SimServer } from '../../../api/testkit/lab/server.ts';
import type { Machine } from '../../../platforms/sim/machine.ts';
import type { World } from '../../../platforms/sim/world.ts';
import { type Fault, stepMs } from '../model/recording.ts';
import { DeploymentLog } from './log.ts';
import { lostWrites } from './lost-writes.ts';
import { Operator } from './operator.ts';
import type { Kind, Setup } from './setups.ts';
import { Traffic } from './traffic.ts';
import { Writer } from './writer.ts';

const seed = 1;
const auditEveryMs = 250;
export const clientName = 'client';

/** The lab's `Run` advances time while a test awaits. Here the visitor decides when it advances. */
class SteppedHost extends SimGroupHost {
  readonly #world: World;

  constructor(run: Run, log: (line: string, port: number) => void) {
    super(run, { log }, () => Promise.reject(new Error('a deployment has no forks')));
    this.#world = run.world;
  }

  override async until(isTrue: () => boolean, msMax: number): Promise<boolean> {
    return this.#world.runUntil(isTrue, 1000 * msMax);
  }
}

export class Deployment {
  readonly kind: Kind;
  readonly group: Group;
  readonly members: readonly SimNode[];
  readonly servers: readonly SimServer[];
  readonly log: DeploymentLog;
  readonly traffic: Traffic;
  readonly writer: Writer;
  readonly operator: Operator;
  /** The virtual time since the group became ready. */
  nowMs = 0;
  /** The numbers of the acknowledged writes that were missing at the latest conclusive check. */
  lost: readonly number[] = [];
  readonly #run: Run;
  readonly #client: Machine;
  readonly #behind = new Set<Machine>();

  static async start({ kind, start }: Setup): Promise<Deployment> {
    const run = new Run(seed, Number.POSITIVE_INFINITY);
    let deployment: Deployment | undefined;
    const host = new SteppedHost(run, (line, port) => {
      const node = host.members.find((member) => member.port === port);
      if (node !== undefined) deployment?.log.addLine(deployment.nowMs, node.machine.name, line);
    });
    const group = await start(host);
    await group.becomeReady();
    deployment = new Deployment(kind, group, { run, host });
    return deployment;
  }

  private constructor(kind: Kind, group: Group, { host, run }: { run: Run; host: SimGroupHost }) {
    this.kind = kind;
    this.group = group;
    this.members = host.members;
    this.servers = host.servers;
    this.#run = run;
    this.log = new DeploymentLog((address) => this.nameAt(address));
    this.traffic = new Traffic(kind);
    run.world.wire.tap = (from, to, bytes) => this.#sent(from, to, bytes);
    this.#client = run.world.addMachine(clientName);
    this.writer = new Writer(this.#client.boot(), this);
    this.operator = new Operator(run.world.addMachine('operator').boot());
  }

  get hash(): string {
    return this.#run.world.hash;
  }

  step(): void {
    this.nowMs += stepMs;
    this.#run.world.advance(stepMs);
    if (this.nowMs % auditEveryMs === 0) this.audit();
  }

  audit(): void {
    this.lost = lostWrites(this) ?? this.lost;
  }

  member(name: string): SimNode | undefined {
    return this.members.find(({ machine }) => machine.name === name);
  }

  /** Returns the name of the machine at `host` or `host:port`. */
  nameAt(address: string): string {
    return this.#run.world.machineAt(address.split(':')[0])?.name ?? address;
  }

  isCut(name: string): boolean {
    return [...this.#behind].some((machine) => machine.name === name);
  }

  /** Does nothing if the fault does not apply, as when a stopped node is paused. */
  inject(fault: Fault, name: string): void {
    const node = this.member(name);
    const machine = name === clientName ? this.#client : node?.machine;
    if (machine === undefined) return;
    const isMove = fault === 'cut' || fault === 'heal';
    const isDone = isMove ? this.#move(machine, fault === 'cut') : node && change(node, fault);
    if (isDone) this.log.addFault(this.nowMs, name, fault);
    if (isDone && node !== undefined && fault === 'start') this.operator.disconnect(node);
  }

  #sent(from: Machine, to: Machine, bytes: Uint8Array): void {
    const [sender, receiver] = [this.member(from.name), this.member(to.name)];
    if (sender === undefined || receiver === undefined || sender === receiver) return;
    const isLost = !receiver.isRunning || to.isPaused || this.#run.world.wire.isCut(from, to);
    this.traffic.sent(sender, receiver, bytes, { atMs: this.nowMs, isLost });
  }

  #move(machine: Machine, isBehind: boolean): boolean {
    const behind = this.#behind;
    if (behind.has(machine) === isBehind) return false;
    if (isBehind) behind.add(machine);
    else behind.delete(machine);
    for (const other of [this.#client, ...this.members.map((member) => member.machine)]) {
      if (other === machine) continue;
      if (behind.has(other) === isBehind) this.#run.heal([machine], [other]);
      else this.#run.cut([machine], [other]);
    }
    return true;
  }
}

function change(node: SimNode, fault: Fault): boolean {
  const { isRunning, machine } = node;
  if (fault === 'start' && !isRunning) node.boot();
  else if (fault === 'power' && machine.isPowered) machine.crash();
  else if (fault === 'kill' && isRunning) machine.stop();
  else if (fault === 'pause' && isRunning && !machine.isPaused) machine.pause();
  else if (fault === 'resume' && isRunning && machine.isPaused) machine.resume();
  else return false;
  return true;
}
