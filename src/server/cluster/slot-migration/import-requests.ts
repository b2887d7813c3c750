/**
 * Asks the owner of some slots to migrate them to this node. The requesting client blocks until the
 * migration starts, and then receives the migration's ID.
 */

import { Link } from '../../../common/link/link.ts';
import type { Context } from '../../../database/engine/context.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { SlotJob } from '../../../topologies/cluster/slot-migration/job.ts';
import { migrationLogin } from '../../../topologies/cluster/slot-migration/login.ts';
import {
  type SlotRanges,
  slotRangesText,
} from '../../../topologies/cluster/slot-migration/slot-ranges.ts';
import type { Server } from '../../server.ts';

const sourceTimeoutMs = 5000;

export interface SlotSource {
  readonly id: string;
  readonly host: string;
  readonly port: number;
}

interface ImportRequest {
  readonly sourceId: string;
  readonly slots: string;
  readonly session: Session;
  readonly link: Link;
  name: string;
}

export class ImportRequests {
  readonly #server: Server;
  readonly #importRequests = new Set<ImportRequest>();

  constructor(server: Server) {
    this.#server = server;
  }

  ask(
    { engine, reply, session }: Context,
    source: SlotSource,
    ranges: SlotRanges,
    ownId: string,
  ): void {
    const { config, platform } = this.#server;
    const { host, port } = source;
    const { password, user } = migrationLogin(config);
    const link = new Link({
      platform,
      to: { host, port, isTls: config.bool('tls-replication') },
      listener: {},
      user,
      password,
      connectMsMax: sourceTimeoutMs,
      replyMsMax: sourceTimeoutMs,
      event: (work) => this.#server.event(work),
    });
    const importRequest: ImportRequest = {
      sourceId: source.id,
      slots: slotRangesText(ranges),
      session,
      link,
      name: '',
    };
    this.#importRequests.add(importRequest);
    engine.blockWithoutKeys(session, {
      timeoutMs: 0,
      ignoresClientUnblock: true,
      ended: () => reply.bulkText(importRequest.name),
    });
    link.open();
    const slots = ranges.flat();
    link.send(['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...slots, 'NODE', ownId], (answer) => {
      if (answer?.is === 'error') this.#end(importRequest, sourceError(answer.text));
      else if (answer === undefined)
        this.#end(importRequest, 'ERR The source node does not answer');
    });
    platform.clock.after(sourceTimeoutMs, () => {
      const why = 'ERR The source node has not begun the migration';
      this.#server.event(() => this.#end(importRequest, why));
    });
  }

  /** Called when an import starts. Unblocks the client that requested it, if any. */
  begins({ name, ranges, sourceId }: SlotJob): void {
    for (const importRequest of this.#importRequests) {
      if (importRequest.sourceId !== sourceId || importRequest.slots !== slotRangesText(ranges))
        continue;
      importRequest.name = name;
      this.#end(importRequest, undefined);
      return;
    }
  }

  #end(importRequest: ImportRequest, error: string | undefined): void {
    if (!this.#importRequests.delete(importRequest)) return;
    if (!importRequest.session.isClosed) this.#server.engine.unblock(importRequest.session, error);
    // The link must not be closed from within one of its callbacks.
    this.#server.platform.clock.soon(() => importRequest.link.close());
  }
}

/**
 * Rewords an authentication error from the source node. Otherwise the client would think that its
 * own credentials were refused.
 */
function sourceError(text: string): string {
  if (!/^(NOAUTH|NOPERM)|unauthenticated/.test(text)) return text;
  return `ERR The source node refused this node's credentials, set masteruser and masterauth: ${text}`;
}
