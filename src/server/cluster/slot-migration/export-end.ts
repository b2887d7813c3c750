/**
 * The source side of a slot migration: the connection to the target and the data sent over it.
 *
 *   AUTH ─▶ ESTABLISH ─▶ the keys of a snapshot ─▶ the changes since then ─▶ PAUSED
 *
 * (1) Data is sent in the order in which it was queued. Changes wait until the snapshot is sent.
 * (2) The target sends its own requests over the same connection. Of the source's commands, only
 *     AUTH and ESTABLISH get a reply.
 * (3) The source sends probe messages, called *marks*, which a Starling target echoes. Their
 *     round-trip time measures the target's lag. Writes are paused only once the lag is short.
 *     Each mark also offers a longer life for the grant, and the echo says if the target accepts.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connecting, Connection } from '../../../common/platform/network.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { ReplyParser } from '../../../common/resp/reply-parser.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import {
  grantMs,
  longGrant,
  type SlotJob,
} from '../../../topologies/cluster/slot-migration/job.ts';
import { migrationLogin } from '../../../topologies/cluster/slot-migration/login.ts';
import { SlotCopy } from '../../../topologies/cluster/slot-migration/slot-copy.ts';
import { syncSlots } from '../../../topologies/cluster/slot-migration/step.ts';
import { newerTypesIn } from '../../../topologies/replication/primary/incompatible-replicas.ts';
import { LinkedSlots } from '../../../topologies/shards/linked-slots.ts';
import type { Server } from '../../server.ts';

/** The limit on changes buffered for the target. */
const waitingBytesMax = 512 * 1024 * 1024;
const connectMsMax = 5000;
/**
 * The target has caught up if a mark takes at most this much longer than on the idle connection.
 * Under load, round trips take longer, so the threshold grows with each mark: by `moreUs`, or by
 * `moreShare` of an idle round trip if that is more.
 */
const caughtUpRoundTripUs = 2000;
const moreUs = 100;
const moreShare = 1 / 8;
/**
 * A lag that has stopped shrinking, such as one fsync of the target's AOF, would not make the pause
 * any shorter later. Each round trip that is not the shortest so far raises the threshold by
 * `moreShare` of itself, up to this.
 */
const steadyLagUsMax = 1_000_000;

/** Receives the events of an export and passes them to the cluster state machine. */
export interface ExportListener {
  opened(): void;
  answered(error: string | undefined): void;
  snapshotStarted(): void;
  copied(): void;
  heard(word: string): void;
  caughtUp(): void;
  lost(reason: string): void;
}

interface Piece {
  readonly bytes: Uint8Array;
  /** True if the bytes come from the snapshot job, which must be notified once they are sent. */
  readonly isCounted: boolean;
}

export class ExportEnd {
  readonly #server: Server;
  readonly #listener: ExportListener;
  readonly #parser = new ReplyParser();
  readonly #queue: Piece[] = [];
  #connecting: Connecting | undefined;
  #connection: Connection | undefined;
  #waitsFor: 'auth' | 'establish' | 'nothing' = 'establish';
  #mayFailAuth = false;
  readonly #copy: SlotCopy;
  readonly #job: SlotJob;
  readonly #linked = new LinkedSlots();
  /** True once the snapshot is complete and changes may be sent. */
  #streams = false;
  #isDraining = false;
  /** The number of snapshot pieces that were passed to the connection but are not yet sent. */
  #leaving = 0;
  #isClosed = false;
  // State for measuring the target's lag with marks: see (3).
  #isAwaited = false;
  #sendsMarksBack = false;
  #marks = 0;
  #markedUs = 0;
  /** The round trip of the first mark, which precedes all data. */
  #idleUs = 0;
  #shortestUs = Number.POSITIVE_INFINITY;
  #steadyLagUs = 0;

