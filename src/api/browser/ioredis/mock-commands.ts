/**
 * Turns the options that only ioredis-mock has, `data` and `notifyKeyspaceEvents`, into commands.
 */
import type { MockOptions } from '../../testkit/drop-in/mock-options.ts';
import type { Argument, Command } from '../index.ts';

export function mockCommands({
  data,
  keyPrefix = '',
  notifyKeyspaceEvents,
}: MockOptions): Command[] {
  const commands = Object.entries(data ?? {}).flatMap(([name, value]): Command[] => {
    const [command, ...args] = storing(value);
    const key = `${keyPrefix}${name}`;
    // Redis has no empty collections.
    if (value === null || value === undefined || args.length === 0) return [];
    return [
      ['DEL', key],
      [command, key, ...args],
    ];
  });
  if (!notifyKeyspaceEvents) return commands;
  return [['CONFIG', 'SET', 'notify-keyspace-events', notifyKeyspaceEvents], ...commands];
}

/** Returns the command without its key. In ioredis-mock, a sorted set is a Map to `{ score }`. */
function storing(value: unknown): Command {
  if (Array.isArray(value)) return ['RPUSH', ...value.map(argumentOf)];
  if (value instanceof Set) return ['SADD', ...[...value].map(argumentOf)];
  if (value instanceof Map) {
    if ([...value.values()].some((item) => item?.score === undefined)) {
      return ['HSET', ...[...value].flat().map(argumentOf)];
    }
    return [
      'ZADD',
      ...[...value].flatMap(([member, { score }]) => [score, member].map(argumentOf)),
    ];
  }
  if (Object.prototype.toString.call(value) !== '[object Object]')
    return ['SET', argumentOf(value)];
  return [
    'HSET',
    ...Object.entries(value as object)
      .flat()
      .map(argumentOf),
  ];
}

function argumentOf(value: unknown): Argument {
  if (value === null || value === undefined) return '';
  if (value instanceof Uint8Array) return value;
  if (typeof value !== 'object') return String(value);
  throw new TypeError('data: a value or an element must be a string, a number or bytes');
}
