/** The interface through which the command engine calls the cluster layer. */
import type { Command } from './command.ts';
import type { Context } from './context.ts';
import type { FanOutQuery } from './fan-out.ts';
import type { Session } from './session.ts';
import type { Shards } from './shards.ts';

export interface ClusterHooks {
  /**
   * Returns a redirection error for the command, or undefined if this node can run the command. The
   * command's arguments are read from the engine's `Context`.
   */
  redirect(session: Session, command: Command): string | undefined;
  /** Returns the error for reads or writes while the cluster, or a part of this shard, is down. */
  standingRefusal(isWrite: boolean): string | undefined;
  /** Returns the slot of the command's keys, or -1 if it has no keys. */
  slotOf(command: Command): number;
  /** Returns true if this node serves the slot or is importing it. */
  needsSlot(slot: number): boolean;
  /** Returns true if the slot of the command's keys is being migrated or imported key by key. */
  isSlotOpen(command: Command): boolean;
  /** Runs the current command (`ctx.command`) on all shards. */
  fanOut<Part>(ctx: Context, query: FanOutQuery<Part>): void;
  shards(): Shards;
  /** Called after a client flushes a database. */
  flushed(): void;
  /**
   * Forwards a pub/sub message to all other nodes. A sharded message goes only to the other nodes
   * of this node's shard.
   */
  spread(isSharded: boolean, channel: Uint8Array, message: Uint8Array): void;
}
