/**
 * Checks that this server could connect and log in to a replica, as it must at the end of a
 * FAILOVER. The replica's own link proves neither, because it was opened in the other direction.
 */
import { Link } from '../../../common/link/link.ts';
import type { ReplicationHost } from '../host.ts';
import { pingFailure } from '../replica/handshake.ts';
import { identityOf } from '../replica/identity.ts';
import type { FailoverTarget } from './failover.ts';

const replyBytesMax = 16 * 1024;
const transientError = /^(?:LOADING|BUSY|MASTERDOWN) /;

interface CheckOptions {
  readonly target: FailoverTarget;
  /** The time limit for connecting, and for each reply. */
  readonly silenceMsMax: number;
  /** Called once, when the check has passed or failed. */
  readonly ended: () => void;
}

export class SuccessorCheck {
  hasPassed = false;
  failure: string | undefined;
  readonly #link: Link;
  readonly #password: string;
  readonly #ended: () => void;

  constructor(server: ReplicationHost, { ended, silenceMsMax, target }: CheckOptions) {
    const { config, platform } = server;
    const { password, user } = identityOf(server);
    const from = config.text('bind-source-addr');
    const to = { host: target.host, port: target.port, isTls: config.bool('tls-replication') };
    this.#password = password;
    this.#ended = ended;
    this.#link = new Link({
      platform,
      to: from === '' ? to : { ...to, from },
      user,
      password,
      refused: (error) => this.#end(`The replica rejects masteruser or masterauth (-${error})`),
      listener: { lost: (reason) => this.#end(`The replica is unreachable (${reason})`) },
      connectMsMax: silenceMsMax,
      replyMsMax: silenceMsMax,
      replyBytesMax,
      event: (work) => server.event(work),
    });
    this.#link.open();
  }

  /** Sends PING, unless one is pending or the check has ended. */
  poll(): void {
    if (this.#link.pendingCount > 0) return;
    this.#link.send(['PING'], (reply) => {
      if (reply === undefined) return;
      if (reply.is !== 'error') this.#end(undefined);
      else if (!transientError.test(reply.text)) {
        this.#end(pingFailure(`-${reply.text}`, this.#password));
      }
    });
  }

  cancel(): void {
    this.#link.close();
  }

  #end(failure: string | undefined): void {
    this.#link.close();
    this.failure = failure;
    this.hasPassed = failure === undefined;
    this.#ended();
  }
}
