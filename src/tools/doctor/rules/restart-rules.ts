/** The rules about what a server has after a restart: its data and its configuration. */
import { counted, listed, span } from '../../../common/replies/units.ts';
import {
  hasFailed,
  hasRun,
  isRaftMember,
  isSentinel,
  isStarling,
  type Node,
  setting,
  upstreamOf,
} from './node.ts';
import type { Risk } from './report.ts';
import type { Shard } from './shards.ts';

const saveAgeSecondsMax = 86_400;

/** Where a restart gets the data from. Undefined if that is not known. */
export function storageOf(node: Node): 'Raft log' | 'AOF' | 'RDB file' | 'none' | undefined {
  if (isRaftMember(node)) return 'Raft log';
  if (node.info.text('aof_enabled') === '1') return 'AOF';
  if (node.config === undefined) return undefined;
  return setting(node, 'save') === '' ? 'none' : 'RDB file';
}

/** Returns undefined if the outcome is not known. */
export function restartOutcome(node: Node): string | undefined {
  if (isSentinel(node)) return 'It resumes monitoring from its configuration file.';
  if (node.info.text('config_load_status') === 'err') return 'It does not start.';
  const storage = storageOf(node);
  if (storage === 'Raft log') return 'It loads its Raft log and catches up.';
  if (upstreamOf(node) !== undefined) return 'It syncs with its primary again.';
  if (storage === undefined) return undefined;
  if (storage === 'none') return 'It loses its data.';
  if (storage === 'AOF') return 'It loads its AOF.';
  const changes = counted(node.info.number('rdb_changes_since_last_save'), 'change');
  return `It loads its RDB file, which lacks ${changes} after a crash.`;
}

export function persistenceRisks({ candidates, primary, replicas }: Shard): Risk[] {
  const fix = 'Set appendonly yes, with CONFIG SET first and then in the configuration.';
  const risk = ({ address }: Node, level: Risk['level'], text: string): Risk => ({
    rule: 'persistence',
    level,
    nodes: [address],
    text,
    fix,
  });
  const storage = storageOf(primary);
  if (storage === 'none') {
    const text = 'This primary has no persistence, so it would restart empty or from an old file.';
    if (replicas.length === 0) return [risk(primary, 'warn', text)];
    return [risk(primary, 'bad', `${text} Replicas that then sync with it lose their data too.`)];
  }
  const found = candidates
    .filter((node) => storageOf(node) === 'none')
    .map((node) => risk(node, 'warn', 'Its promotion would leave a primary without persistence.'));
  const { info } = primary;
  const age = info.number('server_time_usec') / 1e6 - info.number('rdb_last_save_time');
  if (
    storage === 'RDB file' &&
    age > saveAgeSecondsMax &&
    info.number('rdb_changes_since_last_save') > 0
  ) {
    found.push(
      risk(primary, 'warn', `A crash would lose the writes since the last save, ${span(age)} ago.`),
    );
  }
  return found;
}

/** `isManaged` is true if Sentinel or the cluster corrects the server's role after a restart. */
export function configRisks(node: Node, isManaged: boolean): Risk[] {
  const { address, info } = node;
  // Sentinel saves a new role with CONFIG REWRITE, and ignores the reply.
  const hasRewriteFailed = lastRewrite(node) === 'err';
  const isRoleSaved = isManaged && !hasRewriteFailed;
  const risk = (level: Risk['level'], text: string, fix: string): Risk[] => [
    { rule: 'unsaved-config', level, nodes: [address], text, fix },
  ];
  if (info.text('config_load_status') === 'err') {
    const text =
      'It would not start, because its configuration file or ACL file is missing or invalid.';
    return risk('bad', text, 'Run starling-server FILE --check-config to see the error.');
  }
  if (hasRewriteFailed && info.text('config_file') !== '') {
    return risk(
      'warn',
      'CONFIG REWRITE has failed, so a restart would undo changes of its settings and its role.',
      'Let the server write to its configuration file and to the directory of that file, and run ' +
        'CONFIG REWRITE again. Its log has the cause.',
    );
  }
  const save = setting(node, 'aclfile') === '' ? 'CONFIG REWRITE' : 'CONFIG REWRITE and ACL SAVE';
  const fix =
    info.text('config_file') === ''
      ? 'Put the current settings into its command line or a configuration file.'
      : `To keep the current settings, run ${save}. Command-line options override the file, ` +
        'and a setting that was edited in the file needs CONFIG SET first.';
  if (!comparesConfig(node)) {
    const unsaved = runtimeChanges(node, isRoleSaved).filter(({ maybeSaved }) => !maybeSaved);
    if (unsaved.length === 0) return [];
    const commands = listed(unsaved.map(({ command }) => command));
    return risk(
      'warn',
      `A restart would undo ${commands}, unless you have edited the configuration too.`,
      fix,
    );
  }
  const names = info
    .text('config_unsaved_directives')
    .split(',')
    .filter((name) => name !== '' && !(isRoleSaved && name === 'replicaof'));
  if (info.text('config_unsaved_users') === '1') names.unshift('the ACL users');
  return names.length === 0
    ? []
    : risk('warn', `A restart would change ${listed(names, 10)}.`, fix);
}

/** True if settings were changed and saved, and the server does not report in which order. */
export function isConfigUnknown(node: Node): boolean {
  if (comparesConfig(node)) return false;
  if (isRaftMember(node) || lastRewrite(node) === 'unknown') return true;
  return runtimeChanges(node, true).some(({ maybeSaved }) => maybeSaved);
}

/** The result of the last CONFIG REWRITE. Command statistics count failures, but have no order. */
function lastRewrite(node: Node): 'ok' | 'err' | 'unknown' {
  const status = node.info.text('config_last_rewrite_status');
  if (status === 'ok' || status === 'err') return status;
  if (!hasFailed(node, 'CONFIG REWRITE')) return 'ok';
  return hasRun(node, 'CONFIG REWRITE') ? 'unknown' : 'err';
}

function comparesConfig(node: Node): boolean {
  return isStarling(node) && node.info.text('config_load_status') !== '';
}

/** Without INFO config, the command statistics are the only evidence. */
function runtimeChanges(
  node: Node,
  isRoleSaved: boolean,
): { command: string; maybeSaved: boolean }[] {
  const roleChanges = isRoleSaved ? [] : ['REPLICAOF', 'SLAVEOF', 'FAILOVER'];
  return ['CONFIG SET', 'ACL SETUSER', 'ACL DELUSER', ...roleChanges]
    .filter((command) => hasRun(node, command))
    .map((command) => {
      const usesAclFile = command.startsWith('ACL') && setting(node, 'aclfile') !== '';
      return { command, maybeSaved: hasRun(node, usesAclFile ? 'ACL SAVE' : 'CONFIG REWRITE') };
    });
}
