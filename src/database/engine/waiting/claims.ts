/**
 * Keeps the writes of a departed client ahead of later writes of the same keys. An application
 * whose request has timed out goes on with a new connection, and what it writes there must not be
 * overwritten by the old one.
 *
 * A *claim* is a reservation of a key by a write that was received but has not run yet
 * (pending-requests.ts). For example, a client sends a slow read and `SET k old`, and disconnects.
 * That SET claims `k`, so `SET k new` from another connection waits until it has run. Writes are
 * ordered by their ticket, which is their number in the order of arrival (arrivals.ts).
 */
import { assert } from '../../../common/base/assert.ts';
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import { KeyQueues } from '../scheduling/key-queues.ts';
import {
  keysOfRequest,
  type NumberOfKey,
  type WrittenKeys,
  writtenKeys,
} from '../scheduling/written-keys.ts';
import type { Session } from '../session.ts';
import { hasPassed, pendingRequests, startOfInput } from './pending-requests.ts';
import { isOwnWait } from './reasons.ts';
import type { Wait } from './wait.ts';

type ClaimsEngine = Pick<Engine, 'context' | 'gates' | 'keyspace' | 'waits'>;

/**
 * A claim takes about 400 bytes, much more than the name of its key. Beyond this many claims, the
 * keys of one ticket therefore share a *bulk claim*, which is small but slower to search.
 */
const claimsMax = 50_000;
/** A write that would need more searches than this waits for a bulk claim without searching. */
const bulkSearchesMax = 100_000;

type Key = number | 'all';

/** Stands for all writes of one key that a client has sent with one ticket. */
interface Claim {
  /** Empty in a bulk claim. */
  readonly keys: WrittenKeys;
  readonly ticket: number;
  /** The end of the last of these writes. */
  endBytes: number;
  /** The later writes that wait for this claim. */
  followers: Set<Wait> | undefined;
}

/** A client that has claims. */
interface Claimant {
  /** The next one to be released is the last. */
  claims: Claim[];
  /** The requests that end up to here have made their claims. */
  endBytes: number;
}

export class Claims {
  readonly #engine: ClaimsEngine;
  readonly #claimants = new Map<Session, Claimant>();
  readonly #queues = new KeyQueues<'ticket', Claim>('ticket');
  /** The sorted keys of each bulk claim. */
  readonly #bulk = new Map<Claim, Int32Array>();
  #count = 0;

  constructor(engine: ClaimsEngine) {
    this.#engine = engine;
  }

  /** A key is identified by this hash, in whichever database. A collision only costs time. */
  readonly #hashOf: NumberOfKey = (bytes, start, end) =>
    this.#engine.keyspace.hasher.hash(bytes, start, end);

  /** Makes the request in the context wait, and returns true, if it names a claimed key. */
  delays(session: Session, command: Command): boolean {
    const { context, waits } = this.#engine;
    const ticket = waits.arrivals.ticketOf(session);
    // The client's earlier writes have run by now.
    this.#release(session, (own) => own.ticket < ticket);
    const keys = writtenKeys(session, command, context.args, this.#hashOf);
    const claim = this.#queues.before(ticket, keys) ?? this.#bulkBefore(ticket, keys);
    if (claim === undefined) return false;
    // Two writes can never wait for each other, because each waits only for earlier tickets.
    assert(claim.ticket < ticket, 'claims: a write waits only for an earlier one');
    const followers = claim.followers ?? new Set();
    const wait: Wait = waits.begin(session, command, 'claim', {
      left: () => followers.delete(wait),
    });
    claim.followers = followers.add(wait);
    return true;
  }

  #bulkBefore(ticket: number, keys: WrittenKeys): Claim | undefined {
    const meetsAll = keys === 'all' || keys.length * this.#bulk.size > bulkSearchesMax;
    for (const [claim, sorted] of this.#bulk) {
      if (claim.ticket >= ticket) continue;
      if (meetsAll || keys.some((key) => includes(sorted, key | 0))) return claim;
    }
    return undefined;
  }

  /**
   * Releases the claims of the writes that have run, and makes new ones. `isWhole` means that all
   * pending writes claim their keys. No request of the client may be running.
   */
  update(session: Session, isWhole: boolean): void {
    if (!isOwnWait(session.blocked)) {
      this.forget(session);
      return;
    }
    this.#release(session, ({ endBytes }) => hasPassed(session, endBytes));
    // A write that waits for a claim claims its own keys, so that waiting writes keep their order.
    if (isWhole) this.#claim(session, session.bytesRead);
    else if (session.blocked?.reason === 'claim') this.#claim(session, startOfInput(session));
  }

  forget(session: Session): void {
    if (!this.#claimants.has(session)) return;
    this.#release(session, () => true);
    this.#claimants.delete(session);
    assert(this.#claimants.size > 0 || this.#count === 0, 'claims: none outlives its client');
  }

  #claim(session: Session, untilBytes: number): void {
    const claimant = this.#claimants.get(session) ?? { claims: [], endBytes: -1 };
    if (untilBytes <= claimant.endBytes) return;
    if (untilBytes === session.bytesRead) this.#engine.waits.arrivals.recordLast(session);
    const latest = new Map<Key | 'bulk', Claim>();
    const bulk = new Map<Claim, number[]>();
    const added: Claim[] = [];
    for (const { endBytes, keys, ticket } of this.#writesOf(session, untilBytes)) {
      if (endBytes <= claimant.endBytes) continue;
      for (const named of keys === 'all' ? [keys] : keys) {
        const key = named === 'all' || this.#count + added.length < claimsMax ? named : 'bulk';
        let claim = latest.get(key);
        if (claim?.ticket !== ticket) {
          const own = key === 'bulk' ? [] : key === 'all' ? key : [key];
          claim = { keys: own, ticket, endBytes, followers: undefined };
          if (key === 'bulk') bulk.set(claim, []);
          latest.set(key, claim);
          added.push(claim);
        }
        claim.endBytes = endBytes;
        if (key === 'bulk') bulk.get(claim)?.push(named as number);
      }
    }
    for (const claim of added) this.#queues.add(claim, claim.keys);
    for (const [claim, keys] of bulk) this.#bulk.set(claim, Int32Array.from(keys).sort());
    this.#count += added.length;
    claimant.claims = added
      .sort((one, other) => other.endBytes - one.endBytes)
      .concat(claimant.claims);
    claimant.endBytes = untilBytes;
    this.#claimants.set(session, claimant);
    this.#engine.gates.set('claim', this.#count > 0);
  }

  /** The writes of a transaction take effect at its EXEC. */
  *#writesOf(session: Session, untilBytes: number): Generator<Omit<Claim, 'followers'>> {
    const queue = session.transaction?.queue;
    let queued = queue?.commands.map((it, i) => keysOfRequest(it, queue.at(i), this.#hashOf));
    for (const { command, endBytes, request, ticket } of pendingRequests(session)) {
      if (endBytes > untilBytes) return;
      if (command.name === 'multi') queued ??= [];
      else if (command.name === 'exec' || command.name === 'discard' || command.name === 'reset') {
        if (command.name === 'exec')
          for (const keys of queued ?? []) yield { keys, ticket, endBytes };
        queued = undefined;
      } else {
        const keys = keysOfRequest(command, request, this.#hashOf);
        if (queued === undefined) yield { keys, ticket, endBytes };
        else queued.push(keys);
      }
    }
  }

  #release(session: Session, isOver: (claim: Claim) => boolean): void {
    const claims = this.#claimants.get(session)?.claims;
    if (claims === undefined) return;
    const { gates, waits } = this.#engine;
    for (let claim = claims.at(-1); claim !== undefined && isOver(claim); claim = claims.at(-1)) {
      claims.pop();
      this.#queues.remove(claim, claim.keys);
      this.#bulk.delete(claim);
      this.#count--;
      for (const follower of claim.followers ?? []) waits.retryOne(follower);
    }
    gates.set('claim', this.#count > 0);
  }
}

function includes(sorted: Int32Array, key: number): boolean {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle] < key) low = middle + 1;
    else high = middle;
  }
  return low < sorted.length && sorted[low] === key;
}
