/**
 * Tells the data files that this server wrote from those that someone has put there, so that a
 * restore is not mistaken for an accident. A server that takes part in replication records a stamp
 * of each file; see docs/formats/ledger.md.
 *
 * (1) A stamp includes the inode's change time, which no copy preserves.
 * (2) A file without a matching stamp is not the server's own. A lost or torn record therefore
 *     only makes the replicas behave as in Redis, and no client waits for the record's fsync.
 * (3) The AOF has no stamp after a shutdown. It was complete then, so if it lacks a write at the
 *     next start, it has been edited.
 */
import { latin1Bytes } from '../../base/bytes.ts';
import { type Manifest, manifestName } from '../../persistence/aof/manifest.ts';
import { readPart } from '../../persistence/file-survey.ts';
import { Failure } from '../../platform/failure.ts';
import type { ReplicationHost } from '../host.ts';

type FileOrigin = 'none' | 'own' | 'other';

const recordPattern = /^rdb (.*)\naof (.*)\nsentinel ([01])\n$/;
const recordBytesMax = 256;

export class OwnFiles {
  /** What was there at start-up. */
  found: { readonly rdb: FileOrigin; readonly aof: FileOrigin } = { rdb: 'none', aof: 'none' };
  /** True if Sentinels monitor this server. After a restart, they may take a while to connect. */
  isMonitored = false;
  readonly #server: ReplicationHost;
  #rdb = '';
  #aof = '';
  #stampedManifest: Manifest | undefined;
  /** The record on disk, or empty if there is none. */
  #text = '';

  constructor(server: ReplicationHost) {
    this.#server = server;
  }

  /** Called at start-up, before any data file is changed. */
  survey(): void {
    const { dataFiles, platform } = this.#server;
    this.#text = readPart(platform.disk, this.#path, [0, recordBytesMax]);
    const [, rdb = '', aof = '', sentinel] = recordPattern.exec(this.#text) ?? [];
    const originOf = (path: string, recorded: string): FileOrigin => {
      const stamp = this.#stampOf(path);
      if (stamp === '') return 'none';
      return stamp === recorded ? 'own' : 'other';
    };
    this.found = { rdb: originOf(dataFiles.rdbPath, rdb), aof: originOf(this.#manifestPath, aof) };
    this.#rdb = rdb;
    this.#aof = aof;
    this.isMonitored = sentinel === '1';
  }

  /** True while the RDB file is one that someone else put there before the start. */
  get hasRestoredRdb(): boolean {
    const stamp = this.#stampOf(this.#server.dataFiles.rdbPath);
    return this.found.rdb === 'other' && stamp !== this.#rdb;
  }

  /** Called when the server has replaced its RDB file. */
  rdbWritten(): void {
    this.#rdb = this.#stampOf(this.#server.dataFiles.rdbPath);
    this.#record();
  }

  /** Called regularly while the server is in sync with a primary or a replica. */
  update(): void {
    const { manifest, state } = this.#server.aof.log;
    if (state === 'on' && manifest !== this.#stampedManifest) {
      this.#stampedManifest = manifest;
      this.#aof = this.#stampOf(this.#manifestPath);
    }
    this.#record();
  }

  /** See (3). */
  shuttingDown(): void {
    const { manifest, state } = this.#server.aof.log;
    if (state !== 'on' || manifest !== this.#stampedManifest) return;
    this.#aof = '';
    this.#record();
  }

  #record(): void {
    const { platform, replication } = this.#server;
    const isReplicated = replication.isReplica || replication.history.backlog !== undefined;
    const isNeeded = isReplicated && !replication.isRaftMember && this.#rdb + this.#aof !== '';
    if (!isNeeded && this.#text === '') return;
    const text = `rdb ${this.#rdb}\naof ${this.#aof}\nsentinel ${Number(this.isMonitored)}\n`;
    if (text === this.#text) return;
    this.#text = text;
    const file = platform.disk.openNow(this.#path, 'write');
    if (file instanceof Failure) return;
    file.writeNow(latin1Bytes(text), 0, text.length);
    file.sync(() => file.close(() => {}));
    platform.disk.syncDirectory(platform.host.currentDirectory(), () => {});
  }

  /** Returns an empty string if the file does not exist. */
  #stampOf(path: string): string {
    const stat = this.#server.platform.disk.statNow(path);
    return stat instanceof Failure ? '' : `${stat.sizeBytes} ${stat.changedMs ?? stat.modifiedMs}`;
  }

  get #manifestPath(): string {
    const { directory } = this.#server.aof.log;
    return directory.pathOf(manifestName(directory.logName));
  }

  get #path(): string {
    const { config, platform } = this.#server;
    return `${platform.host.currentDirectory()}/.${config.text('dbfilename')}.own`;
  }
}
