/** Checks whether a request has a number of arguments that its command accepts. */
import type { Command } from '../command.ts';
import { argumentIs, type Request } from './key-specs.ts';

/** Checks the argument count, including the command name, against the arity. */
export function takes(command: Command, request: Request): boolean {
  const { arity } = command;
  if (arity < 0) return request.count >= -arity;
  return request.count === arity || hasExtraKeyword(command, request);
}

function hasExtraKeyword({ arity, row }: Command, request: Request): boolean {
  const words = request.count > arity ? row.extraKeywords : undefined;
  return words?.some((word) => argumentIs(request, arity, word)) === true;
}
