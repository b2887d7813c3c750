/**
 * The table of all directives, with one row per directive. The types derived from the table make it
 * a compile error to misspell a directive or to read it as the wrong type. The order of the rows
 * determines the order of CONFIG GET and of the lines that CONFIG REWRITE appends.
 *
 * `include`, `rename-command`, `user`, `loadmodule`, `sentinel` and `MODULE.NAME` lines are not in
 * the table. `config-file.ts` handles them.
 */
import type { DirectiveRow } from '../directive.ts';
import { backupDirectives } from './backup.ts';
import { clusterDirectives } from './cluster.ts';
import { diagnosticsDirectives } from './diagnostics.ts';
import { memoryDirectives } from './memory.ts';
import { networkDirectives } from './network.ts';
import { newestDirectives } from './newest.ts';
import { persistenceDirectives } from './persistence.ts';
import { probabilisticDirectives } from './probabilistic.ts';
import { processDirectives } from './process.ts';
import { raftDirectives } from './raft.ts';
import { replicationDirectives } from './replication.ts';
import { searchDirectives } from './search.ts';
import { securityDirectives } from './security.ts';
import { timeSeriesDirectives } from './time-series.ts';
import { tlsDirectives } from './tls.ts';
import { valkeyDirectives } from './valkey.ts';

export const directives = {
  ...networkDirectives,
  ...tlsDirectives,
  ...processDirectives,
  ...securityDirectives,
  ...memoryDirectives,
  ...probabilisticDirectives,
  ...persistenceDirectives,
  ...backupDirectives,
  ...replicationDirectives,
  ...clusterDirectives,
  ...raftDirectives,
  ...diagnosticsDirectives,
  ...searchDirectives,
  ...timeSeriesDirectives,
  ...valkeyDirectives,
  ...newestDirectives,
} as const;

type Directives = typeof directives;

export type DirectiveName = keyof Directives;

type NameOf<K extends DirectiveRow['kind']> = {
  [N in DirectiveName]: Directives[N]['kind'] extends K ? N : never;
}[DirectiveName];

export type BoolName = NameOf<'bool'>;
export type IntegerName = NameOf<'integer'>;
export type TextName = NameOf<'text'>;
export type EnumName = NameOf<'enum'>;
export type FlagsName = NameOf<'flags'>;

export type Choice<N extends EnumName> = Directives[N]['choices'][number];
export type Flag<N extends FlagsName> = Directives[N]['choices'][number];
