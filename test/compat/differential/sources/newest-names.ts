/** Derives from the versions in the command table which commands a comparison server may lack. */
import { rows } from '../../../../src/database/commands/rows.ts';
import type { CommandRows } from '../../../../src/database/engine/command.ts';
import { arrayRows } from '../../../../src/database/types/array/rows.ts';
import { vectorSetRows } from '../../../../src/database/types/vector-set/rows.ts';

const allRows: CommandRows = { ...rows, ...arrayRows, ...vectorSetRows };

/** The commands of Redis 8.10, Redis 8.12 and Valkey 9.2, which no comparison server has. */
export const newestNames = namesSince(/^(8\.1[02]|9\.2)\./);

/** The commands that came after Redis 7.2, and those that only Starling has (version 0.x). */
export const newerNames = namesSince(/^(?![1-6]\.|7\.[0-2]\.)/);

/** Returns names in the form of COMMAND INFO. */
function namesSince(versions: RegExp): ReadonlySet<string> {
  return new Set(
    Object.entries(allRows)
      .flatMap(([name, row]) => [
        { name, since: row.since },
        ...Object.entries(row.subcommands ?? {}).map(([sub, { since }]) => ({
          name: `${name}|${sub}`,
          since,
        })),
      ])
      .filter(({ since }) => versions.test(since))
      .map(({ name }) => name),
  );
}
