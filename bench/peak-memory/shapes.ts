/** The data sets of the peak memory benchmark, and their pre-encoded requests. */
import { randomBytes, randomInt } from 'node:crypto';
import { type Command, encode, writeDigits } from '../harness/commands.ts';

/** Placeholders for an item's number, its last three digits, and its millions. */
const [item, units, millions] = ['#########', '%%%', '@@@'];

export interface Shape {
  /** The share of `maxmemory` to fill. Large keys leave room, so that none of them is evicted. */
  readonly share: number;
  /** The commands that add one item. */
  add(): Command[];
  /** The commands that change one item and leave the size of the data about the same. */
  change(): Command[];
}

function value(bytesMin: number, bytesMax = bytesMin): string {
  return randomBytes(bytesMax)
    .toString('base64')
    .slice(0, randomInt(bytesMin, bytesMax + 1));
}

export function setString(bytesMin: number, bytesMax: number): Command[] {
  return [['SET', `key:${item}`, value(bytesMin, bytesMax)]];
}

export const touchString = (): Command[] => [['TOUCH', `key:${item}`]];

const fields = Array.from({ length: 10 }, (_, i) => `field${i}`);
const member = item + value(70);
const push = (): Command => ['RPUSH', `queue:${units}`, value(100, 500)];
const addElements = (): Command[] => [
  ['HSET', `hash:${millions}`, item, value(100, 500)],
  ['SADD', `set:${millions}`, member],
  ['ZADD', `zset:${millions}`, `${randomInt(1e9)}`, member],
];

export const shapes: Readonly<Record<string, Shape>> = {
  strings: { share: 0.995, add: () => setString(100, 500), change: () => setString(100, 500) },
  hashes: {
    share: 0.995,
    add: () => [['HSET', `key:${item}`, ...fields.flatMap((name) => [name, value(20, 60)])]],
    change: () => [['HSET', `key:${item}`, fields[randomInt(fields.length)], value(20, 60)]],
  },
  queues: { share: 0.95, add: () => [push()], change: () => [push(), ['LPOP', `queue:${units}`]] },
  collections: {
    share: 0.95,
    add: addElements,
    change: () => [['SREM', `set:${millions}`, member], ...addElements()],
  },
};

interface Template {
  readonly bytes: Buffer;
  readonly slots: readonly { at: number; digits: number; divisor: number }[];
}

const templateCount = 4099;

/** Encodes requests by copying templates, which costs much less than serving them. */
export class Requests {
  readonly commandsPerItem: number;
  readonly #templates: Template[];
  #next = 0;

  constructor(commands: () => Command[]) {
    this.commandsPerItem = commands().length;
    this.#templates = Array.from({ length: templateCount }, () => {
      const text = commands().map(encode).join('');
      const slots = [...text.matchAll(/[#%@]+/g)].map(({ 0: word, index }) => {
        return { at: index, digits: word.length, divisor: word === millions ? 1e6 : 1 };
      });
      return { bytes: Buffer.from(text, 'latin1'), slots };
    });
  }

  block(items: number, nextItem: () => number): Buffer {
    const parts: Buffer[] = [];
    for (let i = 0; i < items; i++) {
      const { bytes, slots } = this.#templates[this.#next++ % templateCount];
      const number = nextItem();
      for (const { at, digits, divisor } of slots) {
        writeDigits(bytes, at, Math.floor(number / divisor), digits);
      }
      parts.push(bytes);
    }
    return Buffer.concat(parts);
  }
}
