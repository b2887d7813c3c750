/**
 * Keeps Redis and Valkey replicas from skipping a write unnoticed (`gates/replica-support.ts`). A
 * write is refused only if a replica is known to lack what it needs (`replica-needs.ts`).
 *
 * (1) A write can reach the stream although a replica lacks its command: the replica may be
 *     disconnected, or the write may come from this server's own primary. That replica must not
 *     resume from before the write.
 * (2) If we cannot tell, the write is accepted, and the replica is treated as in (1). Its full sync
 *     then has the write's effect, or fails.
 * (3) A replica cannot load a data type that it lacks, so its payload shows what it has. That holds
 *     from the start of the transfer, because it applies the stream only after loading.
 * (4) A replica that does not announce PSYNC2 is a migration tool, which may be unable to resync.
 *     It gets the write, but is *in doubt*: it confirms nothing from there on, until it has
 *     answered or has done a full sync.
 */
import { assert } from '../../../common/base/assert.ts';
import type { ReplicaSupport } from '../../../database/engine/gates/replica-support.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import { producesStream } from '../role.ts';
import { rdb17Capability, type Support } from './preferences.ts';
import type { Replica } from './replica.ts';
import { supportOf } from './replica-needs.ts';
import { type QueryOutcome, queryReplica, type ReplicaAnswer } from './replica-query.ts';

const namesMax = 128;
/** How often a replica that is in doubt is queried again. */
const queryPeriodUs = 5_000_000;
/** The end of a write that is not in the backlog yet. */
const unknownEnd = Number.POSITIVE_INFINITY;

/** What is known about the replica with one name. It outlives the replica's connections. */
class Known {
  answer: ReplicaAnswer | undefined;
  /** When the latest query began, and whether any has ended. */
  queriedUs = 0;
  isQuerying = false;
  wasQueried = false;
  /** For each need in doubt, an offset before the first write that had it. */
  readonly doubts = new Map<string, number>();
  /** The connection whose full sync must complete, because it has ended earlier doubts. */
  resync: Replica | undefined;
  /** The connection of the latest full sync, and a command of each data type in it; see (3). */
  payload: { readonly receiver: Replica; readonly commands: readonly string[] } | undefined;
}

