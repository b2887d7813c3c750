/**
 * Generates the reference page for the INFO fields that only Starling has. Many fields appear only
 * in certain states, such as on a stalled replica, so their names are checked against the source
 * code and not against a live server.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Field, ownFields } from './info-fields.ts';
import { code, page, table } from './markdown.ts';
import { type Unmeasured, unmeasuredFields } from './unmeasured-fields.ts';

/** A field with one of these prefixes exists only in Starling, so it needs a description. */
const ownPrefix = /^(?:backup|lost_writes|raft|shard|sync_writes|starling)_/;

export function infoPage(root: string): string {
  checkNames(fieldsInSource(root));
  const row = ([name, meaning]: Field): string[] => [code(name), meaning];
  return page('INFO fields', 'scripts/reference/info-fields.ts', [
    '`INFO` has the sections and fields of Redis. This page describes the fields that Starling adds, and ' +
      'lists [those of Redis that it does not measure](#fields-that-are-not-measured). ' +
      'The numeric fields are also exported as [Prometheus metrics](metrics.md).',
    ...ownFields.flatMap(({ fields, introduction, title }) => [
      `## ${title}`,
      introduction,
      table(['Field', 'Meaning'], fields.map(row)),
    ]),
    '## Fields that are not measured',
    'These fields of `INFO`, `MEMORY STATS`, `CLIENT LIST` and `CLUSTER INFO` describe mechanisms that ' +
      'Starling does not have. Do not base an alert on them.',
    table(['Fields', 'Value', 'Reason'], unmeasuredFields.map(unmeasuredRow)),
  ]);
}

function unmeasuredRow({ fields, is, reason }: Unmeasured): string[] {
  const reports = new Map<string, string[]>();
  for (const field of fields) {
    const at = field.lastIndexOf(' ');
    const report = field.slice(0, at).replace('db*', 'keyspace');
    reports.getOrInsert(report, []).push(code(field.slice(at + 1)));
  }
  const lists = [...reports].map(([report, names]) => `${report}: ${names.join(', ')}`);
  return [lists.join('. '), is, reason];
}

function fieldsInSource(root: string): Set<string> {
  const files = readdirSync(join(root, 'src/server/info'))
    .filter((name) => !name.endsWith('.test.ts'))
    .map((name) => `src/server/info/${name}`);
  const source = [
    ...files,
    'src/server/services/backup/info.ts',
    'src/topologies/replication/restart/startup-report.ts',
    'src/topologies/raft/admin/status.ts',
    'src/topologies/shards/admin/status.ts',
  ]
    .map((path) => readFileSync(join(root, path), 'utf8'))
    .join('');
  return new Set([...source.matchAll(/\[\s*'(\w+)',/g)].map(([, name]) => name));
}

function checkNames(existing: ReadonlySet<string>): void {
  const described = ownFields.flatMap(({ fields }) => fields.map(([name]) => name));
  const missing = [...existing].find((name) => ownPrefix.test(name) && !described.includes(name));
  const obsolete = described.find((name) => !existing.has(name));
  const file = 'scripts/reference/info-fields.ts';
  if (missing !== undefined) throw new Error(`Describe the INFO field ${missing} in ${file}`);
  if (obsolete !== undefined) throw new Error(`${file} describes ${obsolete}, which INFO lacks`);
}
