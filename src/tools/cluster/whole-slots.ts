/**
 * Atomic slot migration, which Starling and Valkey 9 support.
 *
 *   source: COUNTKEYSINSLOT … ▶ MIGRATESLOTS ▶ GETSLOTMIGRATIONS until it has ended
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Reply } from '../../common/resp/reply.ts';
import { errorOf, numberOf, textsOf } from '../client/node-client.ts';
import { type Member, succeeded } from './members.ts';

const checkIntervalMs = 50;
/** Errors that mean atomic migration is unavailable, so the slots can move key by key instead. */
const unable = [
  /unknown (sub)?command/i,
  /wrong number of arguments/i,
  /manually (im|mi)grat|manually import/i,
  /does not know slot migrations/,
  /only be used on primary nodes/,
  /not supported with Redis node/,
  // A Valkey source reports this if the target is Redis.
  /only allowed for internal clients/,
  // The source has no credentials for the target. Key-by-key migration can still work, because
  // MIGRATE carries this tool's credentials.
  /NOAUTH|NOPERM|Failed to AUTH|unauthenticated/,
];

export interface WholeMove {
  readonly slots: readonly number[];
  readonly source: Member;
  readonly target: Member;
  /** Called for each migrated slot, with its number of keys. */
  readonly moved: (slot: number, keys: number) => void;
}

/**
 * Migrates the slots atomically. Returns `unable`, with nothing changed, if atomic migration is
 * unavailable, for example because a node lacks support or the source cannot authenticate to the
 * target. On any other error, prints the error and returns `failed`.
 */
export async function moveWhole(move: WholeMove): Promise<'moved' | 'unable' | 'failed'> {
  const { moved, slots, source, target } = move;
  const inOrder = [...slots].sort((one, other) => one - other);
  const questions = inOrder.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', slot]);
  const counts = await source.link.askAll(questions);
  const ranges = rangesOf(inOrder);
  const words = ['SLOTSRANGE', ...ranges.flat(), 'NODE', target.id];
  const refusal = errorOf(await source.link.ask('CLUSTER', 'MIGRATESLOTS', ...words));
  const error = refusal ?? (await outcomeOf(move, ranges));
  if (error !== undefined) {
    if (unable.some((pattern) => pattern.test(error))) return 'unable';
    succeeded(source, error);
    return 'failed';
  }
  for (const [i, slot] of inOrder.entries()) {
    source.slots.delete(slot);
    target.slots.add(slot);
    moved(slot, numberOf(counts[i]));
  }
  return 'moved';
}

/** Waits for the migration to end. Returns the error message if it failed. */
async function outcomeOf(
  { source, target }: WholeMove,
  ranges: readonly (readonly number[])[],
): Promise<string | undefined> {
  const shown = ranges.map((range) => range.join('-')).join(' ');
  for (;;) {
    const reply = await source.link.ask('CLUSTER', 'GETSLOTMIGRATIONS');
    const error = errorOf(reply);
    if (error !== undefined) return error;
    // The newest job comes first.
    const job = jobsOf(reply).find((each) => {
      return each.get('slot_ranges') === shown && each.get('target_node') === target.id;
    });
    const state = job?.get('state');
    if (state === 'success') return undefined;
    if (state === undefined || state === 'failed' || state === 'cancelled') {
      return job?.get('message') || `The migration of slots was ${state ?? 'forgotten'}`;
    }
    await pause(checkIntervalMs);
  }
}

function jobsOf(reply: Reply): Map<string, string>[] {
  if (reply.is !== 'array') return [];
  return reply.items.map((item) => {
    const fields = textsOf(item);
    return new Map(fields.flatMap((name, i) => (i % 2 === 0 ? [[name, fields[i + 1]]] : [])));
  });
}

function rangesOf(slots: readonly number[]): [number, number][] {
  const ranges: [number, number][] = [];
  for (const slot of slots) {
    const latest = ranges.at(-1);
    if (latest !== undefined && latest[1] === slot - 1) latest[1] = slot;
    else ranges.push([slot, slot]);
  }
  return ranges;
}
