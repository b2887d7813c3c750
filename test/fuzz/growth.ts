/**
 * Grows valid inputs by repeating and nesting their own fragments. The result is usually still
 * valid, so it reaches whatever recurses once for each fragment, or passes each as an argument.
 */
import assert from 'node:assert/strict';
import { latin1Bytes } from '../../src/common/base/bytes.ts';
import { extent } from '../../src/common/base/extent.conformance.ts';
import type { Prng } from '../../src/common/base/prng.ts';
import { SimServer } from '../../src/platforms/sim/testing.ts';
import { TestLink } from '../../src/server/testing.ts';

/** The seeds of each test. */
export const seeds = Array.from({ length: extent(1, 6) }, (_, i) => i + 1);

/** A text in five parts, of which the second and the fourth can be repeated equally often. */
export type Growth = readonly [string, string, string, string, string];

export function grown([start, opening, middle, closing, end]: Growth, times: number): string {
  return start + opening.repeat(times) + middle + closing.repeat(times) + end;
}

export function describeGrowth([start, opening, middle, closing, end]: Growth): string {
  return JSON.stringify(`${start}«${opening}»${middle}${closing && `«${closing}»`}${end}`);
}

const tokenForm = /\s*(?:"[^"]*"|'[^']*'|\w+|\.\.|&&|\|\||[=~<>!]=|[\s\S])/g;
const opener = /^\s*(?:[([{]|do|function|if|repeat)$/;
const closer = /^\s*(?:[)\]}]|end|until)$/;
const spanTokensMax = 4;

/** Returns the ways to repeat a few adjacent tokens, and to nest a bracketed part in itself. */
export function growthsOf(text: string): Growth[] {
  const tokens = text.match(tokenForm) ?? [];
  const found = new Map<string, Growth>();
  const add = (...cuts: number[]): void => {
    const part = (i: number): string => tokens.slice(cuts[i - 1] ?? 0, cuts[i]).join('');
    const growth = [part(0), part(1), part(2), part(3), part(4)] as const;
    found.set(grown(growth, 3), growth);
  };
  for (let from = 0; from < tokens.length; from++) {
    const last = Math.min(from + spanTokensMax, tokens.length);
    for (let to = from + 1; to <= last; to++) add(from, to, to, to);
  }
  const open: number[] = [];
  for (const [at, token] of tokens.entries()) {
    if (opener.test(token)) open.push(at);
    const first = closer.test(token) ? open.pop() : undefined;
    if (first === undefined) continue;
    // A name may precede the bracket, as in `f(`, and a key may follow it, as in `{"a":`.
    for (let from = Math.max(0, first - 2); from <= first; from++) {
      for (let to = first + 1; to <= Math.min(first + spanTokensMax, at); to++) {
        add(from, to, at, at + 1);
      }
    }
  }
  return [...found.values()];
}

/** Repeats a few adjacent arguments until there are about `count`. */
export function repeatedWords(words: readonly string[], count: number, prng: Prng): string[] {
  const from = 1 + prng.below(words.length - 1);
  const span = words.slice(from, from + 1 + prng.below(prng.chance(0.5) ? 2 : 7));
  const added = Array.from(
    { length: count - (count % span.length) },
    (_, i) => span[i % span.length],
  );
  const start = words.slice(0, from);
  // An earlier number may count the arguments, as in `FIELDS 2`.
  const countAt = start.findLastIndex((word) => /^\d$/.test(word));
  if (countAt >= 0 && prng.chance(0.5)) {
    start[countAt] = String(Number(start[countAt]) + added.length / span.length);
  }
  return start.concat(added, words.slice(from));
}

/**
 * Runs `work` with only `bytes` of free stack. Smaller inputs then suffice to overflow it, and a
 * limit on nesting is shown to hold on a stack that a script has already filled in part.
 */
export function withFreeStack(bytes: number, work: () => void): void {
  let fitting = 0;
  for (let step = 2 ** 19; step >= 512; step /= 2) {
    try {
      Reflect.apply(Number.isNaN, undefined, new Array(fitting + step));
      fitting += step;
    } catch {
      // The arguments do not fit.
    }
  }
  Reflect.apply(work, undefined, new Array(fitting - bytes / 8));
}

/** The AOF makes commands propagate. The limits keep values small, whatever a request asks for. */
const options = '--appendonly yes --proto-max-bulk-len 2mb --maxmemory 200mb'.split(' ');
const momentUs = 2000;

/** A simulated server. An exception that escapes from it would have ended a real process. */
export class GrowthHost {
  readonly #crashes: string[] = [];
  #server = GrowthHost.#started();

  static #started(): SimServer {
    const server = new SimServer(1);
    server.start(options);
    assert(server.isReady());
    return server;
  }

  /** Sends the requests on a new connection and returns the output. `about` names the case. */
  ask(requests: readonly (readonly string[])[], about: string): string {
    if (!this.#server.machine.isRunning) this.#server = GrowthHost.#started();
    const { server, world } = this.#server;
    const link = new TestLink({ kind: 'tcp', host: '127.0.0.1', port: 1 }, () => {});
    const text = requests.map((words) => `*${words.length}\r\n${words.map(bulk).join('')}`);
    try {
      server?.clients.accept(link);
      link.arrive(latin1Bytes(text.join('')));
      world.runUntil(() => false, momentUs);
      const output = link.read(Number.POSITIVE_INFINITY) + link.read(Number.POSITIVE_INFINITY);
      link.hangUp();
      world.runUntil(() => false, momentUs);
      return output;
    } catch (error) {
      const where = String((error as Error).stack)
        .split('\n', 4)
        .join('\n');
      this.#crashes.push(`${about}\n${where}`);
      this.#server = GrowthHost.#started();
      return '';
    }
  }

  assertNoCrash(): void {
    assert.ok(this.#crashes.length === 0, this.#crashes.join('\n'));
  }
}

function bulk(word: string): string {
  return `$${word.length}\r\n${word}\r\n`;
}
