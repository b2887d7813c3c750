/**
 * The random command generators that scenarios can use. A scenario is a sequence of test steps that
 * needs several connections or a specific order.
 */
import type { Prng } from '../../../../src/common/base/prng.ts';
import type { Command } from '../checks.ts';
import type { Protocol } from '../side.ts';
import type { Batch, Listening, Step } from '../step.ts';
import type { Words } from '../wire.ts';

export interface Draws {
  readonly prng: Prng;
  readonly protocol: Protocol;
  /**
   * Returns one random command, together with any commands that must be sent before or after it to
   * check its result.
   */
  readonly drawn: () => readonly Command[];
  /**
   * Like `drawn`, but the command never has a random result, never blocks, and never changes the
   * selected database or the protocol.
   */
  readonly calm: () => readonly Command[];
  readonly batch: () => Batch;
  /** Like `batch`, for use while a client subscribes to keyspace notifications. */
  readonly heard: () => Batch;
  /** A complete transaction. */
  readonly transaction: () => readonly Command[];
}

export type Scenario = (draws: Draws) => readonly Step[];

export function exact(...words: Words): Command {
  return { words, check: 'exact' };
}

export function batchOn(connection: 0 | 1, ...commands: readonly Command[]): Batch {
  return { is: 'batch', connection, commands };
}

export function listening(...commands: readonly Words[]): Listening {
  return { is: 'listening', commands };
}

/** HELLO with a protocol that the run allows. */
export function helloWords({ prng, protocol }: Draws): Words {
  return ['HELLO', protocol === 'both' ? String(2 + prng.below(2)) : protocol];
}
