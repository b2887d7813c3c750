/**
 * `--lru-test`: simulates a cache workload with a power-law key distribution, alternating writes
 * and reads, and prints the hit rate every second. With `maxmemory` set, this shows how well the
 * eviction policy retains frequently used keys.
 */

import { ConnectionLost } from '../../client/connection.ts';
import { failure, print, printError } from '../output.ts';
import { padFixed } from '../printf.ts';
import type { Session } from '../session.ts';

const lineEveryMs = 1000;
const commandsAtOnce = 250;
const valueLetters = 5;
/** With this exponent, 20% of the keys get 80% of the requests. */
const skew = 6.2;

export async function runLruTest(session: Session): Promise<number> {
  const { lruKeys } = session.options;
  const key = (): string => `lru:${unevenNumber(lruKeys, Math.random())}`;
  for (;;) {
    const untilMs = Date.now() + lineEveryMs;
    let hits = 0;
    let misses = 0;
    while (Date.now() < untilMs) {
      await ask(session, () => ['SET', key(), randomValue()]);
      for (const found of await ask(session, () => ['GET', key()])) {
        if (found === 'null') misses++;
        else if (found !== 'error') hits++;
      }
    }
    print(lruLine(hits, misses));
  }
}

/** Maps a uniform `fraction` from 0 to 1 to a number from 1 to `keys`, favouring low numbers. */
export function unevenNumber(keys: number, fraction: number): number {
  const end = (keys + 1) ** (skew + 1);
  const drawn = ((end - 1) * fraction + 1) ** (1 / (skew + 1));
  return Math.max(1, keys + 1 - Math.trunc(drawn));
}

export function lruLine(hits: number, misses: number): string {
  const gets = hits + misses;
  const share = (count: number): string => `${count} (${padFixed((count / gets) * 100, 0)}%)`;
  return `${gets} Gets/sec | Hits: ${share(hits)} | Misses: ${share(misses)}\n`;
}

function randomValue(): string {
  const letter = (): string => String.fromCharCode(65 + Math.floor(Math.random() * 57));
  return Array.from({ length: valueLetters }, letter).join('');
}

/** Pipelines a batch of commands and returns the reply types. Errors are printed. */
async function ask(session: Session, make: () => readonly string[]): Promise<string[]> {
  session.connection?.sendAll(Array.from({ length: commandsAtOnce }, make));
  const kinds: string[] = [];
  try {
    while (kinds.length < commandsAtOnce) {
      const reply = await session.nextReply();
      if (reply.is === 'error') printError(reply.text);
      kinds.push(reply.is);
    }
  } catch (error) {
    if (!(error instanceof ConnectionLost)) throw error;
    throw failure('I/O error during LRU test');
  }
  return kinds;
}
