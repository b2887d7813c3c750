/**
 * The target side of a slot migration. It reads the connection on which the source sent CLUSTER
 * SYNCSLOTS ESTABLISH.
 *
 * (1) The source gets no replies to its commands. This node sends it only the requests of the
 *     migration protocol.
 * (2) While clients are paused, incoming data is buffered instead of applied.
 */

import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { Inflow, Session } from '../../../database/engine/session.ts';
import {
  grantMs,
  longGrant,
  type SlotJob,
} from '../../../topologies/cluster/slot-migration/job.ts';
import { syncSlots } from '../../../topologies/cluster/slot-migration/step.ts';
import { LinkCarrier } from '../../../topologies/replication/replica/link-carrier.ts';
import { SlotIntake } from '../../../topologies/replication/slot-intake.ts';
import type { ClientConnection } from '../../clients/connection.ts';
import type { Server } from '../../server.ts';

const heldBytesMax = 256 * 1024 * 1024;
const nothing = new Uint8Array(0);

export interface ImportListener {
  lost(reason: string): void;
}

export class ImportEnd implements Inflow {
  /** The session that runs the source's commands. */
  readonly session: Session;
  readonly job: SlotJob;
  readonly #server: Server;
  readonly #connection: ClientConnection;
  readonly #listener: ImportListener;
  readonly #intake: SlotIntake;
  #isHeld = false;
  #isClosed = false;

  constructor(
    server: Server,
    job: SlotJob,
    connection: ClientConnection,
    listener: ImportListener,
  ) {
    this.#server = server;
    this.job = job;
    this.#connection = connection;
    this.#listener = listener;
    const carrier = new LinkCarrier(() => this.#listener.lost('The connection was closed'));
    this.#intake = new SlotIntake(server, carrier);
    this.session = this.#intake.session;
    connection.setSuspended(true);
    connection.divert(this);
  }

  say(words: readonly string[]): void {
    if (this.#isClosed) return;
    const bytes = encodeRequest(words);
    this.#connection.session.reply.raw(bytes, 0, bytes.length);
    this.#connection.wake();
  }

  /** Echoes a probe message (a mark), which the source uses to measure this node's lag. */
  sendMarkBack(offersLongGrant: boolean): void {
    const accepts = offersLongGrant && this.job.state !== 'failover-requested';
    if (accepts) this.job.grantMsMax = grantMs.long;
    this.say(syncSlots('CAPA', 'mark', ...(accepts ? [longGrant] : [])));
  }

  /** Bytes from the source that have not been applied yet. */
  get pendingBytes(): number {
    return this.#intake.stream.pendingBytes;
  }

  received(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    if (this.#isHeld || this.#server.engine.holdsStreams) {
      this.#isHeld = true;
      this.#intake.stream.hold(bytes, 0, bytes.length);
      if (this.#intake.stream.pendingBytes > heldBytesMax)
        this.#listener.lost('Too much data had to be buffered');
      return;
    }
    this.#run(bytes);
  }

  /** Applies the buffered data once a pause or a slow script has ended. Called on every tick. */
  check(): void {
    if (!this.#isHeld || this.#isClosed || this.#server.engine.holdsStreams) return;
    this.#isHeld = false;
    this.#run(nothing);
  }

  #run(bytes: Uint8Array): void {
    const problem = this.#intake.run(bytes);
    if (problem !== undefined && !this.#isClosed) this.#listener.lost(problem);
  }

  closed(): void {
    if (this.#isClosed) return;
    const lost = 'Connection lost to source. Check CLUSTER GETSLOTMIGRATIONS on the source node';
    this.#listener.lost(`${lost} for more information.`);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#intake.stream.forget();
    this.#connection.close('afterReplies');
  }
}
