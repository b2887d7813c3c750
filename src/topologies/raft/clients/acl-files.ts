/**
 * ACL LOAD reads the file of the member that the client is connected to, which is the one that
 * ACL SAVE writes. The command runs on the leader, so a follower sends its file ahead of it.
 */

import { fileLines } from '../../../common/base/byte-text.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Channel } from '../transport/channel.ts';
import type { MessageOf } from '../transport/messages.ts';
import type { ClientsHost } from './host.ts';

/** `path` is empty if the member has no ACL file. `error` says why it could not be read. */
export type AclFileText = Omit<MessageOf<'aclFile'>, 'type'>;

export class AclFiles {
  readonly #raft: ClientsHost;
  readonly #sent = new WeakMap<Channel, string>();
  readonly received = new WeakMap<Channel, AclFileText>();

  constructor(raft: ClientsHost) {
    this.#raft = raft;
  }

  /** Called before ACL LOAD is forwarded on the channel. */
  send(channel: Channel | undefined): void {
    const { error, path, text } = this.#own();
    if (channel === undefined || this.#sent.get(channel) === `${error}\n${text}`) return;
    this.#sent.set(channel, `${error}\n${text}`);
    channel.send({ type: 'aclFile', path, text, error });
  }

  /** Returns the file of the client's member. */
  of(session: Session): AclFileText {
    const channel = this.#raft.leader?.remote.clientOf(session)?.gateway.channel;
    if (channel === undefined) return this.#own();
    return this.received.get(channel) ?? { path: '', text: '', error: '' };
  }

  #own(): AclFileText {
    const { host, settings } = this.#raft;
    const file = ownAclFile(host.config, host.platform.disk);
    settings.removals.loading(fileLines(file.text));
    return file;
  }
}

export function ownAclFile(config: Config, disk: Disk): AclFileText {
  const path = config.text('aclfile');
  const read = path === '' ? '' : disk.loadTextNow(path);
  const [text, error] = read instanceof Failure ? ['', read.message] : [read, ''];
  return { path, text, error };
}
