/** The inbox: a receive buffer that all connections of a network read into, one at a time. */
import type { ConnectionHandler } from '../platform/network.ts';
import { ReadWindow } from './network/read-window.ts';

/**
 * The buffer's size does not affect short requests. Pipelines of 100 KB cost 20% less with a 128
 * KiB buffer than with 64 KiB, and 256 KiB brings no further gain.
 */
const bytesMax = 131_072;

export class Inbox {
  readonly bytes = new Uint8Array(bytesMax);
  /** The part of the buffer that the next reads may fill. */
  readonly window = new ReadWindow(this.bytes);
}

/** A placeholder until a connection gets its real handler, which happens before any event. */
export const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };
