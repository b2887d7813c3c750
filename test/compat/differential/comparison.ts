/**
 * Sends the same steps to Starling and to the peer, a Redis or Valkey server, and finds the first
 * difference in a reply or in the data.
 *
 * (1) Between steps, both servers are in the same observable state.
 * (2) Elements that a command removes at random are immediately removed from both servers, which
 *     preserves (1).
 */
import { Prng } from '../../../src/common/base/prng.ts';
import {
  type Check,
  type Command,
  canonical,
  scannedText,
  transactionReplies,
  withoutNames,
} from './checks.ts';
import { deleteEverywhere, firstOfData, streamKeys } from './data.ts';
import { isAvoided, knownAs, mayAffectWatchDifferently, type Replies } from './differences.ts';
import { Generator, isDraw } from './generator.ts';
import { firstOfReplicas, type Replicas, reportsOnReplicas } from './replica.ts';
import type { Kind } from './servers.ts';
import type { Protocol, Side } from './side.ts';
import { vectorKeys } from './sources/keys.ts';
import { type Batch, idOf, type Listening, type Step, type Waiting, waitersAt } from './step.ts';
import { Watches } from './watches.ts';
import type { Received, Words } from './wire.ts';

export interface Difference {
  readonly words: Words;
  readonly peer: string;
  readonly own: string;
}

export interface Drawing {
  readonly seed: number;
  readonly commands: number;
  readonly protocol: Protocol;
}

/** The number of commands between data comparisons. Each comparison is followed by a reload. */
const digestEvery = 2500;
/** The commands that reload the data, from an RDB file or from the AOF. */
const reloads: readonly Words[] = [
  ['DEBUG', 'RELOAD'],
  ['DEBUG', 'LOADAOF'],
];

export class Comparison {
  /** The steps sent, for reproducing a difference. */
  readonly sent: Step[] = [];
  /** Commands so far. */
  count = 0;
  /** The number of occurrences of each known difference. */
  readonly known = new Map<string, number>();
  /** One difference of each kind, if the run continues after the first. */
  readonly unknown = new Map<string, Difference>();
  keepsGoing = false;
  readonly #peer: Side;
  readonly #own: Side;
  readonly #kind: Kind;
  #marks = 0;
  #reloads = 0;

  readonly #replicas: Replicas | undefined;

  constructor(peer: Side, own: Side, kind: Kind, replicas?: Replicas) {
    this.#replicas = replicas;
    this.#peer = peer;
    this.#own = own;
    this.#kind = kind;
  }

