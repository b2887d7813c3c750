/** Builds the schema argument of FT._RESTOREIFNX for tests, in the format that Redis uses. */
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import { ModuleOutput } from '../../../persistence/rdb/module-codec.ts';
import { RdbOutput } from '../../../persistence/rdb/rdb-output.ts';
import { parseDefinition } from '../schema/index-parser.ts';
import { Words } from '../schema/words.ts';
import { Synonyms } from '../text/synonyms.ts';
import { writeIndexes } from './index-writer.ts';

/**
 * Returns a serialized schema of version 24. `text` has the arguments of FT.CREATE. The schema
 * always defines `torch` and `lamp` as synonyms.
 */
export function schemaDump(text: string, aliases: readonly string[] = []): Uint8Array {
  const [name, ...words] = text.split(' ');
  const synonyms = new Synonyms();
  for (const term of ['torch', 'lamp']) synonyms.add(term, 'light');
  const definition = parseDefinition(name, new Words(words));
  const [, ...items] = writeIndexes([{ definition, synonyms, aliases: new Set(aliases) }]);
  let dump = '';
  const write = (bytes: Uint8Array, start: number, end: number): void => {
    dump += latin1(bytes, start, end);
  };
  const output = new RdbOutput({ write }, { compresses: true, sums: false });
  for (const item of items) new ModuleOutput(output).item(item);
  output.flush();
  return latin1Bytes(dump);
}
