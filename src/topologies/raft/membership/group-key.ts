/**
 * Replaces the group's key after a member has been removed, or on RAFT REKEY, so that the copies
 * in other directories become worthless.
 *
 *   the leader logs a new key ──▶ members accept both ──▶ all have the new one: the old one ends
 *
 * (1) The new key is logged only once the removed member no longer gets the log.
 * (2) A member's key only moves to a later generation, whatever part of the log it replays.
 * (3) A member that has missed a change, such as one that is added again, proves a password like a
 *     new server, and the leader sends it the key.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { hmacSha256Hex, sha256Hex } from '../../../common/base/sha256.ts';
import { memberOf } from '../core/membership.ts';
import type { LocalMember } from '../local-member.ts';
import type { SettingOwner } from '../settings/shared-settings.ts';
import type { Channel } from '../transport/channel.ts';
import type { MembersHost } from './host.ts';

const setting = 'key';
const formerKeysMax = 16;

export class GroupKey implements SettingOwner {
  /** The group's ID, the key, its generation, and a digest of the removed members. */
  text: string | undefined;
  readonly #raft: MembersHost;
  #isRequested = false;
  readonly #proofs = new WeakMap<Channel, string>();
  /** Cached, because every ping carries one. */
  readonly #ownProofs = new WeakMap<Channel, { readonly key: string; readonly proof: string }>();

  constructor(raft: MembersHost) {
    this.#raft = raft;
    raft.settings.own(setting, this);
  }

  restore(text: string | undefined): void {
    this.text = text;
  }

  /** The keys that members may prove, the current one first. */
  get accepted(): string[] {
    const { formerKeys = [], key } = this.#raft.state;
    return [key, ...formerKeys];
  }

  /** Shows the other end of the channel which key is this member's current one. */
  proofOn(channel: Channel): string {
    const { key, keyGeneration } = this.#raft.state;
    if (keyGeneration === undefined) return '';
    const known = this.#ownProofs.get(channel);
    if (known?.key === key) return known.proof;
    const proof = hmacSha256Hex(latin1Bytes(key), channel.token);
    this.#ownProofs.set(channel, { key, proof });
    return proof;
  }

  pinged(channel: Channel, proof: string): void {
    this.#proofs.set(channel, proof);
  }

  tick(): void {
    const { settings, state } = this.#raft;
    const [group, key, generation, removed] = settings.get(setting)?.split(' ') ?? [];
    // After RAFT RECOVER, the log still has the former group's key.
    if (group === state.group) this.take(key, generation);
    this.#replaceIfDue(group === state.group ? removed : undefined);
    if (state.formerKeys !== undefined) this.#endFormerKeys();
  }

  /** On the leader, asks for a key that is newer than the one of this generation. */
  replace(generation: string): void {
    const [group, , latest] = this.text?.split(' ') ?? [];
    this.#isRequested ||= group !== this.#raft.state.group || latest <= generation;
  }

  /** Makes a key the current one, unless it is older; see (2). Returns false if saving failed. */
  take(key: string, keyGeneration = ''): boolean {
    if (keyGeneration <= (this.#raft.state.keyGeneration ?? '')) return true;
    const formerKeys = this.accepted.slice(0, formerKeysMax);
    if (!this.#raft.saveState({ key, keyGeneration, formerKeys })) return false;
    this.#raft.transport.peers.reconnect(({ isMember }) => !isMember);
    return true;
  }

  #replaceIfDue(lastRemoved: string | undefined): void {
    const { consensus, log, settings, state } = this.#raft;
    const { membership } = log;
    const { removed } = membership;
    if (!this.#raft.isLeading || !consensus.mayChangeMembership) return;
    const digest = sha256Hex(latin1Bytes(removed.join())).slice(0, 16);
    const readers = [state.id, ...(consensus.leadership?.peers.keys() ?? [])];
    const hasRemoved = lastRemoved === undefined ? removed.length > 0 : digest !== lastRemoved;
    if (!(hasRemoved || this.#isRequested) || readers.some((id) => !memberOf(membership, id)))
      return;
    const generation = [consensus.term, log.lastIndex]
      .map((n) => `${n}`.padStart(16, '0'))
      .join('');
    this.#isRequested = false;
    this.text = [state.group, newKey(this.#raft), generation, digest].join(' ');
    settings.changed(setting);
  }

  #endFormerKeys(): void {
    const { host, log, state, transport } = this.#raft;
    const hasKey = (channel: Channel | undefined): boolean =>
      channel !== undefined && this.#proofs.get(channel) === this.proofOn(channel);
    const others = log.membership.members.filter(({ id }) => id !== state.id);
    if (!others.every(({ id }) => hasKey(transport.inbound(id)) && hasKey(transport.outbound(id))))
      return;
    delete state.formerKeys;
    this.#raft.saveState();
    transport.peers.reconnect((channel) => !hasKey(channel));
    host.log.write('notice', "All members have the Raft group's new key. The former key is void");
  }
}

export function newKey({ host }: LocalMember): string {
  return sha256Hex(latin1Bytes(host.randomId() + host.randomId()));
}
