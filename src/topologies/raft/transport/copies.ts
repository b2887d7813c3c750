/**
 * Keeps a copy of a member's directory from acting as that member. The files cannot tell a copy
 * from a move, so the recorded address decides; see docs/decisions/raft.md.
 *
 * (1) A server that may have moved looks at its recorded address before it talks to a member or
 *     leads. If it finds its own ID there, or a known copy at a listed address, it is a copy.
 * (2) A member that answers is never replaced by another process with its ID. Once both have been
 *     alive for a while, the other is told that it is a copy.
 * (3) A copy records that in a file, so it stays out even when the original stops.
 * (4) A member is accepted from a new address only if its `raft-members` names an address of this
 *     deployment, or this server was told to dial it. A silent original is no proof of a move.
 */
import { Failure } from '../../../common/platform/failure.ts';
import { memberOf, votersOf } from '../core/membership.ts';
import type { LocalMember } from '../local-member.ts';
import { listedAddresses } from './address.ts';
import { sameDirectory } from './handshake.ts';
import type { Identity } from './messages.ts';
import type { Transport } from './transport.ts';

export const copyMarker = 'copy';
/** The copies of a group start at about the same time, and may need this long to find out. */
const checkMs = 600;
const rivalsMax = 256;

// These reasons travel in the handshake.
const isMarked = 'its directory is a copy';
const isSuperseded = 'the original of this member is running';
const isChecking = 'a former address has not been checked yet';
const isUnrelated =
  'a server whose raft-members lists none of this group may be a copy. If the member has moved, ' +
  'list the other members too, or run RAFT ADD with its new address';

export class Copies {
  /** True once this process has been reached at its own address. */
  hasFoundSelf = false;
  readonly #raft: LocalMember;
  readonly #transport: Transport;
  /** `original` has been found at its recorded address. */
  #status: 'checking' | 'presumed' | 'original' | 'copy';
  /** By run ID, since when a second process has claimed to be a member; -1 once it is a copy. */
  readonly #rivals = new Map<string, number>();

  constructor(raft: LocalMember, transport: Transport) {
    this.#raft = raft;
    this.#transport = transport;
    const isAlone = votersOf(raft.log.membership).length === 1;
    this.#status = this.#address !== '' && (this.#hasMoved || isAlone) ? 'checking' : 'presumed';
    if (!(raft.host.platform.disk.statNow(this.#markerPath) instanceof Failure)) this.#standAside();
  }

  /** Why this server must not act as the member, or undefined. */
  get obstacle(): string | undefined {
    if (this.#status === 'copy') return "this server's directory is a copy; see its log";
    return this.#status === 'checking' ? 'this server is checking its recorded address' : undefined;
  }

  /** The only addresses that this server may dial, if there is a restriction. */
  get allowedAddresses(): string[] | undefined {
    if (this.#status === 'checking')
      return [this.#address, ...listedAddresses(this.#raft.host.config)];
    return this.#status === 'copy' ? [] : undefined;
  }

  /** See (1). */
  tick(): void {
    const { consensus, log } = this.#raft;
    const { peers } = this.#transport;
    const own = this.#address;
    if (this.#status === 'copy') return;
    if (peers.isSelf(own)) this.#status = 'original';
    this.hasFoundSelf ||= peers.isSelf(this.#transport.ownAddress);
    const checked = this.allowedAddresses ?? [];
    const isCopy =
      (this.#status !== 'original' && peers.problemAt(own) === sameDirectory) ||
      checked.some((address) => peers.problemAt(address) === isMarked) ||
      log.membership.members.some(({ address }) => peers.problemAt(address) === isSuperseded);
    if (isCopy) this.#mark();
    else if (this.#status === 'checking' && consensus.nowMs >= checkMs && this.#isProbed(own)) {
      this.#status = 'presumed';
    }
  }

  /** Returns why an authenticated server is not accepted; see (2). */
  refusal({ id, listed, runId }: Identity, dialed: string | undefined): string | undefined {
    const { consensus, log } = this.#raft;
    const transport = this.#transport;
    if (this.obstacle !== undefined) return this.#status === 'copy' ? isMarked : isChecking;
    const recorded = memberOf(log.membership, id)?.address;
    if (recorded === undefined || dialed === recorded) return undefined;
    const known = transport.outbound(id);
    const sinceMs = this.#rivals.get(runId) ?? consensus.nowMs;
    if (known?.peer?.runId === runId) return undefined;
    if (sinceMs >= 0 && (known === undefined || !transport.isResponsive(id))) {
      if (dialed === undefined && !this.#isRelated(listed.split(' '))) return isUnrelated;
      return listed.split(' ').includes(recorded) || this.#isProbed(recorded)
        ? undefined
        : isChecking;
    }
    const heardMs = consensus.nowMs - (known?.silentMs ?? 0);
    const isCopy = sinceMs < 0 || heardMs - sinceMs > transport.timeoutMs;
    if (this.#rivals.size >= rivalsMax) this.#rivals.clear();
    this.#rivals.set(runId, isCopy ? -1 : sinceMs);
    // A dialer would take its own verdict for that of the other server.
    return isCopy && dialed === undefined ? isSuperseded : 'another process has this member ID';
  }

  /** See (4). */
  #isRelated(listed: readonly string[]): boolean {
    const { host, log } = this.#raft;
    const recorded = log.membership.members.map(({ address }) => address);
    return [...recorded, ...listedAddresses(host.config)].some((one) => listed.includes(one));
  }

  get #address(): string {
    return memberOf(this.#raft.log.membership, this.#raft.state.id)?.address ?? '';
  }

  get #hasMoved(): boolean {
    return !listedAddresses(this.#raft.host.config).includes(this.#address);
  }

  get #markerPath(): string {
    return this.#raft.storage.snapshots.pathOf(copyMarker);
  }

  #isProbed(address: string): boolean {
    const { peers } = this.#transport;
    return peers.idAt(address) !== undefined || peers.problemAt(address) !== '';
  }

  #mark(): void {
    const { log, platform } = this.#raft.host;
    const failed = platform.disk.replaceTextNow(this.#markerPath, '');
    if (failed !== undefined)
      log.write('warning', `Can't write ${this.#markerPath}: ${failed.message}`);
    this.#standAside();
    this.#transport.peers.reconnect();
    this.#raft.failLeader(isMarked);
  }

  #standAside(): void {
    this.#status = 'copy';
    this.#raft.host.log.write(
      'warning',
      "This directory is a copy of a Raft member's, and the original deployment was found running. " +
        'This server stays out of it. To make the copies independent, start them all with the same ' +
        `raft-clone name. If the original is gone for good, delete ${this.#markerPath} and restart.`,
    );
  }
}
