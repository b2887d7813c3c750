/** The Threads section of INFO, as in Redis 8. */

import type { NetworkThread } from '../../common/platform/network.ts';
import type { InfoField, InfoSection } from '../../database/engine/info/info.ts';
import type { Server } from '../server.ts';

export function threadsSection(server: Server): InfoSection {
  return {
    names: ['threads'],
    title: 'Threads',
    shown: 'default',
    fields: () => fields(server),
  };
}

/** Thread 0 is the main thread. */
function fields({ engine: { sessions, stats }, platform }: Server): InfoField[] {
  const threads = platform.network.threads ?? [];
  const sum = (of: (thread: NetworkThread) => number): number =>
    threads.reduce((all, thread) => all + of(thread), 0);
  const own: NetworkThread = {
    number: 0,
    connections: sessions.size - sum(({ connections }) => connections),
    reads: stats.reads - sum(({ reads }) => reads),
    writes: stats.writes - sum(({ writes }) => writes),
  };
  return [own, ...threads].map(({ connections, number, reads, writes }) => [
    `io_thread_${number}`,
    `clients=${connections},reads=${reads},writes=${writes}`,
  ]);
}
