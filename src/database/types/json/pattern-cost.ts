/**
 * Estimates the cost of compiling a regular expression. The cost is measured in steps, and the
 * evaluation of a JSONPath may use only a limited number of steps (limits.ts). The estimate is
 * charged before compilation, which cannot be interrupted and can take seconds even for a short
 * pattern. Three constructs make a pattern expensive:
 *
 * - A counted repetition such as `x{1000}` is compiled to that many copies of `x`.
 * - A Unicode class such as `\pL` is expanded to hundreds of ranges.
 * - With the flag `i`, the compiler looks up the other cases of every character in a range.
 */
import { patternText } from './pattern-text.ts';

/** Charged for each byte of the source and for each compiled instruction. */
const stepsPerInstruction = 32;
const stepsPerUnicodeClass = 2000;
/** RE2 rejects a larger repetition count. */
const repetitionsMax = 1000;
/** No code point above this one has an upper-case or lower-case counterpart. */
const casedMax = 0x1e943;

const escapeSequence = String.raw`\\[pPx]\{[^}]*\}?|\\[pP].|\\x..|\\.`;
const characterClass = String.raw`\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]?`;
const repetition = String.raw`\{(\d+)(?:,(\d*))?\}`;
const flagGroup = String.raw`\(\?[a-zA-Z-]*\)`;
const quotation = String.raw`\\Q.*?(?:\\E|$)`;
const token = new RegExp(
  [quotation, escapeSequence, characterClass, repetition, flagGroup, '.'].join('|'),
  'gsu',
);

/**
 * `source` holds undecoded UTF-8: each character of the string represents one byte. `source` need
 * not be a valid pattern.
 */
export function compileSteps(source: string): number {
  const text = patternText(source);
  const unicodeClasses = text.match(/\\p/gi)?.length ?? 0;
  return (
    stepsPerInstruction * (1 + source.length + instructionsOf(text)) +
    stepsPerUnicodeClass * unicodeClasses +
    (/\(\?[a-zA-Z]*i/.test(text) ? charactersInRanges(text) : 0)
  );
}

/** Returns the approximate size of the compiled program. */
function instructionsOf(text: string): number {
  /** For each open group, the value of `total` at its opening parenthesis. */
  const groupStarts: number[] = [];
  let total = 0;
  /** The size of the last character, class or group, to which a repetition applies. */
  let operand = 0;
  for (const [found, min, max] of text.matchAll(token)) {
    if (min !== undefined) {
      const copies = Math.min(Math.max(Number(min), Number(max ?? 0), 1), repetitionsMax);
      const optionalCopies = Math.max(copies - Number(min), 0);
      const added = operand * (copies - 1) + optionalCopies;
      total += added;
      operand += added;
    } else if (found === '(') {
      groupStarts.push(total++);
    } else if (found === ')') {
      operand = ++total - (groupStarts.pop() ?? 0);
    } else if (found.startsWith('\\Q')) {
      // Quoted text is one instruction per character. An empty quotation adds no operand.
      total += found.length;
      operand = Math.max(operand, 1);
    } else if (!found.startsWith('(?')) {
      total++;
      operand = '*+?'.includes(found) ? operand + 1 : 1;
    }
  }
  // Deeply nested repetitions overflow to Infinity, and from there to NaN.
  return Number.isNaN(total) ? Number.POSITIVE_INFINITY : total;
}

/**
 * Returns an upper bound on the number of characters in all ranges, by assuming that each range
 * starts at code point 0.
 */
function charactersInRanges(text: string): number {
  let count = 0;
  for (const [, hex, literal] of text.matchAll(/-(?:\\x\{([\da-f]+)\}|\\?([^\0-\x7f]))/giu)) {
    const last = hex === undefined ? (literal.codePointAt(0) ?? 0) : Number.parseInt(hex, 16);
    count += Math.min(last, casedMax);
  }
  return count;
}
