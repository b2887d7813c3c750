/**
 * Draws a request for a command from its templates. Each request gets keys of its own, so requests
 * can run in any order, and a key that differs in the end names the request that is at fault.
 */
import { Prng } from '../../src/common/base/prng.ts';
import type { Check } from '../compat/differential/checks.ts';
import { ownCommandTable } from '../compat/differential/commands.ts';
import type { Row } from '../compat/differential/families/family.ts';
import { isHarmless } from '../compat/differential/guards.ts';
import { choice, some } from '../compat/differential/sources/draws.ts';
import { counted } from '../compat/differential/sources/keys.ts';
import { sources } from '../compat/differential/sources.ts';
import { compileTemplate, type Draw, type Sources } from '../compat/differential/template.ts';
import type { Words } from '../compat/differential/wire.ts';
import {
  commandsOf,
  entryId,
  type KindName,
  kinds,
  members,
  type Shape,
  schema,
  shapeOf,
  tag,
  valueOfKind,
} from './data.ts';
import { type Entry, table } from './table.ts';
import { moreTemplates, replacingTemplates, slotCursor } from './templates.ts';

export interface Request {
  readonly entry: Entry;
  readonly words: Words;
  readonly check: Check;
  /** The shape of the first key, and usually of the others. */
  readonly shape: Shape;
  /** What the names of its keys begin with. */
  readonly prefix: string;
  /** The commands that create its data. */
  readonly setup: readonly Words[];
  readonly protocol: 2 | 3;
  readonly isTransaction: boolean;
}

interface Template {
  readonly draw: Draw;
  readonly check: Check;
  readonly isSafe: (words: Words) => boolean;
}

const vectorField = 'v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
const drawsMax = 10_000;
const wrongTypeShare = 0.03;
const kindNames = Object.keys(kinds) as KindName[];

/** The request that is being drawn. Its data is built only if the draw is kept. */
let draft = { prefix: '', shape: shapeOf(0, 0), setup: [] as (() => Words[])[] };

function named(suffix: string, lines: () => string): string {
  const name = `${draft.prefix}${draft.setup.length}${suffix}`;
  draft.setup.push(() => commandsOf(lines(), name));
  return name;
}

function key(...choices: readonly KindName[]): Draw {
  return (prng) => {
    const kind = prng.pick(prng.chance(wrongTypeShare) ? kindNames : choices);
    const isOther = draft.setup.length > 0 && prng.chance(0.3);
    const shape = isOther ? shapeOf(prng.below(60), prng.below(60)) : draft.shape;
    return [named(kind, () => valueOfKind(kind, shape))];
  };
}

/** An index, and the key of its one document. */
function indexed(prng: Prng, more = ''): Words {
  const [document] = key('document')(prng);
  return [named('index', () => `FT.CREATE @ PREFIX 1 ${document} ${schema} ${more}`), document];
}

const mostly =
  (usual: Draw, other: Draw): Draw =>
  (prng) =>
    (prng.chance(0.8) ? usual : other)(prng);

const anyKey = mostly(key('string', 'hash', 'list', 'set', 'zset', 'stream'), key(...kindNames));
const set = key('set', 'set', 'integers');
const member = mostly(choice('7', '1', '7', '1', ...members.slice(0, 9)), sources.member);
const id = mostly((prng) => [entryId(prng.below(4))], sources.id);

