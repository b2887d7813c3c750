/**
 * The messages between the page and its workers. Each worker runs either one database or one
 * deployment, so the page can end either by terminating its worker, even during an endless script.
 */

import type { Reply } from '../../../common/replies/reply.ts';
import type { AofPart } from '../../../host/data-file.ts';
import type { RunName } from './catalog.ts';
import type { Action, Recording } from './recording.ts';
import type { Signal } from './signals.ts';

/** The prompt keeps its connection's state, such as MULTI, so the key browser needs another. */
export type Caller = 'prompt' | 'browser';

export type DatabaseRequest =
  | { readonly is: 'select'; readonly files: readonly File[] }
  /** Without a selection, the database gets the sample data. */
  | { readonly is: 'open'; readonly selection: Selection | undefined }
  | {
      readonly is: 'run';
      readonly caller: Caller;
      readonly commands: readonly string[][];
      readonly stringBytes?: number | undefined;
    };

export type DeploymentRequest =
  | { readonly is: 'start'; readonly name: RunName; readonly replay: Recording | undefined }
  | { readonly is: 'restore'; readonly name: RunName; readonly kept: KeptRun }
  | { readonly is: 'back' }
  | { readonly is: 'act'; readonly action: Action }
  | { readonly is: 'clock'; readonly isPlaying: boolean }
  | { readonly is: 'speed'; readonly speed: number }
  | { readonly is: 'skip' };

export type KeptRun = Pick<Frame, 'isPlaying' | 'recording' | 'speed'>;

export type Request = DatabaseRequest | DeploymentRequest;

export interface Selection {
  /** The chosen file. For a multi-part AOF, it has the name, size, date and start of the whole. */
  readonly file: File;
  readonly parts?: readonly AofPart[];
  readonly is: 'single file' | 'listed parts' | 'unlisted parts' | 'only a base';
  /** The names of chosen data files that the manifest does not list. */
  readonly ignored: readonly string[];
}

export interface Opened {
  readonly version: string;
  readonly keys: number;
  /** Undefined for the sample data. */
  readonly loaded: LoadedFile | undefined;
  /** The number of the first database that has keys, or 0 if none has. */
  readonly firstDatabase: number;
}

export interface LoadedFile {
  readonly head: FileHead;
  readonly format: 'rdb' | 'aof';
  /** The time at which the server's clock stands. */
  readonly clockMs: number;
  /** The file's modification time, or the date of its snapshot if that is later. */
  readonly modifiedMs: number;
  /** The keys that had expired at that time, and were skipped. */
  readonly expiredKeys: number;
  /** The bytes at the end of the file that were left out. */
  readonly unreadBytes: number;
}

/** What an RDB file says about itself. Whatever it does not say is 0 or ''. */
export interface FileHead {
  readonly rdbVersion: number;
  /** Such as `Redis 7.2.4`. */
  readonly writer: string;
  readonly savedMs: number;
  /** The writer's `used_memory`. */
  readonly usedBytes: number;
  readonly isAofBase: boolean;
}

export interface Results {
  /** A string is the reason for a refusal. */
  readonly select: Selection | string;
  readonly open: Opened;
  readonly run: readonly Reply[];
}

/** What a worker reports without being asked. */
export type Notice =
  | { readonly is: 'progress'; readonly share: number }
  | { readonly is: 'frame'; readonly frame: Frame }
  | { readonly is: 'exchanges'; readonly exchanges: readonly Exchange[] }
  | { readonly is: 'failed'; readonly why: string };

export type FromWorker =
  | Notice
  | {
      readonly is: 'result';
      readonly id: number;
      readonly value?: unknown;
      readonly error?: string;
    };

/** A command and its reply. */
export interface Exchange {
  readonly number: number;
  /** What the prompt showed, such as the node's name. */
  readonly prompt: string;
  /** Empty for a message of a subscription or of MONITOR. */
  readonly line: string;
  /** Undefined until it arrives. */
  readonly reply: Reply | undefined;
}

/** The state of a deployment at one moment. */
export interface Frame {
  readonly nodes: readonly NodePicture[];
  readonly client: ClientPicture;
  readonly events: readonly LogEntry[];
  readonly log: readonly LogEntry[];
  /** The messages to draw now, and the latest ones other than pings. */
  readonly signals: readonly Signal[];
  readonly decisions: readonly Signal[];
  readonly guide: GuidePicture | undefined;
  /** The run so far. Its `endMs` is the current time. */
  readonly recording: Recording;
  readonly isPlaying: boolean;
  readonly speed: number;
  /** A link's replay ends as `same` or `different`. `restoring` replays the visitor's own run. */
  readonly replay: 'none' | 'restoring' | 'running' | 'same' | 'different';
}

export interface NodePicture {
  readonly name: string;
  readonly address: string;
  /** For a node that is not running, the role that it had last. */
  readonly role: 'primary' | 'replica' | 'leader' | 'follower' | 'candidate' | 'sentinel';
  readonly state: 'running' | 'starting' | 'paused' | 'killed' | 'no power';
  /** True if the node is behind the partition. All such nodes can reach each other. */
  readonly isCut: boolean;
  /** The node that this one replicates from, and whether it regards that link as working. */
  readonly source?: { readonly name: string; readonly isUp: boolean };
  /** Short lines about the node, such as its offset. */
  readonly facts: readonly string[];
  /** A problem that the node has noticed. */
  readonly warning?: string;
  /** In a cluster, the slots that the node claims, and the number of its shard. */
  readonly slots?: readonly (readonly [number, number])[];
  readonly shard?: number;
}

export interface ClientPicture {
  readonly isCut: boolean;
  /** The nodes that it sends its writes to. */
  readonly targets: readonly { readonly name: string; readonly isUp: boolean }[];
  readonly acknowledged: number;
  readonly failed: number;
  readonly lost: number;
  /** The key of the first lost write, or ''. */
  readonly firstLost: string;
  /** Why the latest write failed, or '' if it succeeded. */
  readonly problem: string;
}

export interface LogEntry {
  readonly number: number;
  readonly atMs: number;
  readonly node: string;
  /** A line of the node's log, as a byte string. Empty for a fault that was injected. */
  readonly line: string;
  /** What the line or the fault means, or '' for a line of little interest. */
  readonly meaning: string;
}

export interface GuidePicture {
  readonly text: string;
  /** The earlier explanations, oldest first. */
  readonly earlier: readonly string[];
  /** The label of the button that continues, if the guide waits for the visitor. */
  readonly button: string | undefined;
  readonly state: 'waiting' | 'running' | 'finished' | 'abandoned';
}
