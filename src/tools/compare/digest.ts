/** Reduces a value to a short text in constant memory, so that no value has to be kept. */
import { createHash } from 'node:crypto';

/** A state of up to this length is kept as it is, which saves hashing most values. */
const plainLengthMax = 256;

export class Digest {
  /** Metadata that not every version has. Each is compared only if both sides report it. */
  details: Map<string, string> | undefined;
  #sequence = '';
  #sum = 0n;

  /** Adds something whose position matters. */
  add(item: unknown): void {
    const text = this.#sequence + framed(item);
    this.#sequence = text.length <= plainLengthMax ? text : `#${hashOf(text)}`;
  }

  /** Adds an element of a collection that servers return in any order. */
  addUnordered(item: unknown): void {
    this.#sum += BigInt(`0x${hashOf(framed(item))}`);
  }

  addDetail(name: string, item: unknown): void {
    if (item === undefined || item === null) return;
    this.details ??= new Map();
    this.details.set(name, hashOf((this.details.get(name) ?? '') + framed(item)));
  }

  get text(): string {
    return `${this.#sum.toString(16)} ${this.#sequence}`;
  }
}

function framed(item: unknown): string {
  if (Array.isArray(item)) return `[${item.map(framed).join('')}]`;
  const text = String(item);
  return `${text.length}:${text}`;
}

function hashOf(text: string): string {
  return createHash('sha256').update(text, 'latin1').digest('hex');
}
