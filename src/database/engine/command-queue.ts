/**
 * Copies of commands for later execution. The receive buffer that they came in is reused.
 *
 * A script's writes reach a replica or the AOF as one transaction, which may have millions of
 * commands. Objects for each of them would fill the JavaScript heap, so a queue packs its commands
 * into blocks outside the heap:
 *
 *   count  length  bytes  length  bytes …          numbers have 4 bytes, little-endian
 */
import { assert } from '../../common/base/assert.ts';
import { copyBytes } from '../../common/base/bytes.ts';
import type { KeptRequest } from './args.ts';
import type { Command } from './command.ts';

export interface QueuedCommand extends KeptRequest {
  readonly command: Command;
}

const numberBytes = 4;
/** Blocks grow up to this size. A longer command gets a block of its own. */
const blockBytesMax = 1024 * 1024;

// An allocation outside the heap costs as much as a short transaction, so each queue begins with a
// part of a shared block. The last part can grow in place, and is reused after `release`. A replica
// runs one transaction at a time, so it rarely allocates.
const partBytes = 512;
const sharedBytes = 32 * partBytes;
let shared = new Uint8Array(0);
let sharedEnd = 0;

export class CommandQueue {
  readonly commands: Command[] = [];
  /** For each command, its block and its position there. */
  readonly #blocks: Uint8Array[] = [];
  readonly #starts: number[] = [];
  /** The free space is #block[#end, #limit). */
  #block: Uint8Array;
  #end: number;
  #limit: number;
  #blockBytes = partBytes;
  /** The queue's part of a shared block is #partBlock[#partAt, #partEnd). */
  readonly #partBlock: Uint8Array;
  readonly #partAt: number;
  #partEnd: number;
  #isReleased = false;

  constructor() {
    if (sharedEnd + partBytes > shared.length) {
      shared = new Uint8Array(sharedBytes);
      sharedEnd = 0;
    }
    this.#block = shared;
    this.#end = sharedEnd;
    sharedEnd += partBytes;
    this.#limit = sharedEnd;
    this.#partBlock = shared;
    this.#partAt = this.#end;
    this.#partEnd = sharedEnd;
  }

  /** Gives up the commands' bytes. */
  release(): void {
    if (this.#hasLastPart) sharedEnd = this.#partAt;
    this.#isReleased = true;
  }

  get #hasLastPart(): boolean {
    return !this.#isReleased && this.#partBlock === shared && this.#partEnd === sharedEnd;
  }

  get length(): number {
    return this.commands.length;
  }

  /** Returns the size of the arguments. */
  push(command: Command, request: KeptRequest): number {
    const { bounds, bytes, count } = request;
    const length = argumentBytes(request);
    const block = this.#blockFor(length + numberBytes * (count + 1));
    this.commands.push(command);
    this.#blocks.push(block);
    this.#starts.push(this.#end);
    let at = writeNumber(count, block, this.#end);
    for (let i = 0; i < count; i++) {
      const start = bounds[2 * i];
      const end = bounds[2 * i + 1];
      at = writeNumber(end - start, block, at);
      copyBytes(bytes, start, end, block, at);
      at += end - start;
    }
    this.#end = at;
    return length;
  }

  #blockFor(size: number): Uint8Array {
    const end = this.#end + size;
    if (end <= this.#limit) return this.#block;
    if (this.#block === shared && this.#hasLastPart) {
      if (end <= shared.length) {
        this.#limit = this.#partEnd = sharedEnd = end;
        return shared;
      }
      // Later queues would find as little room here.
      if (this.#partAt > 0) shared = new Uint8Array(0);
    }
    this.#blockBytes = Math.min(blockBytesMax, 4 * this.#blockBytes);
    this.#block = new Uint8Array(Math.max(size, this.#blockBytes));
    this.#end = 0;
    this.#limit = this.#block.length;
    return this.#block;
  }

  /** The result's `bytes` also hold other commands. Its `bounds` are `room`, if that suffices. */
  at(index: number, room?: Int32Array): QueuedCommand {
    assert(!this.#isReleased, 'queue: released commands are not read');
    const bytes = this.#blocks[index];
    let at = this.#starts[index];
    const count = readNumber(bytes, at);
    const bounds = room && room.length >= 2 * count ? room : new Int32Array(2 * count);
    at += numberBytes;
    for (let i = 0; i < count; i++) {
      bounds[2 * i] = at + numberBytes;
      at += numberBytes + readNumber(bytes, at);
      bounds[2 * i + 1] = at;
    }
    return { command: this.commands[index], bytes, bounds, count };
  }
}

/** Copies one command. */
export function keepArgs(command: Command, request: KeptRequest): QueuedCommand {
  const { bounds, bytes, count } = request;
  const kept = new Int32Array(count * 2);
  const copy = new Uint8Array(argumentBytes(request));
  let at = 0;
  for (let i = 0; i < count; i++) {
    const start = bounds[2 * i];
    const end = bounds[2 * i + 1];
    copyBytes(bytes, start, end, copy, at);
    kept[2 * i] = at;
    at += end - start;
    kept[2 * i + 1] = at;
  }
  return { command, bytes: copy, bounds: kept, count };
}

function argumentBytes({ bounds, count }: KeptRequest): number {
  let length = 0;
  for (let i = 0; i < count; i++) length += bounds[2 * i + 1] - bounds[2 * i];
  return length;
}

function writeNumber(value: number, bytes: Uint8Array, at: number): number {
  for (let i = 0; i < numberBytes; i++) bytes[at + i] = value >>> (8 * i);
  return at + numberBytes;
}

function readNumber(bytes: Uint8Array, at: number): number {
  return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
}
