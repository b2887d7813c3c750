/**
 * Finds the flags of the script that a command will run. Transactions and write pauses need these
 * flags before the command is executed.
 */
import { latin1 } from '../../common/base/bytes.ts';
import type { Args } from '../engine/args.ts';
import type { Command } from '../engine/command.ts';
import type { Engine } from '../engine/engine.ts';
import { ReplyError } from '../engine/reply-error.ts';
import type { ScriptGuard } from '../engine/script-guard.ts';
import type { Session } from '../engine/session.ts';
import { commandFlagsOf, refusalOf } from './admission.ts';
import type { FunctionRunner } from './function-runner.ts';
import type { Scripts } from './scripts.ts';
import { compatible, readShebang } from './shebang.ts';

type ScriptingGuardEngine = Pick<Engine, 'cluster' | 'memoryLimit' | 'role' | 'writeRefusal'>;

const hash = 35;
const newline = 10;
/** Maximum length of a function name or shebang line that is examined. */
const nameBytesMax = 65_536;

export class FlagGuard implements ScriptGuard {
  readonly #engine: ScriptingGuardEngine;
  readonly #scripts: Scripts;
  readonly #functions: FunctionRunner;

  constructor(engine: ScriptingGuardEngine, scripts: Scripts, functions: FunctionRunner) {
    this.#engine = engine;
    this.#scripts = scripts;
    this.#functions = functions;
  }

  refusal(session: Session, command: Command, args: Args): string | undefined {
    const flags = this.#flags(command, args);
    // A script that declares no flags is not refused here. It is subject only to the engine's
    // checks of the command itself, such as EVAL.
    return (flags & compatible) !== 0 ? undefined : refusalOf(this.#engine, session, flags);
  }

  flagsOf(command: Command, args: Args): number {
    return commandFlagsOf(command, this.#flags(command, args));
  }

  #flags({ name }: Command, args: Args): number {
    if (args.count < 2 || args.length(1) > nameBytesMax) return firstLineFlags(name, args);
    if (name.startsWith('fcall')) {
      return this.#functions.functions.find(args.text(1))?.flags ?? compatible;
    }
    if (name.startsWith('evalsha')) {
      return this.#scripts.cache.find(args.text(1))?.flags ?? compatible;
    }
    return firstLineFlags(name, args);
  }
}

/**
 * Returns the flags in the shebang of an EVAL script. An invalid shebang is ignored here, and is
 * reported when the command runs.
 */
function firstLineFlags(name: string, args: Args): number {
  const isText = name === 'eval' || name === 'eval_ro';
  if (!isText || args.count < 2) return compatible;
  const { bytes } = args;
  const start = args.start(1);
  const end = bytes.indexOf(newline, start) + 1;
  if (bytes[start] !== hash || end === 0 || end > args.end(1) || end - start > nameBytesMax) {
    return compatible;
  }
  try {
    return readShebang(latin1(bytes, start, end)).flags;
  } catch (error) {
    if (error instanceof ReplyError) return compatible;
    throw error;
  }
}
