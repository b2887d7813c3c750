/** `starling-backup choose`: settles which of a directory's histories a restore means. */
import { describeHistory } from '../../server/services/backup/history/ambiguity.ts';
import { recordChoice, splitLocation } from '../../server/services/backup/history/choice.ts';
import { openStore } from '../../server/services/backup/stores.ts';
import { refusal, required } from '../client/refusal.ts';
import { type Context, openSources } from './context.ts';
import { outcome } from './outcome.ts';

export async function choose(context: Context): Promise<number> {
  const { options, platform, report } = context;
  const { ids, path } = splitLocation(options.destination);
  if (ids.length === 0)
    throw refusal(`choose requires a history, as in ${path}@ID. starling-backup list shows them`);
  const setAside: string[] = [];
  for (const { history, parent } of await openSources(context)) {
    if (history === undefined || !ids.includes(history.own.id)) continue;
    const store = openStore(platform, splitLocation(parent ?? path).path, {});
    const where = { store, directory: history.name };
    const others = required(
      await outcome<readonly string[]>((done) => recordChoice(where, history.own, done)),
    );
    report.line(`Restores of ${history.name} now use ${describeHistory(history.own)}`);
    if (others.length > 0) report.line(`Set aside, but not deleted: ${others.join(', ')}`);
    setAside.push(...others);
  }
  return report.finish({ chosen: ids, setAside });
}
