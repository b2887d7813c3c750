/**
 * `starling`: a multi-call executable. Its first argument or its own name selects the program:
 *
 *   starling server --port 7000
 *   redis-server --port 7000        a renamed copy of the file, or a link to it
 */

export const programNames = [
  ...(['server', 'sentinel', 'cli', 'benchmark', 'check-aof', 'check-rdb'] as const),
  ...(['backup', 'doctor', 'compare', 'cluster', 'lab'] as const),
];
export type ProgramName = (typeof programNames)[number];

export interface Choice {
  readonly name: ProgramName;
  readonly args: readonly string[];
  /** The executable's name. Set only if the program was selected by that name. */
  readonly calledAs?: string;
}

const families = /^(?:starling|redis|valkey)-/;

function programNamed(word: string): ProgramName | undefined {
  return programNames.find((name) => name === word);
}

/** Selects the program from the executable's path and its arguments. */
export function choose([own = '', first = '', ...rest]: readonly string[]): Choice | undefined {
  const file = own.replace(/^.*[\\/]/, '').replace(/\.(?:exe|js)$/i, '');
  const byFile = families.test(file) ? programNamed(file.replace(families, '')) : undefined;
  if (byFile !== undefined) {
    const args = first === '' && rest.length === 0 ? [] : [first, ...rest];
    return { name: byFile, args, calledAs: own };
  }
  const name = programNamed(first.replace(families, ''));
  return name === undefined ? undefined : { name, args: rest };
}

export const usage = `Usage: starling PROGRAM [ARGUMENTS]

  server      runs a server; accepts the arguments of redis-server
  sentinel    monitors primaries and performs automatic failover
  cli         sends commands; accepts the arguments of redis-cli
  benchmark   benchmarks a server
  check-aof   checks and repairs an append-only file
  check-rdb   checks an RDB file
  backup      creates and restores backups
  doctor      reports what a failure or restart would do to a deployment
  compare     compares the data of two deployments
  cluster     runs a local cluster for development
  lab         runs a local topology with interactive fault injection

Omit PROGRAM if this executable is named after one, such as redis-server or redis-cli.
`;
