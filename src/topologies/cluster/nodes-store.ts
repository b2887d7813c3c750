/**
 * Stores nodes.conf, and a log of the changes since nodes.conf was last fsynced (nodes-recent.ts).
 *
 * (1) After a period without changes, nodes.conf is brought up to date and the log is removed.
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import type { Disk, File } from '../../common/platform/disk.ts';
import { Failure } from '../../common/platform/failure.ts';
import { latestText, recentEntry, sumOf } from './nodes-recent.ts';

const rewriteDelayMs = 1000;
/** When the log reaches this size, nodes.conf is rewritten and fsynced. */
const recentBytesMax = 4 * 1024 * 1024;

export class NodesStore {
  readonly path: string;
  readonly #disk: Disk;
  /** Checksum of nodes.conf, or empty if the file does not exist yet. */
  #syncedSum = '';
  #recent: File | undefined;
  #recentBytes = 0;
  /**
   * The time at which `isBehind` first found nodes.conf stale, or 0. Every save resets this field
   * to 0.
   */
  #behindMs = 0;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.path = path;
  }

  get #recentPath(): string {
    return `${this.path}.recent`;
  }

  load(): string | Failure {
    const synced = this.#disk.loadTextNow(this.path);
    if (synced instanceof Failure) return synced;
    const recent = this.#disk.loadTextNow(this.#recentPath);
    const text = recent instanceof Failure ? synced : latestText(synced, recent);
    // Write the loaded state to nodes.conf and remove the log, so that new log entries are based on
    // that state.
    const failure = recent instanceof Failure ? undefined : this.#replace(text);
    if (failure !== undefined) return failure;
    this.#syncedSum = sumOf(text);
    return text;
  }

  /** Saves the state. Returns the failure if it could not be written. */
  save(text: string, isSynced: boolean): Failure | undefined {
    this.#behindMs = 0;
    const isShort = this.#recentBytes < recentBytesMax && this.#syncedSum !== '';
    return isSynced || !isShort ? this.#replace(text) : this.#add(text);
  }

  /** Returns true if nodes.conf has been stale for long enough to be rewritten. */
  isBehind(nowMs: number): boolean {
    if (this.#recent === undefined) return false;
    if (this.#behindMs === 0) this.#behindMs = nowMs;
    return nowMs - this.#behindMs >= rewriteDelayMs;
  }

  #replace(text: string): Failure | undefined {
    const failure = this.#disk.replaceTextNow(this.path, text);
    if (failure !== undefined) return failure;
    this.#syncedSum = sumOf(text);
    this.#recent?.closeNow();
    this.#recent = undefined;
    this.#recentBytes = 0;
    this.#disk.unlinkNow(this.#recentPath);
    return undefined;
  }

  #add(text: string): Failure | undefined {
    if (this.#recent === undefined) {
      const opened = this.#disk.openNow(this.#recentPath, 'write');
      if (opened instanceof Failure) return opened;
      this.#recent = opened;
    }
    const bytes = latin1Bytes(recentEntry(this.#syncedSum, text));
    this.#recentBytes += bytes.length;
    const written = this.#recent.writeNow(bytes, 0, bytes.length);
    if (written instanceof Failure) return written;
    // A short write means that the disk is full. Try to rewrite nodes.conf instead, which returns
    // the actual error if it fails too.
    return written < bytes.length ? this.#replace(text) : undefined;
  }
}
