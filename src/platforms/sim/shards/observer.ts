/**
 * Checks Raft's invariants in each group, and the ownership of slots in the shards' latest
 * committed states. It learns what is committed from the logs, not from the shards.
 *
 *   O1  no slot has two owners. A slot that a shard has frozen does not count as its own
 *   O2  no slot is given up by all shards
 *   O3  a shard's copy of the map has only claims that their owners have committed
 */
import { slotCount } from '../../../common/base/crc16.ts';
import { shardSetting } from '../../../topologies/raft/host.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { type Claim, rangesOf } from '../../../topologies/shards/map/shard-map.ts';
import type { ShardState } from '../../../topologies/shards/map/shard-state.ts';
import { Observer } from '../harness/observer.ts';
import type { RaftMember } from '../raft/member.ts';
import { RaftObserver } from '../raft/observer.ts';

/** A state that a leader has logged, and an entry at which it holds. */
interface Logged {
  readonly index: number;
  readonly term: number | undefined;
  readonly text: string;
}

interface Watched {
  readonly raft: RaftObserver;
  index: number;
  state: ShardState | undefined;
}

export class ShardsObserver extends Observer<RaftMember> {
  readonly #groups = new Map<RaftMember, Watched>();
  readonly #uncommitted = new WeakMap<Raft, Logged[]>();
  /** The latest state that each leader was seen to log. */
  readonly #seen = new WeakMap<object, string>();
  /** For each generation, the shard that has committed its claim on each slot. */
  readonly #takers: string[][] = [];

  constructor(groups: readonly (readonly RaftMember[])[]) {
    super();
    for (const members of groups) {
      const watched = { raft: new RaftObserver(), index: -1, state: undefined };
      for (const member of members) this.#groups.set(member, watched);
    }
  }

  /** The latest committed state of the member's shard. */
  committedOf(member: RaftMember): ShardState | undefined {
    return this.#groups.get(member)?.state;
  }

  override check(member: RaftMember): void {
    const { raft } = member;
    const group = this.#groups.get(member) as Watched;
    if (raft === undefined) return;
    group.raft.check(member);
    if (group.raft.violations.length > 0) this.violations.push(...group.raft.violations.splice(0));
    const { consensus, leader, log, settings } = raft;
    const text = settings.get(shardSetting);
    const waiting = this.#uncommitted.get(raft) ?? [];
    if (leader !== undefined && text !== undefined && text !== this.#seen.get(leader)) {
      this.#seen.set(leader, text);
      waiting.push({ index: log.lastIndex, term: log.termAt(log.lastIndex), text });
      this.#uncommitted.set(raft, waiting);
    }
    while (waiting.length > 0 && waiting[0].index <= consensus.commitIndex) {
      const [logged] = waiting.splice(0, 1);
      if (logged.index <= group.index || log.termAt(logged.index) !== logged.term) continue;
      const before = group.state;
      group.index = logged.index;
      group.state = JSON.parse(logged.text) as ShardState;
      if (ownershipOf(before) === ownershipOf(group.state)) continue;
      this.#checkClaims(group.state, before?.map?.claims ?? []);
      this.#checkOwners();
    }
  }

  #checkClaims({ id, map }: ShardState, before: readonly Claim[]): void {
    const known = new Set(before.map(String));
    for (const claim of map?.claims.filter((one) => !known.has(String(one))) ?? []) {
      const [first, last, owner, generation] = claim;
      this.#takers[generation] ??= new Array<string>(slotCount).fill('');
      const takers = this.#takers[generation];
      if (owner === id) takers.fill(id, first, last + 1);
      else if (takers.slice(first, last + 1).some((taker) => taker !== owner)) {
        this.report('O3', `${id} has the claim ${claim}, which its owner has not committed`);
      }
    }
  }

  #checkOwners(): void {
    const states = [...new Set(this.#groups.values())].flatMap(({ state }) => state ?? []);
    const shards = states.map(({ frozen, id, map }) => {
      return { id, claimed: rangesOf(map?.claims ?? [], id), frozen: frozen?.ranges ?? [] };
    });
    // Nothing changes between one end of a range and the next.
    const ranges = shards.flatMap(({ claimed, frozen }) => [...claimed, ...frozen]);
    for (const slot of new Set([0, ...ranges.flatMap(([first, last]) => [first, last + 1])])) {
      const has = ([first, last]: readonly number[]): boolean => first <= slot && slot <= last;
      const claimants = shards.filter(({ claimed }) => claimed.some(has));
      const owners = claimants.filter(({ frozen }) => !frozen.some(has)).map(({ id }) => id);
      if (owners.length > 1) this.report('O1', `slot ${slot} is owned by ${owners.join(' and ')}`);
      if (claimants.length === 0 && slot < slotCount) this.report('O2', `slot ${slot} is lost`);
    }
  }
}

function ownershipOf(state: ShardState | undefined): string {
  return JSON.stringify([state?.map?.claims, state?.frozen]);
}
