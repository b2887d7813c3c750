/**
 * The table of built-in modules. Starling loads no native code, but clients look in MODULE LIST,
 * INFO and HELLO to learn whether JSON or search is available. These replies therefore list the
 * types that Redis implements as modules, under Redis's module names. The modules that a server has
 * loaded follow them.
 */
import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { CommandRows } from './command.ts';
import type { CommandDoc } from './command-doc.ts';
import type { InfoSection } from './info/info.ts';

export interface ListedModule {
  readonly name: string;
  /** major * 10000 + minor * 100 + patch */
  readonly version: number;
}

export interface LoadedModule extends ListedModule {
  /** Empty if the module was passed as an object. */
  readonly path: string;
  /** A hash of its code, for comparing servers. */
  readonly digest: string;
  /** The file's bytes when it was loaded. */
  readonly text: string;
  /** By the name of each command. */
  readonly docs: ReadonlyMap<string, CommandDoc>;
  /** Takes the handlers of a copy of the module that has the same declarations. */
  readonly replaceHandlers: (copy: unknown) => void;
}

/** A server's registry. */
interface Loaded {
  readonly modules: readonly LoadedModule[];
}

const rowsByModule = new Map<ListedModule, CommandRows[]>();

/**
 * Adds a data type's command table rows to its module. Several types can belong to one module. This
 * function stores the rows without reading them, because it also runs in worker threads, whose
 * bundle omits the rows.
 */
export function addModule(module: ListedModule, rows: CommandRows): void {
  rowsByModule.set(module, [...(rowsByModule.get(module) ?? []), rows]);
}

/** The names of a module's commands, or undefined if there is no such module. */
export function moduleCommands(name: string, loaded?: Loaded): readonly string[] | undefined {
  const docs = loaded?.modules.find((module) => module.name === name)?.docs;
  if (docs !== undefined) return [...docs.keys()];
  const tables = [...rowsByModule].find(([module]) => module.name === name)?.[1];
  return tables?.flatMap((rows) => Object.keys(rows));
}

/** The name of the module that a command belongs to. */
export function moduleOfCommand(command: string): string | undefined {
  for (const [module, tables] of rowsByModule) {
    if (tables.some((rows) => command in rows)) return module.name;
  }
  return undefined;
}

export function replyModules(reply: ReplyWriter, { modules }: Loaded): void {
  const all: (ListedModule & { readonly path?: string })[] = [...rowsByModule.keys(), ...modules];
  reply.array(all.length);
  for (const { name, path = '', version } of all) {
    reply.map(4);
    reply.bulkText('name');
    reply.bulkText(name);
    reply.bulkText('ver');
    reply.integer(version);
    reply.bulkText('path');
    reply.bulkText(path);
    reply.bulkText('args');
    reply.array(0);
  }
}

export const modulesSection = ({ modules }: Loaded): InfoSection => ({
  names: ['modules', 'module_list'],
  title: 'Modules',
  shown: 'default',
  fields: () =>
    [...rowsByModule.keys(), ...modules].map(({ name, version }) => [
      'module',
      `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[handle-io-errors]`,
    ]),
});
