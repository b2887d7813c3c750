/**
 * A client in a replication scenario. It checks the replies that it receives against the
 * replication history that the `Observer` has recorded. Labels such as I7 name the invariants in
 * docs/internals/simulation.md.
 *
 * The client checks only what replication guarantees. In general, an acknowledged write need not
 * survive a failover, and a replica need not return the latest data.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import type { Prng } from '../../../common/base/prng.ts';
import type { Words } from '../../../common/link/link.ts';
import type { ConnectTo } from '../../../common/platform/network.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { textOf } from '../answer.ts';
import { type Exchange, SimClient } from '../clients.ts';
import { usPerMs } from '../harness/stage.ts';
import type { Machine } from '../machine.ts';
import { serverPort } from '../simulation.ts';
import type { Member } from './member.ts';
import { requestSourceOf } from './requests.ts';
import type { CallerPlan } from './scenario.ts';
import type { ReplicationStage } from './stage.ts';
import type { Stream, StreamPosition } from './streams.ts';

/**
 * A write that was confirmed on `replicas` replicas, and its position in the replication stream.
 */
export interface AcknowledgedWrite {
  readonly value: string;
  readonly position: StreamPosition;
  readonly replicas: number;
}

interface Written {
  readonly value: string;
  readonly stream: Stream;
}

/** The reply timeout. It is longer than any blocking request in the workload can take. */
const timeoutUs = 5_000_000;
/**
 * The tolerance of `#checkLag`. It allows for network latency and for the server's coarse
 * measurement: the server computes replica lag in whole seconds, and only once a second.
 */
const lagToleranceMs = 2300;

export class Caller {
  readonly client: SimClient;
  readonly #plan: CallerPlan;
  readonly #machine: Machine;
  readonly #stage: ReplicationStage;
  #member: Member;
  #queue: Words[] = [];
  #written = 0;
  #burstBytes = 0;
  /** The latest acknowledged value, and the replication stream that it was written to. */
  #latest: Written | undefined;
  /** The latest value of the key that only this client writes. */
  #own = '';

  constructor(plan: CallerPlan, machine: Machine, random: Prng, stage: ReplicationStage) {
    this.#plan = plan;
    this.#machine = machine;
    this.#stage = stage;
    this.#member = stage.members[plan.server];
    this.client = new SimClient(machine.boot(), random, {
      ...plan,
      server: () => this.#pickServer(),
      nextRequest: () => this.#nextRequest(random),
      answered: (exchange) => this.#answered(exchange),
    });
  }

  get name(): string {
    return this.#machine.name;
  }

  /** Picks the server for a new connection, and discards the previous connection's state. */
  #pickServer(): ConnectTo {
    this.#queue = [];
    this.#latest = undefined;
    this.#own = '';
    const { members, primary } = this.#stage;
    this.#member = this.#plan.is === 'writer' ? primary : members[this.#plan.server];
    return { host: this.#member.machine.address, port: serverPort };
  }

  /** Reconnects after a timeout, because a machine without power does not close connections. */
  checkTimeout(): void {
    const { waitsSinceUs } = this.client;
    if (waitsSinceUs === undefined) return;
    if (this.#machine.world.nowUs - waitsSinceUs > timeoutUs) this.client.reconnect();
  }

  /** Schedules one write of `bytes` bytes after the current group of requests. */
  burst(bytes: number): void {
    this.#burstBytes = bytes;
  }

  #nextRequest(random: Prng): Words {
    if (this.#queue.length === 0 && this.#burstBytes > 0) {
      this.#queue = [['SET', 'large', new Uint8Array(this.#burstBytes)]];
      this.#burstBytes = 0;
    } else if (this.#queue.length === 0) {
      const { clockSkewMs, world } = this.#member.machine;
      const requestSource = {
        random,
        unique: () => `${this.name}.${++this.#written};`,
        nowMs: world.wallMs + clockSkewMs,
        hasIndirectWrites: world.environment.hasIndirectWrites,
      };
      this.#queue = [...requestSourceOf(requestSource, this.#plan.is === 'writer')];
    }
    return this.#queue.shift() ?? ['PING'];
  }

  // Checks on replies.

