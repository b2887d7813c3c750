/** The inbox: a receive buffer that all connections of a network read into, one at a time. */
import type { ConnectionHandler } from '../../common/platform/network.ts';
import { ReadWindow } from './network/read-window.ts';

/**
 * Short requests take the same time with any buffer size. Pipelines gain up to 128 KiB, and full
 * syncs beyond that. A larger buffer would let one read delay other clients for too long.
 */
const bytesMax = 262_144;

export class Inbox {
  readonly bytes = new Uint8Array(bytesMax);
  /** The part of the buffer that the next reads may fill. */
  readonly window = new ReadWindow(this.bytes);
}

/** A placeholder until a connection gets its real handler, which happens before any event. */
export const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };
