/**
 * Runs one query over all shards. Each shard returns a partial result, called a part. A part covers
 * the slots and keys that the shard has searched.
 *
 *   ask the owners ──▶ ask the targets of migrating slots, if any ──▶ merge
 *        ▲────── backoff ◀── a slot is covered twice or not at all
 *
 * (1) The parts cover every slot exactly once, or the query fails.
 * (2) In a migrating slot, the source's part covers the keys that the source still had when it
 *     answered. The target is asked afterwards, and its part covers the other keys. MIGRATE creates
 *     a key on the target before deleting it on the source, so no key is missed.
 */
import { slotCount } from '../../../common/base/crc16.ts';
import { type BackOff, backOffMs } from '../../../common/link/back-off.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { ClusterNode } from '../node.ts';
import { type OpenSlot, type ShardResult, slotsMoving } from './shard.ts';
import type { LinkHost } from './shard-links.ts';

/** A result, or a string with the text of an error reply. */
export type Outcome<T> = T | string;

export interface CoordinatorOptions<Part> {
  readonly cluster: ClusterView;
  readonly host: LinkHost;
  /** Requests a part from `node`, which can be this node itself. */
  ask(
    node: ClusterNode,
    imports: readonly OpenSlot[] | undefined,
    answered: (result: Outcome<ShardResult<Part>>) => void,
  ): void;
  /** Returns false if the parts cannot be merged yet, so that the query must run again later. */
  isReady(parts: readonly Part[]): Outcome<boolean>;
  /** Returns true if the client is still waiting for the reply. */
  isWanted(): boolean;
  done(parts: Outcome<readonly Part[]>): void;
}

const backoff: BackOff = { firstMs: 5, maxMs: 250 };
/** With the backoff above, these attempts take about 5 seconds in total. */
const attemptsMax = 26;
const waitMs = 100;

export class Coordinator<Part> {
  readonly #options: CoordinatorOptions<Part>;
  #attempts = 0;

  constructor(options: CoordinatorOptions<Part>) {
    this.#options = options;
  }

  start(): void {
    this.#attempts++;
    const owners = this.#options.cluster.members.all.filter(({ isVoter }) => isVoter);
    if (owners.reduce((sum, { slots }) => sum + slots.size, 0) < slotCount) {
      this.#options.done('CLUSTERDOWN Hash slot not served');
      return;
    }
    this.#askAll(new Map(owners.map((node) => [node, undefined])), (results) => {
      if (coversAllSlots(results)) this.#askTargets(results);
      else this.#fail(slotsMoving);
    });
  }

  #askTargets(owned: readonly ShardResult<Part>[]): void {
    const targets = new Map<ClusterNode, OpenSlot[]>();
    for (const open of owned.flatMap(({ migrating }) => migrating)) {
      const target = this.#options.cluster.members.get(open.targetId);
      if (target === undefined) {
        this.#fail(slotsMoving);
        return;
      }
      if (!targets.has(target)) targets.set(target, []);
      targets.get(target)!.push(open);
    }
    this.#askAll(targets, (imported) => {
      const parts = [...owned, ...imported].map(({ part }) => part);
      const isReady = this.#options.isReady(parts);
      if (isReady === true) this.#options.done(parts);
      else if (isReady === false) this.#wait();
      else this.#fail(isReady);
    });
  }

  /**
   * Asks all `nodes`, then passes their results to `next`. The results are sorted by slot, so that
   * the merged reply does not depend on which node answered first.
   */
  #askAll(
    nodes: ReadonlyMap<ClusterNode, readonly OpenSlot[] | undefined>,
    next: (results: readonly ShardResult<Part>[]) => void,
  ): void {
    const results: ShardResult<Part>[] = [];
    let left = nodes.size;
    let hasFailed = false;
    if (left === 0) next(results);
    for (const [i, [node, imports]] of [...nodes].entries()) {
      if (hasFailed) return;
      this.#options.ask(node, imports, (result) => {
        if (hasFailed) return;
        if (typeof result === 'string') {
          hasFailed = true;
          this.#fail(result);
          return;
        }
        results[i] = result;
        if (--left === 0) next(results.sort((a, b) => firstSlot(a) - firstSlot(b)));
      });
    }
  }

  /** Runs the query again after `waitMs`, and resets the count of attempts. */
  #wait(): void {
    const { host, isWanted } = this.#options;
    this.#attempts = 0;
    if (isWanted()) host.platform.clock.after(waitMs, () => host.event(() => this.start()));
  }

  #fail(error: string): void {
    const { done, host, isWanted } = this.#options;
    if (!error.startsWith('TRYAGAIN') || this.#attempts === attemptsMax || !isWanted()) {
      done(error);
      return;
    }
    const { clock, random } = host.platform;
    clock.after(backOffMs(backoff, this.#attempts, random), () => host.event(() => this.start()));
  }
}

function firstSlot({ slots }: ShardResult<unknown>): number {
  return slots[0]?.[0] ?? slotCount;
}

function coversAllSlots(results: readonly ShardResult<unknown>[]): boolean {
  let next = 0;
  for (const [first, last] of results.flatMap(({ slots }) => slots).sort(([a], [b]) => a - b)) {
    if (first !== next) return false;
    next = last + 1;
  }
  return next === slotCount;
}
