/**
 * ACL LOAD reads the file of the member that the client is connected to, which is the one that
 * ACL SAVE writes. The command runs on the leader, so a follower sends its file ahead of it.
 */

import type { Session } from '../../engine/session.ts';
import { Failure } from '../../platform/failure.ts';
import type { Channel } from '../transport/channel.ts';
import type { MessageOf } from '../transport/messages.ts';
import type { ClientsHost } from './host.ts';

/** `path` is empty if the member has no ACL file. `error` says why it could not be read. */
export type AclFileText = Omit<MessageOf<'aclFile'>, 'type'>;

export class AclFiles {
  readonly #raft: ClientsHost;
  readonly #sent = new WeakMap<Channel, string>();
  readonly #received = new WeakMap<Channel, AclFileText>();

  constructor(raft: ClientsHost) {
    this.#raft = raft;
  }

  /** Called before ACL LOAD is forwarded on the channel. */
  send(channel: Channel | undefined): void {
    const { config, platform } = this.#raft.host;
    const path = config.text('aclfile');
    const read = path === '' ? '' : platform.disk.loadTextNow(path);
    const [text, error] = read instanceof Failure ? ['', read.message] : [read, ''];
    if (channel === undefined || this.#sent.get(channel) === `${error}\n${text}`) return;
    this.#sent.set(channel, `${error}\n${text}`);
    channel.send({ type: 'aclFile', path, text, error });
  }

  received(channel: Channel, file: AclFileText): void {
    this.#received.set(channel, file);
  }

  /** Returns the file of a forwarded client's member, or undefined for this member's clients. */
  of(session: Session): AclFileText | undefined {
    const channel = this.#raft.leader?.remote.clientOf(session)?.gateway.channel;
    if (channel === undefined) return undefined;
    const error = 'this member runs an earlier release. Use ACL LOAD on the leader';
    return this.#received.get(channel) ?? { path: 'aclfile', text: '', error };
  }
}
