/**
 * Copies keys from restored data into a live server, and reports the outcome for each key.
 *
 * (1) No live key is deleted, and none is overwritten without `--replace`.
 * (2) The exit code is 0 only if the live server ends up with every key that was to be restored.
 * (3) A key comes from the shard that owned its slot. During a migration in a Redis cluster, the
 *     importing shard can have the only copy. Such *stray* keys are copied last, if the owner
 *     lacks them.
 */
import { isUnicode } from '../../common/base/byte-text.ts';
import { refusal } from '../client/refusal.ts';
import type { Context } from './context.ts';
import { KeySelection, slotOf } from './key-selection.ts';
import type { LiveKey, LiveTarget } from './live-target.ts';
import { counted, quoted } from './report.ts';
import type { Entry, ExpiryRule, StagingServer } from './staging-server.ts';

type Action = 'create' | 'replace' | 'unchanged' | 'conflict' | 'expired' | 'failed';

/** The data of one server or shard. */
export interface CopiedPart {
  readonly name: string;
  /** Describes the recovery point. */
  readonly point: string;
  /** Keys that had expired by this time are never restored. */
  readonly pointMs: number;
  /** The slots whose keys are restored; absent outside a cluster. */
  readonly slots?: ReadonlySet<number> | undefined;
  /** True for a Raft shard, which hides the keys of other slots. */
  readonly hidesStrays?: boolean;
}

interface Write {
  readonly entry: Entry;
  readonly action: 'create' | 'replace';
}

const batchBytesMax = 16 * 1024 * 1024;
/**
 * The restore stops after this many failures, because they probably have a common cause, such as a
 * lost connection.
 */
const failuresMax = 100;
const explanations: Readonly<Partial<Record<Action, string>>> = {
  conflict: 'exists with another value or TTL; use --replace to overwrite it',
  expired: 'has expired since; use --keep-expired to restore it',
};

export class KeyCopy {
  readonly #context: Context;
  readonly #target: LiveTarget;
  readonly #selection: KeySelection | undefined;
  readonly #counts = { create: 0, replace: 0, unchanged: 0, conflict: 0, expired: 0, failed: 0 };
  /** The outcomes of individual keys, for the JSON output. */
  readonly #results: object[] = [];
  /** The keys named by `--only` that have not yet been found in the backup. */
  readonly #missing: Set<string>;
  /** The selected keys that a shard has had, with their databases; see (3). */
  readonly #found = new Set<string>();
  #database = 0;
  /** The first error that the live server returned while search indexes were being recreated. */
  #definitionError: string | undefined;
  /** The number of keys whose NO-EVICT mark the live server refused, and the last error. */
  #unmarked = { count: 0, error: '' };

  constructor(context: Context, target: LiveTarget) {
    this.#context = context;
    this.#target = target;
    this.#selection = KeySelection.of(context.options);
    this.#missing = new Set(this.#selection?.keys);
  }

  /** Whether the whole data set is restored. */
  get isWhole(): boolean {
    return this.#selection === undefined;
  }

