/**
 * The commands that an ACL selector allows. They are stored as one bit for each command and
 * subcommand, plus the ordered list of rules from which the bits can be rebuilt.
 *
 * (1) Applying `+@all` or `-@all`, and then the stored rules in order, reproduces the bits.
 * (2) A rule for a whole command replaces earlier rules for it and its subcommands.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { type Command, categoryWords } from '../command.ts';
import type { Registry } from '../registry/registry.ts';
import { hasSpaces, type RuleError } from './rule-errors.ts';

export class CommandRules {
  readonly #registry: Registry;
  /** 1 if the command is allowed, indexed by command ID. */
  readonly #allowed: Uint8Array;
  /**
   * Maps the ID of a denied command to the values of its first argument for which it is still
   * allowed. For example, the rules `-select +select|0` allow SELECT only with the argument 0.
   */
  readonly #firstArguments = new Map<number, string[]>();
  #rules: string[] = [];
  /** True if the rules are applied after `+@all`, false if after `-@all`. */
  #startsFull = false;
  /** Allows every command, including those added in later versions. */
  allowsAll = false;

  constructor(registry: Registry) {
    this.#registry = registry;
    this.#allowed = new Uint8Array(registry.idCount);
  }

  copy(): CommandRules {
    const copy = new CommandRules(this.#registry);
    copy.#allowed.set(this.#allowed);
    for (const [id, words] of this.#firstArguments) copy.#firstArguments.set(id, [...words]);
    copy.#rules = [...this.#rules];
    copy.#startsFull = this.#startsFull;
    copy.allowsAll = this.allowsAll;
    return copy;
  }

  /** The rules that reproduce this state. */
  get text(): string {
    return [this.#startsFull ? '+@all' : '-@all', ...this.#rules].join(' ');
  }

  setAll(isAllowed: boolean): void {
    this.#allowed.fill(isAllowed ? 1 : 0);
    this.#firstArguments.clear();
    this.#rules = [];
    this.#startsFull = isAllowed;
    this.allowsAll = isAllowed;
  }

  allows(command: Command): boolean {
    return this.allowsAll || this.#allowed[command.id] === 1;
  }

  /** Returns the values of the first argument for which an otherwise denied command is allowed. */
  firstArguments(command: Command): readonly string[] | undefined {
    return this.#firstArguments.get(command.id);
  }

  /** Applies `+@category` or `-@category`. `name` is the rule without its sign. */
  setCategory(name: string, isAllowed: boolean): RuleError | undefined {
    const word = asciiLower(name.slice(1));
    const category = categoryWords.find(([known]) => known === word);
    if (category === undefined) return 'unknown';
    this.#remember(name, isAllowed);
    for (let id = 0; id < this.#registry.idCount; id++) {
      const command = this.#registry.byId(id);
      if ((command.categories & category[1]) !== 0) this.#set(command, isAllowed);
    }
    return undefined;
  }

  /** Applies `+command`, `+command|subcommand`, `+command|first-argument` or `-command`. */
  setCommand(name: string, isAllowed: boolean): RuleError | undefined {
    const bar = name.lastIndexOf('|');
    if (bar < 0 || !isAllowed) {
      const command = find(this.#registry, name);
      if (command === undefined) return 'unknown';
      this.#set(command, isAllowed);
      this.#remember(command.name, isAllowed);
      return undefined;
    }
    const container = find(this.#registry, name.slice(0, bar));
    if (container === undefined) return 'unknown';
    if (container.parent !== undefined) return 'firstArgument';
    // An ACL file could not reproduce an argument with white space.
    if (bar === name.length - 1 || hasSpaces(name)) return 'syntax';
    if (container.subcommandNames === undefined) {
      this.#allowFirst(container, name.slice(bar + 1));
    } else {
      const command = find(this.#registry, name);
      if (command === undefined) return 'unknown';
      this.#set(command, true);
    }
    this.#remember(name, true);
    return undefined;
  }

  #allowFirst(command: Command, word: string): void {
    const words = this.#firstArguments.get(command.id) ?? [];
    const isKnown = words.some((known) => asciiLower(known) === asciiLower(word));
    if (!isKnown) words.push(word);
    this.#firstArguments.set(command.id, words);
  }

  #set(command: Command, isAllowed: boolean): void {
    const bit = isAllowed ? 1 : 0;
    this.#allowed[command.id] = bit;
    this.#firstArguments.delete(command.id);
    for (const { id } of command.subcommands) this.#allowed[id] = bit;
    if (!isAllowed) this.allowsAll = false;
  }

  #remember(name: string, isAllowed: boolean): void {
    const rule = asciiLower(name);
    this.#rules = this.#rules.filter((old) => {
      const known = old.slice(1);
      return known !== rule && !known.startsWith(`${rule}|`);
    });
    this.#rules.push((isAllowed ? '+' : '-') + rule);
  }
}

/** Finds a command or subcommand by its original name, ignoring `rename-command`. */
function find(registry: Registry, name: string): Command | undefined {
  const bytes = latin1Bytes(name);
  const bar = name.indexOf('|');
  const command = registry.findOriginal(bytes, 0, bar < 0 ? bytes.length : bar);
  if (bar < 0 || command === undefined) return command;
  return registry.findSubcommand(command, bytes, bar + 1, bytes.length);
}
