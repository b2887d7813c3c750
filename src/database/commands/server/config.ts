/**
 * CONFIG: reads and changes directives at run time. Rebinding listeners, rewriting the
 * configuration file and resetting statistics are done by the server, through `ConfigMachine`.
 */

import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Caller, Pairs } from '../../engine/config/config-set.ts';
import type { Context } from '../../engine/context.ts';
import { replyError } from '../../engine/execute.ts';
import { lineBytes, requireDefinitionRoom } from '../../engine/large-requests/heap-guard.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { configRows } from './rows.ts';

const shortValueBytesMax = 1024;

export interface ConfigMachine {
  /**
   * Returns true if the directives affect listening addresses, which are changed asynchronously.
   */
  listensBy(pairs: Pairs): boolean;
  /**
   * Runs CONFIG SET for directives that affect listening addresses. If validation fails, it returns
   * the error. Otherwise `done` is called later, with an error if the server could not listen.
   */
  setListening(
    pairs: Pairs,
    caller: Caller,
    done: (error: string | undefined) => void,
  ): string | undefined;
  /** Rewrites the configuration file. Returns an error reply on failure. */
  rewrite(): string | undefined;
  resetStats(): void;
}

const helpLines = [
  'GET <pattern>',
  '    Return parameters matching the glob-like <pattern> and their values.',
  'SET <directive> <value>',
  '    Set the configuration <directive> to <value>.',
  'RESETSTAT',
  '    Reset statistics reported by the INFO command.',
  'REWRITE',
  '    Rewrite the configuration file.',
];

export function configFamily(machine: ConfigMachine): CommandDefinition[] {
  return family(configRows, {
    config: {
      get,
      set: (ctx) => set(ctx, machine),
      rewrite({ reply }) {
        const error = machine.rewrite();
        if (error !== undefined) fail(error);
        reply.ok();
      },
      resetstat({ reply }) {
        machine.resetStats();
        reply.ok();
      },
      help: (ctx) => replyHelp(ctx, helpLines),
    },
  });
}

/** CONFIG GET pattern [pattern ...] */
function get({ args, engine, reply }: Context): void {
  const found = engine.config.get(args.texts(2));
  reply.map(found.length);
  for (const [name, value] of found) {
    reply.bulkText(name);
    reply.bulkText(value);
  }
}

/** CONFIG SET directive value [directive value ...] */
function set(ctx: Context, machine: ConfigMachine): void {
  const { args, engine, reply, session } = ctx;
  const pairs: [string, string][] = [];
  args.requireRoom();
  for (let i = 2; i + 1 < args.count; i += 2) {
    pairs.push([args.text(i), args.text(i + 1)]);
    if (engine.config.isSensitive(args.text(i))) args.hide(i + 1);
  }
  if ((args.count & 1) !== 0) fail(replyErrors.syntax);
  requireSettingRoom(ctx, pairs);
  const isLoading = engine.isLoading || engine.isAsyncLoading;
  const caller: Caller = { isLocal: session.carrier.isLocal, isLoading };
  if (machine.listensBy(pairs)) {
    setListening(ctx, pairs, caller, machine);
    return;
  }
  const error = engine.config.set(pairs, caller);
  if (error !== undefined) fail(error);
  reply.ok();
}

/** Counts the long values among the definitions. The short ones are bounded by their number. */
function requireSettingRoom(ctx: Context, pairs: Pairs): void {
  const { config, heapUse } = ctx.engine;
  const addedBytes = pairs.reduce((sum, [, value]) => sum + settingBytes(value), 0);
  if (addedBytes === 0 && !heapUse.definitions.has('settings')) return;
  const replaced = new Set(pairs.map(([name]) => config.find(name)?.slot));
  let [bytes, replacedBytes] = [0, 0];
  for (const slot of config.slots()) {
    const slotBytes = settingBytes(config.textOf(slot.name));
    bytes += slotBytes;
    if (replaced.has(slot)) replacedBytes += slotBytes;
  }
  heapUse.definitions.set('settings', () => bytes);
  requireDefinitionRoom(ctx, addedBytes - replacedBytes);
  bytes += addedBytes - replacedBytes;
}

function settingBytes(value: string): number {
  return value.length <= shortValueBytesMax ? 0 : lineBytes(value);
}

/**
 * Suspends the client's requests until the server is listening on the new addresses, so that the
 * client's next request sees the change.
 */
function setListening(ctx: Context, pairs: Pairs, caller: Caller, machine: ConfigMachine): void {
  const { engine, session } = ctx;
  if (session.deniesBlocking) {
    fail(
      `ERR CONFIG SET failed (possibly related to argument '${pairs[0][0]}') - ` +
        'listening addresses cannot be changed inside a transaction',
    );
  }
  const { isMuted } = session;
  const error = machine.setListening(pairs, caller, (failure) => {
    if (session.isClosed) return;
    if (failure === undefined && !isMuted) session.reply.ok();
    else if (failure !== undefined && !isMuted) replyError(engine, session, failure);
    session.carrier.setSuspended(false);
    session.carrier.wake();
  });
  if (error !== undefined) fail(error);
  session.carrier.setSuspended(true);
}
