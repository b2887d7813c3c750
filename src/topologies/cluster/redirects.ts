/**
 * Decides whether this node runs a request or redirects the client.
 *
 * (1) All keys of a request or transaction must hash to one slot. JSON.MGET, which clients route by
 *     its first key, may also read other slots of the same node, unless a slot is being moved.
 * (2) While a slot is migrating, each key is served by whichever of the two nodes has it. If the
 *     source does not have the key, it redirects the client to the target for that request only
 *     (ASK).
 * (3) A node whose process was suspended for a long time may have lost its slots. It serves none of
 *     them until it has heard from the other nodes (see `Health`).
 */

import { bytesEqual, latin1Bytes } from '../../common/base/bytes.ts';
import { keySlot } from '../../common/base/crc16.ts';
import { type Command, commandFlags } from '../../database/engine/command.ts';
import type { Engine } from '../../database/engine/engine.ts';
import { flagsWithin, kept } from '../../database/engine/gates/gate.ts';
import { execKeys } from '../../database/engine/registry/key-finders.ts';
import {
  findRoutedKeys,
  KeyPositions,
  type Request,
} from '../../database/engine/registry/key-specs.ts';
import type { Session } from '../../database/engine/session.ts';
import type { ClusterView } from './cluster-view.ts';
import type { ClusterNode } from './node.ts';
import { type ClientView, preferredHost } from './topology.ts';

const down = 'CLUSTERDOWN The cluster is down';
const onlyReads = 'CLUSTERDOWN The cluster is down and only accepts read commands';
const unserved = 'CLUSTERDOWN Hash slot not served';
const crossSlot = "CROSSSLOT Keys in request don't hash to the same slot";
export const overdue = 'CLUSTERDOWN Slots are being handed to a shard that has not answered yet';
const tryAgain = 'TRYAGAIN Multiple keys request during rehashing of slot';

export interface RedirectSettings {
  readonly readsWhenDown: boolean;
  readonly publishesWhenDown: boolean;
  /**
   * True if so much time has passed between the last cluster tick and the current event that the
   * process counts as having been suspended. See (3).
   */
  readonly wasSuspended: boolean;
  viewOf(session: Session): ClientView;
}

/** Summary of the keys of a request. */
interface KeySummary {
  readonly database: number;
  /** The slot of the first key, or -1 if the request has no keys. */
  slot: number;
  isCrossSlot: boolean;
  /** The request reads several slots of one node, and one of them is being moved; see (1). */
  isUnsettled: boolean;
  /** Whether there are at least two distinct keys. Computed only while the slot is migrating. */
  isMultiple: boolean;
  missing: number;
  present: number;
  /** The position of the first key in its request. Set only while the slot is migrating. */
  first: { readonly bytes: Uint8Array; readonly start: number; readonly end: number } | undefined;
}

export class Redirects {
  readonly #cluster: ClusterView;
  readonly #engine: Engine;
  readonly #settings: RedirectSettings;
  readonly #positions = new KeyPositions();

  constructor(cluster: ClusterView, engine: Engine, settings: RedirectSettings) {
    this.#cluster = cluster;
    this.#engine = engine;
    this.#settings = settings;
  }

