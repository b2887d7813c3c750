/**
 * LATENCY DOCTOR: a summary of each recorded event, with recommendations. Each recommendation
 * appears once, however many events trigger it.
 */
import type { Engine } from '../../engine/engine.ts';
import { analyze, type LatencySeries } from '../../engine/stats/latency-monitor.ts';

type LatencyReportEngine = Pick<Engine, 'config' | 'keyspace' | 'latency'>;

const hzAdvised = 100;

type Advice = 'slowLogOff' | 'slowLogHigh' | 'slowLog' | 'large' | 'system' | 'hz' | 'disk';

const advices: ReadonlyMap<string, readonly Advice[]> = new Map([
  ['command', ['slowLog', 'large']],
  ['fast-command', ['system']],
  ['expire-cycle', ['hz', 'large']],
  ['expire-del', ['large']],
  ['eviction-del', ['large']],
  ['eviction-cycle', ['large']],
  ['aof-write-pending-fsync', ['disk']],
  ['aof-write-active-child', ['disk']],
  ['aof-write-alone', ['disk']],
  ['aof-fsync-always', ['disk']],
  ['aof-fstat', ['disk']],
  ['aof-rename', ['disk']],
  ['rdb-unlink-temp-file', ['disk']],
]);

export function latencyReport(engine: LatencyReportEngine): string {
  const { events, thresholdMs } = engine.latency;
  if (events.size === 0 && thresholdMs === 0) {
    return (
      'The latency monitor is disabled. Enable it with "CONFIG SET latency-monitor-threshold ' +
      '<milliseconds>" and try again later.\n'
    );
  }
  if (events.size === 0) {
    return `No latency spike of ${thresholdMs} ms or more has been recorded.\n`;
  }
  let report = 'Latency spikes were recorded for these events:\n\n';
  let number = 0;
  const given = new Set<Advice>();
  for (const [event, series] of events) {
    number++;
    report += `${number}. ${eventLine(engine, event, series)}\n`;
    for (const advice of advices.get(event) ?? []) given.add(advice);
  }
  if (given.has('slowLog')) addSlowLog(engine, given);
  if (engine.config.integer('hz') >= hzAdvised) given.delete('hz');
  if (given.size === 0) return `${report}\nThere is no general advice for events of this kind.\n`;
  report += '\nRecommendations:\n\n';
  for (const advice of given) report += `- ${adviceText(engine, advice)}\n`;
  return report;
}

function eventLine(engine: LatencyReportEngine, event: string, series: LatencySeries): string {
  const found = analyze(series, engine.keyspace.nowMs);
  return (
    `${event}: ${series.samples.length} latency spikes (average ${found.averageMs}ms, mean ` +
    `deviation ${found.deviationMs}ms, period ${found.periodSeconds.toFixed(2)} sec). ` +
    `Worst all time event ${series.maxMs}ms.`
  );
}

function addSlowLog({ config, latency }: LatencyReportEngine, given: Set<Advice>): void {
  const slowerThan = config.integer('slowlog-log-slower-than');
  if (slowerThan < 0) given.add('slowLogOff');
  else if (slowerThan / 1000 > latency.thresholdMs) given.add('slowLogHigh');
}

function adviceText({ latency }: LatencyReportEngine, advice: Advice): string {
  const set = `CONFIG SET slowlog-log-slower-than ${latency.thresholdMs * 1000}`;
  switch (advice) {
    case 'slowLogOff':
      return `The slow log is disabled, so slow commands are not recorded. Try "${set}".`;
    case 'slowLogHigh':
      return `The slow log threshold is higher than the latency monitor's. Try "${set}".`;
    case 'slowLog':
      return 'Check the slow log (SLOWLOG GET) to find the slow commands.';
    case 'large':
      return (
        'Freeing a large value takes time. Split very large values, use UNLINK instead of ' +
        'DEL, or set the lazyfree-lazy-* directives.'
      );
    case 'system':
      return (
        'Fast commands were slow, which indicates CPU starvation or garbage collection ' +
        'pauses. Reduce the load on the host, check for noisy neighbours, and measure with ' +
        '"starling-cli --intrinsic-latency 100".'
      );
    case 'hz':
      return (
        'Many keys expire at once. Smaller and more frequent cycles spread the work: ' +
        `"CONFIG SET hz ${hzAdvised}".`
      );
    case 'disk':
      return (
        'The disk is slow or busy. Keep the files on a local disk that other programs do not ' +
        'use, or relax the appendfsync policy.'
      );
  }
}
