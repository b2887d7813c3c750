/**
 * The records that assign each file of a backup directory to a history; see docs/formats/backup.md.
 * A history is the backup of one data set, from the time when it was created, restored or copied.
 * A record is an empty file, so that it can be read without a key or the permission to read files:
 *
 *   .history_3f9a61c0_restored_9d41c07e_1782050405000_5f0c_77aa9a1e_none_db1
 *            history  kind     parent   seenMs        writer stream group host
 *
 * (1) A server stores its record before any other file.
 * (2) A file that no record accounts for belongs to the history `00000000`.
 * (3) An operator's choice between two histories is a record too. The latest one counts.
 */
import type { NameRange } from '../../../../common/platform/mount.ts';
import type { StoredFile } from '../store.ts';

/**
 * How a history began. `data`: with data files of unknown origin. `chosen`: with a restore for
 * which the operator named the history or its time. A `withdrawn` record says that the history's
 * server has discarded its data to replicate from the parent. With an `unchanged` record, release
 * 0.9.0 said that the first snapshot has exactly the restored data.
 */
const kinds = ['empty', 'data', 'restored', 'chosen', 'copied', 'withdrawn', 'unchanged'] as const;

export interface Beginning {
  readonly kind: (typeof kinds)[number];
  /** The history that the data came from, or `none`. */
  readonly parent: string;
  /** The time up to which the parent was known then. Without a parent, the time of the start. */
  readonly seenMs: number;
}

export interface Origin extends Beginning {
  readonly id: string;
}

export interface HistoryRecord extends Origin {
  /** The first digits of the server's stream IDs. */
  readonly writer: string;
  /** The first digits of the replication ID, or `none`. */
  readonly replicationId: string;
  /** The tag of a Raft group, the first digits of a shard's ID in a Redis cluster, or `none`. */
  readonly group: string;
  readonly host: string;
}

export const none = 'none';
export const idDigits = 8;
export const shardDigits = 12;
export const unrecorded: Origin = { id: '00000000', kind: 'data', parent: none, seenMs: 0 };
/** Records sort before the other files, so routine listings do not read them. */
export const recordRange: NameRange = { after: '.history_', before: '.history`' };

const originPattern = new RegExp(
  `^([0-9a-f]{8})_(${kinds.join('|')})_([0-9a-f]{8}|none)_(\\d{1,15})$`,
);
const recordPattern = /^\.history_((?:[^_]+_){3}\d+)_([0-9a-f]{4})_(\w+?)_(\w+?)_([\w-]*)$/;
const choicePattern = /^\.history_choice_(\d{1,9})_([0-9a-f]{8})_([0-9a-f]{8})$/;
const datedPattern = /^\d{4}-.{18}Z-([0-9a-f]{8})-\d+(\.settings|\.slots)?/;
const hostLengthMax = 63;

/** Returns the group if it is a shard of a Redis cluster. Such shards can share a directory. */
export function shardOf(group: string): string | undefined {
  return group.length === shardDigits ? group : undefined;
}

/** Returns the stream ID in the name of a backup file. */
export function streamOf(name: string): string {
  return name.slice(25, 33);
}

export function beginningText({ kind, parent, seenMs }: Beginning): string {
  return `${kind}_${parent}_${Math.floor(seenMs)}`;
}

export function originText(origin: Origin): string {
  return `${origin.id}_${beginningText(origin)}`;
}

export function parseOrigin(text: string): Origin | undefined {
  const [, id, kind, parent, seenMs] = originPattern.exec(text) ?? [];
  const known = kinds.find((one) => one === kind);
  return known && { id, kind: known, parent, seenMs: Number(seenMs) };
}

export function recordName(record: HistoryRecord): string {
  const { group, host, replicationId, writer } = record;
  return `.history_${originText(record)}_${writer}_${replicationId}_${group}_${safeHost(host)}`;
}

export function safeHost(host: string): string {
  return host.slice(0, hostLengthMax).replace(/[^\w-]/g, '-');
}

/** The records of one directory. */
export class Records {
  readonly all: readonly (HistoryRecord & { readonly file: StoredFile })[];
  /** Those of `all`, and the choices. */
  readonly files: readonly StoredFile[];
  readonly #isChosen = new Map<string, boolean>();
  readonly #lastChoice: number;
  readonly #byId = new Map<string, HistoryRecord[]>();
  readonly #byWriter: ReadonlyMap<string, string>;
  readonly #byGroup: ReadonlyMap<string, string>;

  constructor(stored: readonly StoredFile[]) {
    this.all = stored.flatMap((file) => {
      const [, text = '', writer, replicationId, group, host] = recordPattern.exec(file.name) ?? [];
      const origin = parseOrigin(text);
      return origin === undefined ? [] : { ...origin, writer, replicationId, group, host, file };
    });
    const choices = stored
      .flatMap((file) => {
        const [, number, chosen, other] = choicePattern.exec(file.name) ?? [];
        return number === undefined ? [] : { number: Number(number), chosen, other, file };
      })
      .sort((a, b) => a.number - b.number);
    for (const { chosen, other } of choices) this.#isChosen.set(chosen, true).set(other, false);
    this.#lastChoice = choices.at(-1)?.number ?? 0;
    this.files = [...this.all, ...choices].map(({ file }) => file);
    for (const one of this.all) this.#byId.set(one.id, [...this.ofHistory(one.id), one]);
    this.#byWriter = new Map(this.all.map(({ id, writer }) => [writer, id]));
    this.#byGroup = new Map(this.all.map(({ group, id }) => [group, id]));
  }

  /** Returns the history of a file, or undefined if it is common to all histories. */
  ownerOf(name: string): string | undefined {
    const [, stream, suffix] = datedPattern.exec(name) ?? [];
    if (stream === undefined || (suffix === '.slots' && /^0+$/.test(stream))) return undefined;
    const id = suffix === '.settings' ? this.ofGroup(stream) : this.ofWriter(stream.slice(0, 4));
    return id ?? unrecorded.id;
  }

  ofHistory(id: string): readonly HistoryRecord[] {
    return this.#byId.get(id) ?? [];
  }

  ofWriter(writer: string): string | undefined {
    return this.#byWriter.get(writer);
  }

  ofGroup(group: string): string | undefined {
    return this.#byGroup.get(group);
  }

  /** Replicas that begin a history at once can differ in what they knew of its parent. */
  originOf(id: string): Origin | undefined {
    const rank = ({ parent, seenMs }: Origin): number => (parent === none ? 0 : seenMs);
    const own = this.ofHistory(id).filter(
      ({ kind }) => kind !== 'withdrawn' && kind !== 'unchanged',
    );
    const best = own.sort((a, b) => rank(a) - rank(b)).at(-1);
    return best && { id, kind: best.kind, parent: best.parent, seenMs: best.seenMs };
  }

  beganUnchanged(id: string): boolean {
    return this.ofHistory(id).some(({ kind }) => kind === 'unchanged');
  }

  /** True for a false start, and for a history to which an operator has preferred another. */
  isSetAside(id: string): boolean {
    const isChosen = this.#isChosen.get(id);
    if (isChosen !== undefined) return !isChosen;
    return this.ofHistory(id).some(({ kind }) => kind === 'withdrawn');
  }

  isRejected(id: string): boolean {
    return this.#isChosen.get(id) === false;
  }

  /** Returns the name of a record that prefers one history to another; see (3). */
  choiceName(chosen: string, other: string): string {
    return `.history_choice_${this.#lastChoice + 1}_${chosen}_${other}`;
  }
}
