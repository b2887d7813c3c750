/**
 * Sets up direct sockets, which are served by direct system calls instead of libuv. Also provides
 * the self-test that runs before they are used for clients.
 */
import { Failure } from '../../../common/platform/failure.ts';
import type { NetworkBackend } from '../../../common/platform/network.ts';
import { attempt } from '../failures.ts';
import { findPipes } from '../io-threads/handle-pipe.ts';
import type { SocketInternals } from '../network/socket-internals.ts';
import { clearTimeout, setTimeout } from '../timers.ts';
import type { Turn } from '../turn.ts';
import { openAio } from './aio.ts';
import { DirectHandle } from './direct-handle.ts';
import { batchBytes, DirectSockets } from './direct-sockets.ts';
import { openRing } from './io-ring.ts';
import { findSystem } from './system.ts';

const message = Uint8Array.of(0, 255, 13, 10, 42);
/**
 * The self-test's timeout. It expires only if a test message never arrives. The test normally takes
 * less than 1 ms.
 */
const probeTimeoutMs = 2000;

/**
 * Opens direct sockets with the `wanted` backend. If io_uring is unavailable, tries aio instead.
 * Returns undefined if libuv is to be used.
 */
export function openDirect(
  internals: SocketInternals,
  turn: Turn,
  wanted: NetworkBackend,
): DirectSockets | undefined {
  const system = wanted === 'libuv' ? undefined : findSystem();
  const pipes = system === undefined ? undefined : findPipes();
  if (system === undefined || pipes === undefined) return undefined;
  const memory = system.pin(new Uint8Array(batchBytes));
  const ring = wanted === 'io_uring' ? openRing(system, memory) : undefined;
  const batch = ring ?? openAio(system, memory);
  if (batch === undefined) return undefined;
  const host = { internals, pipes, turn };
  const sockets = attempt(() => new DirectSockets(system, host, batch));
  if (sockets instanceof Failure) return undefined;
  turn.queuesCalls = true;
  return sockets;
}

/** Sends a message each way over a socket pair, and passes true to `told` if both arrive. */
export function tryDirect(sockets: DirectSockets, told: (works: boolean) => void): void {
  const origin = { peer: {}, keepAliveSeconds: 0 };
  const pair = sockets.system.socketPair() ?? [];
  const handles = pair.map((fd) => new DirectHandle(sockets, fd, origin));
  let missing = handles.length;
  let isOver = false;
  const end = (works: boolean): void => {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    for (const handle of handles) handle.close(() => {});
    if (!works) sockets.poller.close();
    sockets.turn.soon(() => told(works));
  };
  const timer = setTimeout(() => end(false), probeTimeoutMs);
  const read = (length: number): undefined => {
    const { bytes } = sockets.inbox;
    if (length !== message.length || message.some((byte, i) => bytes[i] !== byte)) end(false);
    else if (--missing === 0) end(true);
  };
  const failed = attempt(() => {
    for (const handle of handles) {
      handle.owner = { read, wasCut: () => end(false) };
      handle.readStart();
    }
    sockets.sendAll(handles, [message, message], handles.length);
  });
  if (failed !== undefined || handles.length === 0) end(false);
}