  /**
   * Returns the redirect or error for the engine's current request, or undefined if this node may
   * run the request.
   */
  refusalOf(session: Session, command: Command): string | undefined {
    const isAsking = session.isAsking;
    if (session.hasAsked !== isAsking) session.hasAsked = isAsking;
    if (isAsking && !session.isScript) forgetAsking(session, command);
    if (command.keySpecs.length === 0 && command.name !== 'exec') {
      const empties = command.isWrite && this.#cluster.handovers.isHolding;
      return empties ? this.#wait(session, command) : undefined;
    }
    const { args } = this.#engine.context;
    const quickSlot = readsAnySlot(command) ? -1 : this.#quickSlot(command, args);
    if (quickSlot >= 0 && this.#isStableLocalSlot(quickSlot)) return undefined;
    const summary = this.#summarize(session, command, args);
    if (summary.slot < 0) return undefined;
    return this.#judge(session, command, summary, isAsking);
  }

  /** Returns the error that reads or writes of any key get while the cluster is down. */
  standingRefusal(isWrite: boolean): string | undefined {
    if (this.#cluster.health.isOk) return undefined;
    if (!this.#settings.readsWhenDown) return down;
    return isWrite ? onlyReads : undefined;
  }

  /** Returns the slot of the first key of the engine's current request, or -1 if it has no keys. */
  slotOf(command: Command): number {
    const { args } = this.#engine.context;
    const positions = this.#positions;
    findRoutedKeys(command, args, positions);
    if (positions.count === 0) return -1;
    const at = 2 * positions.indexes[0];
    return keySlot(args.bytes, args.bounds[at], args.bounds[at + 1]);
  }

  isSlotOpen(command: Command): boolean {
    const { importingFrom, migratingTo } = this.#cluster.slots;
    if (importingFrom.size + migratingTo.size === 0) return false;
    return this.#isMigratingOrImporting(this.slotOf(command));
  }

  /** Returns the slot of a command with a single key at a fixed position, otherwise -1. */
  #quickSlot(command: Command, { bounds, bytes, count }: Request): number {
    const { firstKey, flags, lastKey } = command;
    const isSimple =
      firstKey > 0 && firstKey === lastKey && (flags & commandFlags.movableKeys) === 0;
    if (!isSimple || firstKey >= count) return -1;
    return keySlot(bytes, bounds[2 * firstKey], bounds[2 * firstKey + 1]);
  }

  #isStableLocalSlot(slot: number): boolean {
    const { handovers, health, myself, slots } = this.#cluster;
    if (slots.owners[slot] !== myself || !health.isOk || this.#settings.wasSuspended) return false;
    if (handovers.isHolding) return false;
    return slots.migratingTo.size === 0 || !slots.migratingTo.has(slot);
  }

  #summarize(session: Session, command: Command, request: Request): KeySummary {
    const summary: KeySummary = {
      database: session.database,
      slot: -1,
      isCrossSlot: false,
      isUnsettled: false,
      isMultiple: false,
      missing: 0,
      present: 0,
      first: undefined,
    };
    const { transaction } = session;
    if (command.name !== 'exec') {
      this.#add(summary, command, request);
    } else if (transaction !== undefined) {
      if (request.count > 1) this.#add(summary, command, request);
      const { queue } = transaction;
      for (const [i, queued] of queue.commands.entries()) this.#add(summary, queued, queue.at(i));
      transaction.slot = summary.slot;
    }
    return summary;
  }

  #add(summary: KeySummary, command: Command, request: Request): void {
    const positions = this.#positions;
    const { bounds, bytes } = request;
    findRoutedKeys(command, request, positions);
    if (command.name === 'exec') execKeys(request, positions);
    if (readsAnySlot(command)) for (let i = 2; i < request.count - 1; i++) positions.add(i, 0);
    for (let i = 0; i < positions.count; i++) {
      const start = bounds[2 * positions.indexes[i]];
      const end = bounds[2 * positions.indexes[i] + 1];
      const slot = keySlot(bytes, start, end);
      if (summary.slot < 0) summary.slot = slot;
      else if (summary.slot !== slot) {
        const { owners } = this.#cluster.slots;
        summary.isCrossSlot ||=
          !readsAnySlot(command) || i === 0 || owners[slot] !== owners[summary.slot];
        if (summary.isCrossSlot) return;
        summary.isUnsettled ||= this.#isMoving(slot) || this.#isMoving(summary.slot);
        continue;
      }
      if (!this.#isMigratingOrImporting(slot) || isShardPubSub(command)) continue;
      const { first } = summary;
      if (first === undefined) summary.first = { bytes, start, end };
      else if (!summary.isMultiple) {
        summary.isMultiple = !bytesEqual(first.bytes, first.start, first.end, bytes, start, end);
      }
      if (this.#isHere(summary.database, bytes, start, end)) summary.present++;
      else summary.missing++;
    }
  }

  #isMoving(slot: number): boolean {
    return this.#isMigratingOrImporting(slot) || this.#cluster.handovers.holds(slot) !== undefined;
  }

  #isMigratingOrImporting(slot: number): boolean {
    const { importingFrom, migratingTo } = this.#cluster.slots;
    return migratingTo.has(slot) || importingFrom.has(slot);
  }

