/** Counts what commands add to a Sentinel's state among the definitions (`heap-use.ts`). */
import type { Context } from '../../database/engine/context.ts';
import {
  lineBytes,
  requireDefinitionRoom,
} from '../../database/engine/large-requests/heap-guard.ts';
import { linesOf } from './config-lines.ts';
import type { State } from './state.ts';

/** The heap that a monitored primary and its two links take, without its lines. */
const primaryBytes = 16 * 1024;
/** The lines that a primary has from the start. Each has its name. */
const primaryLines = 3;

/** It reads the whole state, as does the save that follows the command. */
export function requireStateRoom(ctx: Context, state: State, addedBytes: number): void {
  let bytes = state.primaries.size * primaryBytes;
  for (const line of linesOf(state)) bytes += lineBytes(line.join(' '));
  ctx.engine.heapUse.definitions.set('sentinel', () => bytes);
  requireDefinitionRoom(ctx, addedBytes);
}

export function requirePrimaryRoom(ctx: Context, state: State, name: string): void {
  requireStateRoom(ctx, state, primaryBytes + primaryLines * lineBytes(name));
}
