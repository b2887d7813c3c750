/**
 * Generates requests for module commands. These commands have no templates, because the servers
 * that Starling is compared with do not support them. The requests are built at random from the
 * argument descriptions in COMMAND DOCS, with some invalid values.
 */
import type { Prng } from '../../../src/common/base/prng.ts';
import type { ArgumentDoc } from '../../../src/database/engine/command-doc.ts';
import { registeredTypes } from '../../../src/database/types/registry.ts';
import { pick } from './sources/draws.ts';
import type { Draw } from './template.ts';

/** Add a module here if its commands touch only the keys that they name. */
const modules = ['bf'];

const oddValues = ['', 'x', '-1', '0', '1e400', 'nan', '4294967296', '9223372036854775807'];
const values: Readonly<Record<string, readonly string[]>> = {
  double: ['0.01', '0.2', '0.5', '0.9'],
  integer: ['1', '1', '2', '4', '9'],
};

function wordsOf(prng: Prng, argument: ArgumentDoc, keys: readonly string[]): string[] {
  const { arguments: parts = [], multiple, optional, token, type } = argument;
  if (optional === true && prng.chance(0.5)) return [];
  const once = (): string[] => {
    if (type === 'pure-token') return [];
    if (type === 'block') return parts.flatMap((part) => wordsOf(prng, part, keys));
    if (type === 'oneof') return wordsOf(prng, pick(prng, parts), keys);
    if (type === 'key') return [pick(prng, keys)];
    return [pick(prng, prng.chance(0.05) ? oddValues : (values[type] ?? ['a', 'b', 'c']))];
  };
  const times = multiple === true ? 1 + prng.below(2) : 1;
  return [...(token === undefined ? [] : [token]), ...Array.from({ length: times }, once).flat()];
}

/**
 * One request generator per command. Each data type has its own keys, so that most requests find a
 * key of the right type.
 */
export const moduleDraws: readonly Draw[] = registeredTypes
  .filter(({ module }) => modules.includes(module?.name ?? ''))
  .flatMap(({ docs, name: type }) =>
    Object.entries(docs()).map(([name, doc]): Draw => {
      const keys = [0, 1, 2].map((i) => `${type}${i}`);
      return (prng) => [
        name,
        ...(doc.arguments ?? []).flatMap((each) => wordsOf(prng, each, keys)),
      ];
    }),
  );
