/**
 * Migrates slots and their keys to one target node while the cluster serves clients. If both the
 * source and the target support atomic slot migration, all of that source's slots move in one
 * operation (whole-slots.ts). Otherwise each slot moves key by key:
 *
 *   target: SETSLOT IMPORTING ▶ source: SETSLOT MIGRATING ▶ MIGRATE until no key is left ▶
 *   target: SETSLOT NODE ▶ the other primaries: SETSLOT NODE
 *
 * (1) All sources migrate concurrently. Each source migrates a few slots at once, so that it is not
 *     idle between steps. There is one target at a time, and only the target raises its config
 *     epoch.
 * (2) The target becomes the owner before any other node is notified, so the slot has an owner even
 *     if a crash follows.
 * (3) After a failure or a call to `stop`, no new slot migration starts, but those in progress are
 *     completed. If a migration is interrupted anyway, its slot stays open (migrating or importing)
 *     until `--cluster fix` repairs it.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Login } from '../client/login.ts';
import { errorOf, textsOf } from '../client/node-client.ts';
import { findDifferences } from './comparison.ts';
import { address } from './description.ts';
import { type Member, primariesOf, succeeded } from './members.ts';
import { Pace } from './pace.ts';
import type { SlotMove } from './resharding.ts';
import { printLine } from './screen.ts';
import { moveWhole } from './whole-slots.ts';

/** The number of slots that one source migrates concurrently. */
const slotsAtOnce = 2;
const triesMax = 40;
const retryMs = 250;
/** The error from a source that became a replica after losing its last slot. */
const becameReplica = 'ERR Please use SETSLOT only with masters.';

export interface MoverSettings {
  readonly login: Login;
  readonly timeoutMs: number;
  /** The number of keys per MIGRATE, or undefined if the user did not specify a number. */
  readonly batchKeys: number | undefined;
  /** If true, keys that already exist on the target are overwritten. */
  readonly replaces: boolean;
}

interface Migration {
  readonly keys: readonly string[];
  readonly source: Member;
  readonly target: Member;
  readonly replaces: boolean;
}

export interface MoverEvents {
  readonly movedKeys: (count: number) => void;
  readonly movedSlot: (slot: number, source: Member, keys: number) => void;
}

export class SlotMover {
  readonly #members: readonly Member[];
  readonly #settings: MoverSettings;
  readonly #events: MoverEvents;
  readonly #paces = new Map<Member, Pace>();
  #isStopped = false;

  constructor(members: readonly Member[], settings: MoverSettings, events: MoverEvents) {
    this.#members = members;
    this.#settings = settings;
    this.#events = events;
  }

  /** Prevents the migration of any further slot from starting; see (3). */
  stop(): void {
    this.#isStopped = true;
  }

