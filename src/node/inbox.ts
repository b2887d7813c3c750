/** The inbox: a receive buffer that all connections of a network read into, one at a time. */
import type { ConnectionHandler } from '../platform/network.ts';
import { ReadWindow } from './network/read-window.ts';

/**
 * Short requests take the same time with any buffer size. A 100 KB pipeline costs 20% less to
 * process with a 128 KiB buffer than with a 64 KiB one. A 256 KiB buffer brings no further gain.
 */
const bytesMax = 131_072;

export class Inbox {
  readonly bytes = new Uint8Array(bytesMax);
  /** The part of the buffer that the next reads may fill. */
  readonly window = new ReadWindow(this.bytes);
}

/** A placeholder until a connection gets its real handler, which happens before any event. */
export const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };
