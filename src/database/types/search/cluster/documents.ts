/**
 * FT.MGET over all shards. FT.GET needs no such handler: the command has a key argument, so the
 * client is redirected to the shard that owns the key.
 */
import type { Context } from '../../../engine/context.ts';
import { resultMeter } from '../../../engine/large-requests/heap-guard.ts';
import { checkMayRead, fieldsOf, replyFields } from '../catalog/document-commands.ts';
import { includesKey } from '../catalog/permissions.ts';
import { queryShards } from './query.ts';

/** The approximate heap memory of a string in an array, without its characters. */
const stringBytes = 48;

export function getMany(ctx: Context): void {
  const keys = ctx.args.texts(2);
  queryShards<(string[] | undefined)[]>(ctx, {
    collect({ ctx: scoped, index }) {
      checkMayRead(scoped, keys);
      const meter = resultMeter(scoped.engine.heapUse);
      return keys.map((key) => {
        const fields = includesKey(scoped, key) ? fieldsOf(index, key) : undefined;
        for (const text of fields ?? []) meter(stringBytes + text.length);
        return fields;
      });
    },
    finish(parts, reply) {
      reply.array(keys.length);
      for (const i of keys.keys()) replyFields(reply, parts.find((part) => part[i])?.[i]);
    },
  });
}
