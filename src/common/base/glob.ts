/**
 * Glob matching on bytes, for KEYS, SCAN, PSUBSCRIBE, ACL and others.
 *
 *   *        zero or more bytes                 ?       any one byte
 *   [abc]    one of these                       [^abc]  one byte, none of these
 *   [a-z]    a range, in either order           \x      a literal x, also inside brackets
 *
 * Edge cases follow Redis, because clients can observe them:
 *
 * (1) An unterminated bracket ends with the pattern: "[a" is "[a]", "[^" matches any byte, and "["
 *     matches nothing.
 * (2) A trailing backslash is a literal backslash.
 * (3) The empty string matches only the empty pattern, not "*". Callers that want a lone "*" to
 *     match everything must handle it themselves.
 * (4) The bytes of a range are compared as signed chars, so [a-\xff] is \xff … a, not a … \xff.
 * (5) When case is ignored, only A-Z are folded. The ends of a range are ordered before folding.
 * (6) Matching fails after 1000 stars. Consecutive stars count as one.
 *
 * Every token except '*' consumes exactly one byte. After a mismatch it is therefore enough to go
 * back to the latest star and let that star match one more byte. There is no recursion, and
 * matching takes at most (pattern × text) steps for any input.
 */

const star = 0x2a;
const dash = 0x2d;
const question = 0x3f;
const open = 0x5b;
const backslash = 0x5c;
const close = 0x5d;
const caret = 0x5e;

const starsMax = 1000;

function lower(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte + 32 : byte;
}

function signed(byte: number): number {
  return (byte << 24) >> 24;
}

function same(a: number, b: number, ignoreCase: boolean): boolean {
  return a === b || (ignoreCase && lower(a) === lower(b));
}

function inRange(from: number, to: number, byte: number, ignoreCase: boolean): boolean {
  const a = signed(from);
  const b = signed(to);
  let low = Math.min(a, b);
  let high = Math.max(a, b);
  let tested = signed(byte);
  if (ignoreCase) {
    low = lower(low);
    high = lower(high);
    tested = lower(tested);
  }
  return tested >= low && tested <= high;
}

/**
 * Matches one byte against the bracket expression that starts at `open`. Returns the position after
 * the expression, or `~position` if the byte does not match.
 */
function matchBracket(
  pattern: Uint8Array,
  open: number,
  pEnd: number,
  byte: number,
  ignoreCase: boolean,
): number {
  let at = open + 1;
  const negate = at < pEnd && pattern[at] === caret;
  if (negate) at++;
  let found = false;
  while (at < pEnd) {
    const token = pattern[at];
    if (token === backslash && at + 1 < pEnd) {
      // An escaped byte is compared as it is, even when case is ignored.
      if (pattern[at + 1] === byte) found = true;
      at += 2;
    } else if (token === close) {
      break;
    } else if (at + 2 < pEnd && pattern[at + 1] === dash) {
      if (inRange(token, pattern[at + 2], byte, ignoreCase)) found = true;
      at += 3;
    } else {
      if (same(token, byte, ignoreCase)) found = true;
      at++;
    }
  }
  if (at < pEnd) at++;
  return found !== negate ? at : ~at;
}

/**
 * Matches one byte against the token at `at`, which is not a star. Returns the position after the
 * token, or `~position` if the byte does not match.
 */
function matchToken(
  pattern: Uint8Array,
  at: number,
  pEnd: number,
  byte: number,
  ignoreCase: boolean,
): number {
  const token = pattern[at];
  if (token === question) return at + 1;
  if (token === open) return matchBracket(pattern, at, pEnd, byte, ignoreCase);
  const literalAt = token === backslash && at + 1 < pEnd ? at + 1 : at;
  return same(pattern[literalAt], byte, ignoreCase) ? literalAt + 1 : ~(literalAt + 1);
}

function skipStars(pattern: Uint8Array, at: number, pEnd: number): number {
  let next = at;
  while (next < pEnd && pattern[next] === star) next++;
  return next;
}

export function globMatch(
  pattern: Uint8Array,
  pStart: number,
  pEnd: number,
  text: Uint8Array,
  tStart: number,
  tEnd: number,
  ignoreCase: boolean,
): boolean {
  if (tStart === tEnd) return pStart === pEnd;
  let p = pStart;
  let t = tStart;
  // For backtracking: `retryP` is the pattern position after the latest star, and `retryT` is the
  // text position at which matching from `retryP` was last tried.
  let retryP = -1;
  let retryT = -1;
  let stars = 0;
  while (t < tEnd) {
    if (p < pEnd && pattern[p] === star) {
      p = skipStars(pattern, p, pEnd);
      if (p === pEnd) return true;
      if (++stars > starsMax) return false;
      retryP = p;
      retryT = t;
      continue;
    }
    const next = p < pEnd ? matchToken(pattern, p, pEnd, text[t], ignoreCase) : -1;
    if (next >= 0) {
      p = next;
      t++;
    } else if (retryP >= 0) {
      p = retryP;
      t = ++retryT;
    } else {
      return false;
    }
  }
  // The input is exhausted. Backtracking cannot help, as it would leave even fewer bytes.
  return skipStars(pattern, p, pEnd) === pEnd;
}
