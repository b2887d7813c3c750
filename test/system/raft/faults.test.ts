/**
 * Real members in network namespaces, with clients on all of them, under every kind of fault. The
 * history goes through the simulator's linearizability checker. A fault lasts until the group has
 * shown that it copes: a majority serves, or a minority refuses.
 *
 * A round injects a few faults, or in a thorough run each one, in random order.
 * STARLING_RAFT_ROUNDS sets the number of rounds, and STARLING_RAFT_SEED the order and the
 * workload.
 */
import assert from 'node:assert/strict';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import { answerOf } from '../../../src/platforms/sim/answer.ts';
import { until } from '../../until.ts';
import { type Site, testApart } from './apart.ts';
import {
  ask,
  connectTo,
  type Daemon,
  type Endpoint,
  settled,
  startGroup,
  startMember,
} from './group.ts';
import { HistoryClients } from './history-clients.ts';

const rounds = Number(process.env.STARLING_RAFT_ROUNDS ?? 1);
const seed = Number(process.env.STARLING_RAFT_SEED ?? 1);
const faultsPerCommit = 4;
const port = 6379;
/** The log is small, so that members take snapshots and catch up from them. */
const args = [
  '--raft-log-size',
  '32kb',
  '--raft-wait-timeout',
  '1500',
  '--enable-debug-command',
  'yes',
];
const operationsPerStep = 60;

class Trial {
  members: Daemon[] = [];
  readonly clients = new HistoryClients(seed);
  readonly network: Site['network'];
  readonly #daemons: Daemon[];

  constructor({ daemons, network }: Site) {
    this.network = network;
    this.#daemons = daemons;
  }

  /** Starts servers that list the members and each other. */
  async grow(count: number): Promise<void> {
    const added: Endpoint[] = [];
    for (let i = 0; i < count; i++) added.push({ host: await this.network.addHost(), port });
    const all = [...this.members, ...added];
    for (const own of added) {
      const member = startMember(own, all, args);
      this.members.push(member);
      this.#daemons.push(member);
      this.clients.add(member);
    }
  }

  async remove(member: Daemon): Promise<void> {
    this.members = this.members.filter((other) => other !== member);
    await until(`${member.address} to be removed`, async () => {
      const answer = await ask(this.members[0], 'RAFT', 'REMOVE', member.address);
      return answer === 'OK' || /No such member/.test(String(answer));
    });
    // The removed server keeps its clients for a while, and must not give them stale data.
    await this.serving(this.members);
    await member.stop();
    this.clients.remove(member);
  }

  isolate(member: Daemon): void {
    const hosts = this.members.map(({ host }) => host);
    this.network.isolate(member.host, hosts);
  }

  /** Waits until the clients of each of these members have completed more operations. */
  serving(members: readonly Daemon[]): Promise<unknown> {
    return this.#more(members, 'completed', operationsPerStep);
  }

  refusing(members: readonly Daemon[]): Promise<unknown> {
    return this.#more(members, 'failed', 1);
  }

  #more(members: readonly Daemon[], kind: 'completed' | 'failed', more: number): Promise<unknown> {
    const countOf = (member: Daemon): number => this.clients.countsOf(member)[kind];
    const before = members.map(countOf);
    return until(`${kind} operations on ${members.map(({ address }) => address)}`, () => {
      for (const one of this.#daemons) assert(!one.hasCrashed, `${one.address} has exited`);
      return members.every((member, i) => countOf(member) >= before[i] + more);
    });
  }
}

/** `others` are the followers. The network is healed after the fault. */
type Fault = (trial: Trial, leader: Daemon, others: readonly Daemon[]) => Promise<unknown>;

