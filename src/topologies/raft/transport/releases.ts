/**
 * Keeps out the members and shards that are older than the previous release.
 *
 * A handshake states the server's release. Up to 0.8.0 it does not, and the messages of 0.8.0 are
 * those of 0.7.0, so such a server is asked for its INFO. A member that refuses the question,
 * because its default user has another password than `requirepass`, counts as 0.8.0.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { Link } from '../../../common/link/link.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { previousRelease, starlingVersion } from '../../../database/engine/version.ts';
import type { LocalMember } from '../local-member.ts';
import { RecentMap } from '../membership/recent-map.ts';
import type { Channel } from './channel.ts';
import type { Identity } from './messages.ts';
import type { Transport } from './transport.ts';

export class Releases {
  readonly #raft: LocalMember;
  readonly #transport: Transport;
  /** By run ID, the release of each process that was asked. Empty if it has not said. */
  readonly #answers = new RecentMap<string, string>();

  constructor(raft: LocalMember, transport: Transport) {
    this.#raft = raft;
    this.#transport = transport;
  }

  refusal({ runId }: Identity): string | undefined {
    return releaseRefusal(this.#answers.get(runId) ?? '');
  }

  /** Asks the member on an outbound channel. The Raft log gives it `requirepass` anyway. */
  ask({ connection, dialed = '', peer }: Channel): void {
    const { config, platform } = this.#raft.host;
    const { dialer, peers, timeoutMs } = this.#transport;
    if (peer?.release !== '' || this.#answers.has(peer.runId)) return;
    if (connection?.remote.kind !== 'tcp') return;
    const { runId } = peer;
    const link = new Link({
      platform,
      to: { ...dialer.endpointOf(dialed), host: connection.remote.host },
      password: config.text('requirepass'),
      connectMsMax: timeoutMs,
      replyMsMax: timeoutMs,
      listener: {},
      event: (work) => this.#raft.event(work),
    });
    this.#answers.set(runId, '');
    link.open();
    link.send(['INFO', 'server'], (reply) => {
      link.close();
      if (reply === undefined) this.#answers.delete(runId);
      else this.#answers.set(runId, releaseIn(reply));
      if (this.refusal(peer) !== undefined) peers.reconnect((one) => one.peer?.runId === runId);
    });
  }
}

/** Returns the release in a reply to INFO, or an empty string. */
export function releaseIn(reply: Reply): string {
  const text = reply.is === 'bulk' ? latin1(reply.bytes, 0, reply.bytes.length) : '';
  return /^starling_version:([\d.]{1,20})/m.exec(text)?.[1] ?? '';
}

/** Returns why a server of this release is not accepted. Both servers log the text. */
export function releaseRefusal(release: string): string | undefined {
  const [number] = /^\d{1,6}\.\d{1,6}\.\d{1,6}/.exec(release) ?? [];
  if (number === undefined || rankOf(number) >= rankOf(previousRelease)) return undefined;
  const advice = `Upgrade through ${previousRelease}`;
  return `Starling ${number} cannot run beside ${starlingVersion}. ${advice}`;
}

function rankOf(release: string): number {
  const [major, minor] = release.split('.').map(Number);
  return major * 1e6 + minor;
}