  /**
   * Tests whether the key exists, without touching or expiring it. A key that expires or is evicted
   * during its transfer still counts, because its copy could overwrite a write on the target.
   */
  #isHere(database: number, key: Uint8Array, start: number, end: number): boolean {
    const { keyspace, moving } = this.#engine;
    const ref = keyspace.databases[database].find(key, start, end);
    return (ref !== 0 && !keyspace.isExpired(ref)) || moving.has(database, key, start, end);
  }

  #judge(
    session: Session,
    command: Command,
    summary: KeySummary,
    isAsking: boolean,
  ): string | undefined {
    const { importingFrom, migratingTo, owners } = this.#cluster.slots;
    const { missing, present, slot } = summary;
    const owner = owners[slot];
    if (owner === undefined) return unserved;
    if (summary.isCrossSlot) return crossSlot;
    const refusal = this.#refusalWhenDown(session, command);
    if (refusal !== undefined) return refusal;
    if (summary.isUnsettled) return tryAgain;
    const { handovers, myself } = this.#cluster;
    const held = owner === myself ? handovers.holds(slot) : undefined;
    if (held === 'overdue') return overdue;
    if (held === 'all' || (held === 'writes' && this.#mayWrite(session, command))) {
      return this.#wait(session, command);
    }
    const target = owner === myself ? migratingTo.get(slot) : undefined;
    const isImporting = target === undefined && importingFrom.has(slot);
    if ((target !== undefined || isImporting) && command.name === 'migrate') return undefined;
    if (target !== undefined && missing > 0) {
      if (present > 0) return tryAgain;
      // An operator might have set this node as its own migration target. Redirecting would then
      // cause a loop, so run the command here.
      return target === myself ? undefined : this.#redirect('ASK', slot, target, session);
    }
    if (isImporting && (isAsking || (command.flags & commandFlags.asking) !== 0)) {
      return summary.isMultiple && missing > 0 ? tryAgain : undefined;
    }
    const isServed =
      owner === myself || (this.#mayRead(session, command) && owner === myself.primary);
    return isServed ? undefined : this.#redirect('MOVED', slot, owner, session);
  }

  /**
   * Delays the command while an atomic slot migration is handing slots over to its target. The
   * command waits until the handover succeeds or fails.
   */
  #wait(session: Session, command: Command): string {
    // A running script cannot wait.
    if (session.isScript) return tryAgain;
    this.#engine.waits.begin(session, command, 'handover');
    return kept;
  }

  /** True if the cluster is down, or another node may have taken our slots unnoticed. */
  get isDown(): boolean {
    return !this.#cluster.health.isOk || this.#settings.wasSuspended;
  }

  #refusalWhenDown(session: Session, command: Command): string | undefined {
    if (!this.isDown) return undefined;
    const { publishesWhenDown, readsWhenDown } = this.#settings;
    if (publishesToShard(session, command)) return publishesWhenDown ? undefined : down;
    if (!readsWhenDown) return down;
    return this.#writes(session, command) ? onlyReads : undefined;
  }

  /** Returns true if a replica may serve the command on behalf of its primary. */
  #mayRead(session: Session, command: Command): boolean {
    return (
      (session.readsReplicas || publishesToShard(session, command)) &&
      !this.#writes(session, command)
    );
  }

  /**
   * Returns true if the command writes. For a script that declares flags, those flags determine the
   * result.
   */
  #writes(session: Session, command: Command): boolean {
    return (flagsWithin(this.#engine, session, command) & commandFlags.write) !== 0;
  }

  /**
   * A script cannot wait once it runs, so it must wait beforehand unless it is known to only read.
   */
  #mayWrite(session: Session, command: Command): boolean {
    if (session.isScript) return this.#writes(session, command);
    const changes = commandFlags.write | commandFlags.mayReplicate;
    return (flagsWithin(this.#engine, session, command) & changes) !== 0;
  }

  #redirect(how: 'MOVED' | 'ASK', slot: number, node: ClusterNode, session: Session): string {
    const view = this.#settings.viewOf(session);
    return `${how} ${slot} ${preferredHost(node, view)}:${view.addressOf(node).port}`;
  }

  /**
   * For a client that is blocked on a key, returns the redirect or error if we no longer serve that
   * key.
   */
  refusalOfWaiting(session: Session): string | undefined {
    const key = session.blocked?.keys[0];
    const command = session.blocked?.command.command;
    if (key === undefined || command === undefined) return undefined;
    const { handovers, health, myself, slots } = this.#cluster;
    // Return the error even if reads are allowed while the cluster is down, because the blocked
    // client is waiting for a write, and writes are refused.
    if (!health.isOk) return down;
    const slot = keySlot(latin1Bytes(key), 0, key.length);
    const owner = slots.owners[slot];
    if (owner === undefined) return unserved;
    if (handovers.holds(slot) === 'overdue') return overdue;
    const isServed =
      owner === myself || (this.#mayRead(session, command) && owner === myself.primary);
    if (isServed || slots.importingFrom.has(slot)) return undefined;
    return this.#redirect('MOVED', slot, owner, session);
  }
}

/** ASKING applies to one request or one transaction. */
function forgetAsking(session: Session, { name }: Command): void {
  const goesOn = session.transaction !== undefined && name !== 'exec' && name !== 'discard';
  if (!goesOn && name !== 'multi' && name !== 'asking') session.isAsking = false;
}

/** Returns true for a sharded Pub/Sub command, or an EXEC whose transaction contains one. */
function publishesToShard({ transaction }: Session, command: Command): boolean {
  if (command.name !== 'exec') return isShardPubSub(command);
  return transaction?.queue.commands.some(isShardPubSub) === true;
}

/** See (1). */
function readsAnySlot({ name }: Command): boolean {
  return name === 'json.mget';
}

function isShardPubSub({ name }: Command): boolean {
  return name === 'spublish' || name === 'ssubscribe' || name === 'sunsubscribe';
}
