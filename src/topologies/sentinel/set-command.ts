/**
 * SENTINEL SET: changes settings of a primary. As in Redis, if one setting is invalid, those before
 * it in the command are still applied and saved.
 */

import type { Context } from '../../database/engine/context.ts';
import { lineBytes, requireFreeHeap } from '../../database/engine/large-requests/heap-guard.ts';
import { fail } from '../../database/engine/reply-error.ts';
import { primaryArgument, type SentinelMachine, saveAndReply } from './machine.ts';
import { type PrimarySetting, type Refusal, settingOf } from './primary-settings.ts';
import type { State } from './state.ts';
import { requireStateRoom } from './state-room.ts';
import type { Primary } from './watched.ts';

const shortValueBytesMax = 256;
const scriptsDenied =
  'ERR Reconfiguration of scripts path is denied for security reasons. Check the ' +
  'deny-scripts-reconfig configuration directive in your Sentinel configuration';

/** SENTINEL SET name option value [option value …] */
export function setPrimary(ctx: Context, machine: SentinelMachine): void {
  const { args } = ctx;
  const primary = primaryArgument(ctx, machine);
  const { state } = machine.sentinel;
  // Each option causes an event, which is kept until the command ends.
  requireFreeHeap(ctx.engine.heapUse, args.count / 2);
  requireStateRoom(ctx, state, growthOf(ctx));
  for (let i = 3; i < args.count;) {
    const name = args.text(i);
    const setting = settingOf(name);
    const error =
      setting === undefined || args.count - i - 1 < setting.words
        ? `ERR Unknown option or number of arguments for SENTINEL SET '${name}'`
        : change(ctx, state, primary, setting, i);
    if (error !== undefined) {
      if (i > 3) machine.save();
      fail(error);
    }
    i += 1 + (setting?.words ?? 0);
  }
  saveAndReply(ctx, machine);
}

/** A short value replaces another one, so a full Sentinel can still be tuned. */
function growthOf({ args }: Context): number {
  let bytes = 0;
  for (let i = 3; i < args.count; i++) {
    if (args.is(i, 'rename-command')) bytes += lineBytes(args.text(2));
    else if (args.length(i) > shortValueBytesMax) bytes += lineBytes(args.text(i) + args.text(2));
  }
  return bytes;
}

function change(
  { args }: Context,
  state: State,
  primary: Primary,
  setting: PrimarySetting,
  at: number,
): string | undefined {
  if (setting.name.endsWith('-script') && state.deniesScripts) return scriptsDenied;
  const name = args.text(at);
  const words = Array.from({ length: setting.words }, (_, i) => args.text(at + 1 + i));
  if (setting.isSecret === true) args.hide(at + 1);
  const isTooLittle = Number(words[0]) < (setting.commandMin ?? Number.NEGATIVE_INFINITY);
  const refusal: Partial<Refusal> | undefined = isTooLittle
    ? {}
    : setting.set(state, primary, words);
  if (refusal !== undefined) {
    const bad = words.find((word) => word === '') ?? words[0];
    return refusal.command ?? `ERR Invalid argument '${bad}' for SENTINEL SET '${name}'`;
  }
  state.isChanged = true;
  const shown = setting.isSecret === true ? ['******'] : words;
  state.event('warning', '+set', primary, ` ${[name, ...shown].join(' ')}`);
  return undefined;
}
