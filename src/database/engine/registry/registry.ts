/**
 * The registry holds all commands of a server and looks them up by name. It compiles them from
 * command definitions, which are grouped into families of related commands.
 *
 * (1) Command names are unique, as are the subcommand names within a container command such as
 *     CONFIG.
 * (2) `rename` affects only the name under which `find` finds a command. Displayed names, ids,
 *     statistics and `findOriginal` keep the original name.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { assert } from '../../../common/base/assert.ts';
import { indexOfByte } from '../../../common/base/bytes.ts';
import { Command, type CommandDefinition } from '../command.ts';
import { gatesOf } from '../gates/gates.ts';
import type { LoadedModule } from '../modules.ts';
import { NameTable } from './name-table.ts';

export type RenameOutcome = 'renamed' | 'no such command' | 'name is taken';

/** Further names for the commands of modules. They are not listed or counted. */
export interface DerivedNames {
  /** Returns the name of the command that a name stands for, and why the call must not run. */
  verdictOf(
    bytes: Uint8Array,
    start: number,
    end: number,
  ): { readonly command?: string; readonly refusal?: string };
}

const separator = 0x7c;

export class Registry {
  /** The modules that this server has loaded, from files or as objects. */
  readonly modules: LoadedModule[] = [];
  derivedNames: DerivedNames | undefined;
  /** The enabled commands, by their current lower-case names. */
  readonly #callable = new Map<string, Command>();
  /** `#callable` as a lookup table for `find`, rebuilt after each rename. */
  #names: NameTable<Command>;
  #originals: NameTable<Command>;
  readonly #byId: Command[] = [];

  constructor(families: readonly (readonly CommandDefinition[])[]) {
    this.#names = this.#register(families.flat());
    this.#originals = this.#names;
  }

  /** Adds commands that depend on the configuration. Call it before `rename`, at start-up. */
  add(definitions: readonly CommandDefinition[]): void {
    assert(this.#names === this.#originals, 'registry: commands are added before any is renamed');
    this.#names = this.#register(definitions);
    this.#originals = this.#names;
  }

  #register(definitions: readonly CommandDefinition[]): NameTable<Command> {
    const count = this.#callable.size + definitions.length;
    for (const definition of definitions) {
      const command = commandFor(definition, this.#byId.length);
      this.#callable.set(command.name, command);
      this.#byId.push(command);
      if (command.subcommands.length > 0) this.#byId.push(...command.subcommands);
    }
    assert(
      this.#byId.every(({ id }, place) => id === place),
      'registry: ids are dense',
    );
    assert(this.#callable.size === count, 'registry: each command name is registered once');
    return new NameTable(this.#callable);
  }

  /** The number of enabled commands, not counting subcommands. */
  get count(): number {
    return this.#callable.size;
  }

  /** The number of ids, covering all commands and subcommands, even disabled ones. */
  get idCount(): number {
    return this.#byId.length;
  }

  byId(id: number): Command {
    return this.#byId[id];
  }

  /** Returns the enabled top-level commands in family order, with renamed ones last. */
  all(): Iterable<Command> {
    return this.#callable.values();
  }

  /** Finds a command or container by name, ignoring case. */
  find(bytes: Uint8Array, start: number, end: number): Command | undefined {
    return this.#names.find(bytes, start, end) ?? this.#findDerived(bytes, start, end);
  }

  #findDerived(bytes: Uint8Array, start: number, end: number): Command | undefined {
    const name = this.derivedNames?.verdictOf(bytes, start, end).command;
    return name === undefined ? undefined : this.#callable.get(name);
  }

  /** Finds the command or subcommand of a request with `count` words. */
  findRequested(bytes: Uint8Array, bounds: Int32Array, count: number): Command | undefined {
    const command = count === 0 ? undefined : this.find(bytes, bounds[0], bounds[1]);
    if (command?.subcommandNames === undefined || count === 1) return command;
    return this.findSubcommand(command, bytes, bounds[2], bounds[3]);
  }

  /** Returns undefined if there is no such subcommand, or if `parent` is not a container. */
  findSubcommand(
    parent: Command,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): Command | undefined {
    return parent.subcommandNames?.find(bytes, start, end);
  }

  /**
   * Finds a command or subcommand by a name such as `get`, `config` or `config|get`.
   * COMMAND INFO, COMMAND DOCS and ACL rules use this notation.
   */
  findFullName(bytes: Uint8Array, start: number, end: number): Command | undefined {
    const bar = indexOfByte(bytes, separator, start, end);
    if (bar < 0) return this.find(bytes, start, end);
    const parent = this.find(bytes, start, bar);
    return parent === undefined ? undefined : this.findSubcommand(parent, bytes, bar + 1, end);
  }

  /** Finds a command by its name before any renaming. */
  findOriginal(bytes: Uint8Array, start: number, end: number): Command | undefined {
    return this.#originals.find(bytes, start, end) ?? this.#findDerived(bytes, start, end);
  }

  /** Implements `rename-command`. An empty `newName` disables the command. */
  rename(name: string, newName: string): RenameOutcome {
    const command = this.#callable.get(asciiLower(name));
    if (command === undefined) return 'no such command';
    const target = asciiLower(newName);
    this.#callable.delete(asciiLower(name));
    const isTaken = this.#callable.has(target);
    if (target !== '' && !isTaken) this.#callable.set(target, command);
    this.#names = new NameTable(this.#callable);
    return isTaken ? 'name is taken' : 'renamed';
  }
}

/**
 * Compiled commands shared by all servers in the process. This is not a WeakMap, because V8's
 * young-generation collections do not free the entries of a WeakMap.
 */
const shared = new Map<CommandDefinition, Command | undefined>();

/** Marks families whose commands are compiled once per process instead of once per server. */
export function shareFamilies(families: readonly (readonly CommandDefinition[])[]): void {
  for (const definition of families.flat()) shared.set(definition, undefined);
}

/** Compiles a command and its subcommands, with ids starting at `id`. */
function commandFor(definition: CommandDefinition, id: number): Command {
  const had = shared.get(definition);
  if (had?.id === id) return had;
  let next = id;
  const command = new Command(definition, undefined, () => next++);
  command.gates = gatesOf(command);
  for (const sub of command.subcommands) sub.gates = gatesOf(sub);
  if (shared.has(definition)) shared.set(definition, command);
  return command;
}
