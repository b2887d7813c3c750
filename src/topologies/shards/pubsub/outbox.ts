/**
 * The messages that were published in this shard and that other shards may still lack. Every member
 * keeps them, so a new leader continues where the previous one stopped; see relay.ts.
 *
 * (1) Messages are numbered in log order. The shared setting `relay` holds their count, in the same
 *     entry as the messages, so a member numbers those that it has by counting back from the last.
 * (2) Beyond `bytesMax`, the oldest messages are dropped. A shard that lacks them sees the gap.
 */

import { assert } from '../../../common/base/assert.ts';
import type { SettingOwner } from '../../raft/settings/shared-settings.ts';
import type { ShardId } from '../map/shard-map.ts';
import type { Shard } from '../shard.ts';

export type Publication = readonly [channel: Uint8Array, message: Uint8Array];

export interface RelayState {
  /** The number of messages that were published in this shard. */
  published: number;
  /** How many of them all other shards have committed. */
  delivered: number;
  /** For each other shard: its Raft group, and how many of its messages this shard has seen. */
  received: Record<ShardId, readonly [group: string, count: number]>;
}

export const relaySetting = 'relay';
const bytesMax = 32 * 1024 * 1024;
/** About what a message takes on the heap besides its bytes. */
const overheadBytes = 400;

export function bytesOf([channel, message]: Publication): number {
  return channel.length + message.length + overheadBytes;
}

export class Outbox implements SettingOwner {
  state: RelayState = { published: 0, delivered: 0, received: {} };
  bytes = 0;
  readonly #shard: Shard;
  /** The messages begin at `#start`. Earlier places are cleared. */
  #messages: (Publication | undefined)[] = [];
  #start = 0;
  /** On the leader, the messages of the running command. A slow script is logged when it ends. */
  readonly #unlogged: Publication[] = [];

  constructor(shard: Shard) {
    const { engine } = shard.server;
    this.#shard = shard;
    shard.raft.settings.own(relaySetting, this);
    engine.fed.add(() => {
      if (this.#unlogged.length > 0) this.#logged();
    });
  }

  /** The number of the oldest message that this member has. */
  get first(): number {
    return Math.max(this.state.delivered, this.state.published - this.#count);
  }

  get #count(): number {
    return this.#messages.length - this.#start;
  }

  at(number: number): Publication {
    assert(number >= this.first, 'shard: a dropped message is never sent');
    return this.#messages[this.#messages.length - (this.state.published - number)] as Publication;
  }

  /** Called for each PUBLISH, on the leader and on members that apply the log. */
  add(channel: Uint8Array, message: Uint8Array): void {
    const copy: Publication = [new Uint8Array(channel), new Uint8Array(message)];
    if (this.#shard.leader === undefined) this.#keep(copy);
    else this.#unlogged.push(copy);
  }

  #logged(): void {
    const { leader, raft } = this.#shard;
    this.state.published += this.#unlogged.length;
    for (const one of this.#unlogged.splice(0)) this.#keep(one);
    raft.settings.changed(relaySetting);
    leader?.relay.published();
  }

  #keep(publication: Publication): void {
    this.#messages.push(publication);
    this.bytes += bytesOf(publication);
    while (this.bytes > bytesMax && this.#count > 1) this.#dropOldest();
  }

  /** Drops what all shards have. The followers hear of it with the next change of the setting. */
  delivered(count: number): void {
    this.state.delivered = count;
    while (this.#count > this.state.published - count) this.#dropOldest();
  }

  #dropOldest(): void {
    this.bytes -= bytesOf(this.#messages[this.#start] as Publication);
    this.#messages[this.#start++] = undefined;
    if (this.#start < this.#count) return;
    this.#messages = this.#messages.slice(this.#start);
    this.#start = 0;
  }

  /** The script that a leader was running when it ended never reaches the log. */
  leaderEnded(): void {
    this.#unlogged.length = 0;
  }

  // The shared setting.

  get text(): string {
    return JSON.stringify(this.state);
  }

  recorded(text: string | undefined): void {
    if (this.#shard.leader === undefined) this.restore(text);
  }

  /** Loading a snapshot first removes all settings, which drops all messages. */
  restore(text: string | undefined): void {
    this.state = text ? JSON.parse(text) : { published: 0, delivered: 0, received: {} };
    this.delivered(this.state.delivered);
  }
}
