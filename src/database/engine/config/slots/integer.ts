/**
 * The slot (the object that holds a directive's run-time value) for an integer directive. The value
 * is stored as a BigInt because CONFIG GET must show all 64 bits. Other code reads it as a number,
 * which is exact up to 2^53.
 */
import { formatMemory, isClamped, parseLoose, parseMemory, parseStrict } from '../c-text.ts';
import { type CheckContext, type IntegerRow, int32Max } from '../directive.ts';
import { type Origin, outcomeOf, type RewriteLines, type SetOutcome, type Slot } from './slot.ts';

export class IntegerSlot implements Slot {
  readonly name: string;
  readonly row: IntegerRow;
  readonly #min: bigint;
  readonly #max: bigint;
  readonly #default: bigint;
  #exact: bigint;
  #value: number;
  #isGiven = false;
  #share: bigint | undefined;

  constructor(name: string, row: IntegerRow) {
    this.name = name;
    this.row = row;
    this.#min = BigInt(row.min ?? 0);
    this.#max = BigInt(row.max ?? int32Max);
    this.#default = BigInt(row.default);
    this.#exact = this.#default;
    this.#value = row.default;
  }

  get exact(): bigint {
    return this.#exact;
  }

  /** The value as a number, rounded if it exceeds 2^53. A percentage is negated: 10% is -10. */
  get value(): number {
    return this.#value;
  }

  /** The percentage of memory that the value was given as. CONFIG GET does not show it. */
  get share(): bigint | undefined {
    return this.#share;
  }

  /** True if the value was set explicitly, even to its default. */
  get isGiven(): boolean {
    return this.#isGiven;
  }

  set(args: readonly string[], _origin: Origin, checkContext: CheckContext): SetOutcome {
    const share = this.row.takesMemoryShare === true ? parsePercent(args[0]) : undefined;
    if (share !== undefined && share > 100n) return { wrong: percentageAbove(100n) };
    const parsed =
      share === undefined
        ? this.#parse(args[0])
        : (BigInt(checkContext.memoryLimitBytes?.() ?? 0) * share) / 100n;
    if (parsed === undefined) return { wrong: this.#unreadable() };
    const value = BigInt.asIntN(64, parsed);
    const wrong = this.#outOfBounds(value) ?? this.row.check?.(Number(value), checkContext);
    if (wrong !== undefined) return { wrong };
    const before = this.#exact;
    const isNewlyGiven = this.row.differsIfGiven === true && !this.#isGiven;
    this.#isGiven = true;
    this.#share = share;
    this.#put(this.row.isUnsigned === true ? BigInt.asUintN(64, value) : value);
    return outcomeOf(this.#exact !== before || isNewlyGiven, this.row);
  }

  /** Clamps the value to the `clampedTo` range in the directive's definition. */
  clamp(): void {
    const [min, max] = this.row.clampedTo ?? [this.#value, this.#value];
    if (this.#value < min) this.#put(BigInt(min));
    else if (this.#value > max) this.#put(BigInt(max));
  }

  #put(value: bigint): void {
    this.#exact = value;
    this.#value = Number(value);
  }

  get(): string {
    if (this.#isPercent()) return `${-this.#exact}%`;
    return this.row.unit === 'octal' ? this.#exact.toString(8) : this.#exact.toString();
  }

  remember(): () => undefined {
    const value = this.#exact;
    const isGiven = this.#isGiven;
    const share = this.#share;
    return () => {
      this.#share = share;
      this.#isGiven = isGiven;
      this.#put(value);
    };
  }

  rewrite(lines: RewriteLines): void {
    const isBytes = this.row.unit?.startsWith('memory') === true && !this.#isPercent();
    const plain = isBytes ? formatMemory(this.#exact) : this.get();
    const text = this.#share === undefined ? plain : `${this.#share}%`;
    const isNeeded = this.row.differsIfGiven ? this.#isGiven : this.#exact !== this.#default;
    lines.put(this.name, `${this.name} ${text}`, isNeeded);
  }

  #isPercent(): boolean {
    return this.row.unit === 'memory-or-percent' && this.#exact < 0n;
  }

  #parse(text: string): bigint | undefined {
    switch (this.row.unit) {
      case 'memory':
        return parseMemory(text);
      case 'memory-or-percent': {
        const percent = parsePercent(text);
        return percent === undefined ? parseMemory(text) : -percent;
      }
      case 'octal':
        return parseOctal(text);
      default:
        return parseStrict(text);
    }
  }

  #unreadable(): string {
    switch (this.row.unit) {
      case 'memory':
        return 'argument must be a memory value';
      case 'memory-or-percent':
        return 'argument must be a memory or percent value';
      case 'octal':
        return "argument couldn't be parsed as an octal number";
      default:
        return "argument couldn't be parsed into an integer";
    }
  }

  #outOfBounds(value: bigint): string | undefined {
    if (this.row.unit === 'memory-or-percent' && value < 0n) {
      if (value >= this.#min) return undefined;
      return percentageAbove(-this.#min);
    }
    const compared = this.row.isUnsigned === true ? BigInt.asUintN(64, value) : value;
    if (compared >= this.#min && compared <= this.#max) return undefined;
    if (this.row.isModuleSetting === true) {
      return `Value for \`${this.name}\` must be in the range [${this.#min}, ${this.#max}]`;
    }
    const base = this.row.unit === 'octal' ? 8 : 10;
    const bounds = `${this.#min.toString(base)} and ${this.#max.toString(base)}`;
    return `argument must be between ${bounds} inclusive`;
  }
}

function parsePercent(text: string): bigint | undefined {
  if (text.length < 2 || !text.endsWith('%')) return undefined;
  const percent = parseStrict(text.slice(0, -1));
  return percent === undefined || percent < 0n ? undefined : percent;
}

function percentageAbove(max: bigint): string {
  return `percentage argument must be less or equal to ${max}`;
}

function parseOctal(text: string): bigint | undefined {
  const value = parseLoose(text, 8);
  return value === undefined || isClamped(value) ? undefined : value;
}
