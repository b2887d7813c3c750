/** Describes histories to an operator who has to choose one. */
import { Failure } from '../../../../common/platform/failure.ts';
import { sizeText } from '../size-text.ts';
import { type BackupSource, pointText } from '../source.ts';
import { splitLocation } from './choice.ts';
import type { History } from './tree.ts';

/** Returns a Failure if the directory of one of these backups has a rival history. */
export function ambiguityOf(sources: readonly BackupSource[]): Failure | undefined {
  const source = sources.find(({ history }) => (history?.rivals.length ?? 0) > 1);
  if (source?.history === undefined) return undefined;
  const { location, name, own, rivals, tree } = source.history;
  const { ids, path } = splitLocation(location);
  const others = ids.filter((id) => !tree.find(id) || tree.find(id)?.shard !== own.shard);
  return new Failure(
    'EHISTORIES',
    `${name} holds ${rivals.length} histories, and none has replaced the others:\n` +
      rivals.map((history) => `  ${describeHistory(history)}\n`).join('') +
      `To choose one, run starling-backup choose ${path}@ID. To read one without choosing, ` +
      `append its ID to the location, as in ${path}@${[...others, 'ID']}`,
  );
}

export function describeHistory(history: History): string {
  const { firstMs, hosts, id, keys, lastMs, sizeBytes } = history;
  const where = hosts.length === 0 ? '' : `, on ${hosts.slice(0, 3).join(' and ')}`;
  return (
    `${id}  ${pointText(firstMs)} to ${pointText(lastMs)}, ${sizeText(sizeBytes)}, ${keys} keys ` +
    `in the last snapshot, ${beginningOf(history)}${where}`
  );
}

function beginningOf({ kind, parent }: History): string {
  if (kind === 'empty') return 'started as a new data set';
  if (kind === 'copied') return `continued the data of ${parent}`;
  return kind === 'data' ? 'started with existing data' : `restored from ${parent}`;
}
