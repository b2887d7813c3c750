/** `starling-backup list`: the snapshots, and the periods that can be restored. */

import { lastSecond, type Span, spansOf } from '../../server/services/backup/catalog.ts';
import { brokenChains, describeChain } from '../../server/services/backup/gaps.ts';
import { ambiguityOf, describeHistory } from '../../server/services/backup/history/ambiguity.ts';
import type { HistoryTree } from '../../server/services/backup/history/tree.ts';
import { sizeText } from '../../server/services/backup/size-text.ts';
import {
  type BackupSource,
  isRaftShard,
  pointText,
  secondText,
} from '../../server/services/backup/source.ts';
import { type Context, openSources } from './context.ts';
import { type Report, totalSize } from './report.ts';
import { isShard } from './shards.ts';

export async function list(context: Context): Promise<number> {
  const sources = await openSources(context);
  const backups = sources.map((source) => listBackup(source, context.report));
  const trees = new Map(sources.map(({ history }) => [history?.tree, history?.name]));
  const histories = [...trees].flatMap(([tree, name = '']) =>
    tree ? listHistories(name, tree, context.report) : [],
  );
  const ambiguity = ambiguityOf(sources);
  if (ambiguity !== undefined) context.report.warn(ambiguity.message.replace(/:\n.*\n/s, '. '));
  return context.report.finish({ backups, histories });
}

/** Leaves out a history that only leads up to another. */
function listHistories(backup: string, tree: HistoryTree, report: Report): object[] {
  const heads = tree.heads();
  const parents = new Set(tree.stored.map(({ parent }) => parent));
  const leaves = tree.stored.filter((one) => !parents.has(one.id) || heads.includes(one));
  const continued = new Set(leaves.flatMap((one) => tree.succession(one).slice(1)));
  const histories = tree.stored.filter((one) => !continued.has(one));
  const former = (id: string): string =>
    ` (${tree.records.isSetAside(id) ? 'set aside' : 'replaced'})`;
  if (histories.length > 1) report.line(`Histories of ${backup}:`);
  return histories.map((history) => {
    const { firstMs, hosts, id, keys, lastMs, sizeBytes } = history;
    const isCurrent = heads.includes(history);
    if (histories.length > 1)
      report.line(`  ${describeHistory(history)}${isCurrent ? '' : former(history.id)}`);
    return {
      backup,
      id,
      from: pointText(firstMs),
      to: pointText(lastMs),
      keys,
      sizeBytes,
      hosts,
      isCurrent,
    };
  });
}

function listBackup(source: BackupSource, report: Report): object {
  const { files, directory } = source;
  report.line(`Backups of ${directory}, in UTC:`);
  const periods: { from: number; to: number }[] = [];
  const snapshots = spansOf(files).map((span) => {
    const from = Math.floor(span.snapshot.atMs / 1000);
    const to = lastSecond(span) ?? from;
    const period = periods.at(-1);
    if (period !== undefined && from <= period.to + 1) period.to = Math.max(period.to, to);
    else {
      if (period !== undefined) report.line('  (gap)');
      periods.push({ from, to });
    }
    return listSpan(span, { from, to }, report);
  });
  if (snapshots.length === 0) report.line('  (no snapshot yet)');
  const gaps = brokenChains(files).map(describeChain);
  for (const gap of gaps) report.warn(`${directory}: ${gap}`);
  const restorable = periods.map(({ from, to }) => ({
    from: secondText(from),
    to: secondText(to),
  }));
  return {
    name: directory,
    isShard: isShard(source) || isRaftShard(source),
    snapshots,
    restorable,
    gaps,
  };
}

function listSpan(
  { changes, snapshot }: Span,
  { from, to }: { readonly from: number; readonly to: number },
  report: Report,
): object {
  const { keys, name, sizeBytes } = snapshot;
  const changesBytes = totalSize(changes);
  const until = to > from ? `, every second to ${secondText(to)}` : '';
  const more = changesBytes > 0 ? ` + ${sizeText(changesBytes)} of changes` : '';
  report.line(`  ${secondText(from)}  ${keys} keys, ${sizeText(sizeBytes)}${more}${until}`);
  const time = secondText(from);
  return { file: name, time, keys, sizeBytes, changesBytes, restorableTo: secondText(to) };
}
