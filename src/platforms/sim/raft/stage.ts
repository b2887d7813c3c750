/**
 * A Raft group of 3 or 5 members and one spare server, with an ordinary replica. Besides the common
 * faults, disks fill up, fail, are corrupted or lost, and operators change the
 * membership. At most one member at a time loses data, because Raft promises no more. Besides the
 * observer's invariants, the history (H), the sessions (S) and the users (U), the stage checks:
 *
 *   R6  every committed entry can be applied
 *   R7  in the end, the members and the replica have the same data
 *   R8  the replica never gets uncommitted writes
 *   R9  the members' own comparison raises no alarm
 */
import { Prng } from '../../../common/base/prng.ts';
import { memberOf } from '../../../topologies/raft/core/membership.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import type { Answer } from '../answer.ts';
import { environmentArgs } from '../environment.ts';
import { HistoryClients } from '../harness/history-clients.ts';
import { ServerMember } from '../harness/member.ts';
import { drawSteps, type Scenario, type Step } from '../harness/scenario.ts';
import { Stage, usPerMs } from '../harness/stage.ts';
import type { Topology } from '../harness/topology.ts';
import { imageArgs } from '../images.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { serverPort } from '../simulation.ts';
import { RaftMember } from './member.ts';
import { RaftObserver } from './observer.ts';
import { SessionClients } from './sessions.ts';
import { UserClients } from './users.ts';

const ownKinds = {
  network: ['hitLeader', 'transfer', 'terminate'],
  disks: ['hitLeader', 'full', 'failSync', 'corrupt', 'corruptSnapshot', 'wipe', 'loseLog'],
  members: ['hitLeader', 'transfer', 'add', 'remove', 'wipe', 'move'],
} as const;
type Profile = keyof typeof ownKinds;

interface Own {
  readonly is: (typeof ownKinds)[Profile][number];
  readonly member: number;
  readonly forMs: number;
}

interface RaftScenario extends Scenario<Own> {
  readonly profile: Profile;
  readonly size: number;
  readonly logBytes: number;
}

const troubleMs = 8000;
/** A member finds that its disk has space again within this time, or the longer one after EIO. */
const [spaceRetryUs, syncRetryUs] = [1_500_000, 6_500_000];
const settleUsMax = 60_000_000;
const rareLines = [
  ...['Discarding changes', 'Received the Raft snapshot', 'incomplete write', 'log is damaged'],
  ...['has no log file', 'is out of date', 'Replacing the former', "Can't write the Raft log"],
  ...["Can't apply", 'handing over', 'Refusing commands', 'from the Raft group'],
];
const profiles = Object.keys(ownKinds) as Profile[];

export const raftGroup: Topology<RaftScenario> = {
  profiles,
  draw(seed, profile = profiles[seed % profiles.length]) {
    const random = new Prng(seed);
    const size = random.pick([3, 3, 5]);
    const own = Array.from({ length: 2 + random.below(8) }, (): Step<Own> => {
      const is = random.pick(ownKinds[profile]);
      const forMs = 1 + random.below(random.pick([300, 3000]));
      return { atMs: random.below(troubleMs), is, member: random.below(size), forMs };
    });
    const common = drawSteps(random, size, troubleMs).map((step) => {
      return step.is === 'blackout' ? { ...step, forMs: [...step.forMs, 100] } : step;
    });
    const steps = [...common, ...own].sort((a, b) => a.atMs - b.atMs);
    return { seed, profile, size, logBytes: random.pick([4096, 30_000, 1e6]), steps, troubleMs };
  },
  stage: (scenario) => new RaftStage(scenario),
};

