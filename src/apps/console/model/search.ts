/** Reads search indexes, their indexing failures and pages of query results. */
import {
  bytesOf,
  errorOf,
  fieldsOf,
  isTruncated,
  listOf,
  numberOf,
  pairsOf,
  type Reply,
} from '../../../common/replies/reply.ts';
import { unknown } from '../../../common/replies/units.ts';
import type { Words } from './edits.ts';

export const resultsPerPage = 20;
const returnedFieldsMax = 12;

export interface IndexInfo {
  readonly name: string;
  /** The error message if FT.INFO failed. In that case the numeric fields are NaN. */
  readonly error: string | undefined;
  readonly keyType: string;
  readonly prefixes: readonly string[];
  readonly filter: string;
  readonly fields: readonly { readonly name: string; readonly type: string }[];
  readonly documents: number;
  readonly bytes: number;
  readonly failures: number;
  readonly isBuilding: boolean;
  readonly state: string;
}

export function indexInfo(name: string, reply: Reply): IndexInfo {
  const error = isTruncated(reply) ? 'The reply to FT.INFO is too large.' : errorOf(reply);
  const info = fieldsOf(error === undefined ? reply : null);
  const definition = fieldsOf(info.get('index_definition'));
  const indexing = numberOf(info.get('indexing'));
  const percent = Math.floor(100 * numberOf(info.get('percent_indexed')));
  const building = Number.isNaN(percent) ? 'building' : `building ${percent}%`;
  return {
    name,
    error,
    keyType: bytesOf(definition.get('key_type')) || unknown,
    prefixes: listOf(definition.get('prefixes')).map(bytesOf),
    filter: bytesOf(definition.get('filter')),
    fields: listOf(info.get('attributes'))
      .map(fieldsOf)
      .map((field) => ({
        name: bytesOf(field.get('attribute')),
        type: bytesOf(field.get('type')),
      })),
    documents: numberOf(info.get('num_docs')),
    bytes: numberOf(info.get('total_index_memory_sz_mb')) * 2 ** 20,
    failures: numberOf(info.get('hash_indexing_failures')),
    isBuilding: indexing > 0,
    state: indexing > 0 ? building : indexing === 0 ? 'ready' : 'unknown',
  };
}

export interface IndexingFailure {
  readonly key: string;
  readonly field: string;
  readonly reason: string;
}

/** Reads the reply to `FT.INFO index FAILURES`. */
export function failuresOf(reply: Reply): IndexingFailure[] {
  return listOf(reply)
    .map(fieldsOf)
    .map((failure) => ({
      key: bytesOf(failure.get('key')),
      field: bytesOf(failure.get('attribute')),
      reason: bytesOf(failure.get('error')),
    }));
}

export interface Query {
  readonly text: string;
  /** Empty for the server's default. */
  readonly dialect: string;
  /** Counted from 0. */
  readonly page: number;
}

interface Hit {
  readonly key: string;
  readonly score: number;
  readonly fields: readonly (readonly [string, string])[];
}

export interface Results {
  readonly total: number;
  readonly hits: readonly Hit[];
  readonly warnings: readonly string[];
}

/**
 * Reads a page of query results. Requests only the indexed fields, because a whole document can be
 * many megabytes in size.
 */
export async function readResults(
  runOne: (command: Words) => Promise<Reply>,
  index: IndexInfo,
  { dialect, page, text }: Query,
): Promise<Results> {
  const names = index.fields
    .filter(({ type }) => type !== 'VECTOR')
    .slice(0, returnedFieldsMax)
    .map(({ name }) => name);
  const search = [
    ...['FT.SEARCH', index.name, text, 'WITHSCORES'],
    ...['LIMIT', String(page * resultsPerPage), String(resultsPerPage)],
    ...(dialect === '' ? [] : ['DIALECT', dialect]),
  ];
  const reply = await runOne([...search, 'RETURN', String(names.length), ...names]);
  if (!isTruncated(reply)) return resultsOf(reply);
  const keys = await runOne([...search, 'NOCONTENT']);
  if (isTruncated(keys)) throw new Error('The key names on this page are too large to display.');
  const results = resultsOf(keys);
  const warning = 'The fields on this page are too large to display. Open a key to see its value.';
  return { ...results, warnings: [...results.warnings, warning] };
}

function resultsOf(reply: Reply): Results {
  const fields = fieldsOf(reply);
  return {
    total: numberOf(fields.get('total_results')),
    warnings: listOf(fields.get('warning')).map(bytesOf),
    hits: listOf(fields.get('results'))
      .map(fieldsOf)
      .map((hit) => ({
        key: bytesOf(hit.get('id')),
        score: numberOf(hit.get('score')),
        fields: pairsOf(hit.get('extra_attributes')).map(([a, b]) => [bytesOf(a), bytesOf(b)]),
      })),
  };
}