const faults: Record<string, Fault> = {
  async 'the leader is killed'(trial, leader, others) {
    await leader.stop();
    await trial.serving(others);
    leader.start();
  },
  async 'the leader shuts down'(trial, leader, others) {
    await leader.stop('SIGTERM');
    await trial.serving(others);
    leader.start();
  },
  async 'all members are killed at once'({ members }) {
    await Promise.all(members.map((member) => member.stop()));
    for (const member of members) member.start();
  },
  async 'the leader is paused'(trial, leader, others) {
    leader.signal('SIGSTOP');
    await trial.serving(others);
    leader.signal('SIGCONT');
  },
  async 'the leader is paused, and wakes up in a partition'(trial, leader, others) {
    leader.signal('SIGSTOP');
    trial.isolate(leader);
    await trial.serving(others);
    leader.signal('SIGCONT');
    await trial.serving(others);
  },
  async 'the followers are paused'(trial, leader, others) {
    for (const member of others) member.signal('SIGSTOP');
    await trial.refusing([leader]);
    for (const member of others) member.signal('SIGCONT');
  },
  async 'the leader is partitioned'(trial, leader, others) {
    trial.isolate(leader);
    await Promise.all([trial.serving(others), trial.refusing([leader])]);
  },
  async 'the packets from the leader are dropped'(trial, leader, others) {
    for (const { host } of others) trial.network.block(leader.host, host);
    await trial.serving(others);
  },
  async 'the packets to the leader are dropped'(trial, leader, others) {
    for (const { host } of others) trial.network.block(host, leader.host);
    await trial.serving(others);
  },
  async 'a follower lags, and then the leader is killed'(trial, leader, [lagging, other]) {
    trial.network.block(leader.host, lagging.host);
    await trial.serving([leader, other]);
    await leader.stop();
    await trial.serving([lagging, other]);
    leader.start();
  },
  async 'all members are partitioned'(trial) {
    for (const member of trial.members) trial.isolate(member);
    await trial.refusing(trial.members);
  },
  async 'the leader loses its directory'(_trial, leader) {
    await leader.stop();
    leader.loseDirectory();
    leader.start();
  },
  async 'a follower loses its directory while the other one lags'(trial, leader, [wiped, lagging]) {
    trial.isolate(lagging);
    await trial.serving([leader, wiped]);
    await Promise.all([leader.stop(), wiped.stop()]);
    wiped.loseDirectory();
    wiped.start();
    trial.network.heal();
    // Only the old leader has the latest writes, so these two must not elect one of themselves.
    await trial.refusing([wiped, lagging]);
    leader.start();
  },
  async 'the group grows to five, loses two, and shrinks'(trial, leader, [paused]) {
    await trial.grow(2);
    await settled(trial.members);
    trial.isolate(leader);
    paused.signal('SIGSTOP');
    await trial.serving(trial.members.filter((one) => one !== leader && one !== paused));
    paused.signal('SIGCONT');
    await trial.remove(leader);
    await trial.remove(await settled(trial.members));
  },
};

const name = 'the history of a group is linearizable under partitions, pauses, kills and changes';
testApart(name, { limitMs: 240_000 + 240_000 * rounds }, async (site) => {
  const random = new Prng(seed);
  const trial = new Trial(site);
  await trial.grow(3);
  let leader = await settled(trial.members);
  for (let round = 0; round < rounds; round++) {
    const left = Object.keys(faults);
    for (let count = extent(faultsPerCommit, left.length); count > 0; count--) {
      const [fault] = left.splice(random.below(left.length), 1);
      const others = trial.members.filter((member) => member !== leader);
      console.log(fault);
      await faults[fault](trial, leader, random.chance(0.5) ? others : others.reverse());
      trial.network.heal();
      await trial.serving(trial.members);
      leader = await settled(trial.members);
    }
  }
  console.log(await trial.clients.finish(leader));
  await until('the members to have the same data', async () => {
    const digests = await Promise.all(trial.members.map((one) => ask(one, 'DEBUG', 'DIGEST')));
    assert.match(String(digests[0]), /^[0-9a-f]{40}$/);
    return new Set(digests).size === 1;
  });
});

// Under load, a former leader's reads wait behind its uncommitted writes, which hides a stale read.
testApart('an idle leader that was replaced answers no stale read', {}, async (site) => {
  const { daemons, network } = site;
  const hosts = [await network.addHost(), await network.addHost(), await network.addHost()];
  const endpoints = hosts.map((host) => ({ host, port }));
  daemons.push(...startGroup(endpoints, args));
  const old = await settled(daemons);
  const [other] = daemons.filter((member) => member !== old);
  const reader = await connectTo(old);
  reader.send(['GET', 'k']);
  await reader.next();
  old.signal('SIGSTOP');
  network.isolate(old.host, hosts);
  await until('a write', async () => (await ask(other, 'SET', 'k', 'new')) === 'OK');
  reader.send(['GET', 'k']);
  old.signal('SIGCONT');
  assert.match(String(answerOf(await reader.next())), /^-NOLEADER/);
});
