/**
 * Implements REPLICATION PREVIEW and REPLAY. They operate on a file of lost writes, which are
 * writes that a server discarded because its new primary did not have them. A *unit* is one command
 * or transaction in that file.
 *
 * (1) A replay is one transaction, which includes a PING that lists the replayed writes. Replicas
 *     and the AOF get the whole transaction or nothing. They never have only some of the writes, or
 *     the writes without the PING.
 * (2) A preview runs only the commands that affect the keys it shows, on copies of their keys. No
 *     other client sees the copies.
 */

import { latin1 } from '../../../common/base/bytes.ts';
import { destinationDatabase } from '../../../database/engine/acl/databases.ts';
import type { KeptRequest } from '../../../database/engine/args.ts';
import { type Command, commandFlags } from '../../../database/engine/command.ts';
import type { Context } from '../../../database/engine/context.ts';
import { Digester } from '../../../database/engine/digest.ts';
import { callInside, frame } from '../../../database/engine/frame.ts';
import { takes } from '../../../database/engine/registry/arity.ts';
import type { Registry } from '../../../database/engine/registry/registry.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import { unnoticed } from '../../../database/engine/unnoticed.ts';
import { Overlay } from '../../../database/scripting/debugger/overlay.ts';
import { Element } from '../../../storage/structures/element.ts';
import { listLength } from '../../../storage/values/list.ts';
import { storedType } from '../../../storage/values/type-registry.ts';
import { typeOf, types } from '../../../storage/values/value.ts';
import { type DivergenceState, replayedValuesMax } from './divergence-state.ts';
import type { LedgerContent } from './ledger-file.ts';
import { commandOf, replayMark } from './lost-writes.ts';
import { type LostKey, ReplayPlan, verdicts } from './replay-plan.ts';

const keysShownMax = 1000;
/** The maximum number of bytes shown of a string value. */
const shownMax = 100;
const element = new Element();

export function planOf(
  { args, engine, session }: Context,
  content: LedgerContent,
  divergence: DivergenceState,
): ReplayPlan {
  const { cluster, context, keyspace, registry } = engine;
  const digester = new Digester(keyspace);
  const find = (database: number, name: Uint8Array): number =>
    keyspace.peek(keyspace.databases[database], name, 0, name.length);
  let plan: ReplayPlan | undefined;
  args.during(args, () => {
    plan = new ReplayPlan(content, {
      replayed: divergence.replayed,
      ancestors: divergence.ancestors,
      changed: divergence.changed,
      hasher: keyspace.hasher,
      writeOf(request, database) {
        if (keyspace.databases[database] === undefined) fail('ERR DB index is out of range');
        return writeOf(registry, request);
      },
      destinationOf(command, request) {
        const named = destinationDatabase(command, request);
        return named === undefined ? undefined : keyspace.databases[named]?.index;
      },
      hasKey: (database, name) => find(database, name) !== 0,
      isOurs: (database, name, id) => {
        const made = divergence.replayedDigest(database, name, id);
        return made !== undefined && made === digester.value(find(database, name));
      },
      isElsewhere(command, request) {
        if (cluster === undefined) return false;
        context.args.set(request.bytes, request.bounds, request.count);
        return cluster.redirect(session, command) !== undefined;
      },
    });
  });
  if (plan === undefined) fail('ERR No such lost-writes file');
  return plan;
}

/** Returns the request's command if it is a write that can be replayed. */
function writeOf(registry: Registry, request: KeptRequest): Command | undefined {
  const command = commandOf(registry, request);
  if (command?.isWrite !== true || !takes(command, request)) return undefined;
  return (command.flags & commandFlags.noMulti) === 0 ? command : undefined;
}

/**
 * Checks the commands against the user's ACL rules. This function is called only if the client sent
 * a file's contents instead of the name of a file on this server.
 */
export function checkRights(
  { engine, session }: Context,
  plan: ReplayPlan,
  chosen: Int32Array,
): void {
  const { user } = session;
  if (user === undefined || user.isFree) return;
  plan.eachWrite(chosen, (command, request, database) => {
    const denied = engine.acl.denied(user, command, request, database);
    if (denied === undefined) return;
    engine.acl.note(engine, session, denied);
    fail(`NOPERM No permissions for '${command.name}' in this file`);
  });
}

/** Runs the chosen units. Returns the number of commands run. */
export function replay(
  ctx: Context,
  plan: ReplayPlan,
  chosen: Int32Array,
  divergence: DivergenceState,
): number {
  const { engine, session } = ctx;
  const done = plan.rangesOf(chosen);
  if (done === undefined) {
    fail(
      'ERR Too many parts of the file would be skipped to track them. Use ALL to replay ' +
        'everything.',
    );
  }
  let count = 0;
  frame(engine, session, () => {
    count = run(ctx, plan, chosen);
    for (const line of done.lines) {
      divergence.replayed.read(line);
      engine.propagation.replace(session.database, ['PING', replayMark + line]);
    }
  });
  const digester = new Digester(engine.keyspace);
  for (let key = plan.keys, left = replayedValuesMax; key > 0 && left > 0; key--) {
    const id = plan.stateOfKey(key) === 'safe' ? plan.streamOf(key) : undefined;
    if (id === undefined) continue;
    const { database, name } = plan.keyAt(key);
    const ref = engine.keyspace.peek(engine.keyspace.databases[database], name, 0, name.length);
    divergence.made(database, name, { id, digest: digester.value(ref) });
    left--;
  }
  return count;
}