  /** Returns true if all slots were migrated. */
  async moveAll(moves: readonly SlotMove<Member>[], target: Member): Promise<boolean> {
    const slots = new Map<Member, number[]>(moves.map(({ source }) => [source, []]));
    for (const { source, slot } of moves) slots.get(source)?.push(slot);
    const runs = [...slots].map(([source, waiting]) => this.#moveFrom(source, waiting, target));
    return (await Promise.all(runs)).every((isDone) => isDone);
  }

  async #moveFrom(source: Member, waiting: number[], target: Member): Promise<boolean> {
    const { batchKeys, replaces } = this.#settings;
    // `batchKeys` and `replaces` apply only to key-by-key migration, so setting either one disables
    // atomic migration.
    if (batchKeys === undefined && !replaces && waiting.length > 0) {
      const moved = (slot: number, keys: number): void => {
        this.#events.movedKeys(keys);
        this.#events.movedSlot(slot, source, keys);
      };
      const outcome = await moveWhole({ slots: waiting, source, target, moved });
      if (outcome === 'failed') this.#isStopped = true;
      if (outcome !== 'unable') return outcome === 'moved';
    }
    const runs = Array.from({ length: slotsAtOnce }, () => this.#run(waiting, source, target));
    return (await Promise.all(runs)).every((isDone) => isDone);
  }

  async #run(waiting: number[], source: Member, target: Member): Promise<boolean> {
    for (;;) {
      if (this.#isStopped) return waiting.length === 0;
      const slot = waiting.shift();
      if (slot === undefined) return true;
      if (await this.move(slot, source, target)) continue;
      this.#isStopped = true;
      return false;
    }
  }

  /** Migrates one slot and its keys. On failure, prints the error and returns false. */
  async move(slot: number, source: Member, target: Member): Promise<boolean> {
    if (!(await setSlot(target, slot, 'IMPORTING', source))) return false;
    if (!(await setSlot(source, slot, 'MIGRATING', target))) return false;
    const keys = await this.moveKeys(slot, source, target);
    if (keys === undefined) return false;
    // The target must become the owner first; see (2).
    if (!(await setSlot(target, slot, 'NODE', target))) return false;
    if (!(await this.announce(slot, target))) return false;
    source.slots.delete(slot);
    target.slots.add(slot);
    this.#events.movedSlot(slot, source, keys);
    return true;
  }

  /** Announces the slot's owner to all other primaries. */
  async announce(slot: number, owner: Member): Promise<boolean> {
    const others = primariesOf(this.#members).filter((node) => node !== owner);
    return (await Promise.all(others.map((node) => setSlot(node, slot, 'NODE', owner)))).every(
      (isDone) => isDone,
    );
  }

  /** Returns the number of keys moved, or undefined after printing an error. */
  async moveKeys(slot: number, source: Member, target: Member): Promise<number | undefined> {
    const pace = this.#paceOf(source);
    for (let moved = 0; ;) {
      const reply = await source.link.ask('CLUSTER', 'GETKEYSINSLOT', slot, pace.keys);
      if (!succeeded(source, errorOf(reply))) return undefined;
      const keys = textsOf(reply);
      if (keys.length === 0) return moved;
      const startMs = Date.now();
      if (!(await this.#migrate(keys, source, target))) return undefined;
      pace.note(keys.length, Date.now() - startMs);
      moved += keys.length;
      this.#events.movedKeys(keys.length);
    }
  }

  #paceOf(source: Member): Pace {
    let pace = this.#paces.get(source);
    if (pace === undefined) {
      pace = new Pace(this.#settings.batchKeys);
      this.#paces.set(source, pace);
    }
    return pace;
  }

  async #migrate(keys: readonly string[], source: Member, target: Member): Promise<boolean> {
    const error = await this.#request({ keys, source, target, replaces: false });
    if (error?.includes('BUSYKEY') !== true) return succeeded(source, error);
    printLine('warning', '\n*** Target key exists');
    if (!this.#settings.replaces && !(await isSame(keys, source, target))) return false;
    printLine('warning', '*** Replacing target keys...');
    return succeeded(source, await this.#request({ keys, source, target, replaces: true }));
  }

  /**
   * Sends MIGRATE and returns the error, if any. Retries after CLUSTERDOWN, which a new node
   * returns for a short time after it joins.
   */
  async #request({ keys, source, target, replaces }: Migration): Promise<string | undefined> {
    const { login, timeoutMs } = this.#settings;
    const words = [
      ...['MIGRATE', target.host, target.port, '', 0, timeoutMs],
      ...(replaces ? ['REPLACE'] : []),
      ...migrateLogin(login),
      'KEYS',
      ...keys,
    ];
    for (let tries = 1; ; tries++) {
      const error = errorOf(await source.link.ask(...words));
      if (error?.includes('CLUSTERDOWN') !== true || tries === triesMax) return error;
      await pause(retryMs);
    }
  }
}

/** Returns the authentication arguments for MIGRATE. */
export function migrateLogin({ user, password }: Login): string[] {
  if (password === undefined) return [];
  return user === undefined ? ['AUTH', password] : ['AUTH2', user, password];
}

async function setSlot(
  node: Member,
  slot: number,
  state: 'IMPORTING' | 'MIGRATING' | 'NODE',
  other: Member,
): Promise<boolean> {
  const error = errorOf(await node.link.ask('CLUSTER', 'SETSLOT', slot, state, other.id));
  return (state === 'NODE' && error === becameReplica) || succeeded(node, error);
}

/** Returns true if the keys on both nodes have equal values. Prints those that differ. */
async function isSame(keys: readonly string[], source: Member, target: Member): Promise<boolean> {
  printLine('warning', '*** Checking key values on both nodes...');
  const different = await findDifferences(keys, source, target);
  if (different === undefined) {
    printLine('error', '*** Value check failed!');
    return false;
  }
  if (different.length === 0) return true;
  const lines = [
    `*** Found ${different.length} key(s) in both source node and target node having different values.`,
    `    Source node: ${address(source)}`,
    `    Target node: ${address(target)}`,
    '    Keys(s):',
    ...different.map((key) => `    - ${key}`),
    'Please fix the above key(s) manually and try again or relaunch the command ',
    'with --cluster-replace option to force key overriding.',
  ];
  printLine('error', lines.join('\n'));
  return false;
}
