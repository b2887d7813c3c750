/**
 * What a primary loaded at start-up, as it reports that in INFO. For Redis, Valkey and earlier
 * releases, as much as is certain is inferred from other fields.
 */
import type { InfoField } from '../../../database/engine/info/info.ts';
import { noId } from '../history.ts';
import type { Lineage } from '../lineage.ts';
import {
  type DataPosition,
  formatDataPosition,
  parseDataPosition,
} from '../position/data-position.ts';
import type { SourceVerdict } from './verdict.ts';

export interface StartupReport {
  /** The time since the data was loaded. */
  readonly seconds: number;
  /** `own`: files that the server wrote itself. `other`: files that it cannot tell are its own. */
  readonly source: 'none' | 'own' | 'other';
  readonly copy?: SourceVerdict['copy'];
  readonly position: DataPosition | undefined;
  /** True if the primary is known to have loaded no keys and no functions. */
  readonly isEmpty?: boolean;
  /** True if the primary has acknowledged writes that a failover would lose. */
  readonly hasNewWrites: boolean;
}

/** After a longer time, the counters of Redis say too little about where its data came from. */
const inferredSecondsMax = 60;

/** `report` is undefined if the primary has synced with another one since its start. */
export function startupInfo(report: StartupReport | undefined): InfoField[] {
  if (report === undefined) return [['startup_data_seconds', -1]];
  const { copy, hasNewWrites, isEmpty, position, seconds, source } = report;
  return [
    ['startup_data_seconds', seconds],
    ['startup_data_source', copy === undefined ? source : 'other'],
    ['startup_data_copy', copy ?? 'no'],
    ['startup_data_position', position === undefined ? '' : formatDataPosition(position)],
    ['startup_data_empty', isEmpty === true ? 'yes' : 'no'],
    ['startup_data_changed', hasNewWrites ? 'yes' : 'no'],
  ];
}

/** Reads a primary's INFO. Returns undefined if that does not show what the primary loaded. */
export function startupOf(
  fields: ReadonlyMap<string, string>,
  lineage: Lineage,
): StartupReport | undefined {
  // A Raft member or a replica gets its data from others, so an empty start shows no loss.
  if (fields.get('raft_enabled') === '1' || fields.get('role') === 'slave') return undefined;
  const source = fields.get('startup_data_source');
  const seconds = Number(fields.get('startup_data_seconds') ?? fields.get('uptime_in_seconds'));
  if (!(seconds >= 0)) return undefined;
  if (source === 'none' || source === 'own' || source === 'other') {
    const position = parseDataPosition(fields.get('startup_data_position') ?? '');
    const hasNewWrites = fields.get('startup_data_changed') !== 'no';
    const isEmpty = fields.get('startup_data_empty') === 'yes';
    const copy = (['complete', 'partial'] as const).find(
      (it) => it === fields.get('startup_data_copy'),
    );
    return { copy, hasNewWrites, isEmpty, position, seconds, source };
  }
  const { ancestors = [], secondId, secondOffset } = lineage;
  if (secondId !== noId) {
    // In Redis, the second ID can also come from a promotion.
    if (!fields.has('startup_data_seconds')) return undefined;
    const position = parseDataPosition(`${secondId}:${secondOffset - 1}`);
    return { hasNewWrites: true, position, seconds, source: 'other' };
  }
  const hasKeys = [...fields.keys()].some((name) => /^db\d+$/.test(name));
  const hasNoAofData =
    fields.get('aof_enabled') === '0' ||
    (!hasKeys && fields.get('aof_current_size') === fields.get('aof_base_size'));
  const isEmpty = hasNoAofData && fields.get('rdb_last_load_keys_loaded') === '0';
  if (!isEmpty || ancestors.length > 0 || seconds >= inferredSecondsMax) return undefined;
  return { hasNewWrites: hasKeys, position: undefined, seconds, source: 'none' };
}