/** Runs the units' write commands and returns their number. Must be called within `frame`. */
function run({ engine, session }: Context, plan: ReplayPlan, units: Int32Array): number {
  const { database, replyMode } = session;
  let count = 0;
  session.replyMode = 'off';
  plan.eachWrite(units, (command, request, selected) => {
    session.database = selected;
    callInside(engine, session, command, request);
    count++;
  });
  session.replyMode = replyMode;
  session.database = database;
  return count;
}

/** Replies with a map of totals, then one map per key, with conflicting keys first. */
export function preview(ctx: Context, plan: ReplayPlan): void {
  const { reply } = ctx;
  const shown = shownKeys(plan);
  const now = shown.map((key) => valueNow(ctx, plan.keyAt(key)));
  const after = valuesAfter(ctx, plan, shown);
  reply.array(1 + shown.length);
  const sums = Object.entries(plan.sums());
  reply.map(sums.length + 1);
  for (const [name, count] of sums) {
    reply.bulkText(name);
    reply.integer(count);
  }
  reply.bulkText('keys');
  reply.integer(plan.keys);
  for (const [i, key] of shown.entries()) {
    const { database, name } = plan.keyAt(key);
    reply.map(5);
    reply.bulkText('key');
    reply.bulk(name, 0, name.length);
    reply.bulkText('database');
    reply.integer(database);
    reply.bulkText('state');
    reply.bulkText(stateOf(plan, key));
    reply.bulkText('now');
    reply.bulkText(now[i]);
    reply.bulkText('after');
    reply.bulkText(after?.[i] ?? '?');
  }
}

/** Returns the keys with the worst verdicts. */
function shownKeys(plan: ReplayPlan): number[] {
  const states = [...verdicts.toReversed(), 'present'];
  const keysByState = states.map((): number[] => []);
  for (let key = 1; key <= plan.keys; key++) {
    const keys = keysByState[states.indexOf(plan.stateOfKey(key))];
    if (keys.length < keysShownMax) keys.push(key);
  }
  return keysByState.flat().slice(0, keysShownMax);
}

function stateOf(plan: ReplayPlan, key: number): string {
  const state = plan.stateOfKey(key);
  const isOwn = state === 'present' || state === plan.ownVerdictOf(key);
  return isOwn ? state : `${state} (a key written with it)`;
}

function valueNow({ keyspace }: Context, { database, name }: LostKey): string {
  const { arena, records, values } = keyspace;
  const ref = keyspace.peek(keyspace.databases[database], name, 0, name.length);
  if (ref === 0) return '(no such key)';
  const type = typeOf(arena, ref);
  switch (type) {
    case types.string:
      records.readString(ref, element);
      return latin1(element.bytes, element.start, Math.min(element.end, element.start + shownMax));
    case types.list:
      return `list of ${listLength(arena, ref)}`;
    case types.set:
      return `set of ${values.sets.count(ref)}`;
    case types.zset:
      return `sorted set of ${values.zsets.length(ref)}`;
    case types.hash:
      return `hash of ${values.hashes.count(ref)}`;
    case types.stream:
      return `stream of ${values.streams.length(ref)}`;
    default:
      return `${storedType(type).support.singular} of ${values.storeOf(ref).length(ref)}`;
  }
}

/**
 * Returns the values after a trial replay, or undefined if a trial is impossible. The trial runs on
 * copies of the keys; see (2).
 */
function valuesAfter(
  ctx: Context,
  plan: ReplayPlan,
  shown: readonly number[],
): string[] | undefined {
  const { engine, session } = ctx;
  const groups = new Set(shown.map((key) => plan.groupOf(key)));
  const chosen = plan.chosen(true, groups);
  if (plan.isWide && plan.sums().moved === 0) return undefined;
  const overlay = new Overlay(engine.keyspace);
  let after: string[] | undefined;
  unnoticed(engine, () => {
    let isTouched = true;
    for (let key = 1; key <= plan.keys && isTouched; key++) {
      if (!groups.has(plan.groupOf(key))) continue;
      const state = plan.stateOfKey(key);
      if (state === 'present' || state === 'moved') continue;
      const { database, name } = plan.keyAt(key);
      isTouched = overlay.touch(database, name, 0, name.length);
    }
    if (isTouched) {
      frame(engine, session, () => run(ctx, plan, chosen));
      after = shown.map((key) => valueNow(ctx, plan.keyAt(key)));
    }
    overlay.exchange();
  });
  overlay.drop();
  return after;
}
