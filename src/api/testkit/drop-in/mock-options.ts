/** Applies the options that only ioredis-mock has: `data` and `notifyKeyspaceEvents`. */
import { isMap, isSet } from 'node:util/types';
import { OwnRequests } from '../../../server/own-requests.ts';
import { inEvent } from '../data/change.ts';
import { prepareLoad } from '../data/load.ts';
import { sortedSetOf } from '../data/values.ts';
import type { Text, Value } from '../index.ts';
import type { DropInServer } from './servers.ts';

export interface MockOptions {
  readonly data?: Readonly<Record<string, unknown>> | undefined;
  readonly notifyKeyspaceEvents?: string | undefined;
  readonly keyPrefix?: string | undefined;
  readonly db?: number | undefined;
}

/** Invalid data throws at once. The data is stored after the commands that were called earlier. */
export function applyMockOptions(target: DropInServer, options: MockOptions): void {
  const { server, transport } = target;
  const { data, db, keyPrefix, notifyKeyspaceEvents: events } = options;
  if (events) {
    const requests = (): OwnRequests => new OwnRequests(server.server);
    inEvent(server.server, () => requests().run('CONFIG', 'SET', 'notify-keyspace-events', events));
  }
  const entries = Object.entries(data ?? {}).filter(([, value]) => !isEmpty(value));
  if (entries.length === 0) return;
  const values = entries.map(
    ([key, value]) => [`${keyPrefix ?? ''}${key}`, convert(value)] as const,
  );
  const load = prepareLoad(server, new Map(values), db ?? 0);
  transport.order.run(() => {
    transport.network.deliverWrites();
    load();
  });
}

/** Redis has no empty collections. */
function isEmpty(value: unknown): boolean {
  if (value === null || value === undefined) return true;
  if (isSet(value) || isMap(value)) return value.size === 0;
  return isCollection(value) && Object.keys(value).length === 0;
}

function isCollection(value: unknown): boolean {
  return Array.isArray(value) || Object.prototype.toString.call(value) === '[object Object]';
}

/** ioredis-mock stores a sorted set as a Map from each member to `{ score, value }`. */
function convert(value: unknown): Value {
  if (Array.isArray(value)) return value.map(textOf);
  if (isSet(value)) return new Set([...value].map(textOf));
  if (isMap(value)) {
    const entries = [...value] as [Text, { score?: unknown } | undefined][];
    if (entries.some(([, item]) => item?.score === undefined)) return value as Value;
    return sortedSetOf(new Map(entries.map(([member, item]) => [member, Number(item?.score)])));
  }
  const isTagged = isCollection(value) && Object.getOwnPropertySymbols(value).length > 0;
  if (!isCollection(value) || isTagged) return textOf(value);
  return new Map(Object.entries(value as object).map(([field, text]) => [field, textOf(text)]));
}

/** Converts as ioredis converts an argument. Other objects are left for `load` to judge. */
function textOf(value: unknown): Text {
  if (value === null || value === undefined) return '';
  return (typeof value === 'object' ? value : String(value)) as Text;
}
