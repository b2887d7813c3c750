/**
 * Finds where two replication histories diverged. Each server has a current replication ID, and a
 * previous ID that is valid up to an offset:
 *
 *     ours    aaaa ───────────────┬──────▶ 900
 *     theirs  bbbb, formerly aaaa └ 700 ──▶        only we have our last 200 bytes
 *
 * Every Redis since 4.0 reports these IDs in INFO. The replica's handshake sends INFO before PSYNC,
 * so the primary's IDs might have changed by the time it replies to PSYNC.
 */

import { asciiLower } from '../../common/base/ascii.ts';
import { Info } from '../../common/replies/info.ts';
import { type History, noId } from './history.ts';
import { readAncestors } from './lost-writes/ancestors.ts';
import { type StartupReport, startupOf } from './restart/startup-report.ts';

/** A server's current and former replication IDs, with their offsets. */
export interface Lineage {
  readonly id: string;
  readonly offset: number;
  readonly secondId: string;
  /** The first offset (1-based) for which `secondId` is not valid, or -1 if there is none. */
  readonly secondOffset: number;
  /** Older IDs, each with the offset up to which the data includes that stream. */
  readonly ancestors?: readonly (readonly [id: string, offset: number])[];
}

/** What a replica learns about its primary during the handshake. */
export interface PrimaryReport {
  readonly lineage: Lineage;
  readonly isReplica?: boolean;
  /** True for a replica that cannot serve a sync now. */
  readonly isLinkDown?: boolean;
  /** For a replica: true if an operator or a failover chose its data. Redis omits this. */
  readonly isRepointed?: boolean;
  readonly isSemiSync?: boolean;
  /** False if it has synced with another primary since its start. Redis does not report this. */
  readonly isStartupData?: boolean;
  readonly startup?: StartupReport | undefined;
}

/** Returns the offset up to which both histories agree, or undefined if they share no ID. */
export function sharedOffset(ours: Lineage, theirs: Lineage): number | undefined {
  let shared: number | undefined;
  for (const [id, end] of namesOf(ours)) {
    for (const [other, otherEnd] of namesOf(theirs)) {
      if (id === other) shared = Math.max(shared ?? 0, Math.min(end, otherEnd));
    }
  }
  return shared;
}

/** Returns the offset up to which the history includes the stream `id`, if it does. */
export function endOf(lineage: Lineage, id: string): number | undefined {
  const whole = { id, offset: Number.POSITIVE_INFINITY, secondId: noId, secondOffset: -1 };
  return sharedOffset(lineage, whole);
}

type Name = readonly [id: string, end: number];

function namesOf({ ancestors = [], id, offset, secondId, secondOffset }: Lineage): Name[] {
  const names: Name[] = [[asciiLower(id), offset], ...ancestors];
  if (secondId !== noId) names.push([asciiLower(secondId), secondOffset - 1]);
  return names;
}

/** Returns a snapshot of the history's IDs and offsets. */
export function lineageOf({ id, offset, secondId, secondOffset }: History): Lineage {
  return { id, offset, secondId, secondOffset };
}

const bytesMax = 64 * 1024 * 1024;
/**
 * INFO has a line for each database in use. Fields that begin after this many bytes are ignored.
 */
const keptBytesMax = 256 * 1024;
const lineEndBytes = 2;

/** Reads the reply to INFO, line by line. */
export class LineageReader {
  readonly #lines: string[] = [];
  #fields: ReadonlyMap<string, string> = new Map();
  /**
   * The number of bytes left in the reply, including the final CRLF. Negative until the header is
   * read.
   */
  #leftBytes = -1;
  #takenBytes = 0;

  /** Consumes a line without its terminator. Returns true if it was the last line of the reply. */
  take(line: string): boolean {
    if (this.#leftBytes < 0) {
      const length = Number(line.slice(1));
      const isText = line.startsWith('$') && length >= 0 && length <= bytesMax;
      this.#leftBytes = isText ? length + lineEndBytes : 0;
      return !isText;
    }
    this.#leftBytes -= line.length + lineEndBytes;
    this.#takenBytes += line.length;
    if (this.#takenBytes <= keptBytesMax) this.#lines.push(line);
    if (this.#leftBytes > 0) return false;
    this.#fields = new Info(this.#lines.splice(0).join('\n')).fields;
    return true;
  }

  /** True if the server supports REPLICATION REPLAY, which reapplies writes lost in a failover. */
  get canReplay(): boolean {
    return this.#fields.has('former_replids');
  }

  /** Undefined if the primary did not report its IDs. */
  get report(): PrimaryReport | undefined {
    const { lineage } = this;
    if (lineage === undefined) return undefined;
    const fields = this.#fields;
    const repointed = fields.get('master_repointed');
    const seconds = Number(fields.get('startup_data_seconds'));
    return {
      lineage,
      isReplica: fields.get('role') === 'slave',
      isLinkDown: fields.get('master_link_status') === 'down',
      ...(repointed === undefined ? {} : { isRepointed: repointed === 'yes' }),
      isSemiSync: fields.has('sync_writes_replicas'),
      ...(Number.isSafeInteger(seconds) ? { isStartupData: seconds >= 0 } : {}),
      startup: startupOf(fields, lineage),
    };
  }

  get lineage(): Lineage | undefined {
    const fields = this.#fields;
    const id = fields.get('master_replid');
    const secondId = fields.get('master_replid2');
    const offset = Number(fields.get('master_repl_offset'));
    const secondOffset = Number(fields.get('second_repl_offset'));
    if (id === undefined || secondId === undefined) return undefined;
    if (!Number.isSafeInteger(offset) || !Number.isSafeInteger(secondOffset)) return undefined;
    const lineage = { id, offset, secondId, secondOffset };
    const former = fields.get('former_replids');
    return former === undefined ? lineage : { ...lineage, ancestors: readAncestors(former) };
  }
}
