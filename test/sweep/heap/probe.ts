/**
 * Is loaded into a server's process with `--import`, and reports the size of its live objects and
 * of all allocations so far. It works with any release, because the server takes no part in it.
 */
import { type AddressInfo, createServer } from 'node:net';
import { getHeapStatistics } from 'node:v8';
import { isMainThread } from 'node:worker_threads';

if (isMainThread) {
  const probe = createServer({ allowHalfOpen: true }, (socket) => {
    socket.once('data', (question) => {
      if (String(question) === 'live') globalThis.gc?.();
      const { total_allocated_bytes, used_heap_size } = getHeapStatistics();
      socket.end(`${String(question) === 'live' ? used_heap_size : total_allocated_bytes}`);
    });
  });
  await new Promise<void>((resolve) => probe.listen(0, '127.0.0.1', resolve).unref());
  console.log(`Heap probe: ${(probe.address() as AddressInfo).port}`);
}
