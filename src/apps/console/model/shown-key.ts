/**
 * Records the state of a key that the console shows. Delete, Rename and Set TTL require that state,
 * so they do not hit a key that has taken its name, such as the next holder's lock.
 *
 * (1) The cost does not grow with the value. Of a collection, the size and the first page count.
 * (2) What the user may not read is not shown, and is not compared.
 */
import { bytesOf, errorOf, pairsOf, type Reply } from '../../../common/replies/reply.ts';
import type { EditedKey } from './apply-change.ts';
import { type Container, containers, type Element } from './containers.ts';
import { type Basis, comparedOf, type Words } from './edits.ts';
import { editedBytesMax } from './json-tree.ts';
import { jsonType, moduleTypes, seriesType } from './key-types.ts';
import { stringPageBytes } from './string-forms.ts';

export interface ShownKey {
  readonly value: readonly Basis[];
  readonly expiry: readonly Basis[];
}

export interface KeyReader extends Pick<EditedKey, 'name' | 'run' | 'type'> {
  /** The length of a string. */
  readonly size: number;
  firstPage(container: Container): Promise<readonly Element[]>;
}

const digestedBytesMax = 16 * 1024 * 1024;
/** The names of the compared elements must fit into the request of the edit. */
const nameBytesMax = 64 * 1024;
const seriesFacts = /^(?:totalSamples|firstTimestamp|lastTimestamp)$/;
/** The counters and dimensions of the probabilistic types. */
const filterFacts = /items|count|observations|capacity|^(?:k|width|depth)$/i;

export async function readShownKey(key: KeyReader): Promise<ShownKey> {
  const problem = 'The TTL was changed by another client, so this may be another key.';
  const expiry = await basesOf(key, [['PEXPIRETIME', key.name]]);
  return { value: await readValue(key), expiry: expiry.map((basis) => ({ ...basis, problem })) };
}

async function readValue(key: KeyReader): Promise<Basis[]> {
  const { name, size, type } = key;
  if (type === 'string') {
    const start = ['GETRANGE', name, '0', String(stringPageBytes - 1)];
    const isDigested = size > stringPageBytes && size <= digestedBytesMax;
    return basesOf(key, [['STRLEN', name], start, ...(isDigested ? [['DIGEST', name]] : [])]);
  }
  if (type === jsonType) {
    const sizes = await basesOf(key, [['JSON.DEBUG', 'MEMORY', name, '$']]);
    const isSmall = Number(sizes[0]?.reply) <= editedBytesMax;
    return isSmall ? basesOf(key, [['JSON.GET', name]]) : sizes;
  }
  if (type === seriesType) return factsOf(key, 'TS.INFO', seriesFacts);
  const infoCommand = moduleTypes.get(type)?.infoCommand;
  if (infoCommand !== undefined) return factsOf(key, infoCommand, filterFacts);
  const container = containers[type];
  if (container === undefined) return [];
  const bases = await basesOf(key, [[container.sizeCommand, name]]);
  let nameBytes = 0;
  for (const element of await key.firstPage(container)) {
    nameBytes += element.lengths?.[0] ?? element.id.length;
    const isNamed = (element.lengths?.[0] ?? 0) <= element.parts[0].length;
    if (nameBytes <= nameBytesMax && isNamed) bases.push(...container.unchanged(name, element));
  }
  return bases;
}

async function basesOf(key: KeyReader, commands: readonly Words[]): Promise<Basis[]> {
  const replies = await key.run(commands);
  return commands.flatMap((command, i) => basisOf(command, replies[i]));
}

async function factsOf(key: KeyReader, name: string, wanted: RegExp): Promise<Basis[]> {
  const command = [name, key.name];
  const [reply] = await key.run([command]);
  return pairsOf(reply).flatMap(([field], i) =>
    wanted.test(bytesOf(field)) ? basisOf(command, reply, 2 * i + 1) : [],
  );
}

function basisOf(command: Words, reply: Reply, at = 0): Basis[] {
  if (errorOf(reply) !== undefined) return [];
  const compared = comparedOf(reply, at);
  return [{ at, command, reply: compared === null ? null : bytesOf(compared) }];
}