  /** Returns true if the part has stray keys. */
  async copyPart(part: CopiedPart, staging: StagingServer): Promise<boolean> {
    const { options, report } = this.#context;
    const { name: directory, point } = part;
    const counts = this.#keyCounts(staging);
    if (this.isWhole) {
      // Select each database, to fail before the first write if the target lacks one of them.
      for (const [database] of counts) await this.#target.select(database);
      if (!options.isDryRun) await this.#define(staging);
    } else report.line(`${directory}: as of ${point}`);
    const createdBefore = this.#counts.create;
    let hasStrays = false;
    for await (const page of this.#selectedPages(part, staging)) {
      const keys = page.filter((key) => part.slots?.has(slotOf(key)) ?? true);
      hasStrays ||= keys.length < page.length;
      await this.#copyKeys(keys, staging, part);
    }
    const created = counted(this.#counts.create - createdBefore, 'key');
    if (this.isWhole) report.line(`${directory}: ${created} as of ${point}`);
    return hasStrays && part.hidesStrays !== true;
  }

  /** Called after `copyPart` has run for all parts; see (3). */
  async copyStrays(part: CopiedPart, staging: StagingServer): Promise<void> {
    const createdBefore = this.#counts.create;
    for await (const page of this.#selectedPages(part, staging)) {
      const strays = page.filter((key) => part.slots?.has(slotOf(key)) === false);
      await this.#target.select(this.#database);
      // A whole restore began with an empty target, so any key there came from a shard.
      const liveKeys = this.isWhole ? this.#target.readEach(strays) : undefined;
      const lacking: string[] = [];
      for (const key of strays) {
        const isLive = (await liveKeys?.next())?.value !== undefined;
        if (!isLive && !this.#found.has(`${this.#database} ${key}`)) lacking.push(key);
      }
      await this.#copyKeys(lacking, staging, part);
    }
    const created = counted(this.#counts.create - createdBefore, 'key');
    if (this.isWhole)
      this.#context.report.line(`${part.name}: ${created} of an unfinished migration`);
  }

  #keyCounts(staging: StagingServer): (readonly [database: number, total: number])[] {
    const { database } = this.#context.options;
    return [...staging.keyCounts].filter(([index]) => index === (database ?? index));
  }

  /** Selects each database in turn, and yields its keys that are to be restored. */
  async *#selectedPages({ name }: CopiedPart, staging: StagingServer): AsyncIterable<string[]> {
    const { report } = this.#context;
    for (const [database, total] of this.#keyCounts(staging)) {
      await staging.select(database);
      this.#database = database;
      let scanned = 0;
      for await (const page of this.#pages(staging)) {
        yield page.filter((key) => this.#selection?.has(key) ?? true);
        scanned += page.length;
        report.progress(`Copying ${name}, database ${database}: ${scanned} of ${total} keys`);
      }
    }
  }

  /**
   * Recreates functions and search indexes. If an index cannot be created, the keys are still
   * restored.
   */
  async #define({ definitions, libraries }: StagingServer): Promise<void> {
    await this.#target.loadLibraries(libraries);
    for (const definition of definitions) {
      const { database = definition.database } = this.#context.options;
      if (database !== definition.database) continue;
      const error = await this.#target.define(definition);
      this.#definitionError ??= error;
    }
  }

  #pages(staging: StagingServer): AsyncIterable<readonly string[]> | Iterable<readonly string[]> {
    const selection = this.#selection;
    if (selection === undefined || selection.hasPatterns) return staging.scan();
    return [[...selection.keys].filter((key) => staging.has(key))];
  }

