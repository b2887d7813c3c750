/** A simulated Raft group for tests that arrange one failure by hand. */
import type { Platform } from '../../../common/platform/platform.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import type { Answer } from '../answer.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { World } from '../world.ts';
import { RaftMember } from './member.ts';

const waitUsMax = 60_000_000;

export interface GroupOptions {
  readonly size?: number;
  /** More command-line arguments for every member. */
  readonly args?: readonly string[];
  /** False to leave starting the members to the test. */
  readonly starts?: boolean;
  /** What the machines' names begin with. */
  readonly prefix?: string;
}

export class Group {
  readonly world: World;
  readonly members: RaftMember[];
  readonly #clients: Platform;

  /** Takes the seed of a new world, or a world that has other groups. */
  constructor(seed: number | World, options: GroupOptions = {}) {
    const { args = [], prefix = 'm', size = 3, starts = true } = options;
    const names = Array.from({ length: size }, (_, i) => `${prefix}${i + 1}`);
    this.world = seed instanceof World ? seed : new World(seed);
    this.world.isHashing = false;
    this.members = names.map((name) => new RaftMember(this.world.addMachine(name), names, args));
    this.#clients = this.world.addMachine(prefix === 'm' ? 'clients' : `${prefix}-clients`).boot();
    if (!starts) return;
    for (const member of this.members) member.boot();
    this.settle();
  }

  /** The member that serves in the latest term. Waits until there is one. */
  get leader(): RaftMember {
    const find = (): RaftMember | undefined => {
      const awake = this.members.filter(({ machine, raft }) => raft && !machine.isPaused);
      const term = Math.max(...awake.map(({ raft }) => raft?.consensus.term ?? 0));
      return awake.find(({ raft }) => raft?.isLeading && raft.consensus.term === term);
    };
    this.until('there is a leader', () => find() !== undefined);
    return find() as RaftMember;
  }

  get followers(): RaftMember[] {
    const { leader } = this;
    return this.members.filter((member) => member !== leader && member.machine.isRunning);
  }

  /** Waits until all running members are voters that have applied the whole log. */
  settle(): void {
    this.until('all members are in sync', () => {
      const running = this.members.filter(({ machine }) => machine.isRunning);
      const last = Math.max(...running.map(({ raft }) => raft?.log.lastIndex ?? 0));
      return running.every(({ raft }) => {
        return raft && raft.whyUnready === undefined && raft.applier.appliedIndex === last;
      });
    });
  }

  connect(member: RaftMember, port?: number): PipelinedClient {
    const client = PipelinedClient.open(this.#clients, member.machine.address, port);
    this.until('the client connects', () => client.connection !== undefined);
    return client;
  }

  /** Sends one request and returns its reply, or `undefined` if the connection is lost. */
  ask(to: RaftMember | PipelinedClient, ...words: readonly RequestWord[]): Answer | undefined {
    const client = to instanceof PipelinedClient ? to : this.connect(to);
    client.send(words);
    const [reply] = this.replies(client, 1);
    if (client !== to) client.close();
    return reply;
  }

  /** Returns the next replies, or fewer if the connection is lost. */
  replies(client: PipelinedClient, count: number): Answer[] {
    this.until('the replies arrive', () => client.isLost || client.replies.length >= count);
    return client.replies.splice(0, count);
  }

  /** Returns the memory that counts toward `maxmemory`. */
  countedBytes(member: RaftMember): number {
    const { memory, engine } = member.server!;
    return memory.usedBytes - engine.account.exemptBytes;
  }

  /** Returns the fields of INFO raft. */
  info(member: RaftMember): Record<string, string> {
    const fields = member.raft?.infoFields ?? [];
    return Object.fromEntries(fields.map(([name, value]) => [name, String(value)]));
  }

  /** The lines in which members have logged that their data differs. */
  get alarms(): string[] {
    const lines = this.members.flatMap(({ machine }) => machine.lines);
    return lines.filter((line) => /members differ|data differs from the Raft/.test(line));
  }

  /** Blocks the traffic between the member and the others, until `world.wire.healAll`. */
  isolate(member: RaftMember, from: readonly RaftMember[] = this.members): void {
    for (const { machine } of from) {
      if (machine === member.machine) continue;
      this.world.wire.cut(member.machine, machine);
      this.world.wire.cut(machine, member.machine);
    }
  }

  advance(ms: number): void {
    this.world.advance(ms);
  }

  until(what: string, isTrue: () => boolean): void {
    if (this.world.runUntil(isTrue, waitUsMax)) return;
    const logs = this.members.map(({ machine: { lines, name } }) => [name, ...lines.slice(-12)]);
    throw new Error(`group: timed out waiting until ${what}\n${logs.flat().join('\n')}`);
  }
}
