/** Suggests a known name for a misspelt one. */
import { asciiLower } from './ascii.ts';

/** A suggestion may differ by at most 3 edits, and by at most one edit per 3 characters. */
const mistakesMax = 3;
const lettersPerMistake = 3;

/**
 * Returns the closest of `names`, or undefined if none is close. Case and punctuation are ignored,
 * so `maxmemoryPolicy` matches `maxmemory-policy`.
 */
export function likelyName(written: string, names: Iterable<string>): string | undefined {
  const wanted = lettersOf(written);
  let least = Math.min(mistakesMax, Math.floor(wanted.length / lettersPerMistake)) + 1;
  let nearest: string | undefined;
  for (const name of names) {
    const letters = lettersOf(name);
    if (Math.abs(letters.length - wanted.length) >= least) continue;
    const mistakes = mistakesBetween(wanted, letters);
    if (mistakes >= least) continue;
    least = mistakes;
    nearest = name;
  }
  return nearest;
}

function lettersOf(name: string): string {
  return asciiLower(name).replace(/[^a-z0-9]/g, '');
}

/** Returns the edit distance: insertions, deletions, substitutions and adjacent transpositions. */
function mistakesBetween(one: string, other: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: other.length + 1 }, (_, i) => i);
  for (let i = 1; i <= one.length; i++) {
    const row = [i];
    for (let j = 1; j <= other.length; j++) {
      const isSame = one[i - 1] === other[j - 1];
      let least = Math.min(last[j] + 1, row[j - 1] + 1, last[j - 1] + (isSame ? 0 : 1));
      const isSwapped =
        i > 1 && j > 1 && one[i - 1] === other[j - 2] && one[i - 2] === other[j - 1];
      if (isSwapped) least = Math.min(least, beforeLast[j - 2] + 1);
      row.push(least);
    }
    beforeLast = last;
    last = row;
  }
  return last[other.length];
}
