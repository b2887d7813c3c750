/**
 * Command documentation from Starling's own tables, used for hints and help if the server cannot
 * provide it.
 */

import type { DocArgument } from '../../common/base/argument-hints.ts';
import { describeArguments } from '../../common/base/argument-hints.ts';
import { docs } from '../../database/commands/docs.ts';
import { rows } from '../../database/commands/rows.ts';
import type { CommandRows } from '../../database/engine/command.ts';
import type { ArgumentDoc, CommandDoc } from '../../database/engine/command-doc.ts';
import { registeredTypes, typeDocs } from '../../database/types/registry.ts';
import type { DocEntry } from './command-docs.ts';

/** Returns one entry per command and subcommand, unsorted. */
export function fallbackDocs(): DocEntry[] {
  const allRows: CommandRows = Object.assign({}, rows, ...registeredTypes.map((type) => type.rows));
  return Object.entries({ ...docs, ...typeDocs() }).flatMap(([name, doc]) => {
    const row = allRows[name];
    const own = toEntry([name], doc, { group: row.group, since: row.since });
    const subcommands = Object.entries(doc.subcommands ?? {}).map(([subcommand, subcommandDoc]) =>
      toEntry([name, subcommand], subcommandDoc, {
        group: row.group,
        since: row.subcommands?.[subcommand].since,
      }),
    );
    return [own, ...subcommands];
  });
}

function toEntry(
  words: readonly string[],
  doc: CommandDoc,
  row: { readonly group: string; readonly since: string | undefined },
): DocEntry {
  const parts = (doc.arguments ?? []).map(toArgument);
  return {
    words: words.map((word) => word.toUpperCase()),
    summary: doc.summary,
    since: row.since,
    group: row.group,
    arguments: parts,
    syntax: describeArguments(parts),
  };
}

function toArgument(doc: ArgumentDoc): DocArgument {
  return {
    name: doc.name,
    type: doc.type,
    ...(doc.display === undefined ? {} : { displayText: doc.display }),
    ...(doc.token === undefined ? {} : { token: doc.token }),
    optional: doc.optional === true,
    multiple: doc.multiple === true,
    multipleToken: doc.multipleToken === true,
    parts: (doc.arguments ?? []).map(toArgument),
  };
}