const ownSources: Sources = {
  ...sources,
  ...Object.fromEntries(kindNames.map((kind) => [kind, key(kind)])),
  key: anyKey,
  set,
  lex: key('lex', 'zset', 'zset'),
  'own-list': key('list'),
  'own-hll': key('hll'),
  keys: some(anyKey, 3),
  strings: some(key('string'), 3),
  hlls: some(key('hll'), 2),
  lists: some(key('list'), 2),
  sets: some(set, 3),
  zsets: some(key('zset'), 2),
  'n-lists': counted(key('list')),
  'n-sets': counted(set),
  'n-zsets': counted(key('zset', 'zset', 'set')),
  member,
  members: some(member, 5),
  'n-members': counted(member),
  lexmin: mostly(choice('-', '[1', '(23', '[7'), sources.lexmin),
  lexmax: mostly(choice('+', '[a', '(d', '[m11'), sources.lexmax),
  id,
  ids: some(id, 3),
  'n-ids': counted(id),
  group: mostly(choice('g0'), sources.group),
  db: mostly(choice('0', '1'), sources.db),
  name: () => [named('name', () => '')],
  indexed,
  index: (prng) => indexed(prng).slice(0, 1),
  'vector-index': (prng) => indexed(prng, vectorField).slice(0, 1),
  alias: () => [named('alias', () => 'FT.ALIASADD @ documents')],
  dictionary: () => [named('dictionary', () => 'FT.DICTADD @ walnut')],
  'new-series': () => [named('series', () => 'TS.CREATE @')],
  rule: (prng) => key('series')(prng).flatMap((name) => [name, `${name}:sum`]),
  'slot-cursor': () => [slotCursor],
};

const entries = new Map(table.map((entry) => [entry.name, entry]));

/** The command that the words call, if their number fits. */
function entryOf(words: Words): Entry | undefined {
  const name = words[0].toLowerCase();
  const entry = entries.get(name) ?? entries.get(`${name}|${words[1]?.toLowerCase()}`);
  const { arity = 0 } = entry ?? {};
  return (arity > 0 ? words.length === arity : words.length >= -arity) ? entry : undefined;
}

/** Finds out by sampling which commands each template generates. */
function byCommand(rows: readonly Row[], isSafe: Template['isSafe']): Map<Entry, Template[]> {
  const found = new Map<Entry, Template[]>();
  const prng = new Prng(1);
  for (const row of rows) {
    const [text, check]: readonly [string, Check] =
      typeof row === 'string' ? [row, 'exact'] : 'template' in row ? [row.template, 'sample'] : row;
    const template = { draw: compileTemplate(text, ownSources), check, isSafe };
    const length = /^(\S+ )?\(/.test(text) ? 150 : 12;
    const drawn = Array.from({ length }, () => template.draw(prng)).filter(isSafe);
    for (const entry of new Set(drawn.map(entryOf))) {
      if (entry !== undefined) found.getOrInsert(entry, []).push(template);
    }
  }
  return found;
}

const families = ownCommandTable.filter(({ family }) => family !== 'mistakes');
const shared = byCommand(
  families.flatMap(({ commands }) => commands),
  (words) => words[0] === 'PFADD' || isHarmless(words),
);
const more = byCommand(moreTemplates, () => true);
const replacing = byCommand(replacingTemplates, () => true);

export function templatesOf(entry: Entry): readonly Template[] {
  return replacing.get(entry) ?? [...(shared.get(entry) ?? []), ...(more.get(entry) ?? [])];
}

export function drawRequest(entry: Entry, shape: Shape, prng: Prng): Request {
  const prefix = `${tag}${prng.next32().toString(36)}:`;
  const templates = templatesOf(entry);
  for (let i = 0; i < drawsMax && templates.length > 0; i++) {
    const { check, draw, isSafe } = prng.pick(templates);
    draft = { prefix, shape, setup: [] };
    const words = draw(prng);
    if (entryOf(words) !== entry || !isSafe(words)) continue;
    // The templates use `x` as an invalid argument, and name a few keys literally.
    if (words.includes('x') && prng.chance(0.9)) continue;
    if (entry.reach === 'keys' && draft.setup.length === 0) continue;
    const setup = draft.setup.flatMap((build) => build());
    const mayQueue = entry.reach === 'keys' && !/subscribe|watch/.test(entry.name);
    const isTransaction = mayQueue && prng.chance(0.15);
    const protocol = prng.chance(0.3) ? 3 : 2;
    return { entry, words, check, shape, prefix, setup, protocol, isTransaction };
  }
  throw new Error(`${entry.name} has neither a template nor an exemption`);
}

export function describe({ isTransaction, protocol, shape, words }: Request): string {
  const line = JSON.stringify(words.join(' ').slice(0, 200));
  const form = `RESP${protocol}${isTransaction ? ', in MULTI' : ''}`;
  return `${line} (${shape.size}, ${shape.life}, ${form})`;
}
