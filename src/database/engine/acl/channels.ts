/** Identifies the command arguments that are channels and need an ACL check. */
import type { Command } from '../command.ts';

export interface Channels {
  /** True if every argument is a channel, false if only the first is. */
  readonly areAll: boolean;
  readonly arePatterns: boolean;
}

const names: ReadonlyMap<string, Channels> = new Map([
  ['subscribe', { areAll: true, arePatterns: false }],
  ['ssubscribe', { areAll: true, arePatterns: false }],
  ['psubscribe', { areAll: true, arePatterns: true }],
  ['publish', { areAll: false, arePatterns: false }],
  ['spublish', { areAll: false, arePatterns: false }],
]);

export function channelsOf(command: Command): Channels | undefined {
  return names.get(command.name);
}
