/** Records BullMQ's scripts, so that a client without BullMQ's own delays can send them again. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { JobQueue } from './job-queue.ts';
import { Server } from './server.ts';

/** Returns the requests that add and process this many jobs, starting with an empty server. */
export async function recordJobs(jobs: number): Promise<Buffer> {
  const host = '127.0.0.1';
  const server = await Server.start('starling');
  const streams: Buffer[][] = [];
  const proxy = createServer({ noDelay: true }, (client) => {
    const chunks: Buffer[] = [];
    streams.push(chunks);
    const upstream = connect({ port: server.port, host, noDelay: true });
    client.on('data', (chunk: Buffer) => chunks.push(chunk));
    client.pipe(upstream).pipe(client);
    for (const socket of [client, upstream]) socket.on('error', () => {});
  }).listen(0, host);
  await once(proxy, 'listening');
  const queue = await JobQueue.at({ host, port: (proxy.address() as AddressInfo).port });
  await queue.run(jobs);
  await queue.close();
  proxy.close();
  await server.stop();
  // The worker's other connection only waits for jobs.
  const [longest] = streams.map((all) => Buffer.concat(all)).sort((a, b) => b.length - a.length);
  return longest;
}