  async #copyKeys(
    keys: readonly string[],
    staging: StagingServer,
    { pointMs }: CopiedPart,
  ): Promise<void> {
    if (keys.length === 0) return;
    await this.#target.select(this.#database);
    const { options, platform } = this.#context;
    const nowMs = platform.clock.nowMs();
    const rule: ExpiryRule = (expiryMs) => {
      if (expiryMs > nowMs) return expiryMs;
      return options.keepsExpired && expiryMs >= pointMs ? 0 : undefined;
    };
    const liveKeys = this.isWhole ? undefined : this.#target.readEach(keys);
    let batch: Write[] = [];
    let batchBytes = 0;
    for (const key of keys) {
      const live = (await liveKeys?.next())?.value;
      if (!this.isWhole) this.#found.add(`${this.#database} ${key}`);
      const expiryMs = staging.expiryOf(key);
      // The key had expired by the recovery point, but the server had not yet removed it.
      if (expiryMs > 0 && expiryMs < pointMs) continue;
      this.#missing.delete(key);
      const entry = await staging.read(key, rule);
      const action = entry === undefined ? 'expired' : await this.#decide(entry, live, staging);
      if (entry === undefined || (action !== 'create' && action !== 'replace')) {
        this.#record(key, action);
        continue;
      }
      batch.push({ entry, action });
      batchBytes += entry.payload.length;
      if (batchBytes < batchBytesMax) continue;
      await this.#write(batch);
      batch = [];
      batchBytes = 0;
    }
    await this.#write(batch);
  }

  async #decide(entry: Entry, live: LiveKey | undefined, staging: StagingServer): Promise<Action> {
    if (live === undefined) return 'create';
    if (await staging.isSame(entry, live)) return 'unchanged';
    return this.#context.options.replaces ? 'replace' : 'conflict';
  }

  async #write(batch: readonly Write[]): Promise<void> {
    const { isDryRun, replaces } = this.#context.options;
    const entries = isDryRun ? [] : batch.map(({ entry }) => entry);
    const errors = await this.#target.write(entries, replaces);
    const marked = entries.filter((entry) => entry.isNoEvict && !errors.has(entry));
    for (const error of await Promise.all(marked.map(({ key }) => this.#target.bless(key)))) {
      if (error !== undefined) this.#unmarked = { count: this.#unmarked.count + 1, error };
    }
    for (const { action, entry } of batch) {
      const error = errors.get(entry);
      this.#record(entry.key, error === undefined ? action : 'failed', error);
      if (this.#counts.failed < failuresMax) continue;
      throw refusal(
        `The restore is incomplete: it stopped after ${failuresMax} failures (${error})`,
      );
    }
  }

  #record(key: string, action: Action, error?: string): void {
    const { report } = this.#context;
    this.#counts[action]++;
    if (this.isWhole && action !== 'failed') return;
    const db = this.#database;
    if (report.isJson) {
      const keyHex = isUnicode(key) ? undefined : Buffer.from(key, 'latin1').toString('hex');
      this.#results.push({ db, key, keyHex, action, error });
    }
    const note = error ?? explanations[action];
    report.line(
      `  ${action.padEnd(9)}  db${db} ${quoted(key)}${note === undefined ? '' : `: ${note}`}`,
    );
  }

  /** Prints the totals and returns the exit code. */
  finish(fields: object): number {
    const { options, report } = this.#context;
    const { create, expired, replace, unchanged } = this.#counts;
    const [created, replaced] = options.isDryRun
      ? ['to create', 'to replace']
      : ['created', 'replaced'];
    if (!this.isWhole) {
      report.line(`${create} ${created}, ${replace} ${replaced}, ${unchanged} unchanged`);
    } else if (expired > 0) {
      report.warn(
        `Skipped ${counted(expired, 'key')} that expired after the recovery point. Use --keep-expired to restore them.`,
      );
    }
    const { count, error } = this.#unmarked;
    if (count > 0)
      report.warn(`Restored ${counted(count, 'key')} without the NO-EVICT mark: ${error}`);
    if (options.isDryRun) report.line('Dry run: nothing was changed.');
    const keys = this.#results;
    const all = { ...fields, dryRun: options.isDryRun, counts: this.#counts, keys };
    return report.finish(all, this.#shortfall());
  }

  /** Returns the reason why the restore is incomplete, or undefined if it is complete; see (2). */
  #shortfall(): string | undefined {
    const { conflict, create, expired, failed, replace, unchanged } = this.#counts;
    if (failed > 0) return `${counted(failed, 'key')} could not be restored`;
    if (this.#definitionError !== undefined) {
      return `The keys were restored, but not all search indexes: ${this.#definitionError}`;
    }
    if (this.isWhole) return undefined;
    if (this.#missing.size > 0) {
      return `Not in the backup at the recovery point: ${[...this.#missing].map(quoted).join(', ')}`;
    }
    if (conflict > 0) return `Skipped ${counted(conflict, 'key')} with another live value`;
    if (create + replace + unchanged > 0) return undefined;
    return expired > 0 ? 'All selected keys have expired' : 'No key matched at the recovery point';
  }
}
