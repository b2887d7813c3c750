/** Reads the data that is not stored in keys: function libraries and search index definitions. */
import { Info } from '../../common/replies/info.ts';
import {
  bytesOf,
  errorOf,
  fieldsOf,
  listOf,
  pairsOf,
  type Reply,
} from '../../common/replies/reply.ts';
import type { Words } from '../inspection/client.ts';
import { Digest } from './digest.ts';
import { absent, type Reading } from './reading.ts';
import type { Side } from './side.ts';
import { ask, askIfKnown, checked, isUnknownCommand, Refused, type Steps } from './steps.ts';

/** Each reader returns a digest for each name. */
const readers = { library: readLibraries, index: readIndexes };

export type DefinitionKind = keyof typeof readers;

/** The name under which an error is returned. */
export const everyName = '*';

/** A definition that is not the same on all primaries has the digests of all its variants. */
export async function readDefinitions(
  side: Side,
  type: DefinitionKind,
): Promise<Map<string, Reading>> {
  try {
    const nodes = await side.readEachNode(readers[type]);
    const readings = new Map<string, Reading>();
    for (const name of new Set(nodes.flatMap((node) => [...node.keys()]))) {
      const variants = new Set(nodes.map((node) => node.get(name) ?? ''));
      readings.set(name, { ...absent, type, digest: [...variants].sort().join() });
    }
    return readings;
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    return new Map([[everyName, { ...absent, error: error.message }]]);
  }
}

function* readLibraries(): Steps<Map<string, string>> {
  const libraries = yield* list(['FUNCTION', 'LIST', 'WITHCODE'], 'number_of_libraries');
  return new Map(
    libraries.map(fieldsOf).map((library) => {
      const digest = new Digest();
      digest.add(library.get('library_code'));
      return [bytesOf(library.get('library_name')), digest.text];
    }),
  );
}

function* readIndexes(): Steps<Map<string, string>> {
  const indexes = new Map<string, string>();
  for (const name of (yield* list(['FT._LIST'], 'search_number_of_indexes')).map(bytesOf)) {
    const info = fieldsOf(yield* ask('FT.INFO', name));
    const digest = new Digest();
    digest.add([info.get('index_options'), info.get('attributes'), info.has('stopwords_list')]);
    for (const [field, value] of pairsOf(info.get('index_definition'))) {
      // Older versions leave out this default.
      if (field !== 'indexes_all' || value !== 'false') digest.addUnordered([field, value]);
    }
    for (const word of listOf(info.get('stopwords_list'))) digest.addUnordered(word);
    for (const [term, groups] of pairsOf(yield* askIfKnown(['FT.SYNDUMP', name]))) {
      digest.addUnordered([term, listOf(groups).map(bytesOf).sort()]);
    }
    indexes.set(name, digest.text);
  }
  return indexes;
}

/** The command may be missing, renamed or forbidden if INFO shows that there is nothing to list. */
function* list(command: Words, countField: string): Steps<readonly Reply[]> {
  const [reply] = yield [command];
  if (errorOf(reply) === undefined) return listOf(reply);
  const count = new Info(bytesOf(yield* ask('INFO', 'everything'))).number(countField);
  const isNone = count === 0 || (Number.isNaN(count) && isUnknownCommand(reply));
  return isNone ? [] : listOf(checked(reply));
}
