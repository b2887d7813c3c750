/**
 * The group's version, which decides what members may write to their logs and send to each other;
 * see docs/formats/raft.md. A group moves up in two steps:
 *
 *   mark    a member records the version in its `state` file, which earlier releases then refuse to
 *           open. Its pings make the others do the same.
 *   commit  once all members are marked, the leader logs the version as a setting
 *
 * (1) An earlier release never meets an entry of a later version: such entries are only in marked
 *     directories, and a marked member talks to no server of an earlier release.
 * (2) Marking ends the way back. It begins only when all members are up and support the version,
 *     and either an operator asks or each has run for its `raft-upgrade-delay`.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Channel } from '../transport/channel.ts';
import type { Identity, MessageOf } from '../transport/messages.ts';
import type { MembersHost } from './host.ts';

/** Servers of version 1 do not state theirs. */
export function versionOf({ version }: Identity): number {
  return Math.max(1, version);
}

export class Upgrade {
  readonly #raft: MembersHost;

  constructor(raft: MembersHost) {
    this.#raft = raft;
  }

  get #supported(): number {
    return this.#raft.storage.supportedVersion;
  }

  get isNewest(): boolean {
    return this.#raft.version >= this.#supported;
  }

  /** The version to which this member lets the group move without an operator. */
  get ready(): number {
    const { consensus, host, state } = this.#raft;
    const delaySeconds = host.config.integer('raft-upgrade-delay');
    const isDue = delaySeconds >= 0 && consensus.nowMs >= 1000 * delaySeconds;
    return isDue ? this.#supported : state.version;
  }

  /** The highest version that all members are known to support. */
  get possible(): number {
    const { log, state, transport } = this.#raft;
    const versions = log.membership.members.map(({ id }) => {
      const peer = transport.outbound(id)?.peer;
      return id === state.id ? this.#supported : peer === undefined ? 1 : versionOf(peer);
    });
    return Math.max(this.#raft.version, Math.min(this.#supported, ...versions));
  }

  /** RAFT UPGRADE. Returns an error message if the group cannot move up. */
  begin(): string | undefined {
    const raft = this.#raft;
    const { log, state, transport } = raft;
    if (state.version >= this.#supported) return undefined;
    if (raft.whyUnready !== undefined) return raft.whyUnready;
    for (const { address, id } of log.membership.members) {
      const peer = transport.outbound(id)?.peer;
      if (id === state.id) continue;
      if (peer === undefined || !transport.isResponsive(id)) return `${address} is down`;
      if (versionOf(peer) < this.#supported) return `${address} runs an earlier release`;
    }
    return this.#mark(this.#supported) ? undefined : 'the Raft state cannot be saved';
  }

  pinged(channel: Channel, { markedVersion }: MessageOf<'ping'>): void {
    const { state } = this.#raft;
    // The handshake may have begun before one of the two was marked.
    if (markedVersion > this.#supported || versionOf(channel.peer as Identity) < state.version) {
      channel.close('');
    } else if (markedVersion > state.version && !this.#mark(markedVersion)) channel.close('');
  }

  tick(): void {
    const { isLeading, settings, state } = this.#raft;
    if (!isLeading || this.isNewest) return;
    const ready = Math.min(this.ready, this.#lowest('readyVersion'));
    if (ready > state.version) this.#mark(ready);
    const marked = Math.min(state.version, this.#lowest('markedVersion'));
    if (marked > this.#raft.version) settings.setVersion(marked);
  }

  /** Returns the lowest figure in the other members' pings. A member that is down counts as 0. */
  #lowest(field: 'readyVersion' | 'markedVersion'): number {
    const { log, state, transport } = this.#raft;
    const others = log.membership.members.filter(({ id }) => id !== state.id);
    return Math.min(
      ...others.map(({ id }) => (transport.isResponsive(id) && transport.of(id)?.ping[field]) || 0),
    );
  }

  #mark(version: number): boolean {
    const { host, state } = this.#raft;
    assert(version > state.version, 'raft: the version of a directory only moves up');
    if (!this.#raft.saveState({ version })) return false;
    const text = `The Raft directory has version ${version} now; earlier releases cannot open it`;
    if (this.#raft.log.lastIndex > 0) host.log.write('notice', text);
    for (const channel of this.#raft.transport.peers.channels) {
      if (versionOf(channel.peer as Identity) < version) channel.close('');
    }
    return true;
  }
}
