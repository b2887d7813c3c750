/** The INFO sections on command calls, latency, errors and hot keys. */
import { formatPercentile } from '../config/percentile.ts';
import type { Engine } from '../engine.ts';
import type { CommandStats } from '../stats/stats.ts';
import type { InfoField, InfoSection } from './info.ts';

type CommandSectionsEngine = Pick<
  Engine,
  'commandTiming' | 'config' | 'histograms' | 'keyspace' | 'registry' | 'stats'
>;

/** Characters that would break the syntax of a field name. */
const unsafeBytes = /[#:\n\r]/g;

export function commandSections(engine: CommandSectionsEngine): InfoSection[] {
  return [
    {
      names: ['commandstats'],
      title: 'Commandstats',
      shown: 'all',
      fields: () => commandFields(engine),
    },
    {
      names: ['errorstats'],
      title: 'Errorstats',
      shown: 'default',
      fields: () => errorFields(engine),
    },
    {
      names: ['latencystats'],
      title: 'Latencystats',
      shown: 'all',
      fields: () => (engine.config.bool('latency-tracking') ? latencyFields(engine) : []),
    },
  ];
}

/** The hotkeys section has no fields before HOTKEYS START or after HOTKEYS RESET. */
export function hotkeysSection({ commandTiming, keyspace }: CommandSectionsEngine): InfoSection {
  return {
    names: ['hotkeys'],
    title: 'Hotkeys',
    shown: 'default',
    fields: () => {
      const search = commandTiming.latestHotKeys;
      if (search === undefined) return [];
      return [
        ['hotkeys-tracking-active', search.isActive(keyspace.nowMs) ? 1 : 0],
        ['hotkeys-cmd-cpu-time', Math.floor(search.overheadUs / 1000)],
      ];
    },
  };
}

function commandFields({ registry, stats }: CommandSectionsEngine): InfoField[] {
  const { calls, failed, rejected, usec } = stats.commands;
  const fields: InfoField[] = [];
  for (let id = 0; id < registry.idCount; id++) {
    if (calls[id] === 0 && failed[id] === 0 && rejected[id] === 0) continue;
    const perCall = calls[id] === 0 ? 0 : Math.fround(usec[id] / calls[id]);
    fields.push([
      `cmdstat_${registry.byId(id).name}`,
      `calls=${calls[id]},usec=${Math.floor(usec[id])},usec_per_call=${perCall.toFixed(2)},` +
        `rejected_calls=${rejected[id]},failed_calls=${failed[id]}` +
        slowText(stats.commands, id),
    ]);
  }
  return fields;
}

/** As in Redis, only a command that has entered the slow log has these fields. */
function slowText({ slowCalls, slowUs, slowUsMax }: CommandStats, id: number): string {
  if (slowCalls[id] === 0) return '';
  return (
    `,slowlog_count=${slowCalls[id]},slowlog_time_ms_sum=${(slowUs[id] / 1000).toFixed(2)},` +
    `slowlog_time_ms_max=${(slowUsMax[id] / 1000).toFixed(2)}`
  );
}

/** Sorted by error code. */
function errorFields({ stats }: CommandSectionsEngine): InfoField[] {
  return [...stats.errors]
    .sort(([code], [other]) => (code < other ? -1 : 1))
    .map(([code, count]) => [`errorstat_${code.replace(unsafeBytes, '_')}`, `count=${count}`]);
}

function latencyFields({ config, histograms, registry }: CommandSectionsEngine): InfoField[] {
  const percentiles = config.latencyPercentiles();
  const labels = percentiles.map((one, i) => `${i === 0 ? '' : ','}p${formatPercentile(one)}=`);
  const fields: InfoField[] = [];
  for (let id = 0; id < registry.idCount; id++) {
    const histogram = histograms.of(id);
    if (histogram === undefined) continue;
    let values = '';
    for (let i = 0; i < percentiles.length; i++) {
      values += labels[i] + histogram.percentileUs(percentiles[i]).toFixed(3);
    }
    fields.push([`latency_percentiles_usec_${registry.byId(id).name}`, values]);
  }
  return fields;
}
