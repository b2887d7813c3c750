/**
 * An ACL selector: a set of commands, and the keys, channels and databases that they are allowed to
 * access. A user can run a request if a single selector allows the command and all of its keys,
 * channels and databases.
 */
import { asciiLower, asciiUpper } from '../../../common/base/ascii.ts';
import { bytesEqual, latin1Bytes } from '../../../common/base/bytes.ts';
import { globMatch } from '../../../common/base/glob.ts';
import { type Command, commandFlags } from '../command.ts';
import {
  argumentIs,
  findKeys,
  type KeyPositions,
  keyFlags,
  mayHaveKeys,
  type Request,
} from '../registry/key-specs.ts';
import type { Registry } from '../registry/registry.ts';
import { type Channels, channelsOf } from './channels.ts';
import { CommandRules } from './command-rules.ts';
import { type DatabaseContext, deniedDatabaseAt, parseDatabases } from './databases.ts';
import { revealsData } from './revealing-writes.ts';
import { hasSpaces, type RuleError } from './rule-errors.ts';

export const access = { read: 1, write: 2, all: 3 } as const;

/**
 * If a user's selectors deny a request for different reasons, the reason with the highest value is
 * reported.
 */
export const denials = { none: 0, database: 1, command: 2, key: 3, channel: 4 } as const;
export type Denial = (typeof denials)[keyof typeof denials];

interface KeyPattern {
  readonly text: string;
  readonly bytes: Uint8Array;
  access: number;
}

const signs = new Map([
  [access.read as number, '%R~'],
  [access.write, '%W~'],
  [access.all, '~'],
]);

/**
 * Formats a pattern as a rule. `*` with full access is written as `%RW~*`, because `~*` would be
 * read back as `allkeys`, which makes any later pattern an error.
 */
function ruleOf({ access: allowed, text }: KeyPattern): string {
  return allowed === access.all && text === '*' ? '%RW~*' : `${signs.get(allowed)}${text}`;
}

export class Selector {
  readonly #registry: Registry;
  commands: CommandRules;
  #patterns: KeyPattern[] = [];
  #channels: Uint8Array[] = [];
  /** These index the two lists by text, so that adding a rule does not search them. */
  readonly #patternsByText = new Map<string, KeyPattern>();
  readonly #channelTexts = new Set<string>();
  #hasAllKeys = false;
  #hasAllChannels: boolean;
  /** Undefined means all databases. */
  #databases: ReadonlySet<number> | undefined;
  /** Index of the argument that `check` last denied. */
  deniedAt = 0;

  constructor(registry: Registry, hasAllChannels: boolean) {
    this.#registry = registry;
    this.commands = new CommandRules(registry);
    this.#hasAllChannels = hasAllChannels;
  }

