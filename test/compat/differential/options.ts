/**
 * The options of a run, from the command line or the environment. The default is shown last.
 *
 *     --commands   COMPAT_COMMANDS   number of commands; 200000
 *     --seed       COMPAT_SEED       the same seed generates the same commands; 1
 *     --seeds      COMPAT_SEEDS      number of consecutive seeds, stopping at a difference; 1
 *     --protocol   COMPAT_PROTOCOL   2, 3, or both (connections use either); both
 *     --peer       COMPAT_PEER       the server to compare with; redis-server
 *     --replicas   COMPAT_REPLICAS   yes: also compare the data of a replica of each; no
 *     --all        COMPAT_ALL        yes: show one difference of each kind; no
 */
import type { Protocol } from './side.ts';

export interface Options {
  readonly commands: number;
  readonly seed: number;
  /** The number of consecutive seeds to run. */
  readonly seeds: number;
  readonly protocol: Protocol;
  readonly peer: string;
  readonly hasReplicas: boolean;
  /**
   * If true, the run continues after a difference and lists one difference of each kind. This is
   * useful for the first comparison with another server or version.
   */
  readonly keepsGoing: boolean;
}

type Environment = Readonly<Record<string, string | undefined>>;

const names = ['commands', 'seed', 'seeds', 'protocol', 'peer', 'replicas', 'all'];
const protocols: readonly string[] = ['2', '3', 'both'] satisfies Protocol[];

/** Throws if an option is unknown or invalid. */
export function readOptions(
  args: readonly string[],
  environment: Environment,
  defaultCommands = 200_000,
): Options {
  const given = new Map<string, string | undefined>();
  for (let i = 0; i < args.length; i += 2) given.set(args[i], args[i + 1]);
  for (const name of given.keys()) {
    if (!names.includes(name.slice(2))) throw new Error(`unknown option ${name}`);
  }
  const value = (name: string, otherwise: string): string =>
    given.get(`--${name}`) ?? environment[`COMPAT_${name.toUpperCase()}`] ?? otherwise;
  const number = (name: string, otherwise: number): number => {
    const read = Number(value(name, String(otherwise)));
    if (!Number.isSafeInteger(read) || read < 0) throw new Error(`${name} is no number`);
    return read;
  };
  const protocol = value('protocol', 'both');
  if (!protocols.includes(protocol)) throw new Error('protocol is 2, 3 or both');
  return {
    commands: number('commands', defaultCommands),
    seed: number('seed', 1),
    seeds: number('seeds', 1),
    protocol: protocol as Protocol,
    peer: value('peer', 'redis-server'),
    hasReplicas: value('replicas', 'no') === 'yes',
    keepsGoing: value('all', 'no') === 'yes',
  };
}
