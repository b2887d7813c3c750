/**
 * TCP keepalive settings, as in Redis: after the idle time, the kernel sends 3 probes at intervals
 * of a third of the idle time.
 */
export const keepAliveProbes = 3;

/** Returns the interval between probes, in seconds. */
export function probeSeconds(idleSeconds: number): number {
  return Math.max(1, Math.floor(idleSeconds / keepAliveProbes));
}

/**
 * How long an ended connection waits for its peer to read output that the network has copied. The
 * connection's owner considers that output sent, so no other limit applies to it. The kernel gives
 * up on the output of a closed socket in the same way.
 */
export const lingerMsMax = 120_000;