  copy(): Selector {
    const copy = new Selector(this.#registry, this.#hasAllChannels);
    copy.commands = this.commands.copy();
    copy.#patterns = this.#patterns.map((pattern) => ({ ...pattern }));
    for (const pattern of copy.#patterns) copy.#patternsByText.set(pattern.text, pattern);
    copy.#channels = [...this.#channels];
    for (const text of this.#channelTexts) copy.#channelTexts.add(text);
    copy.#hasAllKeys = this.#hasAllKeys;
    copy.#databases = this.#databases;
    return copy;
  }

  // Rules.

  /** Applies a rule. Returns an error if it is invalid. */
  set(rule: string): RuleError | undefined {
    switch (asciiLower(rule)) {
      case 'allkeys':
      case '~*':
        this.#hasAllKeys = true;
        this.#patterns = [];
        this.#patternsByText.clear();
        return undefined;
      case 'resetkeys':
        this.#hasAllKeys = false;
        this.#patterns = [];
        this.#patternsByText.clear();
        return undefined;
      case 'allchannels':
      case '&*':
        this.#hasAllChannels = true;
        this.#channels = [];
        this.#channelTexts.clear();
        return undefined;
      case 'resetchannels':
        this.#hasAllChannels = false;
        this.#channels = [];
        this.#channelTexts.clear();
        return undefined;
      case 'alldbs':
        this.#databases = undefined;
        return undefined;
      case 'resetdbs':
        this.#databases = new Set();
        return undefined;
      case 'allcommands':
      case '+@all':
        this.commands.setAll(true);
        return undefined;
      case 'nocommands':
      case '-@all':
        this.commands.setAll(false);
        return undefined;
      default:
        return this.#setBySign(rule);
    }
  }

  #setBySign(rule: string): RuleError | undefined {
    const [sign, second] = rule;
    if (sign === '~') return this.#addPattern(rule.slice(1), access.all);
    if (sign === '%') return this.#addAccess(rule);
    if (sign === '&') return this.#addChannel(rule.slice(1));
    if (/^db=/i.test(rule)) return this.#setDatabases(rule.slice(3));
    if (sign !== '+' && sign !== '-') return 'syntax';
    const isAllowed = sign === '+';
    if (second === '@') return this.commands.setCategory(rule.slice(1), isAllowed);
    return this.commands.setCommand(rule.slice(1), isAllowed);
  }

  /** `%R~pattern`, `%W~pattern`, `%RW~pattern` */
  #addAccess(rule: string): RuleError | undefined {
    if (this.#hasAllKeys) return 'allKeys';
    const letters = /^%([rw]*)(~?)/i.exec(rule);
    const given = asciiUpper(letters?.[1] ?? '');
    const isRight = given === 'R' || given === 'W' || given === 'RW' || given === 'WR';
    const end = 1 + given.length;
    if (!isRight || (letters?.[2] === '' && end < rule.length)) return 'syntax';
    const reads = given.includes('R') ? access.read : 0;
    const writes = given.includes('W') ? access.write : 0;
    return this.#addPattern(rule.slice(end + 1), reads | writes);
  }

  #addPattern(text: string, allowed: number): RuleError | undefined {
    if (this.#hasAllKeys) return 'allKeys';
    if (hasSpaces(text)) return 'syntax';
    const known = this.#patternsByText.get(text);
    const pattern = known ?? { text, bytes: latin1Bytes(text), access: 0 };
    pattern.access |= allowed;
    if (known === undefined) this.#patterns.push(pattern);
    this.#patternsByText.set(text, pattern);
    return undefined;
  }

  #addChannel(text: string): RuleError | undefined {
    if (this.#hasAllChannels) return 'allChannels';
    if (hasSpaces(text)) return 'syntax';
    if (!this.#channelTexts.has(text)) this.#channels.push(latin1Bytes(text));
    this.#channelTexts.add(text);
    return undefined;
  }

  #setDatabases(text: string): RuleError | undefined {
    const databases = parseDatabases(text);
    if (typeof databases === 'string') return databases;
    this.#databases = databases;
    return undefined;
  }

  // Description.

  /** True if the selector allows every command, key, channel and database. */
  get isFree(): boolean {
    const isOpen = this.#hasAllKeys && this.#hasAllChannels && this.#databases === undefined;
    return this.commands.allowsAll && isOpen;
  }

  get hasAllChannels(): boolean {
    return this.#hasAllChannels;
  }

  get channels(): readonly Uint8Array[] {
    return this.#channels;
  }

  get keysText(): string {
    if (this.#hasAllKeys) return '~*';
    return this.#patterns.map(ruleOf).join(' ');
  }

  get channelsText(): string {
    if (this.#hasAllChannels) return '&*';
    return [...this.#channelTexts].map((text) => `&${text}`).join(' ');
  }

  /**
   * The database rule. It is empty if all databases are allowed, so that server versions without
   * database rules can still parse the selector.
   */
  get databasesText(): string {
    if (this.#databases === undefined) return '';
    return this.#databases.size === 0 ? 'resetdbs' : `db=${[...this.#databases].join(',')}`;
  }

  /** The rules that reproduce this selector. */
  get text(): string {
    const channels = this.#hasAllChannels ? '' : 'resetchannels';
    const patterns = [this.keysText, channels, this.channelsText];
    const parts = [...patterns, this.databasesText, this.commands.text];
    return parts.filter((part) => part !== '').join(' ');
  }

  // Permission checks.

  /** `keys` is scratch space for key positions. */
  check(
    command: Command,
    request: Request,
    keys: KeyPositions,
    databases: DatabaseContext,
  ): Denial {
    this.deniedAt = 0;
    if (this.#databases !== undefined) {
      const at = deniedDatabaseAt(this.#databases, command, request, databases);
      if (at >= 0) {
        this.deniedAt = at;
        return denials.database;
      }
    }
    if (!this.allowsCommand(command, request)) return denials.command;
    if (!this.#hasAllKeys && !this.#allowsKeys(command, request, keys)) return denials.key;
    if (this.#hasAllChannels) return denials.none;
    const channels = channelsOf(command);
    if (channels === undefined || this.#allowsChannels(channels, request)) return denials.none;
    return denials.channel;
  }

  /** Returns true if the selector grants the `wanted` access to all keys. */
  hasFullAccess(wanted: number): boolean {
    if (this.#hasAllKeys) return true;
    return this.#patterns.some(({ access, text }) => text === '*' && (access & wanted) === wanted);
  }

  /** Returns true if the selector's database rules permit access to the database. */
  allowsDatabase(database: number): boolean {
    return this.#databases?.has(database) !== false;
  }

  /** Returns true if the key patterns grant the `wanted` access. No other rules are checked. */
  mayAccess(key: Uint8Array, wanted: number): boolean {
    return this.#hasAllKeys || this.#allowsKey(key, 0, key.length, wanted);
  }

  /** Like `mayAccess`, for all keys that begin with the prefix. */
  covers(prefix: string, wanted: number): boolean {
    const key = latin1Bytes(prefix);
    return this.#somePattern(wanted, ({ bytes, text }) => {
      if (prefix === '') return /^\*+$/.test(text);
      return endsWithStar(text) && globMatch(bytes, 0, bytes.length, key, 0, key.length, false);
    });
  }

  /** Returns false if the literal start of each pattern rules out the keys with this prefix. */
  overlaps(prefix: string, wanted: number): boolean {
    return this.#somePattern(wanted, ({ text }) => {
      const [start] = text.split(/[*?[\\]/, 1);
      return start.startsWith(prefix) || (start !== text && prefix.startsWith(start));
    });
  }

  #somePattern(wanted: number, test: (pattern: KeyPattern) => boolean): boolean {
    if (this.#hasAllKeys) return true;
    return this.#patterns.some((pattern) => (pattern.access & wanted) === wanted && test(pattern));
  }

  /** Returns true if the command rules allow the request. No other rules are checked. */
  allowsCommand(command: Command, request: Request): boolean {
    const isAllowed = this.commands.allows(command) || (command.flags & commandFlags.noAuth) !== 0;
    return isAllowed || this.#allowsFirst(command, request);
  }

  #allowsFirst(command: Command, request: Request): boolean {
    if (request.count < 2) return false;
    const words = this.commands.firstArguments(command);
    return words?.some((word) => argumentIs(request, 1, asciiLower(word))) === true;
  }

  #allowsKeys(command: Command, request: Request, keys: KeyPositions): boolean {
    if (!mayHaveKeys(command)) return true;
    findKeys(command, request, keys);
    const { bounds, bytes } = request;
    for (let i = 0; i < keys.count; i++) {
      const at = keys.indexes[i];
      const wanted = accessOf(keys.flags[i]) | (revealsData(command, request) ? access.read : 0);
      if (this.#allowsKey(bytes, bounds[2 * at], bounds[2 * at + 1], wanted)) continue;
      this.deniedAt = at;
      return false;
    }
    return true;
  }

  #allowsKey(bytes: Uint8Array, start: number, end: number, wanted: number): boolean {
    const patterns = this.#patterns;
    for (let i = 0; i < patterns.length; i++) {
      const pattern = patterns[i];
      if ((pattern.access & wanted) !== wanted) continue;
      if (globMatch(pattern.bytes, 0, pattern.bytes.length, bytes, start, end, false)) return true;
    }
    return false;
  }

  #allowsChannels({ areAll, arePatterns }: Channels, { bounds, bytes, count }: Request): boolean {
    for (let i = 1; i < (areAll ? count : 2); i++) {
      if (allowsChannel(this.#channels, bytes, bounds[2 * i], bounds[2 * i + 1], arePatterns)) {
        continue;
      }
      this.deniedAt = i;
      return false;
    }
    return true;
  }
}

/** Returns true if the pattern ends with a `*` that is neither escaped nor in brackets. */
function endsWithStar(pattern: string): boolean {
  let isInBrackets = false;
  for (let i = 0; i < pattern.length; i++) {
    if (pattern[i] === '\\') i++;
    else if (pattern[i] === (isInBrackets ? ']' : '[')) isInBrackets = !isInBrackets;
    else if (i === pattern.length - 1) return pattern[i] === '*' && !isInBrackets;
  }
  return false;
}

/** Converts key spec flags to read and write permissions. */
function accessOf(flags: number): number {
  const writes = keyFlags.update | keyFlags.insert | keyFlags.delete;
  return (
    ((flags & keyFlags.access) === 0 ? 0 : access.read) |
    ((flags & writes) === 0 ? 0 : access.write)
  );
}

/**
 * Returns true if a channel or a PSUBSCRIBE pattern is allowed. A channel must match one of the
 * allowed glob patterns. A PSUBSCRIBE pattern must be identical to one of them.
 */
export function allowsChannel(
  allowed: readonly Uint8Array[],
  bytes: Uint8Array,
  start: number,
  end: number,
  isPattern: boolean,
): boolean {
  return allowed.some((pattern) =>
    isPattern
      ? bytesEqual(pattern, 0, pattern.length, bytes, start, end)
      : globMatch(pattern, 0, pattern.length, bytes, start, end, false),
  );
}
