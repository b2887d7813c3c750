/** Applies a user's edit to the value of a key. The edit is applied completely or not at all. */
import { bytesOf, errorOf, listOf, numberOf, type Reply } from '../../../common/replies/reply.ts';
import {
  type Basis,
  brokenBasis,
  type Change,
  holds,
  refusalText,
  scriptOf,
  type Words,
} from './edits.ts';

export interface EditedKey {
  readonly name: string;
  readonly type: string;
  readonly mayScript: boolean;
  /** Returns one reply per command, including errors. Strings are cut at `stringBytes`. */
  run(commands: readonly Words[], stringBytes?: number): Promise<readonly Reply[]>;
}

/** Returns the reply to the last command of the edit, or throws. */
export async function applyChange(key: EditedKey, edit: Change): Promise<Reply> {
  const { name, type } = key;
  const problem = 'The key has expired, or was deleted or replaced by another client.';
  const { bases = [], ...rest } = await withTtl(key, await shortestOf(key, edit));
  const change = { ...rest, bases: [{ command: ['TYPE', name], reply: type, problem }, ...bases] };
  if (!key.mayScript) return withoutScript(key, change);
  const [reply] = await key.run([scriptOf(name, change)]);
  const error = errorOf(reply);
  if (error === undefined) return reply;
  const broken = brokenBasis(change, error);
  throw new Error(broken === undefined ? error : refusalText(broken));
}

async function shortestOf(key: EditedKey, change: Change): Promise<Change> {
  for (const { bases = [], commands } of change.shortcuts ?? []) {
    if ((await refusalOf(key, bases)) !== undefined) continue;
    return { bases: [...(change.bases ?? []), ...bases], commands };
  }
  return change;
}

/** Returns the reason why the first precondition that does not hold fails. */
async function refusalOf(key: EditedKey, bases: readonly Basis[]): Promise<string | undefined> {
  const replies = await key.run(
    bases.map(({ command }) => command),
    Math.max(...bases.map(({ reply }) => reply?.length ?? 0)) + 1,
  );
  return bases
    .map((basis, i) => errorOf(replies[i]) ?? (holds(basis, replies[i]) ? '' : refusalText(basis)))
    .find(Boolean);
}

/** The checks and the write are separate requests, so another client can come between them. */
async function withoutScript(key: EditedKey, { bases = [], commands }: Change): Promise<Reply> {
  const refusal = await refusalOf(key, bases);
  if (refusal !== undefined) throw new Error(refusal);
  const isSingle = commands.length === 1;
  const sent = await key.run(isSingle ? commands : [['MULTI'], ...commands, ['EXEC']]);
  const replies = isSingle ? sent : listOf(sent.at(-1));
  const error = [...sent, ...replies].map(errorOf).find((text) => text !== undefined);
  if (error !== undefined) throw new Error(error);
  return replies.at(-1) ?? null;
}

/**
 * HSET clears the TTL of a hash field. If the edited field has a TTL, this adds a command to the
 * edit that sets the TTL again.
 */
async function withTtl(key: EditedKey, change: Change): Promise<Change> {
  const { bases = [], commands, keepsTtl } = change;
  if (keepsTtl === undefined) return change;
  const command = ['HPEXPIRETIME', key.name, 'FIELDS', '1', keepsTtl.from];
  const [reply] = await key.run([command]);
  const error = errorOf(reply);
  // A server that lacks HPEXPIRETIME has no field TTLs. A key of another type fails a precondition.
  if (/^(?:ERR unknown command|WRONGTYPE)/.test(error ?? '')) return change;
  if (error !== undefined) throw new Error(`Cannot read the TTL of the field: ${error}`);
  const [time] = listOf(reply);
  const checked = [...bases, { command, reply: bytesOf(time) }];
  if (numberOf(time) < 0) return { bases: checked, commands };
  const restore = ['HPEXPIREAT', key.name, bytesOf(time), 'FIELDS', '1', keepsTtl.to];
  return { bases: checked, commands: [...commands, restore] };
}
