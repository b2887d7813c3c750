/**
 * A client of a simulated cluster. It writes to keys that no other client uses, follows redirects,
 * and records which writes were acknowledged.
 *
 * (1) Writes are most likely to be lost in the short time while a primary is being replaced. If a
 *     write is acknowledged while a replica considers the slot's primary failed, the client keeps
 *     writing to that slot with almost no delay.
 * (2) If the targets of MIGRATE are slow, the client likewise hurries to slots that are being
 *     migrated.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import type { Prng } from '../../../common/base/prng.ts';
import type { Words } from '../../../common/link/link.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { textOf } from '../answer.ts';
import { RequestClient } from '../request-client.ts';
import type { ClusterMember } from './member.ts';
import type { Mover } from './mover.ts';
import type { ClusterStage } from './stage.ts';
import { indirectKinds, type Kind, kinds, text } from './written-values.ts';

const keysEach = 30;
const delayMsMax = 100;
const retryMs = 100;
const hurriedMsMax = 5;
const hurriedMax = 400;
const redirectsMax = 5;

export interface Written {
  readonly kind: Kind;
  /**
   * `sent` lists all values sent. `kept` lists the values that must exist at the end if no write is
   * lost: those that were acknowledged and do not expire during the run.
   */
  readonly sent: string[];
  readonly kept: string[];
}

interface Write {
  readonly key: string;
  readonly kind: Kind;
  readonly number: number;
  readonly value: string;
  readonly words: Words;
}

export class ClusterCaller {
  readonly written = new Map<string, Written>();
  isDone = false;
  readonly #name: string;
  readonly #requestClient: RequestClient;
  /** The connections on which the client blocks. */
  readonly #waiter: RequestClient;
  /** Undefined if the client does not prefer migrating slots (2). */
  readonly #mover: Mover | undefined;
  readonly #random: Prng;
  readonly #members: readonly ClusterMember[];
  readonly #observer: ClusterStage['observer'];
  readonly #hosts = new Map<number, string>();
  #count = 0;
  #hurried = 0;
  /** The value type of each key, indexed by key number. */
  readonly #kinds: readonly Kind[];

  constructor(name: string, { members, observer, scenario, world }: ClusterStage, mover: Mover) {
    const { hasIndirectWrites, migrateStallMsMax } = world.environment;
    this.#name = name;
    this.#requestClient = new RequestClient(world.addMachine(name).boot());
    this.#waiter = new RequestClient(this.#requestClient.platform);
    this.#mover = migrateStallMsMax > 0 ? mover : undefined;
    this.#random = world.forkRandom();
    this.#members = members;
    this.#observer = observer;
    const allKinds = hasIndirectWrites ? indirectKinds : kinds;
    this.#kinds = scenario.hasAllKinds ? allKinds : [text];
  }

  /** Keeps writing until `isDone` is set. */
  next(number = this.#pickKey()): void {
    if (this.isDone) return;
    const key = `${this.#name}:${number}`;
    const value = `${this.#name}.${++this.#count}`;
    const kind = this.#kinds[number % this.#kinds.length];
    const entry = this.written.get(key) ?? { kind, sent: [], kept: [] };
    this.written.set(key, entry);
    entry.sent.push(value);
    const host = this.#hosts.get(slotOf(key));
    if (kind.waiter && host !== undefined) this.#waiter.ask(host, kind.waiter(key), () => {});
    const words = kind.write(key, value, this.#count);
    this.#write({ key, kind, number, value, words }, redirectsMax);
  }

  #pickKey(): number {
    const first = this.#random.below(keysEach);
    const mover = this.#mover;
    if (mover === undefined || mover.isIdle) return first;
    const numbers = Array.from({ length: keysEach }, (_, i) => (first + i) % keysEach);
    return numbers.find((number) => mover.isMoving(slotOf(`${this.#name}:${number}`))) ?? first;
  }

  #later(ms: number, number?: number): void {
    this.#requestClient.platform.clock.after(ms, () => this.next(number));
  }

  #write(write: Write, redirects: number): void {
    const slot = slotOf(write.key);
    const known = this.#hosts.get(slot);
    const anyMember = this.#random.pick(this.#members).machine.address;
    this.#requestClient.ask(known ?? anyMember, write.words, (reply) => {
      this.#answered(write, redirects, reply);
    });
  }

  #answered(write: Write, redirects: number, reply: Reply | undefined): void {
    const slot = slotOf(write.key);
    if (reply !== undefined && reply.is !== 'error') {
      this.#acknowledged(write);
      return;
    }
    const [code, , place = ''] = textOf(reply).split(' ');
    const host = place.slice(0, place.lastIndexOf(':'));
    if (code === 'MOVED' && redirects > 0) {
      this.#hosts.set(slot, host);
      this.#write(write, redirects - 1);
    } else if (code === 'ASK' && redirects > 0 && write.kind.ignoresAsk !== true) {
      this.#requestClient.ask(host, ['ASKING'], () => {});
      this.#requestClient.ask(host, write.words, (answer) => {
        this.#answered(write, redirects - 1, answer);
      });
    } else {
      this.#hosts.delete(slot);
      this.#later(retryMs);
    }
  }

  #acknowledged({ key, number, value }: Write): void {
    this.#observer.count('writes');
    const entry = this.written.get(key);
    if (entry?.kind.isPassing?.(this.#count) !== true) entry?.kept.push(value);
    const slot = slotOf(key);
    if (
      this.#hurried < hurriedMax &&
      (this.#isBeingReplaced(slot) || this.#mover?.isMoving(slot))
    ) {
      this.#hurried++;
      this.#later(1 + this.#random.below(hurriedMsMax), number);
    } else this.#later(1 + this.#random.below(delayMsMax));
  }

  /**
   * Returns true if some replica of the slot's primary has marked that primary as failed; see (1).
   */
  #isBeingReplaced(slot: number): boolean {
    return this.#members.some(({ cluster }) => {
      const primary = cluster?.myself.primary;
      return primary?.hasFailed === true && primary.slots.has(slot);
    });
  }
}

export function slotOf(key: string): number {
  const bytes = latin1Bytes(key);
  return keySlot(bytes, 0, bytes.length);
}
