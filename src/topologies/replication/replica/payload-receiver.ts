/**
 * The replica's side of one full sync: receives the RDB payload, to disk or directly into memory,
 * and loads it. `PrimaryLink` owns the connection and reacts to the sync's success or failure.
 */

import { assert } from '../../../common/base/assert.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { LogTopic } from '../../../database/engine/engine.ts';
import type { ReplicationHost } from '../host.ts';
import { isUnwritable } from '../lost-writes/unsaved-files.ts';
import { DirectReception } from './direct-reception.ts';
import { FileReception, type Reception } from './reception.ts';
import { Transfer } from './transfer.ts';

/** The replication ID and offset at which the primary took the snapshot. */
export interface SyncPoint {
  readonly id: string;
  readonly offset: number;
}

export interface ReceiverOwner {
  /** The received bytes are not a valid payload. */
  broken(): void;
  /** The payload could not be stored or loaded. */
  failed(reason: string): void;
  /** The whole payload has arrived. The owner calls `load` when the old data may be dropped. */
  loading(load: () => void): void;
  keepAlive(): void;
  /** The primary's data set is loaded. `database` is selected for the commands that follow. */
  loaded(database: number): void;
}

export class PayloadReceiver {
  readonly transfer: Transfer;
  readonly #server: ReplicationHost;
  readonly #point: SyncPoint;
  readonly #reception: Reception;
  readonly #owner: ReceiverOwner;
  #isDropped = false;

  /** Creates a receiver. If the payload cannot be stored, logs the error and returns undefined. */
  static begin(
    server: ReplicationHost,
    point: SyncPoint,
    owner: ReceiverOwner,
  ): PayloadReceiver | undefined {
    const reception = receptionFor(server, point);
    if (!(reception instanceof Failure))
      return new PayloadReceiver(server, point, reception, owner);
    server.log.write(
      'warning',
      `Opening the temp file needed for MASTER <-> REPLICA synchronization: ${reception.message}`,
    );
    return undefined;
  }

  private constructor(
    server: ReplicationHost,
    point: SyncPoint,
    reception: Reception,
    owner: ReceiverOwner,
  ) {
    this.#server = server;
    this.#point = point;
    this.#reception = reception;
    this.#owner = owner;
    this.transfer = new Transfer({
      begins: (totalBytes, isMarked) => {
        const what = isMarked
          ? `streamed RDB from master with EOF ${reception.target}`
          : `${totalBytes} bytes from master ${reception.target}`;
        this.#note(`receiving ${what}`);
        reception.begins(totalBytes);
      },
      payload: (bytes, start, end) => reception.payload(bytes, start, end),
    });
  }

  /** True if the old data is dropped as soon as the payload begins. */
  get flushesFirst(): boolean {
    return this.#reception.flushesFirst;
  }

  /** Consumes the payload bytes in bytes[at, end). Returns the index of the first unused byte. */
  take(bytes: Uint8Array, at: number, end: number): number {
    const { transfer } = this;
    const next = transfer.take(bytes, at, end);
    const { problem, reason } = this.#reception;
    if (transfer.state === 'failed') {
      this.#server.log.write('warning', transfer.error);
      this.#owner.broken();
    } else if (problem !== undefined) {
      this.#server.log.write('warning', problem);
      this.#owner.failed(reason || problem);
    } else if (transfer.state === 'done') {
      this.#owner.loading(() => this.#load());
    }
    return next;
  }

  /** Cancels the sync: the owner is not called again. */
  drop(): void {
    this.#isDropped = true;
    this.#reception.drop();
  }

  #load(): void {
    this.#reception.finish({
      replaces: () => {
        const unsaved = this.#server.replication.discardHistory();
        if (unsaved === undefined) this.#note('Flushing old data');
        return unsaved;
      },
      keepAlive: () => this.#owner.keepAlive(),
      isWanted: () => !this.#isDropped,
      done: (isLoaded) => {
        if (this.#isDropped) return;
        if (isLoaded) this.#adopt();
        else
          this.#owner.failed(
            this.#reception.reason || 'the received data set could not be installed',
          );
      },
    });
  }

  #adopt(): void {
    const { id, offset } = this.#point;
    const { engine, replication } = this.#server;
    assert(!replication.hasData, 'full sync: the old history ended before the data was replaced');
    const database = Math.max(0, this.#reception.database);
    replication.adopt(id === '' ? this.#server.randomId() : id, Math.max(0, offset), database);
    replication.savedPosition.payloadLoaded(this.#reception.memos);
    engine.stats.dirty++;
    this.#note('Finished with success', 'sync');
    this.#owner.loaded(database);
  }

  #note(text: string, topic?: LogTopic): void {
    this.#server.log.write('notice', `MASTER <-> REPLICA sync: ${text}`, topic);
  }
}

/** Returns true if `repl-diskless-load` applies to a payload that arrives now. */
export function loadsFromSocket({ config, engine }: ReplicationHost): boolean {
  const mode = config.enumeration('repl-diskless-load');
  if (mode === 'on-empty-db') return engine.keyspace.databases.every(({ size }) => size === 0);
  return mode !== 'disabled';
}

function receptionFor(server: ReplicationHost, point: SyncPoint): Reception | Failure {
  const { config, replication } = server;
  const mode = config.enumeration('repl-diskless-load');
  if (mode === 'swapdb') {
    const serves = point.id === replication.history.id;
    return new DirectReception(server, { swaps: true, serves });
  }
  if (loadsFromSocket(server)) {
    return new DirectReception(server, { swaps: false, serves: false });
  }
  const reception = FileReception.begin(server);
  if (!(reception instanceof Failure) || !isUnwritable(reception)) return reception;
  server.log.write(
    'notice',
    `Loading the RDB payload without writing it to disk: ${reception.message}`,
  );
  return new DirectReception(server, { swaps: true, serves: false });
}
