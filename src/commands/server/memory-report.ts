/** MEMORY DOCTOR: detects memory problems and explains them. */
import { humanBytes } from '../../engine/info/info.ts';
import type { MemoryMetrics } from '../../engine/stats/memory-stats.ts';

const mebibyte = 1024 * 1024;
/** With less memory in use than this, the ratios that the report checks are not meaningful. */
const usedMin = 5 * mebibyte;
const peakShareMax = 1.5;
const fragmentationMax = 1.1;
const residentShareMax = 1.4;
const wasteMin = 10 * mebibyte;
const clientBytesMax = 200 * 1024;

export function memoryReport(figures: MemoryMetrics, clients: number): string {
  return `${diagnosis(figures, clients)}\n${breakdown(figures)}`;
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

function diagnosis(figures: MemoryMetrics, clients: number): string {
  const { used } = figures;
  if (used < usedMin) {
    return `Only ${humanBytes(used)} of memory is in use, which is too little to analyze.\n`;
  }
  const findings = [...allocation(figures), ...buffers(figures, clients)];
  if (findings.length === 0) return 'No memory issues were detected.\n';
  return `The following memory issues were detected:\n\n${findings
    .map((finding) => ` * ${finding}\n`)
    .join('\n')}`;
}

function allocation({ active, arena, peak, resident, used }: MemoryMetrics): string[] {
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
  if (resident / used > residentShareMax && resident - used > wasteMin) {
    findings.push(
      `Resident memory: the process uses ${humanBytes(resident)} for ${humanBytes(used)} of ` +
        'data and buffers. MEMORY PURGE returns some of the free memory at once.',
    );
  }
  return findings;
}

function buffers({ clients: bytes }: MemoryMetrics, clients: number): string[] {
  if (clients === 0 || bytes / clients <= clientBytesMax) return [];
  return [
    `Client buffers: ${humanBytes(Math.floor(bytes / clients))} per client on average. Some ` +
      'clients read replies too slowly or send very large requests. Use CLIENT LIST to find ' +
      'them.',
  ];
}