class RaftStage extends Stage<RaftScenario, RaftMember> {
  readonly members = this.#createMembers();
  readonly observer = new RaftObserver();
  readonly #replica = new ServerMember(this.world.addMachine('replica'), [
    ...['--replicaof', 'm1', String(serverPort)],
    ...environmentArgs(this.world.environment),
  ]);
  #history: HistoryClients | undefined;
  #sessions: SessionClients | undefined;
  #users: UserClients | undefined;
  /** True from a loss of data or a removal until the group has recovered from it. */
  #isFragile = false;
  /** Until when each member may consider its disk full. */
  readonly #fullUntilUs = new Map<RaftMember, number>();

  #createMembers(): RaftMember[] {
    const { logBytes, size } = this.scenario;
    const names = Array.from({ length: size + 1 }, (_, i) => `m${i + 1}`);
    const args = ['--raft-log-size', `${logBytes}`, '--raft-wait-timeout', '2500'];
    if (this.world.environment.keepsImages) args.push(...imageArgs);
    args.push('--repl-diskless-sync-delay', '0');
    return names.map((name, i) => {
      return new RaftMember(
        this.world.addMachine(name),
        names.slice(0, Math.max(size, i + 1)),
        args,
      );
    });
  }

  get #leader(): RaftMember | undefined {
    const leaders = this.members.filter(({ raft }) => raft?.isLeading === true);
    return leaders.sort((a, b) => (b.raft?.consensus.term ?? 0) - (a.raft?.consensus.term ?? 0))[0];
  }

  protected begin(): void {
    const founders = this.members.slice(0, this.scenario.size);
    for (const member of founders) member.boot();
    this.expect('L', () => this.#problem(), settleUsMax, 10_000);
    this.#replica.boot();
    const route = (random: Prng): string => random.pick(founders).name;
    this.#history = new HistoryClients(this, route);
    this.#sessions = new SessionClients(this, route);
    this.#users = new UserClients(this, route);
  }

  protected inject(step: Step<Own>): void {
    if (!('member' in step) || !ownKinds[this.scenario.profile].some((is) => is === step.is)) {
      this.injectCommon(step as Step);
      return;
    }
    const { forMs, is } = step as Own;
    const member = this.members[step.member];
    const leader = this.#leader;
    const raft = leader?.raft;
    if (is === 'hitLeader') this.#hitLeader(step.member + forMs, forMs);
    else if (is === 'add') this.members[this.scenario.size].boot();
    else if (is === 'terminate') this.#terminate(leader ?? member, forMs);
    else if (is === 'transfer')
      this.#onLeader(() => raft?.leaderRole.transfer.begin('a step asked for it'));
    else if (is === 'full' || is === 'failSync') this.#breakDisk(member, is, forMs);
    else if (is === 'move') {
      this.stop(member, 'kill', forMs);
      member.machine.address = `10.0.${1 + (forMs % 200)}.${member.machine.number}`;
    } else if (is === 'loseLog') this.#tamper(member, () => member.loseLog());
    else if (is === 'remove') {
      const id = member.raft?.state.id ?? '';
      if (this.#isFragile || (raft?.log.membership.members.length ?? 0) <= 3) return;
      this.#isFragile = true;
      this.#onLeader(() => raft?.members.remove(id));
    } else {
      const prefix = is === 'corrupt' ? 'log-' : 'snapshot-';
      const share = (forMs % 100) / 100;
      this.#tamper(member, () =>
        is === 'wipe' ? member.restore(new Map()) : member.corrupt(prefix, share),
      );
    }
  }

  #onLeader(work: () => void): void {
    const leader = this.#leader;
    if (leader !== undefined && !leader.machine.isPaused) leader.raft?.event(work);
  }

  /** Random faults seldom hit the leader at the moments that matter, so this one aims. */
  #hitLeader(choice: number, forMs: number): void {
    const leader = this.#leader;
    if (leader === undefined) return;
    const others = this.members.filter((member) => member !== leader);
    const how = (['kill', 'crash', 'pause', 'isolate', 'mute', 'starve'] as const)[choice % 6];
    if (how === 'isolate') this.partition([leader], others, 1000 + forMs);
    else if (how === 'mute') this.partition(others, [leader], 1000 + forMs, true);
    else if (how === 'starve') {
      // One member misses the last entries, and their replies, before the leader dies.
      this.cut(leader, others[choice % (others.length - 1)], 200);
      this.later(150 * usPerMs, () => this.stop(leader, 'crash', forMs));
    } else this.stop(leader, how, forMs);
  }

  /** Restarts the member, even if its shutdown outlasts its downtime or all other faults. */
  #terminate(member: RaftMember, forMs: number): void {
    const { machine, run } = member;
    const restart = (): void => {
      if (member.run !== run) return;
      if (machine.isRunning) this.world.after(1000 * usPerMs, restart);
      else {
        member.boot();
        this.disturbed();
      }
    };
    machine.signal('SIGTERM');
    this.world.after((1000 + forMs) * usPerMs, restart);
  }

  #breakDisk(member: RaftMember, how: 'full' | 'failSync', forMs: number): void {
    const { disk } = member.machine;
    if (how === 'full') disk.quotaBytes = disk.usedBytes + (forMs % 500);
    else member.isSyncFailing = true;
    this.#noteFullDisks();
    this.later(forMs * usPerMs, () => this.#repairDisk(member));
  }

  /** MISCONF is justified while a disk is full, and until its member has been able to retry. */
  #noteFullDisks(): void {
    const { nowUs } = this.world;
    for (const member of this.members) {
      const { isSyncFailing, machine } = member;
      const untilUs = this.#fullUntilUs.get(member) ?? 0;
      const isDelayed = nowUs < untilUs && (machine.isPaused || isSyncFailing);
      if (!Number.isFinite(machine.disk.quotaBytes) && !isDelayed) continue;
      const retryUs = isSyncFailing ? syncRetryUs : spaceRetryUs;
      this.#fullUntilUs.set(member, Math.max(untilUs, nowUs + retryUs));
      (this.#sessions as SessionClients).noSpaceUntilUs = Math.max(...this.#fullUntilUs.values());
    }
  }

  #repairDisk(member: RaftMember): void {
    member.machine.disk.quotaBytes = Number.POSITIVE_INFINITY;
    member.isSyncFailing = false;
  }

  #tamper(member: RaftMember, damage: () => void): void {
    const { raft } = member;
    if (this.#isFragile || raft === undefined || this.#problem(false) !== undefined) return;
    this.#isFragile = true;
    // The member has been idle for a moment, so its last entries are known to be fsynced.
    raft.event(() => raft.log.tick());
    this.observer.tampered.add(raft.state.id);
    this.observer.mark('a directory was tampered with');
    this.stop(member, 'kill', 100);
    damage();
  }

  protected override sample(): void {
    this.#noteFullDisks();
    if (this.#isFragile && this.#problem(false) === undefined) this.#isFragile = false;
    const { committedOffset } = this.observer;
    const offset = this.#replica.server?.replication.offset ?? 0;
    if (offset > committedOffset) this.observer.report('R8', 'the replica has uncommitted writes');
  }

  protected override logged(_member: RaftMember, line: string): void {
    const rare = rareLines.find((text) => line.includes(text));
    if (rare !== undefined) this.observer.mark(rare);
    if (/members differ|data differs/.test(line)) this.observer.report('R9', line);
    if (/Can't apply the Raft log/.test(line) && !line.includes('snapshot-')) {
      this.observer.report('R6', line);
    }
  }

  /** Returns what keeps the group from being whole. `isIdle` also requires equal logs. */
  #problem(isIdle = true): string | undefined {
    const leader = this.#leader?.raft;
    if (leader === undefined)
      return `no leader: ${this.members.map(({ raft }) => raft?.whyUnavailable)}`;
    const { log } = leader;
    if (log.membershipIndex > leader.consensus.commitIndex) return 'the membership is changing';
    for (const { address, id } of log.membership.members) {
      const raft = this.members.find((member) => member.raft?.state.id === id)?.raft;
      if (raft === undefined) return `${address} does not run as ${id}`;
      if (raft.whyUnready !== undefined) return `${address}: ${raft.whyUnready}`;
      const isSame = JSON.stringify(raft.log.membership) === JSON.stringify(log.membership);
      if (!isSame) return `${address} has an old membership`;
      if (isIdle && raft.applier.appliedIndex < log.lastIndex) return `${address} lags`;
    }
    return undefined;
  }

  protected override heal(): void {
    for (const member of this.members) this.#repairDisk(member);
    super.heal();
  }

  protected finish(): void {
    const { observer } = this;
    const sessions = this.#sessions as SessionClients;
    sessions.isStopped = true;
    (this.#users as UserClients).isStopped = true;
    // A member that was shutting down when the faults ended exits a little later.
    const problem = (): string | undefined => {
      for (const member of this.members) member.boot();
      return this.#problem();
    };
    this.#history?.finish();
    this.advance(Math.max(3_000_000, sessions.noSpaceUntilUs - this.world.nowUs));
    if (!this.expect('L', problem, settleUsMax, 100_000)) return;
    const leader = this.#leader as RaftMember;
    const { membership } = (leader.raft as Raft).log;
    const members = this.members.filter(({ raft }) => memberOf(membership, raft?.state.id ?? ''));
    this.#users?.check(members.flatMap(({ raft }) => raft ?? []));
    const lists = ['log', 'queue', 'done'].map((key) => ['LRANGE', key, '0', '-1']);
    const [, log, queue, done] = this.#ask(leader, [['SELECT', '1'], ...lists]) as string[][];
    sessions.check(log, queue, done);
    const [written] = this.#ask(leader, [['SET', 'last', 'write']]);
    if (written !== 'OK') observer.report('L', `the final write got ${written}`);
    const digestOf = (member: ServerMember): Answer => this.#ask(member, [['DEBUG', 'DIGEST']])[0];
    const isReplicated = members.includes(this.members[0]);
    const replicaProblem = (): string | undefined => {
      const offsets = [this.#replica, leader].map(({ server }) => server?.replication.offset ?? 0);
      return isReplicated && offsets[0] < offsets[1] ? 'the replica lags' : undefined;
    };
    this.expect('L', () => problem() ?? replicaProblem(), 2 * settleUsMax, 100_000);
    const digests = [...members, ...(isReplicated ? [this.#replica] : [])].map(digestOf);
    if (new Set(digests).size > 1) observer.report('R7', `the data sets differ: ${digests}`);
    const [compared] = this.#ask(leader, [['RAFT', 'COMPARE']]);
    if (/members differ/.test(String(compared))) observer.report('R9', String(compared));
    for (const { raft } of members)
      observer.count('clients closed in doubt', raft?.router.abandoned);
  }

  #ask({ machine }: ServerMember, requests: readonly (readonly string[])[]): Answer[] {
    const platform = this.world.addMachine(`checker ${this.world.nowUs}`).boot();
    const client = PipelinedClient.open(platform, machine.address);
    this.run(() => client.connection !== undefined, settleUsMax);
    client.send(...requests);
    this.run(() => client.replies.length === requests.length, settleUsMax);
    return client.take();
  }
}
