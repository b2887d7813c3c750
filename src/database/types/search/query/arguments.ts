/**
 * Reads the arguments of a query's options. The error messages are those of the Redis Query Engine.
 */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import type { Args } from '../../../engine/args.ts';
import { refuse } from '../errors.ts';
import { listBytesMax, listItemsMax } from './limits.ts';
import { integerOf } from './numbers.ts';

/** The object and the map entry of one field of RETURN. */
const returnedFieldBytes = 80;

const keywordBytesMax = 32;

/** The argument in upper case, or '' if it is missing or too long for a keyword. */
export function keywordAt(args: Args, at: number): string {
  return at < args.count && args.length(at) <= keywordBytesMax ? asciiUpper(args.text(at)) : '';
}

/** Returns NaN if the argument is missing or not an integer. */
export function integerAt(args: Args, at: number): number {
  return integerOf(keywordAt(args, at));
}

export function textArgument(args: Args, at: number, option: string): string {
  return at < args.count ? args.text(at) : missing(option);
}

export function integerArgument(args: Args, at: number, option: string): number {
  if (at >= args.count) missing(option);
  const value = integerAt(args, at);
  if (!Number.isNaN(value)) return value;
  return refuse(
    'PARSE_ARGS',
    `Bad arguments for ${option}: Could not convert argument to expected type`,
  );
}

/** Reads a count and that many arguments. */
export function listArgument(args: Args, at: number, option: string): string[] {
  const count = integerArgument(args, at, option);
  if (count < 0)
    refuse('PARSE_ARGS', `Bad arguments for ${option}: Value is outside acceptable bounds`);
  if (at + count >= args.count) missing(option);
  let bytes = 0;
  for (let i = 1; i <= count; i++) bytes += args.length(at + i);
  if (count > listItemsMax || bytes > listBytesMax) {
    refuse(
      'LIMIT_OVER',
      `${option} has more than ${listItemsMax} arguments or ${listBytesMax} bytes`,
    );
  }
  args.requireRoom(option === 'RETURN' ? returnedFieldBytes : 0);
  return Array.from({ length: count }, (_, i) => args.text(at + 1 + i));
}

function missing(option: string): never {
  return refuse(
    'PARSE_ARGS',
    `Bad arguments for ${option}: Expected an argument, but none provided`,
  );
}
