/** Writes each committed change of a user, a role or a shared directive to the server's log. */

import { redacted } from '../../../common/base/redacted.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { LocalMember } from '../local-member.ts';
import type { LogReader } from '../storage/log.ts';
import type { SettingChange } from '../storage/record.ts';
import { configPrefix, isConfiguration, labelOf, printable } from './names.ts';

/** Logs the changes of the entries after `from`, up to `to`. */
export function logChanges({ host, log }: LocalMember, from: number, to: number): void {
  for (const { index, settings } of entriesBetween(log, from, to)) {
    for (const change of settings.filter(([name]) => isConfiguration(name))) {
      host.log.write('notice', `Raft entry ${index} ${describe(host.engine, change)}`);
    }
  }
}

/** Returns those entries after `from`, up to `to`, that change the configuration. */
export function entriesBetween({ configurationEntries: all }: LogReader, from: number, to: number) {
  const endOf = (last: number): number => all.findLastIndex(({ index }) => index <= last) + 1;
  return all.slice(endOf(from), endOf(to));
}

function describe(
  engine: Pick<Engine, 'config' | 'hidesUserData'>,
  [name, value, , origin = '']: SettingChange,
): string {
  const label = labelOf(name, engine);
  // A client's address is followed by its user.
  const who = engine.hidesUserData
    ? origin.replace(/^(client .*?) \(.*/s, `$1 (${redacted})`)
    : origin;
  const by = origin === '' ? '' : `, by order of ${printable(who)}`;
  if (value === undefined) return `deletes ${label}${by}`;
  const isShown = name.startsWith(configPrefix) && !engine.config.isSensitive(label);
  return isShown ? `sets ${label} to '${printable(value)}'${by}` : `changes ${label}${by}`;
}
