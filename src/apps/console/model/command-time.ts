/**
 * Computes the time spent per command between two INFO replies. If there is only one reply, the
 * time is counted from the start of the server.
 */
import type { Info } from '../../../common/replies/info.ts';

export interface CommandTime {
  /** The name as in INFO, such as `config|get`. */
  readonly name: string;
  readonly calls: number;
  readonly micros: number;
  /** This command's share of the time spent in all commands, from 0 to 1. */
  readonly share: number;
  readonly meanMicros: number;
  /** Measured since the server started; NaN if latency tracking has no data. */
  readonly p99Micros: number;
  readonly failed: number;
}

export function commandTimes(now: Info, before?: Info): CommandTime[] {
  const earlier = before?.rows('cmdstat_');
  const latencies = now.rows('latency_percentiles_usec_');
  const rows = [...now.rows('cmdstat_')].map(([name, row]) => {
    const old = earlier?.get(name);
    const since = (field: string): number => Number(row.get(field)) - Number(old?.get(field) ?? 0);
    const calls = since('calls');
    const micros = since('usec');
    const failed = since('failed_calls');
    const p99Micros = Number(latencies.get(name)?.get('p99') ?? Number.NaN);
    return { name, calls, micros, failed, p99Micros, meanMicros: micros / calls };
  });
  const all = rows.reduce((sum, row) => sum + row.micros, 0);
  return rows
    .filter((row) => row.calls > 0)
    .map((row) => ({ ...row, share: all === 0 ? 0 : row.micros / all }))
    .sort((a, b) => b.micros - a.micros);
}
