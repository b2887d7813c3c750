/** Publishes keyspace notifications. */
import { joinBytes, latin1Bytes, writeLatin1 } from '../../common/base/bytes.ts';
import { eventClasses } from '../../storage/keyspace/events.ts';
import type { PubSub } from './pubsub.ts';

interface KeyEventHost {
  readonly notifyFlags: number;
  readonly pubsub: PubSub;
}

/** Publishes an event for key[start, end) on the enabled keyspace and keyevent channels. */
export function publishKeyEvent(
  { notifyFlags, pubsub }: KeyEventHost,
  event: string,
  database: number,
  key: Uint8Array,
  start: number,
  end: number,
): void {
  const name = latin1Bytes(event);
  if ((notifyFlags & eventClasses.keyspace) !== 0) {
    const prefix = `__keyspace@${database}__:`;
    const channel = new Uint8Array(prefix.length + end - start);
    channel.set(key.subarray(start, end), writeLatin1(prefix, channel, 0));
    pubsub.publish(channel, 0, channel.length, name, 0, name.length);
  }
  if ((notifyFlags & eventClasses.keyevent) !== 0) {
    const channel = latin1Bytes(`__keyevent@${database}__:${event}`);
    pubsub.publish(channel, 0, channel.length, key, start, end);
  }
}

/** The event classes for hash field notifications. */
export const fieldClasses =
  eventClasses.fieldsOfKey |
  eventClasses.fieldsOfEvent |
  eventClasses.eventOfField |
  eventClasses.fieldsOfBoth;

const line = 0x0a;

/**
 * Publishes an event of fields or members on the enabled subkey channels of Redis 8.8. A key that
 * contains a line feed has no per-field channels.
 */
export function publishFieldEvent(
  { notifyFlags, pubsub }: KeyEventHost,
  event: string,
  database: number,
  key: Uint8Array,
  fields: Iterable<Uint8Array>,
): void {
  const send = (channel: readonly Part[], message: readonly Part[]): void => {
    const name = joined(channel);
    const text = joined(message);
    pubsub.publish(name, 0, name.length, text, 0, text.length);
  };
  const listed = listOf(fields);
  if ((notifyFlags & eventClasses.fieldsOfKey) !== 0) {
    send([`__subkeyspace@${database}__:`, key], [`${event}|`, listed]);
  }
  if ((notifyFlags & eventClasses.fieldsOfEvent) !== 0) {
    send([`__subkeyevent@${database}__:${event}`], [`${key.length}:`, key, '|', listed]);
  }
  if ((notifyFlags & eventClasses.eventOfField) !== 0 && !key.includes(line)) {
    for (const field of fields) {
      send([`__subkeyspaceitem@${database}__:`, key, '\n', field], [event]);
    }
  }
  if ((notifyFlags & eventClasses.fieldsOfBoth) !== 0) {
    send([`__subkeyspaceevent@${database}__:${event}|`, key], [listed]);
  }
}

/** Formats names as `1:a,2:bc`. */
function listOf(fields: Iterable<Uint8Array>): Uint8Array {
  let size = 0;
  for (const { length } of fields) size += `,${length}:`.length + length;
  const list = new Uint8Array(size);
  let at = 0;
  for (const field of fields) {
    at = writeLatin1(`,${field.length}:`, list, at);
    list.set(field, at);
    at += field.length;
  }
  return list.subarray(1);
}

type Part = string | Uint8Array;

function joined(parts: readonly Part[]): Uint8Array {
  return joinBytes(parts.map((part) => (typeof part === 'string' ? latin1Bytes(part) : part)));
}