  constructor(server: Server, job: SlotJob, listener: ExportListener) {
    this.#server = server;
    this.#listener = listener;
    this.#job = job;
    this.#copy = new SlotCopy(server, job.slots, {
      ...listener,
      piece: (bytes) => this.#push(bytes, true),
      copied: () => this.#copied(),
    });
  }

  get pendingBytes(): number {
    const queued = this.#queue.reduce((sum, { bytes }) => sum + bytes.length, 0);
    return queued + this.#copy.changedBytes + (this.#connection?.pendingBytes ?? 0);
  }

  connect(host: string, port: number): void {
    const { config, platform } = this.#server;
    const to = { host, port, isTls: config.bool('tls-replication') };
    const from = config.text('bind-source-addr');
    const handler = {
      received: (bytes: Uint8Array, end: number) => this.#during(() => this.#received(bytes, end)),
      drained: () => this.#during(() => this.#drained()),
      closed: (reason: string) => this.#during(() => this.#lost(reason)),
    };
    const limit = platform.clock.after(connectMsMax, () => {
      if (this.#connecting !== undefined) this.#during(() => this.#lost('timed out'));
    });
    this.#connecting = platform.network.connect(
      from === '' ? to : { ...to, from },
      handler,
      (result) => {
        limit.cancel();
        this.#during(() => {
          this.#connecting = undefined;
          if (result instanceof Failure) this.#lost(result.message);
          else this.#connected(result);
        });
      },
    );
  }

  #during(work: () => void): void {
    if (!this.#isClosed) this.#server.event(work);
  }

  #connected(connection: Connection): void {
    const { config } = this.#server;
    this.#connection = connection;
    connection.setKeepAlive(config.integer('tcp-keepalive'));
    const { isGuess, password, user } = migrationLogin(config);
    this.#mayFailAuth = isGuess;
    if (password === '') {
      this.#listener.opened();
      return;
    }
    this.#waitsFor = 'auth';
    this.say(user === '' ? ['AUTH', password] : ['AUTH', user, password]);
  }

  #lost(reason: string): void {
    if (this.#connection === undefined) {
      this.#listener.lost(`Unable to connect to target node: ${reason}`);
      return;
    }
    const lost = 'Connection lost to target. Check CLUSTER GETSLOTMIGRATIONS on the target node';
    const types = newerTypesIn(this.#server.engine.keyspace);
    this.#listener.lost(`${lost} for more information.${types}`);
  }

  // Receiving.

  #received(bytes: Uint8Array, end: number): void {
    for (let at = 0; at < end && !this.#isClosed;) {
      const reply = this.#parser.next(bytes, at, end);
      at = this.#parser.position;
      if (reply?.is === 'broken') this.#listener.lost(`The target sent: ${reply.reason}`);
      else if (reply !== undefined) this.#take(reply);
    }
  }

  #take(reply: Reply): void {
    const error = reply.is === 'error' ? reply.text : undefined;
    if (this.#waitsFor === 'auth') {
      this.#waitsFor = 'establish';
      if (error === undefined || this.#mayFailAuth) this.#listener.opened();
      else this.#listener.lost(`Failed to AUTH to target node: ${error}`);
    } else if (this.#waitsFor === 'establish') {
      this.#waitsFor = 'nothing';
      this.#listener.answered(error);
      if (!this.#isClosed) this.#mark();
    } else if (reply.is === 'array') {
      const [, , word = '', kind, accepted] = reply.items.map(textOf);
      const lowered = asciiLower(word);
      if (lowered === 'capa' && accepted === longGrant) this.#job.grantMsMax = grantMs.long;
      if (lowered === 'capa' && kind === 'mark') this.#marked();
      this.#listener.heard(lowered);
    } else {
      this.#listener.lost(`The target sent: ${error ?? reply.is}`);
    }
  }

  // The snapshot.

  /** Takes and sends a snapshot of the slots as soon as no other snapshot is running. */
  copy(): void {
    const { engine, platform } = this.#server;
    const linked = this.#linked.advance(engine.keyspace, 0);
    const slot = linked && this.#job.slots.find((one) => linked.has(one));
    const later = (work: () => void) => platform.clock.after(1, () => this.#during(work));
    if (linked === undefined) later(() => this.copy());
    else if (slot === undefined) this.#copy.start();
    else later(() => this.#listener.lost(`Can't move slot ${slot}: ${linked.get(slot)}`));
  }

  #copied(): void {
    this.#listener.copied();
    this.#streams = true;
    this.flush();
  }

  // Sending.

  say(words: readonly string[]): void {
    this.#push(encodeRequest(words), false);
  }

  /** True if changes are ready to be sent. */
  get isFed(): boolean {
    return this.#streams && this.#copy.changedBytes > 0;
  }

  /** Sends the buffered changes. Called at the end of each event loop iteration. */
  flush(): void {
    if (this.isFed) this.#push(this.#copy.takeChanges(), false);
  }

  /** Sends the buffered changes and stops collecting new ones. */
  cut(): void {
    this.flush();
    this.#copy.close();
  }

  #push(bytes: Uint8Array, isCounted: boolean): void {
    this.#queue.push({ bytes, isCounted });
    this.#send();
  }

  #send(): void {
    const connection = this.#connection;
    while (connection !== undefined && !this.#isDraining) {
      const piece = this.#queue.shift();
      if (piece === undefined) break;
      if (piece.isCounted) this.#leaving++;
      this.#isDraining = !connection.write(piece.bytes, 0, piece.bytes.length);
    }
    if (!this.#isDraining) this.#release();
  }

  /** Lets the snapshot job reuse the memory of the pieces that were sent. */
  #release(): void {
    this.#copy.release(this.#leaving);
    this.#leaving = 0;
  }

  #drained(): void {
    this.#isDraining = false;
    this.#release();
    this.#send();
  }

  // The target's lag.

  /** Calls `caughtUp` on the listener once the target has nearly caught up. */
  awaitTarget(): void {
    this.#isAwaited = true;
    this.#mark();
    if (!this.#sendsMarksBack) this.check();
  }

  #mark(): void {
    this.#markedUs = this.#server.platform.clock.monotonicUs();
    this.say(syncSlots('CAPA', 'mark', longGrant));
  }

  #marked(): void {
    const roundTripUs = this.#server.platform.clock.monotonicUs() - this.#markedUs;
    if (!this.#sendsMarksBack) this.#idleUs = roundTripUs;
    this.#sendsMarksBack = true;
    if (!this.#isAwaited) return;
    if (roundTripUs >= this.#shortestUs) {
      this.#steadyLagUs = Math.min(this.#steadyLagUs + moreShare * roundTripUs, steadyLagUsMax);
    }
    this.#shortestUs = Math.min(this.#shortestUs, roundTripUs);
    const markedUs = ++this.#marks * Math.max(moreUs, moreShare * this.#idleUs);
    const growthUs = Math.max(markedUs, this.#steadyLagUs);
    if (roundTripUs <= this.#idleUs + caughtUpRoundTripUs + growthUs) this.#caughtUp();
    else this.#mark();
  }

  /** Called on every tick. */
  check(): void {
    if (this.pendingBytes > waitingBytesMax) {
      this.#listener.lost('Too many changes are waiting to be sent to the target');
      return;
    }
    // A target that does not echo marks counts as caught up once everything is sent.
    if (!this.#isAwaited || this.#sendsMarksBack) return;
    if (this.#isDraining || (this.#connection?.pendingBytes ?? 0) > 0) return;
    this.#caughtUp();
  }

  #caughtUp(): void {
    const { engine } = this.#server;
    // Writes cannot be paused in the middle of a script.
    if (engine.gates.busy !== undefined) {
      this.#mark();
      return;
    }
    this.#isAwaited = false;
    this.#listener.caughtUp();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#connecting?.cancel();
    this.#connection?.destroy();
    this.#copy.close();
  }
}

function textOf(reply: Reply): string {
  return reply.is === 'bulk' ? latin1(reply.bytes, 0, reply.bytes.length) : '';
}
