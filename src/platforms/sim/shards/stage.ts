/**
 * A cluster of 3 or 4 Raft groups whose slots move under faults; see scenario.ts. Besides the
 * invariants of the observer (O, R), the history (H), the keepers (E, B) and the probes (V), the
 * stage checks:
 *
 *   C  clients get no errors but redirects and those of an unavailable shard
 *   L  in the end the plan is carried out and even, nothing is frozen, and no orphaned keys remain
 *   D  in the end the members of each group have the same data, and never raised an alarm
 */

import { isInRanges } from '../../../topologies/cluster/slot-migration/slot-ranges.ts';
import { countOf, rangesOf } from '../../../topologies/shards/map/shard-map.ts';
import {
  type Frozen,
  isRemoved,
  type ShardState,
} from '../../../topologies/shards/map/shard-state.ts';
import type { Answer } from '../answer.ts';
import type { Step, Stop } from '../harness/scenario.ts';
import { Stage, usPerMs } from '../harness/stage.ts';
import type { Topology } from '../harness/topology.ts';
import { imageArgs } from '../images.ts';
import { RaftMember } from '../raft/member.ts';
import { serverPort } from '../simulation.ts';
import { imbalanceOf } from './balance.ts';
import { Caller, type Setting } from './caller.ts';
import { Chasers } from './chasers.ts';
import { Keepers } from './keepers.ts';
import { ShardsObserver } from './observer.ts';
import { Probes } from './probes.ts';
import {
  type Aim,
  drawScenario,
  type GroupStep,
  type Phase,
  profiles,
  type ShardsScenario,
} from './scenario.ts';
import { tagsIn } from './tags.ts';

type Group = readonly RaftMember[];

/** The latest move of a leader. */
interface Move extends Frozen {
  readonly phase: Phase;
}

const settleUsMax = 90_000_000;
/** The first leader holds its clients for 1.5 seconds, and releases them at the next tick. */
const foundingUsMax = 1_650_000;
const thawLine = 'Serving them again';
const rareLines = [
  ...['Discarding changes', 'Received the Raft snapshot', thawLine, "Can't move slots"],
  ...['Slots are frozen until', 'is the controller now', 'can be stopped now', 'moves are paused'],
];

export const shards: Topology<ShardsScenario> = {
  profiles,
  draw: drawScenario,
  stage: (scenario) => new ShardsStage(scenario),
};

class ShardsStage extends Stage<ShardsScenario, RaftMember> {
  readonly #groups = this.#createGroups();
  readonly members = this.#groups.flat();
  readonly observer = new ShardsObserver(this.#groups);
  readonly #setting = this.#createSetting();
  readonly #victim: Group | undefined = this.#groups[this.scenario.victim ?? -1];
  readonly #retired = new Set<RaftMember>();
  /** The aimed faults that wait for their phase. */
  readonly #aims: Aim[] = [];
  readonly #moves = new Map<RaftMember, Move>();
  /** The routes on which a TAKE may be waiting. */
  readonly #stranded: (readonly [from: RaftMember, to: RaftMember])[] = [];
  #chasers: Chasers | undefined;
  #keepers: Keepers | undefined;
  #probes: Probes | undefined;

  #createGroups(): Group[] {
    const { aheadMs, lateMs, sizes } = this.scenario;
    const args = [...this.scenario.args, ...(this.world.environment.keepsImages ? imageArgs : [])];
    const names = sizes.map((size, group) => {
      return Array.from({ length: size }, (_, i) => `${'abcd'[group]}${i + 1}`);
    });
    const seeds = names[0].map((name) => `${name}:${serverPort}`);
    return names.map((own, group) => {
      const join = group === 0 ? [] : ['--cluster-join', ...seeds];
      return own.map((name) => {
        const machine = this.world.addMachine(name);
        machine.lateMs = lateMs[group];
        machine.clockSkewMs = aheadMs[group];
        return new RaftMember(machine, own, ['--cluster-enabled', 'yes', ...join, ...args]);
      });
    });
  }

  #createSetting(): Setting {
    const { members, observer, world } = this;
    const random = world.forkRandom();
    const anyHost = (): string => {
      const started = members.filter((member) => member.run !== '' && !this.#retired.has(member));
      return random.pick(started).name;
    };
    return { platform: world.addMachine('clients').boot(), random, observer, anyHost };
  }

  protected begin(): void {
    const [first] = this.#groups;
    for (const member of first) member.boot();
    this.expect('L', () => imbalanceOf(first), settleUsMax, 20_000);
    // Probes need a cluster that serves. The other profiles also inject faults during its founding.
    if (this.#victim === undefined) this.#order('CREATE');
    else this.#awaitFounding(first);
    this.#probes = new Probes(this.#setting);
    this.#keepers = new Keepers(this, this.#setting, this.scenario.troubleMs);
    this.#chasers = new Chasers(this, this.#setting);
  }

  #awaitFounding(group: Group): void {
    this.expect('L', () => (leaderOf(group) ? undefined : 'there is no leader'), settleUsMax);
    this.#order('CREATE');
    this.expect('V', () => holdOf(group), foundingUsMax);
  }

