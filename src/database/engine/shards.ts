/** Access to the other shards of a cluster, for state that all of them must share. */
import type { Reply } from '../../common/resp/reply.ts';
import type { Context } from './context.ts';
import type { Session } from './session.ts';

export interface ShardCommand {
  readonly database: number;
  readonly words: readonly string[];
  /** True if it is safe to send the command twice. */
  readonly isIdempotent: boolean;
}

export interface Primary {
  readonly id: string;
  /** HOST:PORT, for messages. */
  readonly address: string;
  readonly ownsSlots: boolean;
  /** Sends a command and calls `answered` exactly once. A failure is passed as an error reply. */
  send(command: ShardCommand, answered: (reply: Reply) => void): void;
}

export interface Shards {
  /**
   * Returns this node's role in the session's command. The role is `shard` if a coordinating node
   * sent the command. If a client sent it, the role is `alone` when this node has all the keys of
   * the cluster, and `coordinator` otherwise.
   */
  roleOf(session: Session): 'alone' | 'coordinator' | 'shard';
  /** The lowest slot that this node owns, if it owns any. */
  readonly firstSlot: number | undefined;
  /** All primaries, including this node, except those that have failed and own no slots. */
  primaries(): readonly Primary[];
  /**
   * Blocks the running command and returns a function that unblocks it. Call that function
   * asynchronously, with the command's reply: an error, an integer or OK.
   */
  hold(ctx: Context): (outcome: Reply) => void;
  /** Runs `work` asynchronously after `ms` milliseconds. */
  after(ms: number, work: () => void): void;
}
