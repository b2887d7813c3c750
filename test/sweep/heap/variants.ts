/**
 * Derives from one step the ways in which a client could repeat it to fill the heap. Each name in
 * the step is varied in turn. It differs in each repetition, and is short, long or nearly 1 MiB. An
 * argument with a structure, such as a path, is also extended with copies of its own parts. Some
 * variants are not repeated, because a single request is larger than the heap.
 *
 * Besides the notation of `../template.ts`, a step can have:
 *
 *     $U             the only places to vary, all in the same way
 *     clients A      each repetition has a connection of its own, which stays open
 *     waiting A      the same, and A blocks
 */
import { encode } from '../template.ts';

export interface Variant {
  readonly name: string;
  readonly connections: 'one' | 'clients' | 'waiting';
  /** The number of repetitions that make a leak measurable, or 0 if it is sent only once. */
  readonly dose: number;
  /** Returns the requests of repetition `n`. `previous` is the reply to the previous step. */
  requests(n: number, previous?: Buffer): Buffer[];
}

/** The `size` of the templates. */
export const size = 2;
const sizes = [
  { bytes: 0, dose: 1000 },
  { bytes: 8000, dose: 32 },
  // Node.js keeps strings that are a little longer outside the heap.
  { bytes: 1_000_000, dose: 1 },
];
/** More than the heap, in one request. */
const floodBytes = 100_000_000;
const floodCount = 1000;
/** An object for each would fill a heap of 80 MB. */
const manyCount = 1_000_000;
/** The end of the last name in an argument. Keywords are in upper case. */
const nameEnd = /(?<=[a-z]#?)(?!.*[a-z])(?!#)/s;

export function variantsOf(step: string): Variant[] {
  const connections = (/^(clients|waiting) /.exec(step)?.[1] ?? 'one') as Variant['connections'];
  const template = step.replace(/^(clients|waiting) /, '').replaceAll('each ', '');
  const variant = (
    name: string,
    dose: number,
    text: (n: number) => string,
    parts = size,
  ): Variant => ({
    name,
    connections,
    dose,
    requests: (n, previous) => encode(text(n), parts, previous),
  });
  const named = (marked: string): Variant[] =>
    // Connections are slow to open, so those with short names are left to a step without names.
    sizes.slice(connections === 'one' ? 0 : 1).map(({ bytes, dose }) => {
      const padding = 'x'.repeat(bytes / (marked.split('$U').length - 1));
      // Some commands copy what they add to, so they are given many short names at once.
      const isBatched = bytes === 0 && / \( [^)]*#[^)]*\$U/.test(marked);
      return variant(
        `${marked}, ${bytes} bytes`,
        isBatched ? 1 : dose,
        (n) => marked.replaceAll('$U', `_${n}${padding}`),
        isBatched ? dose : size,
      );
    });
  if (template.includes('$U')) return named(template);
  if (connections !== 'one') return [variant(template, sizes[0].dose, () => template)];
  const words = template.split(' ');
  const replacing = (at: number, word: string): string =>
    [...words.slice(0, at), word, ...words.slice(at + 1)].join(' ');
  return words.flatMap((word, at) => {
    const marked = word.replace(nameEnd, '$$U');
    const extended = sizes.slice(1).flatMap(({ bytes, dose }) => {
      const long = extend(marked, bytes);
      if (long === undefined) return [];
      const name = `${template}, ${word} extended to ${bytes} bytes`;
      return variant(name, dose, (n) => replacing(at, long.replace('$U', `${n}`)));
    });
    return [...(marked === word ? [] : named(replacing(at, marked))), ...extended];
  });
}

/**
 * Returns the variants that are sent once: with a huge marked name, or with a huge list. `share`
 * scales them down.
 */
export function floodsOf(step: string, share = 1): Variant[] {
  const template = step.replace(/^(clients|waiting) /, '').replaceAll('each ', '');
  const flood = (name: string, requests: Variant['requests']): Variant[] => [
    { name: `${template}, ${name}`, connections: 'one', dose: 0, requests },
  ];
  if (step.startsWith('waiting ')) return [];
  if (template.includes('$U')) {
    const padding = (): string =>
      'x'.repeat((share * floodBytes) / (template.split('$U').length - 1));
    return flood('one huge name', () => encode(template.replaceAll('$U', padding()), size));
  }
  const list = /(?<=\( ).*?(?= \))/.exec(template)?.[0] ?? '';
  const marked = list.replace(/[a-z]#?(?=[:= ]|$)/, '$&$$U');
  const wide = template.replace(list, () => marked);
  const long = flood(`${floodCount} long names`, (_, previous) =>
    encode(wide.replace('$U', 'x'.repeat(floodBytes / floodCount)), share * floodCount, previous),
  );
  const many = flood(`${manyCount} parts`, (_, previous) =>
    encode(template, share * manyCount, previous),
  );
  return [...(marked === list ? [] : long), ...(/ \( |<.+>/.test(template) ? many : [])];
}

/** Repeats the part between `<` and `>`, or else all that follows the root of a path. */
function extend(word: string, bytes: number): string | undefined {
  const found = /<(.+?)>/.exec(word) ?? /(?<=^\$)([.[].+)/.exec(word);
  if (found === null) return undefined;
  const part = found[1].replace(/[#%]/g, '1');
  const copy = part.replace('$U', '');
  return word.replace(found[0], () => part + copy.repeat(bytes / copy.length));
}
