/**
 * A stub for `Carrier`, the engine's interface to a connection. It is used by sessions that have no
 * connection: those for AOF loading, scripts and tests.
 */
import type { Carrier } from './session.ts';

export const noCarrier: Carrier = {
  remoteAddress: '',
  localAddress: '',
  isUnixSocket: false,
  isLocal: true,
  descriptor: -1,
  wake() {},
  close() {},
  isDestroyed: false,
  isDraining: false,
  queryBytes: 0,
  queryArgumentBytes: 0,
  queryFreeBytes: 0,
  heldBytes: 0,
  outputBytes: 0,
  replyShareBytes: 0,
  replyPeakBytes: 0,
  setSuspended() {},
};
