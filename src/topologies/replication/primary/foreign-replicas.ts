/**
 * Knows which writes the Redis and Valkey replicas can apply (`gates/replica-support.ts`). Their
 * handshake does not tell, so the primary connects to each of them and sends COMMAND LIST.
 *
 * (1) A server that denies the request, and a Valkey that does not answer, are assumed to lack
 *     every command. Any other replica that does not answer may be a migration tool, and is assumed
 *     to have the commands of Redis 8.8.
 * (2) A write can reach the stream although a replica lacks its command: the replica may be
 *     disconnected, or the write may come from this server's own primary. That replica must not
 *     resume from before the write.
 * (3) The replica chooses the address that we connect to. We log in only as the user that it has
 *     itself logged in as, so that it cannot learn another user's password.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { Link } from '../../../common/link/link.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import {
  payloadNeeds,
  type ReplicaSupport,
} from '../../../database/engine/gates/replica-support.ts';
import { rdbVersions } from '../../../database/persistence/rdb/types.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import { producesStream } from '../role.ts';
import { rdb17Capability } from './preferences.ts';
import type { Replica } from './replica.ts';

/** What Redis 8.8 lacks; see (1). */
const assumedMissing: ReadonlySet<string> = new Set([
  ...[payloadNeeds.redis88, payloadNeeds.starling],
  ...['bless', 'lmovem', 'saddex', 'spexpireat', 'zmove', 'zmovemember'],
]);
const denial = /^(?:NOAUTH|NOPERM|WRONGPASS|DENIED|ERR unknown command) /;
const silenceMsMax = 2000;
const replyBytesMax = 1024 * 1024;
const namesMax = 128;
/** The end of a write that is not in the backlog yet. */
const unknownEnd = Number.POSITIVE_INFINITY;

export class ForeignReplicas implements ReplicaSupport {
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  #connected: readonly Replica[] = [];
  /** Each replica's commands, by its name, or what is assumed if it has never listed them. */
  readonly #commands = new Map<string, ReadonlySet<string> | 'none' | 'redis88'>();
  /** The names of the replicas whose answer is pending. */
  readonly #asked = new Set<string>();
  /** For each need, an offset at or after the end of the latest write that had it; see (2). */
  readonly #ends = new Map<string, number>();

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  replicaWithout(need: string): string | undefined {
    if (this.#connected.length === 0 || !producesStream(this.#replication.role)) return undefined;
    const replica = this.#connected.find((one) => this.#lacks(one, need));
    if (replica === undefined || this.#commands.get(replica.name) !== 'none') return replica?.name;
    // The operator may have granted the permission since.
    if (!assumedMissing.has(need)) this.ask(replica);
    return `${replica.name} (no answer to COMMAND LIST)`;
  }

  use(need: string): void {
    if (this.#replication.history.backlog === undefined) return;
    this.#ends.set(need, unknownEnd);
    for (let i = this.#connected.length - 1; i >= 0; i--) {
      const replica = this.#connected[i];
      if (replica.holdsBacklog && this.#lacks(replica, need)) this.#disconnect(replica, need);
    }
  }

  /** Returns true only if the replica itself has shown that it lacks the command. */
  hasDenied({ name }: Replica, command: string): boolean {
    const commands = this.#commands.get(name);
    return typeof commands === 'object' && !commands.has(command);
  }

  /** Returns whether the replica can apply the stream after `offset`, or `pending` for now. */
  canResume(replica: Replica, offset: number): boolean | 'pending' {
    if (!isForeign(replica)) return true;
    this.tick();
    const needs = [...this.#ends].filter(([, end]) => end > offset);
    if (needs.length > 0 && !this.#commands.has(replica.name)) return 'pending';
    return !needs.some(([need]) => this.#lacks(replica, need));
  }

  #lacks({ name, preferences }: Replica, need: string): boolean {
    if (need === payloadNeeds.redis72) return preferences.rdbVersion === rdbVersions.redis70;
    const commands = this.#commands.get(name) ?? 'redis88';
    if (commands === 'redis88') return assumedMissing.has(need);
    return commands === 'none' || !commands.has(need);
  }

  #disconnect(replica: Replica, need: string): void {
    const line = `Disconnecting replica ${replica.name}, which cannot apply a write (${need}).`;
    this.#server.log.write('warning', line, 'sync');
    this.removed(replica);
    replica.abort();
  }

  added(replica: Replica): void {
    if (isForeign(replica)) this.#connected = [...this.#connected, replica];
  }

  removed(replica: Replica): void {
    this.#connected = this.#connected.filter((each) => each !== replica);
  }

  /** Called for each request to sync, because the replica may have been upgraded. */
  ask(replica: Replica): void {
    const { connection, host, name, port } = replica;
    if (!isForeign(replica) || this.#asked.has(name) || this.#asked.size >= namesMax) return;
    this.#asked.add(name);
    const { config, platform } = this.#server;
    const user = config.text('masteruser');
    const isSameUser = (connection.session.user?.name ?? 'default') === (user || 'default');
    const from = config.text('bind-source-addr');
    const to = { host, port, isTls: config.bool('tls-replication') };
    const link = new Link({
      platform,
      to: from === '' ? to : { ...to, from },
      user,
      password: isSameUser ? config.text('masterauth') || config.text('requirepass') : '',
      listener: {},
      connectMsMax: silenceMsMax,
      replyMsMax: silenceMsMax,
      replyBytesMax,
      event: (work) => this.#server.event(work),
    });
    link.open();
    link.send(['COMMAND', 'LIST'], (reply) => {
      link.close();
      this.#answered(replica, reply);
    });
  }

  #answered({ name, preferences }: Replica, reply: Reply | undefined): void {
    const known = this.#commands.get(name);
    const isServer =
      preferences.statesVersion || (reply?.is === 'error' && denial.test(reply.text));
    const assumed = isServer ? 'none' : 'redis88';
    const former = typeof known === 'object' ? known : assumed;
    const commands = reply?.is === 'array' ? namesIn(reply.items) : former;
    if (typeof commands === 'string' && commands !== known) {
      this.#server.log.write(
        'warning',
        `Replica ${name} does not answer COMMAND LIST, so it is assumed to have the commands of ` +
          `Redis ${isServer ? '7.0' : '8.8'}. Check that this server can reach it, and that its ` +
          "masteruser and masterauth are the replica's and allow that command.",
      );
    }
    this.#asked.delete(name);
    this.#commands.delete(name);
    this.#commands.set(name, commands);
    const [oldest] = this.#commands.keys();
    if (this.#commands.size > namesMax) this.#commands.delete(oldest);
  }

  /** Called between commands. */
  tick(): void {
    const { history, offset } = this.#replication;
    for (const [need, end] of this.#ends) {
      // A full sync can lower the offset.
      if (end > offset) this.#ends.set(need, offset);
      else if (end <= (history.backlog?.start ?? end)) this.#ends.delete(need);
    }
  }
}

/** A tool that only reads the stream announces no port. */
function isForeign({ isServer, port, preferences }: Replica): boolean {
  return isServer && port !== 0 && !preferences.capabilities.has(rdb17Capability);
}

function namesIn(items: readonly Reply[]): Set<string> {
  const names = items.map((item) =>
    item.is === 'bulk' ? asciiLower(latin1(item.bytes, 0, item.bytes.length)) : '',
  );
  return new Set(names);
}
