/**
 * Generates an endless sequence of test steps from a seed. The same seed gives the same steps,
 * regardless of the replies. Some steps belong to a scenario, which is a scripted sequence that
 * tests one feature, such as blocking or WATCH.
 */
import type { Prng } from '../../../src/common/base/prng.ts';
import type { Check, Command } from './checks.ts';
import { commandTable } from './commands.ts';
import type { Row, Sampled } from './families/family.ts';
import { isCalm, isHarmless, keepsProtocol } from './guards.ts';
import { blocked } from './scenarios/blocking.ts';
import { guarded, killed, noise } from './scenarios/connections.ts';
import { expired, paused, scanned, slow, watched } from './scenarios/data.ts';
import { type Draws, exact, type Scenario } from './scenarios/draws.ts';
import { monitored, notified, silenced, talk } from './scenarios/pubsub.ts';
import type { Protocol } from './side.ts';
import { pick } from './sources/draws.ts';
import { keptKeys } from './sources/keys.ts';
import { oddNumbers } from './sources/numbers.ts';
import { sources } from './sources.ts';
import type { Batch, Step } from './step.ts';
import { compileTemplate, type Draw } from './template.ts';
import type { Words } from './wire.ts';

interface Source {
  readonly draw: Draw;
  readonly check: Check;
  readonly facts: Sampled['facts'] | undefined;
  /**
   * The request is deliberately invalid. It is not mutated, because a mutation could make it valid,
   * and its reply might then need a different comparison.
   */
  readonly isWrong: boolean;
}

/** `isHeard` is true while a client subscribes to keyspace notifications. */
type MayBeSent = (words: Words, isHeard: boolean) => boolean;

interface SourceFamily {
  readonly weight: number;
  readonly sources: readonly Source[];
}

const batchCommandsMax = 400;
const mutationShare = 0.04;
const transactionShare = 0.02;
const scenarioShare = 0.45;

/**
 * Returns the commands to run before SORT. In Redis, parsing an out-of-range number leaves `errno`
 * set, and a later SORT mistakes that for an error of its own. The ZADD parses a valid number,
 * which clears `errno`.
 *
 * The first SORT of a small sorted set with an out-of-range score sets `errno` itself. A SORT that
 * does no sorting is therefore run before the ZADD.
 */
function beforeSort(key: string): readonly Command[] {
  const converting: Command = { words: ['SORT', key, 'BY', 'nosort'], check: 'unordered' };
  return [converting, exact('ZADD', 'never', 'XX', '1', 'a')];
}

/** A scenario that is listed twice is chosen twice as often. */
const scenarios: readonly Scenario[] = [
  ...[blocked, blocked, blocked, watched, watched, scanned, expired, talk, notified],
  ...[monitored, silenced, slow, paused, guarded, killed, noise, noise],
];

/** The methods that scenarios call are arrow functions, because scenarios destructure them. */
export class Generator implements Draws {
  readonly prng: Prng;
  readonly protocol: Protocol;
  readonly #mayBeSent: MayBeSent;
  #isHeard = false;
  readonly #families: readonly SourceFamily[];
  readonly #weight: number;
  readonly #planned: Step[] = [];

  constructor(prng: Prng, protocol: Protocol, mayBeSent: MayBeSent, table = commandTable) {
    this.prng = prng;
    this.protocol = protocol;
    this.#mayBeSent = mayBeSent;
    this.#families = table.map((family) => ({
      weight: family.weight,
      sources: family.commands.map(compiled),
    }));
    this.#weight = this.#families.reduce((sum, family) => sum + family.weight, 0);
  }

  /** True while a scenario is in progress. */
  get isWithin(): boolean {
    return this.#planned.length > 0;
  }

  next(): Step {
    const planned = this.#planned.shift();
    if (planned !== undefined) return planned;
    if (!this.prng.chance(scenarioShare)) return this.batch();
    this.#planned.push(...pick(this.prng, scenarios)(this).map((step) => this.#allowed(step)));
    return this.next();
  }

  /** Filters a scenario's fixed commands, some of which the peer may handle differently. */
  #allowed(step: Step): Step {
    const mayBeSent = (words: Words): boolean => this.#mayBeSent(words, false);
    if (step.is === 'visit') return { ...step, commands: step.commands.filter(mayBeSent) };
    if (step.is === 'batch') {
      return { ...step, commands: step.commands.filter(({ words }) => mayBeSent(words)) };
    }
    if (step.is === 'listening') {
      const words = step.commands.map((command) => command.join(' '));
      return words.length === 0 || mayBeSent(words) ? step : { ...step, commands: [] };
    }
    if (step.is === 'noise')
      return mayBeSent(['noise', step.bytes]) ? step : { ...step, bytes: '' };
    if (step.is === 'waiting') return { ...step, waiters: step.waiters.filter(mayBeSent) };
    return step;
  }

  readonly batch = (): Batch => {
    const commands: Command[] = [];
    const length = 1 + this.prng.below(batchCommandsMax);
    while (commands.length < length) {
      const isTransaction = this.prng.chance(transactionShare);
      commands.push(...(isTransaction ? this.transaction() : this.drawn()));
      // A random removal must be reconciled on both servers before any other command.
      if (isDraw(commands.at(-1)?.words)) break;
    }
    return { is: 'batch', connection: this.prng.below(2) as 0 | 1, commands };
  };

  readonly heard = (): Batch => {
    this.#isHeard = true;
    const batch = this.batch();
    this.#isHeard = false;
    return batch;
  };

  /** Returns a command, with the surrounding commands that its check needs. */
  readonly drawn = (): Command[] => {
    for (;;) {
      const source = this.#source();
      const words = withCase(this.prng, source.draw(this.prng));
      const mayMutate = !source.isWrong && !isFixed(words);
      const isMutated = mayMutate && this.prng.chance(mutationShare);
      const sent = isMutated ? mutated(this.prng, words) : words;
      if (!isHarmless(sent) || !keepsProtocol(sent, this.protocol)) continue;
      if (!this.#mayBeSent(sent, this.#isHeard)) continue;
      const isExact = source.check === 'exact' && !hasVolatileReply(sent);
      if (isMutated) return [{ words: sent, check: isExact ? 'exact' : 'shape' }];
      if (/^sort/i.test(sent[0])) {
        return [...beforeSort(sent[1] ?? ''), { words: sent, check: source.check }];
      }
      return withFacts({ words: sent, check: source.check }, source.facts);
    }
  };

  readonly calm = (): Command[] => {
    for (;;) {
      const drawn = this.drawn();
      if (drawn.every(({ words }) => isCalm(words) && !isDraw(words))) return drawn;
    }
  };

  /**
   * Returns MULTI, the queued commands, and EXEC or DISCARD. An EXEC lists the queued commands, so
   * that each element of its reply can be compared in the right way.
   */
  readonly transaction = (): Command[] => {
    const queued: Command[] = [];
    const length = this.prng.below(8);
    while (queued.length < length) {
      const drawn = this.drawn();
      if (!drawn.some(({ words }) => isDraw(words) || changesQueue(words))) queued.push(...drawn);
    }
    const isRun = this.prng.chance(0.85);
    return [
      exact('MULTI'),
      ...queued.map(({ words }) => exact(...words)),
      isRun ? { words: ['EXEC'], check: queued } : exact('DISCARD'),
    ];
  };

  #source(): Source {
    let dice = this.prng.below(this.#weight);
    for (const family of this.#families) {
      dice -= family.weight;
      if (dice < 0) return pick(this.prng, family.sources);
    }
    throw new Error('weights do not add up');
  }
}

