/**
 * Errors with the codes of Redis 8.8, such as `SEARCH_SYNTAX`. Clients and `INFO errorstats` tell
 * errors apart by their first word. As in Redis, some errors of search have no such code.
 */
import { ReplyError } from '../../engine/reply-error.ts';

export type ErrorCode =
  | 'ADD_ARGS'
  | 'ADHOC_BATCH_SIZE_IRRELEVANT'
  | 'ALIAS_CONFLICT'
  | 'ARG_UNRECOGNIZED'
  | 'ATTR_BAD'
  | 'DOCUMENT_EXISTS'
  | 'DOC_NOT_FOUND'
  | 'EXPR'
  | 'FIELD_DUP'
  | 'GENERIC'
  | 'GEO_COORDINATES_INVALID'
  | 'HYBRID_ATTR_NON_HYBRID'
  | 'HYBRID_POLICY_BAD'
  | 'INDEX_EXISTS'
  | 'INDEX_NOT_FOUND'
  | 'JSON_TYPE_INVALID'
  | 'LIMIT_OVER'
  | 'NUMERIC_VALUE_INVALID'
  | 'OPTION_BAD'
  | 'OPTION_INVALID'
  | 'PARAM_DUP'
  | 'PARAM_NOT_FOUND'
  | 'PARSE_ARGS'
  | 'PATH_BAD'
  | 'PROP_NOT_FOUND'
  | 'QUERY_BAD'
  | 'RANGE_ATTR_NON_RANGE'
  | 'REDUCER_NOT_FOUND'
  | 'SUGGEST_QUERY_TOO_LONG'
  | 'SYNTAX'
  | 'TIMEOUT'
  | 'VALUE_BAD'
  | 'VALUE_NOT_FOUND'
  | 'VECTOR_BLOB_SIZE_MISMATCH'
  | 'VECTOR_LEN_BAD'
  | 'VECTOR_NOT_ALLOWED';

export function refuse(code: ErrorCode, message: string): never {
  throw searchError(code, message);
}

export function searchError(code: ErrorCode, message: string): ReplyError {
  return new ReplyError(`SEARCH_${code} ${message}`);
}

/**
 * The message ends with that of older versions, `NAME: no such index`, which LangGraph looks for.
 */
export function noSuchIndex(name: string): never {
  return refuse('INDEX_NOT_FOUND', `Index not found: ${name}: no such index`);
}
