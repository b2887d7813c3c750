/**
 * The file in which a member keeps its identity and its vote; see docs/formats/raft.md. The file is
 * replaced atomically. A directory without this file belongs to no group.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { MemberId } from '../core/membership.ts';
import type { HardState } from '../core/protocol.ts';

/**
 * The version of the directory and the log. A file of version 1 moves up when it is next saved,
 * which is at start-up, and a log when its next leader begins to serve.
 */
export const formatVersion = 2;
const heading = 'starling-raft';

/** What the file holds besides the core's hard state. */
export interface MemberState {
  readonly id: MemberId;
  /** The group's ID, which is also its replication ID. */
  group: string;
  /** The secret with which members authenticate to each other. */
  key: string;
  /** Set once the key has been replaced; see membership/group-key.ts. */
  keyGeneration?: string | undefined;
  formerKeys?: readonly string[] | undefined;
  /** The group's tag in backups before the latest RAFT RECOVER; see settings/group-backup.ts. */
  formerTag?: string | undefined;
  /** The latest `raft-clone`, and the group that the directory belonged to before it, if any. */
  clone?: { readonly name: string; readonly from: string };
  /** A digest of each shared setting as the member's own configuration last gave it. */
  configured: Readonly<Record<string, string>>;
  /** The same for the settings that CONFIG REWRITE or ACL SAVE has written since. */
  written?: Readonly<Record<string, string>>;
  /** The settings that the configuration states, or has dropped; see settings/removals.ts. */
  stated?: readonly string[];
  /** Those of them that CONFIG REWRITE or ACL SAVE has added. */
  copied?: readonly string[];
  /** The leader's snapshot that the data stems from; see comparison/provenance.ts. */
  copy?: { readonly source: MemberId; readonly index: number };
}

export type StoredState = MemberState & HardState;

export function saveState(disk: Disk, directory: string, state: StoredState): Failure | undefined {
  const { integrity, ...rest } = state;
  const body = `${heading} ${formatVersion}\n${JSON.stringify({ ...rest, standing: integrity })}\n`;
  return disk.replaceTextNow(`${directory}/state`, `${body}${digestOf(body)}\n`);
}

/** Returns undefined if there is no state file. */
export function loadState(disk: Disk, directory: string): StoredState | Failure | undefined {
  const path = `${directory}/state`;
  const text = disk.loadTextNow(path);
  if (text instanceof Failure) return text.code === 'ENOENT' ? undefined : text;
  const [first, json, digest] = text.split(/\r?\n/);
  const [word, version] = first.split(' ');
  if (word === heading && Number(version) > formatVersion) {
    return new Failure('EINVAL', `${path} has format version ${version}; upgrade Starling`);
  }
  if (digest !== digestOf(`${first}\n${json}\n`)) {
    return new Failure('EINVAL', `${path} is corrupt`);
  }
  const { standing, ...rest } = JSON.parse(json);
  return { ...rest, integrity: standing };
}

function digestOf(text: string): string {
  return sha256Hex(latin1Bytes(text));
}