function compiled(row: Row): Source {
  if (typeof row === 'string') return sourceOf(row, 'exact');
  if ('template' in row) return { ...sourceOf(row.template, 'sample'), facts: row.facts };
  return sourceOf(row[0], row[1]);
}

function sourceOf(template: string, check: Check): Source {
  const isWrong = template.includes('<wrong-arity>');
  return { draw: compileTemplate(template, sources), check, facts: undefined, isWrong };
}

/** Returns true if the command removes random elements. */
export function isDraw(words: Words | undefined): boolean {
  return words !== undefined && words.length > 1 && /^spop$/i.test(words[0]);
}

/**
 * Returns true if the command must not be mutated. Some commands have an undefined result with a
 * different key, or with a different score where all scores must be equal. A mutated connection
 * command could affect other clients.
 */
function isFixed(words: Words): boolean {
  if (/^(spop|sort|sort_ro|scan|client|command|shutdown|debug)$/i.test(words[0])) return true;
  // Waiting for replicas advances Redis's replication offset, even without replicas.
  if (/^wait(aof)?$/i.test(words[0])) return true;
  return words.some((word) => /lex|^set-max/i.test(word) || keptKeys.has(word));
}

/** Returns true if a valid form of the command may return times, sizes or random values. */
function hasVolatileReply(words: Words): boolean {
  return /^(acl (genpass|log)|memory usage|xinfo (consumers|stream))$/i.test(
    words.slice(0, 2).join(' '),
  );
}

/**
 * Returns true if the command would disturb a transaction. That includes CLIENT REPLY, because
 * Valkey rejects it in a transaction and aborts the transaction.
 */
function changesQueue(words: Words): boolean {
  const isSilence = /^client reply$/i.test(words.slice(0, 2).join(' '));
  return isSilence || /^(multi|exec|discard|watch|reset|hello)$/i.test(words[0]);
}

function withFacts(command: Command, facts: Sampled['facts'] | undefined): Command[] {
  if (facts === undefined) return [command];
  const key = command.words[1];
  const words = {
    KEYS: ['KEYS', '*'],
    SMEMBERS: ['SMEMBERS', key],
    HGETALL: ['HGETALL', key],
    ZRANGE: ['ZRANGE', key, '0', '-1', 'WITHSCORES'],
  }[facts];
  const check = { KEYS: 'unordered', SMEMBERS: 'unordered', HGETALL: 'pairs', ZRANGE: 'exact' };
  return [{ words, check: check[facts] as Check }, command];
}

function withCase(prng: Prng, words: Words): Words {
  const dice = prng.below(10);
  if (dice > 1) return words;
  const name = words[0];
  const low = name.toLowerCase();
  return [dice === 0 ? low : name.slice(0, 1) + low.slice(1), ...words.slice(1)];
}

/** Removes, adds, swaps or replaces an argument. */
function mutated(prng: Prng, words: Words): Words {
  const copy = [...words];
  const at = (): number => 1 + prng.below(Math.max(1, copy.length - 1));
  switch (prng.below(5)) {
    case 0:
      copy.pop();
      break;
    case 1:
      copy.push(...sources.value(prng));
      break;
    case 2: {
      const [one, other] = [at(), at()];
      [copy[one], copy[other]] = [copy[other] ?? '', copy[one] ?? ''];
      break;
    }
    case 3:
      copy[at()] = pick(prng, oddNumbers);
      break;
    default:
      copy[at()] = sources.value(prng)[0];
  }
  return copy.length === 0 ? words : copy;
}
