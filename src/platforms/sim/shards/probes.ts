/**
 * Checks availability while only one group, the victim, has faults.
 *
 *   V  every other shard answers a write to its own slots at once, unless the slot is being handed
 *      to the victim
 */
import { rangesOf } from '../../../topologies/shards/map/shard-map.ts';
import type { RaftMember } from '../raft/member.ts';
import { Caller, type Setting } from './caller.ts';
import { tagsIn } from './tags.ts';

/** Less than the timeouts after which a shard gives up on another. */
const replyMsMax = 500;

export class Probes {
  readonly #setting: Setting;
  readonly #caller: Caller;
  /** The tag that each leader is being asked for. It is removed if the leader need not answer. */
  readonly #pending = new Map<RaftMember, Set<string>>();

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#caller = new Caller(setting, replyMsMax);
  }

  /** Sends a write to the leader of a group that has no faults. */
  probe(leader: RaftMember, victimId: string | undefined): void {
    const { observer, random } = this.#setting;
    const { id = '', map } = leader.server?.shard?.state ?? {};
    const owned = tagsIn(rangesOf(map?.claims ?? [], id));
    if (owned.length === 0 || this.#pending.has(leader)) return;
    const tag = random.pick(owned);
    const due = new Set([tag]);
    this.#pending.set(leader, due);
    this.excuse(leader, victimId);
    // All clients share one resolver, which their lookups of the victim's machines can occupy for
    // many seconds. A probe uses the address, so that it measures only the shard.
    this.#caller.send(leader.machine.address, [['SET', `${tag}probe`, 'x']], (answer) => {
      this.#pending.delete(leader);
      if (answer === 'OK' || String(answer).startsWith('-MOVED')) observer.count('probes');
      else if (due.size === 0) observer.mark('a write waited for the victim');
      else observer.report('V', `${leader.name} answered a write to ${tag} with ${answer}`);
    });
  }

  /** Must be called whenever the member may have frozen slots. */
  excuse(member: RaftMember, victimId: string | undefined): void {
    const frozen = member.server?.shard?.state?.frozen;
    if (frozen === undefined || frozen.target !== victimId) return;
    for (const tag of tagsIn(frozen.ranges)) this.#pending.get(member)?.delete(tag);
  }
}
