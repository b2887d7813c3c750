/** The findings that the doctor and the console's Overview share. */
import { diskFailures } from '../../../common/base/promotion.ts';
import type { Info } from '../../../common/replies/info.ts';
import { span } from '../../../common/replies/units.ts';

export interface Finding {
  readonly level: 'bad' | 'warn';
  readonly text: string;
  /** The console view that has the details, such as `commands?tab=slow`. */
  readonly view?: string;
}

/** The failures that one node's INFO shows. */
export function healthFindings(info: Info): Finding[] {
  return [...data(info), ...link(info), ...memberFindings(info)];
}

/** The states in which a node refuses or holds back commands. The doctor tries a write instead. */
export function refusalFindings(info: Info): Finding[] {
  const found: Finding[] = [];
  const [read, write] = [refusalOf(info, 'read_refusal'), refusalOf(info, 'write_refusal')];
  const refusal = read ?? write;
  if (refusal !== undefined) {
    const what = read === undefined ? 'Writes' : 'Reads and writes';
    const view = refusal.startsWith('OOM') ? 'keys?tab=memory' : 'events';
    found.push({ level: 'bad', text: `${what} are refused: ${refusal}.`, view });
  }
  const isOtherPrimary = info.text('write_refusal') === '' && info.text('role') === 'master';
  if (isOtherPrimary && info.text('min_slaves_good_slaves') === '0') {
    const text = 'Writes are refused: no replica counts for min-replicas-to-write.';
    found.push({ level: 'bad', text, view: 'topology' });
  }
  if (connectionsOf(info) >= info.number('maxclients')) {
    const text = 'New connections are refused: maxclients is reached.';
    found.push({ level: 'bad', text, view: 'commands?tab=clients' });
  }
  if (info.number('sentinel_masters_without_quorum') > 0) {
    const text = 'Too few Sentinels are reachable for a failover; see SENTINEL CKQUORUM.';
    found.push({ level: 'bad', text, view: 'topology' });
  }
  if (!['', 'none'].includes(info.text('paused_actions'))) {
    found.push({ level: 'bad', text: `Writes are paused (${info.text('paused_reason')}).` });
  }
  const waits = info.text('raft_enabled') === '1' ? '' : info.text('sync_writes_state');
  if (waits === 'on' && info.number('connected_slaves') < info.number('sync_writes_replicas')) {
    const text = 'Writes are not confirmed: fewer replicas than repl-sync-replicas are connected.';
    found.push({ level: 'bad', text, view: 'topology' });
  }
  if (waits === 'fallback') {
    found.push({ level: 'warn', text: 'Writes no longer wait for replicas.', view: 'topology' });
  }
  if (info.text('raft_role') === 'leader' && info.text('role') === 'slave') {
    found.push({ level: 'warn', text: 'Writes are refused while the Raft group imports data.' });
  }
  return found;
}

/** Replicas count toward `maxclients`, but not toward `connected_clients`. */
export function connectionsOf(info: Info): number {
  return info.number('connected_clients') + (info.number('connected_slaves') || 0);
}

/** Only Starling has these fields. */
export function refusalOf(info: Info, field: 'read_refusal' | 'write_refusal'): string | undefined {
  const text = info.text(field);
  return text === '' || text === 'none' ? undefined : text;
}

function data(info: Info): Finding[] {
  const found: Finding[] = [];
  const bad = (text: string, view = 'events'): void => {
    found.push({ level: 'bad', text, view });
  };
  if (info.text('loading') === '1')
    bad('The server is loading its data set and rejects most commands.');
  const failures = diskFailures((name) => info.text(name));
  if (failures.includes('rdb_last_bgsave_status')) {
    bad('The last RDB save failed. See the server log for the cause.');
  }
  if (info.text('aof_last_bgrewrite_status') === 'err') {
    bad('The last AOF rewrite failed. See the server log for the cause.');
  }
  if (info.text('sentinel_tilt') === '1') bad('Sentinel is in TILT mode and starts no failovers.');
  if (info.text('sentinel_last_save_status') === 'err') {
    bad('Sentinel cannot write its configuration file, so it does not vote.');
  }
  if (failures.includes('aof_last_write_status')) {
    bad('The append-only file cannot be written, so writes are rejected.');
  }
  for (const [, group] of info.rows('master')) {
    const [name, status] = [group.get('name'), group.get('status')];
    const isDown = status !== undefined && status !== 'ok';
    if (isDown) bad(`The primary of ${name} is not responding (${status}).`, 'topology');
  }
  return found;
}

function link(info: Info): Finding[] {
  if (info.text('role') === 'slave' && info.text('master_link_status') === 'down') {
    const seconds = info.number('master_link_down_since_seconds');
    const since = seconds > 0 ? ` for ${span(seconds)}` : '';
    const primary = `${info.text('master_host')}:${info.text('master_port')}`;
    return [{ level: 'bad', text: `No link to the primary ${primary}${since}.`, view: 'topology' }];
  }
  const late = [...info.rows('slave')].filter(([, row]) => row.get('state') !== 'online');
  return late.map(([, row]) => ({
    level: 'warn',
    text: `The replica ${row.get('ip')}:${row.get('port')} is not in sync yet.`,
    view: 'topology',
  }));
}

/** Returns the problems that this member's INFO shows. */
function memberFindings(info: Info): Finding[] {
  if (info.text('raft_disk_status') !== 'err') return [];
  const text = 'This member cannot write its Raft log or snapshot. See the server log.';
  return [{ level: 'bad', text, view: 'events' }];
}
