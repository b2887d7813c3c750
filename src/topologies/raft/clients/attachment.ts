/**
 * An *attachment* is a period in which one leader runs the requests of one member's clients. It
 * ends with the leader's term or with the connection to the leader. The leader numbers the turns of
 * its event loop, and releases the output of a turn once everything that the turn revealed is
 * committed.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Hold } from '../../../database/engine/clients/commit-barrier.ts';
import type { Channel } from '../transport/channel.ts';

export interface Attachment {
  readonly term: number;
  /** Undefined if this member is the leader. */
  readonly channel: Channel | undefined;
  releasedTurn: number;
  /** For each entry up to here, this member has been told which of its clients wrote it. */
  reportedIndex: number;
  /** The last entry that this member got from that leader, and the offset at which it ends. */
  heardIndex: number;
  heardOffset: number;
}

export function newAttachment(term: number, channel?: Channel, reportedIndex = 0): Attachment {
  return { term, channel, releasedTurn: 0, reportedIndex, heardIndex: 0, heardOffset: 0 };
}

/** What the log says about an attachment that has ended. */
export interface Outcome {
  /** Whether the old leader's entry at an index was committed; undefined if that is unknown. */
  isCommitted(index: number): boolean | undefined;
  /** True if the group has committed changes whose messages this member may not have received. */
  readonly hasGap: boolean;
}

export interface Turn {
  /** The number of the turn, or 0 for output that need not wait. */
  readonly turn: number;
  /** The last entry that the turn's output may reveal. */
  readonly entryIndex: number;
  /** True if that entry was created after the turn's commands ran. */
  readonly isOwnEntry: boolean;
}

export const noTurn: Turn = { turn: 0, entryIndex: 0, isOwnEntry: false };

/** One client's output of one turn, with the input and the changes of state that it stands for. */
export class TurnHold implements Hold {
  length = 0;
  turn: number;
  readonly entryIndex: number;
  readonly isOwnEntry: boolean;
  readonly consumedBytes: number;
  readonly changes: Uint8Array;
  readonly #attachment: Attachment;
  readonly #owner: { answered(hold: TurnHold): void };

  constructor(
    owner: { answered(hold: TurnHold): void },
    attachment: Attachment,
    { entryIndex, isOwnEntry, turn }: Turn,
    consumedBytes: number,
    changes: Uint8Array,
  ) {
    this.#owner = owner;
    this.#attachment = attachment;
    this.turn = turn;
    this.entryIndex = entryIndex;
    this.isOwnEntry = isOwnEntry;
    this.consumedBytes = consumedBytes;
    this.changes = changes;
  }

  get isOver(): boolean {
    return this.turn <= this.#attachment.releasedTurn;
  }

  release(bytes: Uint8Array, start: number, end: number, output: ReplyWriter): void {
    if (end > start) output.raw(bytes, start, end);
    this.#owner.answered(this);
  }
}
