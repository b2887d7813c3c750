/** MEMORY DOCTOR: detects memory problems and explains them. */
import { humanBytes } from '../../engine/info/info.ts';
import type { BufferMetrics, MemoryMetrics } from '../../engine/stats/memory-stats.ts';

const mebibyte = 1024 * 1024;
/** With less memory in use than this, the ratios that the report checks are not meaningful. */
const usedMin = 5 * mebibyte;
const peakShareMax = 1.5;
const fragmentationMax = 1.1;
const residentShareMax = 1.4;
const wasteMin = 10 * mebibyte;
/** The C heap and the threads of a healthy server take a good part of this. */
const returnableMin = 64 * mebibyte;
const clientBytesMax = 200 * 1024;
const bufferBytesMax = 10 * mebibyte;

/** The backlog is absent, because it is meant to be full. */
const largeBuffers: readonly (readonly [keyof BufferMetrics, title: string, advice: string])[] = [
  [
    'replicas',
    'Replica buffers',
    'A replica is stalled, or reads more slowly than clients write. Use INFO replication to ' +
      'find it. client-output-buffer-limit bounds this memory.',
  ],
  [
    'fullSync',
    'Full sync buffer',
    'It holds the writes that arrive during a full sync, until this replica has applied them.',
  ],
  [
    'clusterLinks',
    'Cluster bus buffers',
    'A node is stalled, or Pub/Sub messages exceed the bandwidth. Use CLUSTER LINKS to find the ' +
      'link. cluster-link-sendbuf-limit bounds this memory.',
  ],
  ['aof', 'AOF buffer', 'The disk is not keeping up with the writes.'],
  [
    'scripts',
    'Script cache',
    'An application may be generating scripts instead of passing arguments. SCRIPT FLUSH empties ' +
      'the cache.',
  ],
];

export function memoryReport(
  figures: MemoryMetrics,
  buffers: BufferMetrics,
  clients: number,
): string {
  return `${diagnosis(figures, buffers, clients)}\n${breakdown(figures)}`;
}

function breakdown({ active, arena, mapped, resident, unaccounted, used }: MemoryMetrics): string {
  const parts = [
    [used, 'data and buffers (used_memory)'],
    [active - arena, 'gaps between values (allocator_frag_bytes)'],
    [mapped - active, 'free pages (allocator_rss_bytes)'],
    [unaccounted.indexes, 'free space in search indexes (mem_index_free)'],
    [unaccounted.code, 'program code, which the kernel can drop (mem_runtime_code)'],
    [unaccounted.heap, 'JavaScript heap (mem_runtime_heap)'],
    [unaccounted.other, 'C heap, threads, garbage and snapshot copies (mem_runtime_other)'],
  ] as const;
  const lines = parts.map(([bytes, name]) => `${humanBytes(bytes).padStart(10)}  ${name}\n`);
  return `The process has ${humanBytes(resident)} of resident memory:\n\n${lines.join('')}`;
}

function diagnosis(figures: MemoryMetrics, buffers: BufferMetrics, clients: number): string {
  const { used } = figures;
  if (used < usedMin) {
    return `Only ${humanBytes(used)} of memory is in use, which is too little to analyze.\n`;
  }
  const findings = [
    ...otherBuffers(buffers),
    ...clientBuffers(figures, clients),
    ...allocation(figures),
  ];
  if (findings.length === 0) return 'No memory issues were detected.\n';
  return `The following memory issues were detected:\n\n${findings
    .map((finding) => ` * ${finding}\n`)
    .join('\n')}`;
}

function allocation(figures: MemoryMetrics): string[] {
  const { active, arena, peak, resident, unaccounted, used } = figures;
  const findings: string[] = [];
  if (peak / used > peakShareMax) {
    findings.push(
      `Peak memory: usage peaked at ${humanBytes(peak)} and is now ${humanBytes(used)}. The ` +
        'process may still hold pages from the peak; they are reused when the data set grows.',
    );
  }
  if (active / arena > fragmentationMax && active - arena > wasteMin) {
    findings.push(
      `Fragmentation: ${humanBytes(active - arena)} is unused within active pages. This ` +
        'happens when values change size. The space is reused for new values of similar sizes.',
    );
  }
  // MEMORY PURGE cannot return the runtime's code and heap.
  const returnable = resident - used - unaccounted.code - unaccounted.heap;
  if (1 + returnable / used > residentShareMax && returnable > returnableMin) {
    findings.push(
      `Resident memory: the process uses ${humanBytes(resident)} for ${humanBytes(used)} of ` +
        'data and buffers. MEMORY PURGE returns some of the free memory at once.',
    );
  }
  return findings;
}

function otherBuffers(buffers: BufferMetrics): string[] {
  return largeBuffers
    .filter(([name]) => buffers[name] > bufferBytesMax)
    .map(([name, title, advice]) => `${title}: ${humanBytes(buffers[name])}. ${advice}`);
}

function clientBuffers({ clients: bytes }: MemoryMetrics, clients: number): string[] {
  if (clients === 0 || bytes / clients <= clientBytesMax) return [];
  return [
    `Client buffers: ${humanBytes(Math.floor(bytes / clients))} per client on average. Some ` +
      'clients read replies too slowly or send very large requests. Use CLIENT LIST to find ' +
      'them.',
  ];
}