  #stateOf(group: Group | undefined): ShardState | undefined {
    return group && this.observer.committedOf(group[0]);
  }

  // Steps.

  protected inject(step: Step<Aim | GroupStep>): void {
    if (step.is === 'aim') this.#aims.push(step);
    else if ('group' in step) this.#injectInto(this.#groups[step.group], step);
    else this.injectCommon(step);
  }

  #injectInto(group: Group, { forMs, is }: GroupStep): void {
    const id = this.#stateOf(group)?.id ?? 'unknown';
    const rest = this.members.filter((member) => !group.includes(member));
    if (is === 'add') for (const member of group) this.revive(member);
    else if (is === 'sever') this.partition(group, rest, forMs, forMs % 3 === 0);
    else if (is === 'loseMajority') {
      const spared = group.length > 1 ? group[forMs % group.length] : undefined;
      for (const member of group) if (member !== spared) this.stop(member, 'crash', forMs);
    } else if (is === 'pauseMoves') {
      this.#order('PAUSE');
      this.later(forMs * usPerMs, () => this.#order('RESUME'));
    } else {
      this.#order('REMOVE', id);
      if (is === 'drain') this.later(forMs * usPerMs, () => this.#order('KEEP', id));
    }
  }

  /** Gives an order to any member. It may fail, as an operator's would. */
  #order(...words: readonly string[]): void {
    const host = this.#setting.anyHost();
    new Caller(this.#setting).send(host, [['SHARD', ...words]], (answer) => {
      this.record(undefined, `SHARD ${words.join(' ')} on ${host}: ${answer}`);
      if (answer === 'OK') this.observer.mark(`SHARD ${words[0]}`);
    });
  }

  protected override stop(member: RaftMember, how: Stop, forMs: number): void {
    super.stop(member, how, forMs);
    if (how === 'crash') this.#keepers?.forget(member.name);
  }

  protected override revive(member: RaftMember, how?: Stop): void {
    if (!this.#retired.has(member)) super.revive(member, how);
  }

  // Aimed faults.

  protected override inspected(member: RaftMember): void {
    if (this.#victim !== undefined) this.#probes?.excuse(member, this.#stateOf(this.#victim)?.id);
    this.#follow(member);
    // An event of the target can change the phase too.
    for (const source of this.#moves.keys()) if (source !== member) this.#follow(source);
  }

  #follow(source: RaftMember): void {
    const before = this.#moves.get(source);
    const move = this.#moveOf(source, before);
    if (move === undefined) this.#moves.delete(source);
    if (move === undefined || move.phase === before?.phase) return;
    this.#moves.set(source, move);
    if (move.phase === 'released') this.observer.count('moves');
    if (this.isHealed) return;
    const sides = { source, target: leaderOf(this.#groupWithId(move.target)) };
    for (const tag of tagsIn(move.ranges)) {
      this.#keepers?.lease(tag);
      if (move.phase !== 'asking') this.#chasers?.chase(tag);
      if (move.phase === 'committed' && sides.target) this.#chasers?.greet(tag, sides.target.name);
    }
    const at = this.#aims.findIndex(({ phase, side }) => {
      const leader = sides[side];
      return phase === move.phase && leader && this.#victim?.includes(leader) !== false;
    });
    if (at < 0 || sides.target === undefined) return;
    const [aim] = this.#aims.splice(at, 1);
    if (aim.side === 'source') this.#hit(source, sides.target, aim);
    else this.#hit(sides.target, source, aim);
  }

  #groupWithId(id: string): Group {
    return this.#groups.find((group) => this.#stateOf(group)?.id === id) ?? [];
  }

  #moveOf({ server }: RaftMember, before: Move | undefined): Move | undefined {
    const { leader: shardLeader, state } = server?.shard ?? {};
    if (shardLeader === undefined || state === undefined) return undefined;
    const running = shardLeader.moves.export;
    const move = running ?? state.frozen ?? before;
    if (move === undefined) return undefined;
    const { ranges, target } = move;
    const owns = (one: ShardState | undefined): boolean =>
      isInRanges(rangesOf(one?.map?.claims ?? [], one?.id ?? ''), ranges[0][0]);
    let phase: Phase | 'ended' = running?.phase ?? (state.frozen ? 'resolving' : 'ended');
    if (phase === 'taking') {
      const group = this.#groupWithId(target);
      if (owns(this.#stateOf(group))) phase = 'committed';
      else if (owns(leaderOf(group)?.server?.shard?.state)) phase = 'taken';
    } else if (phase === 'ended' && before?.phase !== 'released' && !owns(state))
      phase = 'released';
    return phase === 'ended' ? undefined : { ranges, target, phase };
  }

  #hit(leader: RaftMember, other: RaftMember, aim: Aim): void {
    const { blow, forMs, phase, side } = aim;
    const { machine, raft } = leader;
    const group = this.#groups.find((one) => one.includes(leader)) as Group;
    this.record(leader, `⚡ ${blow} for ${forMs} ms, as the ${side} of a move that is ${phase}`);
    this.observer.mark(`the ${side} was hit while ${phase}`);
    this.observer.count('aimed faults');
    if (blow === 'isolate') this.partition([leader], group, 1000 + forMs);
    else if (blow === 'delay') this.cut(leader, other, forMs);
    else if (blow === 'strand') {
      this.cut(leader, other, 1500 + forMs);
      this.#stranded.push([leader, other]);
      this.stop(leader, 'pause', 2000 + forMs);
    } else if (blow === 'reset') this.world.wire.snip(machine, other.machine, 1 + (forMs % 50));
    else if (blow === 'blackout') for (const member of group) this.stop(member, 'crash', forMs);
    else if (blow !== 'transfer') this.stop(leader, blow, forMs);
    else if (!machine.isPaused)
      raft?.event(() => raft.leaderRole.transfer.begin('a step asked for it'));
  }

  // Checks.

  protected override sample(): void {
    const groups = this.#groups;
    const haveJoined = groups.every((group) => {
      const { id = '', map } = this.#stateOf(group) ?? {};
      return map !== undefined && [...map.plan.shards, ...map.plan.removed].includes(id);
    });
    for (const group of groups) {
      const state = this.#stateOf(group);
      const leader = leaderOf(group);
      // New groups join through the first, so it must run until they have.
      if (this.scenario.retires && haveJoined && state && isRemoved(state)) this.#retire(group);
      else if (leader && this.#victim?.includes(leader) === false && !this.isHealed) {
        this.#probes?.probe(leader, this.#stateOf(this.#victim)?.id);
      }
    }
  }

  #retire(group: Group): void {
    for (const member of group) {
      this.#retired.add(member);
      if (member.machine.isRunning) member.machine.stop();
    }
  }

  protected override logged(_member: RaftMember, line: string): void {
    const rare = rareLines.find((text) => line.includes(text));
    if (rare !== undefined) this.observer.mark(rare);
    if (/members differ|data differs|Can't apply/.test(line)) this.observer.report('D', line);
    if (rare !== thawLine) return;
    // This is the worst moment for a late TAKE, because the next IMPORT would end its import.
    for (const [from, to] of this.#stranded.splice(0))
      this.world.wire.heal(from.machine, to.machine);
  }

  protected override heal(): void {
    for (const { machine } of this.members) machine.clockSkewMs = 0;
    super.heal();
  }

  protected finish(): void {
    const problem = (): string | undefined => {
      // A PAUSE can still be on its way.
      const isPaused = this.#groups.some((group) => {
        const state = this.#stateOf(group);
        return state?.map?.plan.isPaused === true && !isRemoved(state);
      });
      if (isPaused) this.#order('RESUME');
      return imbalanceOf(this.members);
    };
    if (!this.expect('L', problem, settleUsMax, 200_000)) return;
    this.#chasers?.finish();
    if (this.isSound) this.#keepers?.finish();
    if (!this.expect('L', problem, settleUsMax, 200_000)) return;
    const staying = this.#groups.filter((group) => !isRemoved(this.#stateOf(group) as ShardState));
    const counts = staying.map((group) => {
      const { id, map } = this.#stateOf(group) as ShardState;
      return countOf(map?.claims ?? [], id);
    });
    if (Math.max(...counts) - Math.min(...counts) > 1) {
      this.observer.report('L', `the shards have ${counts} slots`);
    }
    for (const group of staying) this.#compare(group);
  }

  /** Keys may still be expiring or being deleted, so the members get several chances to agree. */
  #compare(group: Group): void {
    const caller = new Caller(this.#setting);
    let digests: (Answer | undefined)[] = [];
    let isAsked = false;
    const problem = (): string | undefined => {
      const isAnswered = digests.length === group.length;
      const isSame = new Set(digests).size === 1 && /^[0-9a-f]{40}$/.test(String(digests[0]));
      if (isAnswered && isSame) return undefined;
      const text = `the data of ${group.map(({ name }) => name)} differs: ${digests}`;
      if (isAsked && !isAnswered) return text;
      isAsked = true;
      digests = [];
      for (const { name } of group) {
        caller.send(name, [['DEBUG', 'DIGEST']], (digest) => digests.push(digest));
      }
      return text;
    };
    this.expect('D', problem, settleUsMax / 10, 20_000);
  }
}

/** The running member that leads in the latest term. */
function leaderOf(group: Group): RaftMember | undefined {
  const termOf = ({ raft }: RaftMember): number => raft?.consensus.term ?? 0;
  return group.filter(({ raft }) => raft?.isLeading).sort((a, b) => termOf(b) - termOf(a))[0];
}

function holdOf(group: Group): string | undefined {
  const isCreated = !!leaderOf(group)?.server?.shard?.committed?.group;
  return isCreated ? undefined : 'the cluster has not been created';
}
