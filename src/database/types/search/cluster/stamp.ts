/**
 * A stamp identifies the state of a node's definitions (indexes, aliases, synonyms and
 * dictionaries). Comparing stamps shows which node has the newer state.
 * docs/internals/search-cluster.md explains the design.
 */

import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import type { Context } from '../../../engine/context.ts';
import { catalogOf } from '../catalog/catalog.ts';
import { indexerOf } from '../catalog/indexer.ts';
import { creationCommands } from '../storage/rewrite.ts';
import { dictionariesOf } from '../suggest/dictionary-commands.ts';

/**
 * `version` is the version number of the definitions, `count` is the number of indexes and
 * dictionaries, and `digest` is a hash of the index names. `count` and `digest` are needed because
 * FLUSHDB removes definitions from one node without changing `version`.
 */
export type Stamp = readonly [version: number, count: number, digest: number];

const versionsPerMs = 1000;

export function stampOf(keyspace: Keyspace): Stamp {
  const { entries, version } = catalogOf(keyspace);
  const { names } = dictionariesOf({ keyspace });
  let digest = 0;
  for (const { database, definition } of entries) {
    // Definitions with version 0 were loaded from a server that was not in this cluster. Two nodes
    // can then have different indexes with the same name, so hash the whole definition.
    const content = version === 0 ? creationCommands(definition).join() : definition.name;
    digest = (digest + hashOf(`${database} ${content}`)) >>> 0;
  }
  return [version, entries.size + names.length, digest];
}

/** Positive if the definitions with stamp `a` should replace those with stamp `b`. */
export function compareStamps(a: Stamp, b: Stamp): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
}

export function isStamp(value: unknown): value is Stamp {
  const isCount = (part: unknown) => Number.isSafeInteger(part) && (part as number) >= 0;
  return Array.isArray(value) && value.length === 3 && value.every(isCount);
}

/**
 * Gives the definitions a new version. The version is derived from the clock, so that it also
 * exceeds the versions from before a FLUSHALL.
 */
export function advanceVersion(ctx: Context): void {
  const { keyspace, nowMs } = ctx;
  const now = nowMs * versionsPerMs + keyspace.random.below(versionsPerMs);
  setVersion(ctx, Math.max(catalogOf(keyspace).version + 1, now));
}

export function setVersion(ctx: Context, version: number): void {
  indexerOf(ctx.engine).catalog.version = version;
  ctx.dirty(1);
  ctx.propagateAs('FT._SYNC', 'VERSION', String(version));
}

/** FNV-1a. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}
