/** Generates the requests of a workload as bytes, so that the client is faster than the server. */
import { Prng } from '../../src/common/base/prng.ts';
import { drawSize, keyBytes, type Phase } from './workloads.ts';

/** What all clients together send before they wait for replies, unless single values are longer. */
const pipelinedBytes = 256 * 1024;
const collectionBytesMax = 20 * 1024 * 1024;
const textBytes = 11 * 1024 * 1024;

/** A write and a read. K is the key, V the value, and N a number. */
const templates: Record<Phase['kind'], readonly string[]> = {
  string: ['SET K V', 'GET K'],
  hash: ['HSET K N V', 'HGET K N'],
  list: ['RPUSH K V', 'LINDEX K 0'],
  set: ['SADD K V', 'SRANDMEMBER K'],
  zset: ['ZADD K N V', 'ZRANGE K 0 0'],
  stream: ['XADD K * f V', 'XRANGE K - + COUNT 1'],
  json: ['JSON.SET K $ V', 'JSON.GET K'],
  text: ['HSET K t V n N', 'HGET K t'],
};

const words = Object.fromEntries(
  Object.entries(templates).map(([kind, lines]) => [kind, lines.map((line) => line.split(' '))]),
);
const deletions = ['DEL', 'UNLINK'].map((name) => [name, 'K']);

export class Requests {
  writtenBytes = 0;
  readonly #random: Prng;
  /** Words of very unequal frequency, from which all values are cut, followed by the batch. */
  readonly #bytes = Buffer.alloc(2 * textBytes);
  #at = textBytes;
  #keys = 0;
  #valueAt = 0;
  #valueBytes = 0;

  constructor(seed: number) {
    this.#random = new Prng(seed);
    const word = (): string => `w${drawSize(this.#random, [1, 200_000]).toString(36)} `;
    this.#bytes.fill(Array.from({ length: 300_000 }, word).join(''), 0, textBytes);
  }

  batch(phase: Phase): Buffer {
    const { kind } = phase;
    const random = this.#random;
    const [write, read] = words[kind];
    const isCollection = !['string', 'json', 'text'].includes(kind);
    this.#at = textBytes;
    while (this.#at - textBytes < pipelinedBytes / phase.clients) {
      const size = drawSize(random, phase.bytes);
      this.#valueBytes = size;
      this.#valueAt = random.below(textBytes - size);
      this.writtenBytes += size + keyBytes;
      if (!isCollection || random.chance(Math.max(0.01, size / collectionBytesMax))) this.#keys++;
      const key = random.chance(0.1) ? random.below(this.#keys + 1) : this.#keys;
      this.#request(write, kind, key);
      if (random.chance(phase.reads ?? 0)) this.#request(read, kind, key);
      if (random.chance(phase.deletions ?? 0)) {
        this.#request(random.pick(deletions), kind, random.below(this.#keys + 1));
      }
    }
    return Buffer.from(this.#bytes.subarray(textBytes, this.#at));
  }

  #request(template: readonly string[], kind: string, key: number): void {
    this.#header('*', template.length);
    for (const word of template) {
      if (word === 'V') this.#value(kind === 'json');
      else if (word === 'K') this.#bulk(kind, `:${key}`);
      else this.#bulk('', word === 'N' ? `${this.#valueAt}` : word);
      this.#put('\r\n');
    }
  }

  #value(isJson: boolean): void {
    this.#header('$', this.#valueBytes + (isJson ? '{"a":""}'.length : 0));
    if (isJson) this.#put('{"a":"');
    this.#bytes.copyWithin(this.#at, this.#valueAt, this.#valueAt + this.#valueBytes);
    this.#at += this.#valueBytes;
    if (isJson) this.#put('"}');
  }

  #bulk(prefix: string, text: string): void {
    this.#header('$', prefix.length + text.length);
    this.#put(prefix);
    this.#put(text);
  }

  #header(type: string, length: number): void {
    this.#put(type);
    this.#put(`${length}`);
    this.#put('\r\n');
  }

  #put(text: string): void {
    for (let i = 0; i < text.length; i++) this.#bytes[this.#at++] = text.charCodeAt(i);
  }
}
