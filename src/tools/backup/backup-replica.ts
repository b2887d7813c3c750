/**
 * A replica that runs in this process and backs up one primary. It uses the backup service that is
 * built into the Starling server.
 *
 * (1) The replica cannot be promoted: it has no TCP port, announces port 0, and never joins a
 *     cluster.
 * (2) The replica acknowledges offset 0, so WAIT does not count it and FAILOVER does not choose it.
 *     It acknowledges its real offset only if the primary might otherwise block: during a shutdown,
 *     and in a Valkey or Starling cluster.
 */

import { randomBytes } from 'node:crypto';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Failure } from '../../common/platform/failure.ts';
import { listSome } from '../../server/services/backup/listing.ts';
import { slotsName, stamp } from '../../server/services/backup/names.ts';
import { nameLine } from '../../server/services/backup/segment.ts';
import { accessOf, openStore, privateMode } from '../../server/services/backup/stores.ts';
import { noStream } from '../../server/services/backup/target.ts';
import {
  rangesOfSlots,
  slotRangesText,
} from '../../topologies/cluster/slot-migration/slot-ranges.ts';
import { addressText } from '../client/address.ts';
import type { Deployment, Primary } from '../client/deployment.ts';
import { textsOf } from '../client/node-client.ts';
import { refusal, required } from '../client/refusal.ts';
import type { Context, LocalServer } from './context.ts';
import { outcome } from './outcome.ts';

export interface ReplicaPlan {
  /** The name of this backup's directory in the backup destination. */
  readonly name: string;
  readonly primary: Primary;
  readonly deployment: Deployment;
  /** A private directory for the replica's temporary files. */
  readonly directory: string;
  /** The replica's HTTP port, or 0 for none. */
  readonly httpPort: number;
  readonly log: (line: string) => void;
}

export class BackupReplica {
  readonly plan: ReplicaPlan;
  primary: Primary;
  readonly #context: Context;
  readonly #local: LocalServer;
  /** The shard's epoch and slots, as last written to the backup. */
  #claim = '';
  #isClaiming = false;
  #claimError: string | undefined;

  private constructor(context: Context, plan: ReplicaPlan, local: LocalServer) {
    this.#context = context;
    this.plan = plan;
    this.primary = plan.primary;
    this.#local = local;
  }

  static async start(context: Context, plan: ReplicaPlan): Promise<BackupReplica> {
    const { options, platform, startServer } = context;
    const { deployment, directory, httpPort, log, name, primary } = plan;
    const { password = '', tls, user = '' } = deployment.login;
    required(platform.disk.mkdirNow(directory, privateMode));
    // This request can fail, because CONFIG may be denied or renamed on the primary.
    const setting = await deployment.ask(primary, 'CONFIG', 'GET', 'databases');
    const databases = setting instanceof Failure ? 0 : Number(textsOf(setting)[1]) || 0;
    const secret = randomBytes(20).toString('hex');
    const local = await startServer({
      directives: {
        ...options.directives,
        'backup-to': options.destination,
        'backup-name': name,
        'http-port': String(httpPort),
        dir: directory,
        databases: String(Math.max(16, databases)),
        replicaof: [primary.host, String(primary.port)],
        masteruser: user,
        masterauth: password,
        'replica-priority': '0',
        // A server must listen on something, so it gets a socket that no client is meant to use.
        unixsocket:
          process.platform === 'win32' ? `\\\\.\\pipe\\starling-${secret.slice(20)}` : 'socket',
        requirepass: secret.slice(0, 20),
      },
      listens: false,
      tls,
      log,
      prepare: ({ replication }) => {
        replication.withholdsAcks = true;
      },
    });
    return new BackupReplica(context, plan, local);
  }

  /** Throws a Failure if the encryption keys are invalid or the destination cannot be listed. */
  async checkDestination(): Promise<void> {
    const { options, platform } = this.#context;
    const access = accessOf(this.#local.server.config);
    const recipients = access.recipients?.() ?? [];
    if (recipients.length > 0) required(platform.encryption?.encrypt(recipients));
    const store = openStore(platform, options.destination, access);
    const after = stamp(platform.clock.nowMs());
    const listed = await outcome((done) =>
      listSome({ store, directory: this.plan.name }, { after }, done),
    );
    if (listed instanceof Failure) {
      throw refusal(`Cannot use the destination ${options.destination}: ${listed.message}`);
    }
  }

  get isRunning(): boolean {
    return this.#local.isRunning;
  }

  /** Replicates from `primary`, which may be a new one after a failover. */
  replicateFrom(primary: Primary): void {
    const { server } = this.#local;
    const hasMoved = addressText(primary) !== addressText(this.primary);
    this.primary = primary;
    if (hasMoved) {
      server.log.write('notice', `The primary is now ${addressText(primary)}`);
      server.event(() => server.replication.replicateFrom(primary.host, primary.port));
    }
    if (primary.slots !== undefined) void this.claim(primary.slots);
  }

  /** Decides whether to acknowledge real offsets; see (2). */
  async adjustAcks(): Promise<void> {
    const { deployment } = this.plan;
    const { replication } = this.#local.server;
    if (replication.link?.state !== 'connected') return;
    const info = await deployment.info(this.primary, 'server');
    if (info === undefined) return;
    // SHUTDOWN waits for all replicas to acknowledge their offsets. On Valkey and Starling, a slot
    // migration may wait for them too.
    const isShuttingDown = info.text('shutdown_in_milliseconds') !== '';
    const isRedis = info.text('valkey_version') + info.text('starling_version') === '';
    const wasWithholding = replication.withholdsAcks;
    replication.withholdsAcks = !isShuttingDown && (deployment.kind !== 'cluster' || isRedis);
    const isAwaited = wasWithholding && !replication.withholdsAcks;
    if (isAwaited || isShuttingDown)
      this.#local.server.event(() => replication.link?.acknowledge());
  }

  /**
   * Writes the shard's slots to the backup if the slots or the primary's config epoch have changed.
   * If the write fails, the next call tries again.
   */
  async claim(slots: readonly number[]): Promise<void> {
    const { server } = this.#local;
    const { options, platform } = this.#context;
    const text = `${slotRangesText(rangesOfSlots(slots))}\n`;
    const { epoch } = this.primary;
    const claim = `${epoch} ${text}`;
    if (claim === this.#claim || this.#isClaiming) return;
    this.#isClaiming = true;
    const name = slotsName({ atMs: platform.clock.nowMs(), stream: noStream, number: epoch });
    const store = openStore(platform, options.destination, accessOf(server.config));
    const bytes = latin1Bytes(text + nameLine(name));
    const failed = await outcome<undefined>((done) => store.put(this.plan.name, name, bytes, done));
    this.#isClaiming = false;
    if (failed === undefined) this.#claim = claim;
    else if (failed.message !== this.#claimError) {
      server.log.write('warning', `Cannot store the shard's slots: ${failed.message}`);
    }
    this.#claimError = failed?.message;
  }

  requestSnapshot(): void {
    const { backups, log } = this.#local.server;
    const refusal = backups.requestSnapshot();
    if (refusal !== undefined) log.write('warning', `Cannot take a snapshot now: ${refusal}`);
  }

  /** Uploads the pending changes and stops. Returns false if some could not be uploaded. */
  async close(): Promise<boolean> {
    await this.#local.close();
    return (this.#local.server.backups.sender?.unsentBytes ?? 0) === 0;
  }
}
