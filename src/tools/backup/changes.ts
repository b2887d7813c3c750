/** `starling-backup changes`: the most recent changes, with IDs that `restore --before` accepts. */
import { type Change, changeId, findChanges } from '../../server/services/backup/change-search.ts';
import { brokenChains, describeChain } from '../../server/services/backup/gaps.ts';
import { logEndText, secondText } from '../../server/services/backup/source.ts';
import { required } from '../client/refusal.ts';
import type { Context } from './context.ts';
import { changeMatcher } from './matchers.ts';
import { outcome } from './outcome.ts';
import { commandText } from './report.ts';
import { awaitTarget } from './uploads.ts';

export async function changes(context: Context): Promise<number> {
  const { options, report, sinceSecond } = context;
  const { second: toSecond, sources } = await awaitTarget(context, true);
  const search = {
    newMatcher: changeMatcher(options),
    count: options.limit,
    sinceSecond,
    toSecond,
  };
  const backups: object[] = [];
  for (const source of sources) {
    const { directory, files } = source;
    const watched = report.searching(source);
    const found = required(
      await outcome<readonly Change[]>((done) => findChanges(watched, search, done)),
    );
    const logEnd = logEndText(files);
    report.line(`Changes in ${directory}, oldest first. The backup ends at ${logEnd}.`);
    for (const change of found) {
      const { database, second, words } = change;
      const id = changeId(change).padEnd(18);
      report.line(`  ${secondText(second)}  ${id}  db${database} ${commandText(words)}`);
    }
    if (found.length === 0) report.line('  (none)');
    for (const chain of brokenChains(files)) report.warn(`${directory}: ${describeChain(chain)}`);
    backups.push({ name: directory, end: logEnd, changes: found.map(jsonOf) });
  }
  return report.finish({ backups });
}

function jsonOf(change: Change): object {
  const { database: db, second, words: command } = change;
  return { id: changeId(change), time: secondText(second), db, command };
}