  /** Sends `commands` commands and returns the first difference. */
  async run({ seed, commands, protocol }: Drawing): Promise<Difference | undefined> {
    const mayBeSent = (words: Words, isHeard: boolean): boolean =>
      !isAvoided(words, this.#kind, isHeard) &&
      !(this.#replicas !== undefined && reportsOnReplicas(words));
    const generator = new Generator(new Prng(seed), protocol, mayBeSent);
    const watches = new Watches((words) => mayAffectWatchDifferently(words, this.#kind));
    let digestAt = digestEvery;
    // Always finish a scenario, because it may have set a password.
    while (this.count < commands || generator.isWithin) {
      const step = watches.without(generator.next());
      // A `waiting` step ends with CLIENT UNBLOCK, so skip it if that command must be avoided.
      if (step.is === 'waiting' && isAvoided(['CLIENT', 'UNBLOCK'], this.#kind)) continue;
      const found = await this.step(step);
      if (found !== undefined) return this.#explained(found);
      if (this.count < digestAt || generator.isWithin) continue;
      digestAt += digestEvery;
      const held = (await this.digest()) ?? (await this.#replicated()) ?? (await this.#reloaded());
      if (held !== undefined) return held;
    }
    const found = await firstOfData(this.#peer.server, this.#own.server, this.#kind);
    return found ?? this.#replicated();
  }

  async step(step: Step): Promise<Difference | undefined> {
    this.sent.push(step);
    switch (step.is) {
      case 'batch':
        this.count += step.commands.length;
        return this.#batch(step);
      case 'listening':
        this.count += step.commands.length + 1;
        return this.#listening(step);
      case 'waiting':
        this.count += 2 * step.waiters.length + step.batch.commands.length;
        return this.#waiting(step);
      case 'scanning': {
        this.count++;
        const { connection, words, cursorAt } = step;
        const scanned = await this.#both((side) => side.scan(connection, words, cursorAt));
        return this.#told(words, scanned.map(scannedText));
      }
      case 'visit': {
        this.count += step.commands.length;
        const replies = await this.#both((side) => side.visit(step.commands));
        return this.#told(joined(step.commands), replies.map(withoutAllNames));
      }
      case 'noise': {
        this.count++;
        const replies = await this.#both((side) => side.noise(step.bytes));
        return this.#told([step.bytes], replies.map(withoutAllNames));
      }
    }
  }

  /** Compares the data sets of the two servers. */
  async digest(): Promise<Difference | undefined> {
    const words = ['DEBUG', 'DIGEST'];
    const [peer, own] = await this.#asked(0, [words]);
    if (peer[0].raw === own[0].raw) return undefined;
    const found = await firstOfData(this.#peer.server, this.#own.server, this.#kind, 'digested');
    if (found !== undefined || isAvoided(words, this.#kind)) return found;
    return { words, peer: peer[0].raw, own: own[0].raw };
  }

  async #replicated(): Promise<Difference | undefined> {
    return this.#replicas && firstOfReplicas(this.#replicas, this.#kind);
  }

  /**
   * Reloads both servers, alternating between the file types. The statistics are then reset,
   * because a reload affects them differently in different Redis versions.
   */
  async #reloaded(): Promise<Difference | undefined> {
    const reload = reloads[this.#reloads++ % reloads.length];
    // Redis 8.0 does not write VADD updates of existing elements to its AOF.
    if (reload[1] === 'LOADAOF' && this.#kind.commands.has('vadd')) {
      await this.#both(({ server }) => deleteEverywhere(server, vectorKeys));
    }
    // Peers omit consumers without entries from the AOF. `propagation.test.ts` checks our AOF.
    if (reload[1] === 'LOADAOF') {
      const keys = await streamKeys(this.#own.server);
      if (keys.length > 0) await this.#both(({ server }) => deleteEverywhere(server, keys));
    }
    const words = [reload, ['CONFIG', 'RESETSTAT']];
    const commands = words.map((each) => ({ words: each, check: 'exact' }) as const);
    const before = await this.#digests();
    const found = await this.step({ is: 'batch', connection: 0, commands });
    if (found !== undefined) return found;
    const [peer, own] = await this.#digests();
    // Redis 8.8.0 does not always get its own data back from its AOF. Starling must.
    const isPeerAlone = before[0] === before[1] && own === before[1] && peer !== own;
    if (reload[1] !== 'LOADAOF' || !isPeerAlone) return this.digest();
    const name = "the peer's AOF changed its data";
    this.known.set(name, (this.known.get(name) ?? 0) + 1);
    const flush = { words: ['FLUSHALL'], check: 'exact' } as const;
    return this.step({ is: 'batch', connection: 0, commands: [flush] });
  }

  async #digests(): Promise<string[]> {
    return (await this.#asked(0, [['DEBUG', 'DIGEST']])).map(([{ raw }]) => raw);
  }

  /** Narrows a digest mismatch down to a specific difference. */
  async #explained(found: Difference): Promise<Difference> {
    const isDigest = found.words.join(' ').toUpperCase() === 'DEBUG DIGEST';
    return (isDigest ? await this.digest() : undefined) ?? found;
  }

  #both<T>(ask: (side: Side) => Promise<T>): Promise<[T, T]> {
    const named = async (side: Side): Promise<T> => {
      try {
        return await ask(side);
      } catch (error) {
        throw new Error(`${side.server.name}: ${(error as Error).message}`, { cause: error });
      }
    };
    return Promise.all([named(this.#peer), named(this.#own)]);
  }

  #asked(connection: number, commands: readonly Words[]): Promise<[Received[], Received[]]> {
    return this.#both((side) => side.ask(connection, commands));
  }

  /** Returns the difference to report, if any. Known differences are only counted. */
  #told(words: Words, [peer, own]: readonly string[]): Difference | undefined {
    if (peer === own || this.#isKnown(words, { peer, own })) return undefined;
    if (this.keepsGoing) {
      const kind = [...words.slice(0, 2), peer.slice(0, 9), own.slice(0, 9)].join(' ');
      if (!this.unknown.has(kind)) this.unknown.set(kind, { words, peer, own });
      return undefined;
    }
    return { words, peer, own };
  }

  #isKnown(words: Words, replies: Replies): boolean {
    const name = knownAs(words, this.#kind, replies);
    if (name === undefined) return false;
    this.known.set(name, (this.known.get(name) ?? 0) + 1);
    return true;
  }

  async #batch(step: Batch): Promise<Difference | undefined> {
    const { commands, connection } = step;
    const [peer, own] = await this.#asked(connection, wordsOf(commands));
    const found = this.#allCompared(commands, peer, own);
    if (found !== undefined) return found;
    const last = commands.length - 1;
    if (!isDraw(commands[last].words)) return undefined;
    return this.#takeBack(step, [peer[last], own[last]]);
  }

  /**
   * Removes from both servers the members that either one popped. The resulting encoding can depend
   * on which members were removed, so the remaining set is rebuilt.
   */
  async #takeBack(step: Batch, replies: readonly Received[]): Promise<Difference | undefined> {
    const drawn = new Set(replies.flatMap(({ reply }) => membersOf(reply)));
    if (drawn.size === 0) return undefined;
    const { connection, commands } = step;
    const { words } = commands[commands.length - 1];
    const key = words[1];
    // Record the removal instead, because a replay would pop different members.
    this.sent[this.sent.length - 1] = { ...step, commands: commands.slice(0, -1) };
    const removal = { words: ['SREM', key, ...[...drawn].sort()], check: 'exact' } as const;
    const looked = { words: ['SMEMBERS', key], check: 'unordered' } as const;
    const found = await this.step({ ...step, commands: [removal, looked] });
    if (found !== undefined || words.length === 2) return found;
    const [[members]] = await this.#asked(connection, [looked.words]);
    const left = membersOf(members.reply).sort();
    if (left.length === 0) return undefined;
    const added: Command = { words: ['SADD', key, ...left], check: 'exact' };
    return this.step({ ...step, commands: [{ words: ['DEL', key], check: 'exact' }, added] });
  }

  /** Compares the replies to one command, which are the last elements of `peer` and `own`. */
  #compared(
    { words, check }: Command,
    peer: readonly Received[],
    own: readonly Received[],
  ): Difference | undefined {
    if (typeof check !== 'string') {
      const peers = transactionReplies(check, peer[peer.length - 1]);
      const owns = transactionReplies(check, own[own.length - 1]);
      if (peers !== undefined && owns !== undefined) return this.#allCompared(check, peers, owns);
    }
    return this.#told(words, [canonicalLast(check, peer), canonicalLast(check, own)]);
  }

  #allCompared(
    commands: readonly Command[],
    peer: readonly Received[],
    own: readonly Received[],
  ): Difference | undefined {
    for (let i = 0; i < commands.length; i++) {
      const from = Math.max(0, i - 1);
      const found = this.#compared(commands[i], peer.slice(from, i + 1), own.slice(from, i + 1));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  async #listening({ commands }: Listening): Promise<Difference | undefined> {
    const mark = `mark-${++this.#marks}`;
    const received = await this.#both((side) => side.listen(commands, mark));
    const [peer, own] = received.map((side) => inOrder(side.map(({ raw }) => withoutNames(raw))));
    for (let at = 0; at < Math.max(peer.length, own.length); at++) {
      const [one = '', other = ''] = [peer[at], own[at]];
      if (one === other || this.#isKnown(joined(commands), { peer: one, own: other })) continue;
      const shown = [peer, own].map((side) => side.slice(at, at + 3).join(''));
      return this.#told(joined(commands), shown);
    }
    return undefined;
  }

  async #waiting({ waiters, batch, end }: Waiting): Promise<Difference | undefined> {
    for (const [at, words] of waiters.entries()) await this.#both((side) => side.wait(at, words));
    const found = await this.#batch(batch);
    if (found !== undefined) return found;
    const ends = waiters.map((_, at): Words => ['CLIENT', 'UNBLOCK', idOf(waitersAt + at), end]);
    const unblocked = await this.#asked(batch.connection, ends);
    for (const [at, words] of waiters.entries()) {
      const reported = unblocked.map((side) => side[at].raw);
      const waited = await this.#both((side) => side.waited(at));
      const replies = waited.map(([{ raw }], side) => `${raw}ended by hand: ${reported[side]}`);
      const differs = this.#told(words, replies);
      if (differs !== undefined) return differs;
    }
    return undefined;
  }
}

function wordsOf(commands: readonly Command[]): Words[] {
  return commands.map(({ words }) => words);
}

/** Joins several commands into one, for display. */
function joined(commands: readonly Words[]): Words {
  return commands.map((words) => words.join(' '));
}

function withoutAllNames(replies: readonly string[]): string {
  return `${replies.map(withoutNames).join('')}(${replies.length} replies)`;
}

function canonicalLast(check: Check, received: readonly Received[]): string {
  const last = received.length - 1;
  return canonical(check, received[last], received[last - 1]?.reply);
}

/** Sorts messages that match several patterns, because their order is undefined. */
function inOrder(replies: readonly string[]): string[] {
  const isByPattern = (raw: string): boolean => raw.includes('\r\npmessage\r\n');
  const sorted = [...replies];
  for (let from = 0; from < sorted.length; from++) {
    let end = from;
    while (end < sorted.length && isByPattern(sorted[end])) end++;
    if (end > from + 1) sorted.splice(from, end - from, ...sorted.slice(from, end).sort());
    from = end;
  }
  return sorted;
}

function membersOf(reply: Received['reply']): string[] {
  if (reply.is === 'bulk') return [Buffer.from(reply.bytes).toString('latin1')];
  return 'items' in reply ? reply.items.flatMap(membersOf) : [];
}
