/** An in-memory engine with the time series commands, for this directory's tests. */
import { genericCommands } from '../../commands/generic/generic.ts';
import { stringCommands } from '../../commands/string/string.ts';
import { type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { dumpFamily } from '../../persistence/dump-commands.ts';
import { implementation } from './implementation.ts';

export interface TestSeries extends TestEngine {
  /** Runs a command whose arguments are separated by spaces. */
  readonly ask: (line: string) => Plain;
  /** Like `ask`, but returns the reply as text, with arrays in brackets. */
  readonly show: (line: string) => string;
}

export function testSeries(): TestSeries {
  const families = [implementation.commands, genericCommands, stringCommands, dumpFamily()];
  const tested = testEngine(families);
  const ask = (line: string): Plain => tested.run(...line.split(' '));
  return Object.assign(tested, { ask, show: (line: string) => shown(ask(line)) });
}

function shown(reply: Plain): string {
  if (Array.isArray(reply)) return `[${reply.map(shown).join(' ')}]`;
  const isError = typeof reply === 'object' && reply !== null && 'error' in reply;
  return isError ? reply.error : String(reply);
}
