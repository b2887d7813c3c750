/** Finds free ports for hosted servers. Another program may take one before it is used. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';

const portTriesMax = 10;

/** Runs `work` with free ports, and retries with new ones if another program takes one first. */
export async function onFreePorts<Result>(
  count: number,
  work: (ports: readonly number[]) => Promise<Result>,
): Promise<Result> {
  for (let tries = 1; ; tries++) {
    try {
      return await work(await freePorts(count));
    } catch (error) {
      if (tries === portTriesMax || !(error instanceof PortInUse)) throw error;
    }
  }
}

export class PortInUse extends Error {}

export function startFailure(reason: string): Error {
  const text = `the server could not start: ${reason}`;
  return reason.includes('Address already in use') ? new PortInUse(text) : new Error(text);
}

/**
 * Finds `count` free ports. Each port stays open until all have been found, so that no port is
 * returned twice.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const probes = Array.from({ length: count }, () => probeOf(0));
  await Promise.all(probes.map((probe) => once(probe, 'listening')));
  const ports = probes.map((probe) => (probe.address() as AddressInfo).port);
  await Promise.all(probes.map((probe) => once(probe.close(), 'close')));
  return ports;
}

export async function isFreePort(port: number): Promise<boolean> {
  try {
    const probe = probeOf(port);
    await once(probe, 'listening');
    await once(probe.close(), 'close');
    return port !== 0;
  } catch {
    return false;
  }
}

/** Without `exclusive`, the workers of `node:cluster` would share their primary's listener. */
function probeOf(port: number): Server {
  return createServer().listen({ port, host: '127.0.0.1', exclusive: true });
}