export class ForeignReplicas implements ReplicaSupport {
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  #connected: readonly Replica[] = [];
  /** By the replica's name. The least recently queried is first. */
  readonly #known = new Map<string, Known>();
  /** For each need, an offset at or after the end of the latest write that had it; see (1). */
  readonly #ends = new Map<string, number>();

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  replicaWithout(need: string): string | undefined {
    if (this.#connected.length === 0 || !producesStream(this.#replication.role)) return undefined;
    return this.#connected.find((one) => this.#supportOf(one, need) === 'no')?.name;
  }

  isSupported(need: string): boolean {
    if (this.#connected.length === 0 || !producesStream(this.#replication.role)) return true;
    return this.#connected.every((one) => this.#supportOf(one, need) === 'yes');
  }

  use(need: string): void {
    if (this.#replication.history.backlog === undefined) return;
    this.#ends.set(need, unknownEnd);
    for (let i = this.#connected.length - 1; i >= 0; i--) {
      const replica = this.#connected[i];
      if (!replica.holdsBacklog || this.#supportOf(replica, need) === 'yes') continue;
      if (this.#mustResync(replica, need)) this.#disconnect(replica, need);
      else this.#doubt(replica, need, this.#replication.offset);
    }
  }

  /** Returns true only if the replica itself has shown that it lacks the command. */
  hasDenied(replica: Replica, command: string): boolean {
    const hasAnswered = this.#known.get(replica.name)?.answer !== undefined;
    return hasAnswered && this.#supportOf(replica, command) === 'no';
  }

  /** Returns whether the replica can apply the stream after `offset`, or `pending` for now. */
  canResume(replica: Replica, offset: number): boolean | 'pending' {
    if (!isForeign(replica)) return true;
    const { doubts, resync, wasQueried } = this.#knownOf(replica);
    const needs = [...this.#needsAfter(offset), ...doubts.keys()];
    if (needs.length > 0 && !wasQueried) return 'pending';
    return resync?.isLoaded !== false && !needs.some((need) => this.#mustResync(replica, need));
  }

  /** Returns false if the replica may lack what the stream after a running snapshot needs. */
  canJoin(replica: Replica, offset: number): boolean {
    return !isForeign(replica) || this.#needsAfter(offset).length === 0;
  }

  /** `commands` has one command of each data type in the payload that not every server has. */
  fullSyncBegins(replica: Replica, commands: readonly string[]): void {
    if (!isForeign(replica) || replica.preferences.wantsDataOnly) return;
    const known = this.#knownOf(replica);
    const isOwed = known.doubts.size > 0 || known.resync?.isLoaded === false;
    known.resync = isOwed ? replica : undefined;
    known.doubts.clear();
    known.payload = isTool(replica) ? undefined : { receiver: replica, commands };
  }

  /** Called when the replica is about to get the stream after `offset`. */
  resumes(replica: Replica, offset: number): void {
    if (!isForeign(replica) || replica.preferences.wantsDataOnly) return;
    replica.trustedOffset = Math.min(...this.#knownOf(replica).doubts.values());
    for (const need of this.#needsAfter(offset)) {
      if (this.#supportOf(replica, need) !== 'yes') this.#doubt(replica, need, offset);
    }
  }

  #needsAfter(offset: number): string[] {
    this.#settleEnds();
    return [...this.#ends].filter(([, end]) => end > offset).map(([need]) => need);
  }

  #supportOf(replica: Replica, need: string): Support {
    const { name, preferences } = replica;
    const { answer, payload } = this.#known.get(name) ?? {};
    const isProof =
      payload !== undefined && (payload.receiver === replica || payload.receiver.isLoaded);
    const loaded = isProof ? payload.commands : [];
    return supportOf(this.#server.engine, { answer, loaded, preferences }, need);
  }

  #mustResync(replica: Replica, need: string): boolean {
    const support = this.#supportOf(replica, need);
    return support === 'no' || (support === 'maybe' && !isTool(replica));
  }

  #doubt(replica: Replica, need: string, offset: number): void {
    assert(isTool(replica), 'foreign replicas: a server gets no write that it may skip');
    const { doubts } = this.#knownOf(replica);
    replica.trustedOffset = Math.min(replica.trustedOffset, offset);
    if (doubts.has(need)) return;
    doubts.set(need, offset);
    this.#warn(
      `Replica ${replica.name} may have skipped a write (${need}). It does not count for WAIT or ` +
        'repl-sync-replicas until this server can query it, or until its next full sync.',
    );
  }

  #disconnect(replica: Replica, need: string): void {
    const verb = this.#supportOf(replica, need) === 'no' ? 'cannot' : 'may be unable to';
    this.#warn(`Disconnecting replica ${replica.name}, which ${verb} apply a write (${need}).`);
    this.removed(replica);
    replica.abort();
  }

  added(replica: Replica): void {
    if (isForeign(replica)) this.#connected = [...this.#connected, replica];
  }

  removed(replica: Replica): void {
    this.#connected = this.#connected.filter((each) => each !== replica);
  }

  #knownOf({ name }: Replica): Known {
    const known = this.#known.get(name) ?? new Known();
    this.#known.set(name, known);
    const [oldest] = this.#known.keys();
    if (this.#known.size > namesMax) this.#known.delete(oldest);
    return known;
  }

  // Queries.

  /** Called for each request to sync, because the replica may have been upgraded. */
  ask(replica: Replica): void {
    const queries = [...this.#known.values()].filter(({ isQuerying }) => isQuerying).length;
    if (!isForeign(replica) || queries >= namesMax) return;
    const known = this.#knownOf(replica);
    if (known.isQuerying) return;
    known.isQuerying = true;
    known.queriedUs = this.#server.engine.monotonicUs();
    this.#known.delete(replica.name);
    this.#known.set(replica.name, known);
    queryReplica(this.#server, replica, (outcome) => this.#answered(replica.name, known, outcome));
  }

  #answered(name: string, known: Known, outcome: QueryOutcome): void {
    const wasKnown = known.answer !== undefined || !known.wasQueried;
    if (outcome !== 'silent') known.answer = outcome === 'otherServer' ? undefined : outcome;
    known.isQuerying = false;
    known.wasQueried = true;
    if (wasKnown && known.answer === undefined) {
      const cause =
        outcome === 'silent' ? 'it does not answer HELLO' : 'another server has that address';
      this.#warn(
        `Cannot query which commands replica ${name} has: ${cause}. Check its ` +
          "replica-announce-ip and replica-announce-port, and that this server's masteruser and " +
          "masterauth are the replica's.",
      );
    }
    for (const replica of this.#connected) if (replica.name === name) this.#review(replica, known);
  }

  /** Ends the doubts that the replica's answer has decided. */
  #review(replica: Replica, { doubts }: Known): void {
    if (!replica.holdsBacklog) return;
    for (const need of doubts.keys()) {
      if (this.#supportOf(replica, need) === 'yes') doubts.delete(need);
    }
    replica.trustedOffset = Math.min(...doubts.values());
    const skipped = [...doubts.keys()].find((need) => this.#mustResync(replica, need));
    if (skipped !== undefined) this.#disconnect(replica, skipped);
  }

  /** Called between commands. */
  tick(): void {
    this.#settleEnds();
    for (const replica of this.#connected) {
      const known = this.#known.get(replica.name);
      if (known === undefined || known.doubts.size === 0) continue;
      if (this.#server.engine.monotonicUs() - known.queriedUs >= queryPeriodUs) this.ask(replica);
    }
  }

  #settleEnds(): void {
    const { history, offset } = this.#replication;
    for (const [need, end] of this.#ends) {
      // A full sync can lower the offset.
      if (end > offset) this.#ends.set(need, offset);
      else if (end <= (history.backlog?.start ?? end)) this.#ends.delete(need);
    }
  }

  #warn(line: string): void {
    this.#server.log.write('warning', line, 'sync');
  }
}

/** A tool that only reads the stream announces no port. */
function isForeign({ isServer, port, preferences }: Replica): boolean {
  return isServer && port !== 0 && !preferences.capabilities.has(rdb17Capability);
}

/** See (4). Redis has announced PSYNC2 since 4.0. */
function isTool({ preferences }: Replica): boolean {
  return !preferences.takesNewId && !preferences.statesVersion;
}
