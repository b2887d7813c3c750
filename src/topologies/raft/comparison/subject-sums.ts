/** Computes the checksum of a subject from what this server has in effect, and changes nothing. */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Checksum } from '../../../common/base/checksum.ts';
import type { RaftHost } from '../host.ts';
import { ElementSum } from './element-sum.ts';
import { type Subject, unknown } from './subject.ts';
import { ValueSums } from './value-sums.ts';

/** Looking a subject up costs about as much as reading this many bytes. */
const subjectCost = 512;

export class SubjectSums {
  readonly values: ValueSums;
  readonly #host: RaftHost;
  readonly #sum = new ElementSum();

  constructor(host: RaftHost) {
    this.#host = host;
    this.values = new ValueSums(host.engine.keyspace, this.#sum);
  }

  /** The work of this round so far, in bytes. */
  get cost(): number {
    return this.#sum.cost;
  }

  /** Runs `work`, which may call `of`. See `ElementSum.window`. */
  round<Result>(window: number, work: () => Result): Result {
    const { observers, settings } = this.#host.engine.keyspace;
    const { expiry } = settings;
    // Indexes learn of keys that were deleted between commands only when they are asked to.
    observers.settle();
    this.#sum.cost = 0;
    this.#sum.window = window;
    settings.expiry = 'off';
    const result = work();
    settings.expiry = expiry;
    return result;
  }

  /** Returns a uint32, which is either a checksum or one of `unknown`. */
  of(subject: Subject): number {
    const { auxiliary, databases } = this.#host.engine.keyspace;
    const { database, kind, name, names } = subject;
    const sum = this.#sum.reset();
    sum.cost += subjectCost + name.length;
    this.values.next = undefined;
    if (kind === 'sizes') {
      for (const db of databases) sum.word(db.size).word(db.expiringSize);
    } else if (kind === 'setting') this.#addSetting(name);
    else if (kind === 'definitions') sum.word(auxiliary.checksum());
    else if (kind === 'document' || kind === 'index') {
      const [indexName = name] = names;
      const index = auxiliary.indexes(database).find((one) => one.name === indexName);
      const result = index?.checksum(kind === 'document' ? name : undefined);
      if (typeof result === 'string') return unknown[result];
      if (result !== undefined) sum.word(result);
    } else this.#addKey(subject);
    return Math.max(sum.value >>> 0, unknown.expiring + 1);
  }

  #addKey({ at, database, kind, name, names }: Subject): void {
    const { databases } = this.#host.engine.keyspace;
    const ref = databases[database]?.find(latin1Bytes(name), 0, name.length) ?? 0;
    if (ref === 0) return;
    if (kind === 'key') this.values.key(ref);
    else if (kind === 'part') this.values.part(ref, at);
    else if (kind === 'elements') this.values.elements(ref, names);
    else this.values.whole(ref);
  }

  #addSetting(name: string): void {
    const { config, engine, scripting } = this.#host;
    const { cache } = scripting.scripts;
    const sum = this.#sum;
    const [kind, subject = ''] = name.split(' ');
    if (kind === 'users') this.#addUnordered(engine.acl.users.text.split('\n'));
    else if (kind === 'functions') this.#addUnordered(scripting.functions.codes);
    else if (kind === 'scripts') sum.word(cache.size);
    else if (kind === 'script') sum.word(Number(cache.find(subject) !== undefined));
    else if (config.find(subject) !== undefined) sum.text(config.textOf(subject));
  }

  #addUnordered(texts: readonly string[]): void {
    let total = 0;
    for (const text of texts) {
      total ^= new Checksum().text(text).value;
      this.#sum.cost += text.length;
    }
    this.#sum.word(total);
  }
}
