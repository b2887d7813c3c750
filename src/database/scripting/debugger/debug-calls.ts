/**
 * Executes the commands of a debugged script. The commands are logged while the user is stepping.
 * If the script's changes are to be rolled back, `Overlay` makes private copies of a command's keys
 * before the command runs.
 */
import { type Command, commandFlags } from '../../engine/command.ts';
import type { Engine } from '../../engine/engine.ts';
import { findKeys, KeyPositions } from '../../engine/registry/key-specs.ts';
import { numberText } from '../../lua/number-text.ts';
import type { LuaValue } from '../../lua/value.ts';
import { ScriptCalls } from '../calls.ts';
import { ScriptRequest } from '../request.ts';
import type { ScriptRun } from '../run.ts';
import type { Debugger } from './debugger.ts';
import type { Overlay } from './overlay.ts';
import { cut, formatReply } from './shown-value.ts';

const shownArguments = 10;
const writeFlags = commandFlags.write | commandFlags.mayReplicate;
/** These commands can change a key in another database. */
const crossDatabaseCommands = new Set(['copy', 'move']);
const minus = 45;

export class DebugCalls extends ScriptCalls {
  readonly #engine: Engine;
  readonly #debugger: Debugger;
  /** Undefined with SCRIPT DEBUG SYNC, which does not roll back the script's changes. */
  readonly #overlay: Overlay | undefined;
  readonly #request = new ScriptRequest();
  readonly #positions = new KeyPositions();

  constructor(engine: Engine, debugging: Debugger, overlay: Overlay | undefined) {
    super(engine);
    this.#engine = engine;
    this.#debugger = debugging;
    this.#overlay = overlay;
  }

  override call(run: ScriptRun, args: readonly LuaValue[]): Uint8Array | string {
    const { listing } = this.#debugger;
    const isRequest = args.length > 0 && this.#request.set(args);
    if (this.#debugger.steps && isRequest) listing.log(`<redis>${formatArguments(args)}`);
    const refusal = isRequest ? this.#prepare() : undefined;
    const reply = refusal ?? super.call(run, args);
    if (!this.#debugger.steps) return reply;
    if (typeof reply === 'string') {
      listing.log(`<error> ${reply}`);
      return reply;
    }
    const shown = formatReply(reply);
    // An error is logged twice: as the script's error and as the reply.
    if (reply[0] === minus) listing.log(`<error> ${shown.slice(1, -1)}`);
    listing.logLong(`<reply> ${shown}`);
    return reply;
  }

  /**
   * Gives the script private copies of the keys that it is about to change. Returns an error
   * message if the command must be refused because its effects would be impossible to roll back.
   */
  #prepare(): string | undefined {
    const overlay = this.#overlay;
    const { registry } = this.#engine;
    const { bounds, bytes, count } = this.#request;
    const named = registry.find(bytes, bounds[0], bounds[1]);
    const isContainer = named?.subcommandNames !== undefined && count > 1;
    const command = isContainer
      ? registry.findSubcommand(named, bytes, bounds[2], bounds[3])
      : named;
    if (overlay === undefined || command === undefined) return undefined;
    const { switches } = this.#engine;
    const isDenied = (command.flags & commandFlags.noScript) !== 0;
    const isAllowed = !isDenied || switches.allowsDeniedInScripts;
    const hasSideEffects = (command.flags & (writeFlags | commandFlags.admin)) !== 0;
    if (!isAllowed || !hasSideEffects) return undefined;
    // A module's command can write keys that it does not declare.
    if (command.group === 'module') return irreversibleError;
    findKeys(command, this.#request, this.#positions);
    const isMessage = (command.flags & commandFlags.pubsub) !== 0;
    if (this.#positions.count === 0) return isMessage ? undefined : irreversibleError;
    const databases = this.#databasesOf(command);
    return databases.every((index) => this.#touchKeys(overlay, index)) ? undefined : tooManyChanges;
  }

  #databasesOf({ name }: Command): readonly number[] {
    const { databases } = this.#engine.keyspace;
    if (!crossDatabaseCommands.has(name)) return [this.session.database];
    return databases.map(({ index }) => index);
  }

  #touchKeys(overlay: Overlay, database: number): boolean {
    const { bounds, bytes } = this.#request;
    const { count, indexes } = this.#positions;
    for (let i = 0; i < count; i++) {
      const at = 2 * indexes[i];
      if (!overlay.touch(database, bytes, bounds[at], bounds[at + 1])) return false;
    }
    return true;
  }
}

const irreversibleError =
  'This command cannot be rolled back after debugging. Use SCRIPT DEBUG SYNC to run it';

const tooManyChanges = 'The script has made too many changes to roll back';

function formatArguments(args: readonly LuaValue[]): string {
  const words = args
    .slice(0, shownArguments)
    .map((word) => ` ${typeof word === 'number' ? numberText(word) : cut(String(word))}`);
  const more = args.length - shownArguments - 1;
  return words.join('') + (args.length > shownArguments ? ` ... (${more} more)` : '');
}
