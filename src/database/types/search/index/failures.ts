/**
 * Records the documents that could not be indexed: counters for FT.INFO, and a list of the keys
 * that failed most recently.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { ErrorCode } from '../errors.ts';
import type { Field } from '../schema/definition.ts';
import type { IndexingFailure } from './field-index.ts';

export interface Failure {
  readonly key: string;
  readonly field: string;
  readonly code: ErrorCode;
  readonly reason: string;
}

export interface FailureCount {
  count: number;
  last: Failure | undefined;
}

const listedMax = 1000;
/** Beyond this total over all indexes, an index can only replace its own keys. */
const listedTotalMax = 5000;
const textBytesMax = 512;
/** The estimated heap size of a listed failure. */
const failureBytes = 400;

export class Failures {
  readonly total: FailureCount = { count: 0, last: undefined };
  /** The keys that failed to be indexed and have not changed since, oldest first. */
  readonly listed = new Map<string, Failure>();
  readonly #byField: FailureCount[] = [];
  readonly #listedTotal: { count: number };

  constructor(listedTotal: { count: number }) {
    this.#listedTotal = listedTotal;
  }

  get bytes(): number {
    return this.listed.size * failureBytes;
  }

  of({ number }: Field): FailureCount {
    this.#byField[number] ??= { count: 0, last: undefined };
    return this.#byField[number];
  }

  add(key: string, field: Field, { code, reason }: IndexingFailure): void {
    const failure = { key: shortened(key), field: field.name, code, reason: shortened(reason) };
    for (const counter of [this.total, this.of(field)]) {
      counter.count++;
      counter.last = failure;
    }
    if (!this.listed.has(failure.key)) this.#listedTotal.count++;
    this.listed.set(failure.key, failure);
    const { size } = this.listed;
    if (size > listedMax || (size > 1 && this.#listedTotal.count > listedTotalMax)) {
      this.#unlist(this.listed.keys().next().value!);
    }
  }

  /** Removes a key from the list. Called when the key is changed or deleted. */
  forget(key: string): void {
    if (this.listed.size > 0) this.#unlist(shortened(key));
  }

  close(): void {
    this.#listedTotal.count -= this.listed.size;
    this.listed.clear();
  }

  save() {
    const plain = (counter?: FailureCount) => {
      return { count: counter?.count ?? 0, last: counter?.last ? { ...counter.last } : null };
    };
    const listed = [...this.listed.values()].map((failure) => ({ ...failure }));
    return { listed, total: plain(this.total), byField: Array.from(this.#byField, plain) };
  }

  restore({ byField, listed, total }: StateOf<Failures>): void {
    const counterOf = ({ count, last }: typeof total) => ({ count, last: last ?? undefined });
    Object.assign(this.total, counterOf(total));
    for (const [i, saved] of byField.entries()) {
      if (saved.count > 0) this.#byField[i] = counterOf(saved);
    }
    for (const failure of listed) this.listed.set(failure.key, failure);
    this.#listedTotal.count += listed.length;
  }

  #unlist(key: string): void {
    if (this.listed.delete(key)) this.#listedTotal.count--;
  }
}

/** Copies the characters, because a slice would keep the whole string in memory. */
function shortened(text: string): string {
  return text.length <= textBytesMax ? text : `${[...text.slice(0, textBytesMax)].join('')}...`;
}
