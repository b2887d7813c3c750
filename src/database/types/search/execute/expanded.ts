/** Writes JSON text as RESP3 values, for FORMAT EXPAND. As in Redis, booleans become 1 and 0. */

import { byteText, unicodeText } from '../../../../common/base/byte-text.ts';
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type { Context } from '../../../engine/context.ts';
import { refuse } from '../errors.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import type { QueryOptions } from './options.ts';

const scalar = /[^,\]}]+/y;

/** `text` must be valid JSON without white space, as the JSON type prints it. */
export function replyExpanded(reply: ReplyWriter, text: string): void {
  const open: { mark: number; count: number }[] = [];
  for (let at = 0; at < text.length;) {
    const character = text[at];
    if (character === ',' || character === ':') at++;
    else if (character === ']' || character === '}') {
      const { mark, count } = open.pop() as (typeof open)[number];
      if (character === ']') reply.closeArray(mark, count);
      else reply.closeMap(mark, count / 2);
      at++;
    } else {
      const parent = open.at(-1);
      if (parent !== undefined) parent.count++;
      if (character === '[' || character === '{') {
        open.push({ mark: reply.deferArray(), count: 0 });
        at++;
      } else at = character === '"' ? replyString(reply, text, at) : replyScalar(reply, text, at);
    }
  }
}

/**
 * Writes the JSON string at `start`. Like `replyScalar`, it returns the position after the value.
 */
function replyString(reply: ReplyWriter, text: string, start: number): number {
  let end = start + 1;
  while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1;
  const quoted = text.slice(start, end + 1);
  const isPlain = !quoted.includes('\\');
  reply.bulkText(isPlain ? quoted.slice(1, -1) : byteText(JSON.parse(unicodeText(quoted))));
  return end + 1;
}

function replyScalar(reply: ReplyWriter, text: string, start: number): number {
  scalar.lastIndex = start;
  const [word] = scalar.exec(text) as RegExpExecArray;
  if (word === 'null') reply.nullBulk();
  else if (word === 'true' || word === 'false') reply.integer(Number(word === 'true'));
  else if (/^-?\d+$/.test(word) && BigInt.asIntN(64, BigInt(word)) === BigInt(word)) {
    reply.bigint(BigInt(word));
  } else reply.double(Number(word));
  return start + word.length;
}

/**
 * Fails if FORMAT EXPAND is used without RESP3. A shard skips the check, because its result goes to
 * the coordinator and not to the client.
 */
export function checkFormat(
  { engine, reply, session }: Context,
  options: { format: string },
): void {
  if (options.format !== 'EXPAND' || reply.resp === 3) return;
  if (engine.cluster?.shards().roleOf(session) === 'shard') return;
  refuse('VALUE_BAD', 'EXPAND format is only supported with RESP3');
}

/** Fails if FORMAT EXPAND is used on hashes, or with a DIALECT option that contradicts it. */
export function checkExpansion({ keyType }: IndexDefinition, options: QueryOptions): void {
  if (options.format !== 'EXPAND') return;
  if (keyType !== 'JSON') refuse('VALUE_BAD', 'EXPAND format is only supported with JSON');
  if (options.namesDialect && options.dialect < 3) {
    refuse('LIMIT_OVER', 'EXPAND format requires dialect 3 or greater');
  }
}
