/**
 * Decides which commands in the change log a user means: the replicated forms of the command that
 * the user names, and the commands that change the selected keys.
 *
 * (1) Keys are located with the command table, so that a value or field that equals a selected
 *     key's name does not match. For an unknown command, any argument can be a key.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { findKeys, KeyPositions, keyFlags } from '../../database/engine/registry/key-specs.ts';
import { Registry } from '../../database/engine/registry/registry.ts';
import { dumpFamily } from '../../database/persistence/dump-commands.ts';
import { families } from '../../server/families.ts';
import { changeAt, isFraming, type Matcher } from '../../server/services/backup/change-search.ts';
import type { LoggedCommand } from '../../server/services/backup/segment.ts';
import { refusal } from '../client/refusal.ts';
import { indexDropMatcher } from './index-drops.ts';
import { KeySelection } from './key-selection.ts';
import type { Options } from './options.ts';
import { dropsIndex, exceptionalForms, runsOtherCommands, usualForms } from './replicated-forms.ts';

type Scope = Pick<Options, 'keys' | 'patterns' | 'database'>;
type CommandTest = (command: LoggedCommand) => boolean;

/** Commands that can remove any key without naming it. */
const wholesaleCommands = new Set(['flushall', 'flushdb', 'swapdb', 'trimslots']);

export interface CommandMatchers {
  readonly usual: () => Matcher;
  /** Undefined if the command has no exceptional forms, or if no keys are selected. */
  readonly exceptional: (() => Matcher) | undefined;
}

/** Matches the commands that change the selected keys, or all changes if none are selected. */
export function changeMatcher(scope: Scope): () => Matcher {
  const isInScope = scopeTest(scope, 'written');
  return matcherOf((command) => isChange(command) && isInScope(command));
}

/** Matches a command's name, which a subcommand or the first argument may follow. */
export function commandMatchers(typed: string, scope: Scope): CommandMatchers {
  const [word, first, ...rest] = typed.trim().split(/[ |]+/);
  if (rest.length > 0) throw refusal('--before takes a command name and at most one more word');
  const name = asciiLower(word);
  const hasSelection = KeySelection.of(scope) !== undefined;
  const isInScope = scopeTest(scope, 'named');
  const matching = (isForm: CommandTest): (() => Matcher) =>
    matcherOf((command) => isForm(command) && startsWith(command, first) && isInScope(command));
  if (dropsIndex(name)) {
    return { usual: () => indexDropMatcher(first, scope.database), exceptional: undefined };
  }
  if (runsOtherCommands(name) && hasSelection) {
    return {
      usual: matching((command) => isChange(command) && command.isInTransaction),
      exceptional: matching((command) => isChange(command) && !command.isInTransaction),
    };
  }
  const [usual, exceptional] = [usualForms(name), exceptionalForms(name)];
  const hasExceptions = hasSelection && exceptional.size > 0;
  return {
    usual: matching((command) => usual.has(command.name)),
    exceptional: hasExceptions ? matching((command) => exceptional.has(command.name)) : undefined,
  };
}

function matcherOf(test: CommandTest): () => Matcher {
  return () => (file, command) => (test(command) ? changeAt(file, command) : undefined);
}

/** A PING in the log is an annotation. */
function isChange(command: LoggedCommand): boolean {
  return !isFraming(command) && command.name !== 'ping';
}

function startsWith(command: LoggedCommand, word: string | undefined): boolean {
  if (word === undefined) return true;
  const first = command.argument(1);
  const hasSubcommands = command.name === 'function' || command.name === 'xgroup';
  return hasSubcommands ? asciiLower(first) === asciiLower(word) : first === word;
}

/** Tests whether a command concerns the selected database and keys; see (1). */
function scopeTest(scope: Scope, keys: 'named' | 'written'): CommandTest {
  const selection = KeySelection.of(scope);
  const registry = new Registry([...families, dumpFamily()]);
  const positions = new KeyPositions();
  const ignoredFlags = keys === 'written' ? keyFlags.readOnly : 0;
  return (command) => {
    if (scope.database !== undefined && !affectsDatabase(command, scope.database)) return false;
    if (selection === undefined || wholesaleCommands.has(command.name)) return true;
    const { bounds, bytes, count } = command;
    const isSelected = (index: number): boolean => selection.has(command.argument(index));
    const parent = registry.find(bytes, bounds[0], bounds[1]);
    if (parent === undefined) {
      return Array.from({ length: count - 1 }, (_, i) => i + 1).some(isSelected);
    }
    const subcommand = count > 1 && registry.findSubcommand(parent, bytes, bounds[2], bounds[3]);
    findKeys(subcommand || parent, command, positions);
    const indexes = positions.indexes.subarray(0, positions.count);
    return indexes.some((at, i) => (positions.flags[i] & ignoredFlags) === 0 && isSelected(at));
  };
}

function affectsDatabase(command: LoggedCommand, database: number): boolean {
  const { count, name } = command;
  const names = (index: number): boolean => command.argument(index) === String(database);
  if (name === 'flushall') return true;
  if (name === 'swapdb') return names(1) || names(2);
  if (name === 'move' && names(2)) return true;
  for (let i = 3; name === 'copy' && i < count; i++) {
    if (asciiLower(command.argument(i)) === 'db') return names(i + 1);
  }
  return command.database === database;
}
