/** The command dimension: every entry of a server's reply to COMMAND, and how it is tested. */
import type { Answer } from '../../src/platforms/sim/answer.ts';
import { Stage } from './stage.ts';
import { exemptions } from './templates.ts';

/**
 *     keys         names its keys
 *     query        reads keys without naming them
 *     definition   changes a search definition
 *     sweep        deletes keys without naming them, which aborts a move
 *     server       concerns the connection or the server, whose state its reply may describe
 */
export type Reach = 'keys' | 'query' | 'definition' | 'sweep' | 'server';

export interface Entry {
  /** `container|subcommand` for a subcommand. */
  readonly name: string;
  readonly arity: number;
  readonly flags: readonly string[];
  readonly reach: Reach;
}

function reachOf(name: string, flags: readonly string[], hasKeys: boolean): Reach {
  if (/keysinslot$|^clusterscan$|^bless\|scan$/.test(name)) return 'query';
  if (hasKeys) return 'keys';
  if (/^(function|script|lolwut|replication|himport|ft\.config)/.test(name)) return 'server';
  if (!flags.includes('write')) return flags.includes('readonly') ? 'query' : 'server';
  return /^_?ft\.(?!drop)/.test(name) ? 'definition' : 'sweep';
}

function readTable(): Entry[] {
  // A server in Raft mode has all commands.
  const node = new Stage(1).add('table', '--raft-members', 'table:6379').boot();
  const [rows] = node.askAll([['COMMAND']]) as Answer[][][][];
  return rows
    .flatMap((row) => (row[9].length > 0 ? (row[9] as Answer[][][]) : [row]))
    .map((row) => {
      const [name, flags] = [String(row[0]), row[2] as string[]];
      return { name, arity: Number(row[1]), flags, reach: reachOf(name, flags, row[8].length > 0) };
    });
}

/** Including the commands that are exempt from the matrix. */
export const all = readTable();
const exempt = Object.values(exemptions).flatMap((names) => names.split(' '));
const covers = (one: string, { name }: Entry): boolean => `${name}|`.startsWith(`${one}|`);

export const table = all.filter((entry) => !exempt.some((one) => covers(one, entry)));
export const unknownExemptions = exempt.filter((one) => !all.some((entry) => covers(one, entry)));
