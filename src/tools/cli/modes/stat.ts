/** Stat mode: prints one line of INFO statistics per interval, and a heading every 20 lines. */

import { setTimeout as pause } from 'node:timers/promises';
import { Info } from '../../../common/replies/info.ts';
import { replyText } from '../format.ts';
import { print, printError } from '../output.ts';
import { persistentQuery } from '../persistent-query.ts';
import type { Session } from '../session.ts';

const headingEveryLines = 20;
const intervalDefaultSeconds = 1;

const heading =
  '------- data ------ --------------------- load -------------------- - child -\n' +
  'keys       mem      clients blocked requests            connections          \n';

export async function runStat(session: Session): Promise<number> {
  const intervalMs = (session.options.interval || intervalDefaultSeconds) * 1000;
  let requests = 0;
  for (let line = 0; ; line++) {
    const reply = await persistentQuery(session, 'INFO');
    if (reply.is === 'error') {
      printError(`ERROR: ${reply.text}`);
      return 1;
    }
    const info = new Info(replyText(reply) ?? '');
    if (line % headingEveryLines === 0) print(heading);
    print(statLine(info, requests));
    requests = count(info, 'total_commands_processed');
    await pause(intervalMs);
  }
}

/**
 * Formats one line of statistics. `requestsBefore` is the server's command count at the previous
 * line, or 0 for the first line.
 */
export function statLine(info: Info, requestsBefore: number): string {
  const requests = count(info, 'total_commands_processed');
  const more = requestsBefore === 0 ? 0 : requests - requestsBefore;
  return [
    String(info.keyCount).padEnd(11),
    humanBytes(count(info, 'used_memory')).padEnd(8),
    ` ${String(count(info, 'connected_clients')).padEnd(8)}`,
    String(count(info, 'blocked_clients')).padEnd(8),
    `${requests} (+${more})`.padEnd(19),
    ` ${String(count(info, 'total_connections_received')).padEnd(12)}`,
    childName(info),
    '\n',
  ].join('');
}

/** A missing field counts as 0. */
function count(info: Info, name: string): number {
  return info.number(name) || 0;
}

function childName(info: Info): string {
  const saving = count(info, 'rdb_bgsave_in_progress') !== 0;
  const rewriting = count(info, 'aof_rewrite_in_progress') !== 0;
  if (saving && rewriting) return 'SAVE+AOF';
  if (saving) return 'SAVE';
  if (rewriting) return 'AOF';
  return count(info, 'loading') !== 0 ? 'LOAD' : '';
}

/** Formats a byte count, for example as 100B, 1.50K, 2.00M or 1.00G. */
export function humanBytes(bytes: number): string {
  if (bytes < 0) return `-${humanBytes(-bytes)}`;
  if (bytes < 1024) return `${bytes}B`;
  if (bytes < 1024 ** 2) return `${(bytes / 1024).toFixed(2)}K`;
  if (bytes < 1024 ** 3) return `${(bytes / 1024 ** 2).toFixed(2)}M`;
  return `${(bytes / 1024 ** 3).toFixed(2)}G`;
}