  #answered(exchange: Exchange): void {
    const { reply, words } = exchange;
    if (reply === undefined) return;
    if (reply.is === 'error') {
      this.#refused(reply.text);
      return;
    }
    const [name, key] = words;
    const isWritten = reply.is === 'integer' || (reply.is === 'simple' && reply.text === 'OK');
    if ((name === 'SET' || name === 'RPUSH') && isWritten) this.#checkLag();
    if (name === 'MGET') this.#readPair(reply);
    else if (name === 'GET' && String(key).startsWith('until')) this.#readUntil(reply, exchange);
    else if (name === 'SET' && String(key).startsWith('w:')) this.#wrote(String(words[2]));
    else if (name === 'SET' && String(key).startsWith('own:')) this.#own = String(words[2]);
    else if (name === 'WAIT') this.#waited(reply);
    else if (name === 'WAITAOF') this.#waitedForDisks(reply);
    else if (name === 'BLPOP') this.#took(reply);
  }

  /** A writer reconnects if its server has become a replica. */
  #refused(text: string): void {
    const isUnblocked = text.startsWith('UNBLOCKED');
    if (isUnblocked) this.#stage.observer.mark('blocked client sent away');
    const isReplica = isUnblocked || text.startsWith('READONLY');
    if (isReplica && this.#plan.is === 'writer') this.client.reconnect();
  }

  #report(invariant: string, text: string): void {
    this.#stage.observer.report(invariant, `${this.name} at ${this.#member.name}: ${text}`);
  }

  /** Checks that `pair:a` and `pair:b` are equal, since one transaction writes both (I7). */
  #readPair(reply: Reply): void {
    if (reply.is !== 'array') return;
    const [a, b] = reply.items.map(textOf);
    if (a !== b) this.#report('I7', `a transaction is partially visible: ${a} and ${b}`);
  }

  /**
   * Checks that no server returns an expired key (I9). This also applies to replicas, although they
   * cannot delete the key themselves.
   */
  #readUntil(reply: Reply, { sentUs }: Exchange): void {
    const untilMs = Number(textOf(reply));
    if (reply.is !== 'bulk') return;
    const { clockSetUs, machine } = this.#member;
    // If the clock has jumped since the request was sent, the time of the read is unknown.
    if (clockSetUs >= sentUs) return;
    const passedUs = machine.world.nowUs - sentUs;
    const sentMs = machine.world.wallMs + machine.clockSkewMs - Math.ceil(passedUs / usPerMs);
    if (sentMs > untilMs + 1)
      this.#report('I9', `a key is visible after its expiration at ${untilMs}`);
  }

  #wrote(value: string): void {
    const { stream } = this.#stage.observer.lastSeenOf(this.#member);
    if (stream === undefined) return;
    this.#latest = { value, stream };
    const { config } = this.#member.server ?? {};
    const isPromised = config?.enumeration('repl-sync-on-timeout') === 'error';
    const replicas = config?.integer('repl-sync-replicas') ?? 0;
    if (isPromised && replicas > 0) this.#promised(this.#latest, replicas);
  }

  /**
   * Checks that a primary stops accepting writes once its replicas have been silent for longer than
   * `min-replicas-max-lag` (I16).
   */
  #checkLag(): void {
    const { heardUs, machine, server } = this.#member;
    if (server === undefined || !this.#stage.hasTrueClocks) return;
    const { config, engine, replication } = server;
    const lagMs = config.integer('min-replicas-max-lag') * 1000;
    if (config.integer('min-replicas-to-write') === 0 || lagMs === 0) return;
    let unheardMs = (machine.world.nowUs - heardUs) / usPerMs;
    for (const { ackMs } of replication.replicas.all()) {
      unheardMs = Math.min(unheardMs, engine.keyspace.nowMs - ackMs);
    }
    if (unheardMs <= lagMs + lagToleranceMs) return;
    this.#report(
      'I16',
      `a write is accepted ${Math.floor(unheardMs)} ms after the last replica contact`,
    );
  }

  #waited(reply: Reply): void {
    const latest = this.#latest;
    this.#latest = undefined;
    if (reply.is !== 'integer' || latest === undefined || Number(reply.value) === 0) return;
    this.#promised(latest, Number(reply.value));
  }

  /** Checks that a write is durable on as many servers as WAITAOF reported (I15). */
  #waitedForDisks(reply: Reply): void {
    const value = this.#own;
    this.#own = '';
    if (reply.is !== 'array' || value === '') return;
    const [here, elsewhere] = reply.items.map((item) =>
      item.is === 'integer' ? +`${item.value}` : 0,
    );
    if (here + elsewhere === 0) return;
    const { members, observer } = this.#stage;
    // Skip a write that is not in the replication stream. It was made before the backlog existed,
    // so it has no offset that a replica could have reached.
    const { stream } = observer.lastSeenOf(this.#member);
    const told = stream?.slice(stream.from, stream.end) ?? new Uint8Array(0);
    if (!latin1(told, 0, told.length).includes(value)) return;
    const keeping = members.filter(({ machine }) => machine.disk.keeps(value));
    const isHere = keeping.includes(this.#member);
    const others = keeping.length - Number(isHere);
    if ((here === 1 && !isHere) || elsewhere > others) {
      const found = `${Number(isHere)} and ${others}`;
      this.#report('I15', `WAITAOF says ${here} and ${elsewhere} of ${value}, but it is ${found}`);
    }
  }

  /** Checks that at least `replicas` replicas had the write before the reply (I13). */
  #promised({ stream, value }: Written, replicas: number): void {
    const { observer, promised } = this.#stage;
    // A primary that has freed its backlog starts a new stream, which lacks the earlier writes.
    if (observer.lastSeenOf(this.#member).stream !== stream) return;
    const bytes = stream.slice(stream.from, stream.end);
    const at = latin1(bytes, 0, bytes.length).lastIndexOf(value);
    if (at < 0) return;
    const position = { stream, offset: stream.from + at + value.length };
    // Do not count the primary.
    const count = observer.countAt(position) - 1;
    if (count < replicas) {
      this.#report('I13', `${value} is reported on ${replicas} replicas, but is on ${count}`);
    }
    promised.push({ value, position, replicas });
  }

  /** Checks that each queue element is delivered only once (I11). */
  #took(reply: Reply): void {
    if (reply.is !== 'array') return;
    const { isUndisturbed, taken } = this.#stage;
    const element = textOf(reply.items[1]);
    if (taken.has(element) && isUndisturbed) this.#report('I11', `${element} is delivered twice`);
    taken.add(element);
  }
}
