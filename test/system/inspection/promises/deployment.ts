/** Builds a sound deployment of a random shape, in the simulator or from real processes. */
import assert from 'node:assert/strict';
import type { Prng } from '../../../../src/common/base/prng.ts';
import { errorOf, type Reply } from '../../../../src/common/replies/reply.ts';
import type { Transport } from '../../../../src/tools/doctor/rules/node.ts';
import { password } from '../site.ts';

export interface Member {
  readonly machine: number;
  readonly isSentinel: boolean;
  readonly address: string;
  readonly zone: string;
  /** Directives, each followed by `;`. */
  readonly config: string;
}

/** Where the programs run. Machines are numbered from 1. */
export interface Hosts {
  /** Only the simulator has shared machines, zones, Raft and partitions. */
  readonly partition?: (one: number, other: number) => void;
  address(machine: number, isSentinel: boolean): Promise<string>;
  /** A port on which nothing listens. */
  closedPort(): Promise<number>;
  start(members: readonly Member[]): Promise<void>;
  transport(user: string): Transport;
  kill(machine: number): Promise<void>;
  freeze(machine: number): void;
  restart(machine: number): Promise<void>;
  breakDisk(machine: number): void;
  /** Returns false if the condition stays false for much longer than a failover takes. */
  eventually(holds: () => Promise<boolean>): Promise<boolean>;
}

/** The permissions that the manual gives to each kind of user. */
export const grants = {
  app: '+get +set',
  replica: '+ping +replconf +psync +info',
  sentinel:
    '+ping +info +role +publish +subscribe +multi +exec +slaveof +config|rewrite ' +
    '+client|setname +client|kill +script|kill +failover +client|pause +client|unpause +acl|users',
  peer: '+ping +publish +client|setname +sentinel',
};

/** One key for each third of the slots. */
export const keys = ['b', 'c', 'a'];

const user = (name: keyof typeof grants): string =>
  `user ${name} on >${password} ~* &* ${grants[name]};`;

export class Deployment {
  readonly hosts: Hosts;
  readonly mode: 'replication' | 'sentinel' | 'cluster' | 'raft';
  readonly members: Member[] = [];
  /** The machines that were killed or frozen. */
  readonly down = new Set<number>();
  readonly #random: Prng;

  constructor(hosts: Hosts, random: Prng) {
    this.hosts = hosts;
    this.#random = random;
    const last = hosts.partition === undefined ? 'sentinel' : 'raft';
    this.mode = random.pick([
      'replication',
      'sentinel',
      'sentinel',
      'sentinel',
      'cluster',
      'cluster',
      last,
    ]);
  }

  get running(): Member[] {
    return this.members.filter(({ machine }) => !this.down.has(machine));
  }

  get servers(): Member[] {
    return this.running.filter(({ isSentinel }) => !isSentinel);
  }

  get sentinels(): Member[] {
    return this.running.filter(({ isSentinel }) => isSentinel);
  }

  async reply({ address }: Member, command: string, as = 'default'): Promise<Reply> {
    const replies = this.hosts.transport(as).ask(address, [command.split(' ')]);
    return (await replies.catch(() => [{ error: 'no reply' }]))[0];
  }

  async ask(member: Member, command: string, as = 'default'): Promise<string> {
    const reply = await this.reply(member, command, as);
    return errorOf(reply) === undefined ? String(reply) : `-${errorOf(reply)}`;
  }

  async build(): Promise<void> {
    await this.#plan();
    await this.hosts.start(this.members);
    const { mode, sentinels, servers } = this;
    if (mode === 'cluster') await this.#formCluster();
    const primaries = mode === 'cluster' ? 3 : 1;
    for (const [i, key] of keys.entries()) {
      await this.#await(servers[i % primaries], `SET {${key}}old kept`, /^OK/);
    }
    for (const replica of mode === 'raft' ? [] : servers.slice(primaries)) {
      await this.#await(replica, 'INFO', /master_link_status:up.*db0:keys/s);
    }
    for (const sentinel of sentinels) {
      const counts = `slaves=${servers.length - 1},sentinels=${sentinels.length}`;
      await this.#await(sentinel, 'INFO', new RegExp(counts));
    }
  }

  async #plan(): Promise<void> {
    const { hosts, members, mode } = this;
    const random = this.#random;
    const isSimulated = hosts.partition !== undefined;
    const count = mode === 'cluster' ? 6 : mode === 'raft' ? 3 : 2 + random.below(2);
    const hasZones = isSimulated && random.chance(0.4);
    const zones = Array.from({ length: 7 }, () => (hasZones ? random.pick(['a', 'b', 'c']) : ''));
    const addresses: string[] = [];
    for (let n = 1; n <= count; n++) addresses.push(await hosts.address(n, false));
    const first = addresses[0].replace(':', ' ');
    for (const [i, address] of addresses.entries()) {
      const zone = zones[i + 1];
      const replica = i === 0 ? '' : `replicaof ${first};`;
      const role = {
        replication: replica,
        sentinel: replica + user('sentinel'),
        cluster: 'cluster-enabled yes; cluster-node-timeout 3000;',
        raft: `raft-members ${addresses.join(' ')};`,
      }[mode];
      const config = `${role} masteruser replica; ${user('app')} ${user('replica')}
        ${zone && `availability-zone ${zone};`}`;
      members.push({ machine: i + 1, isSentinel: false, address, zone, config });
    }
    if (mode !== 'sentinel') return;
    const config = `sentinel monitor ours ${first} 2; ${user('peer')}
      sentinel auth-user ours sentinel; sentinel auth-pass ours ${password};
      sentinel sentinel-user peer; sentinel sentinel-pass ${password};
      sentinel down-after-milliseconds ours 3000; sentinel failover-timeout ours 5000;`;
    const offset = isSimulated && random.chance(0.6) ? 0 : count;
    for (const machine of [offset + 1, offset + 2, offset + 3]) {
      const address = await hosts.address(machine, true);
      members.push({ machine, isSentinel: true, address, zone: zones[machine], config });
    }
  }

  async #formCluster(): Promise<void> {
    const { servers } = this;
    const edge = (n: number): number => Math.floor((16_384 * n) / 3);
    for (const [i, server] of servers.entries()) {
      await this.ask(server, `CLUSTER SET-CONFIG-EPOCH ${i + 1}`);
      if (i < 3) await this.ask(server, `CLUSTER ADDSLOTSRANGE ${edge(i)} ${edge(i + 1) - 1}`);
      for (const { address } of servers.slice(0, i)) {
        await this.ask(server, `CLUSTER MEET ${address.replace(':', ' ')}`);
      }
    }
    for (const [i, replica] of servers.slice(3).entries()) {
      const id = await this.ask(servers[i], 'CLUSTER MYID');
      await this.#await(replica, `CLUSTER REPLICATE ${id}`, /^OK/);
    }
    for (const server of servers) await this.#await(server, 'CLUSTER NODES', /(?:slave.*){3}/s);
  }

  async #await(member: Member, command: string, reply: RegExp): Promise<void> {
    await this.hosts.eventually(async () => reply.test(await this.ask(member, command)));
    assert.match(await this.ask(member, command), reply);
  }
}
