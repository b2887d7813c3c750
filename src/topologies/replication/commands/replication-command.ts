/**
 * REPLICATION, a command specific to Starling. Its subcommands show the journal of past resyncs,
 * fence a replica (stop it from acknowledging writes), and list or replay lost writes. Lost writes
 * are writes that a server discarded because its new primary did not have them.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { isAllocationFailure } from '../../../common/base/system-memory.ts';
import { replyHelp } from '../../../database/commands/help.ts';
import type { Args } from '../../../database/engine/args.ts';
import { type CommandDefinition, family } from '../../../database/engine/command.ts';
import type { Context } from '../../../database/engine/context.ts';
import { fail, replyErrors } from '../../../database/engine/reply-error.ts';
import { type JournalEntry, type ResyncJournal, reasonNames } from '../journal.ts';
import type { DivergenceState } from '../lost-writes/divergence-state.ts';
import { LedgerContent, ledgerRequests } from '../lost-writes/ledger-file.ts';
import { checkRights, planOf, preview, replay } from '../lost-writes/replay.ts';
import type { ReplayPlan } from '../lost-writes/replay-plan.ts';
import { replicationCommandRows } from './replication-command-rows.ts';

/** A file of lost writes. Offsets refer to the replication stream. */
export interface LedgerFile {
  readonly name: string;
  readonly atMs: number;
  readonly divergedAt: number;
  readonly firstOffset: number;
  readonly endOffset: number;
  readonly commands: number;
}

/** The server state that these commands use. */
export interface ReplicationRecords {
  readonly journal: ResyncJournal;
  readonly divergence: DivergenceState;
  /** Records the current replication IDs as ancestors of the data set. */
  recordAncestors(): void;
  /** The link to the primary. Undefined if this server is a primary. */
  readonly link: { fence(forMs: number): void } | undefined;
  readonly ledger: {
    files(): readonly LedgerFile[];
    /** Returns the file's contents, or undefined if it does not exist. */
    read(name: string): string | undefined;
  };
}

const countDefault = 10;
const all = -1;
const fenceMsMax = 60_000;
/** The byte `*`. A file's contents start with it, but a file name never does. */
const star = 42;
const noFile = 'ERR No such lost-writes file';

const helpLines = [
  'FENCE <milliseconds>',
  "    Stop acknowledging the primary's writes for <milliseconds> or until REPLICAOF. 0 cancels.",
  '    Sentinel sends this to the replicas before it selects one for promotion.',
  'JOURNAL [<count>]',
  '    Return recent resynchronizations, newest first (default: 10, -1 means all), with the',
  '    reason why each was partial or full.',
  'LEDGER [<file>]',
  '    List the files of writes that this server discarded, newest first, or return the',
  '    commands in <file>.',
  'PREVIEW <file>',
  '    Show what REPLAY would do: totals, then each key with its current and resulting value.',
  "    <file> is the name of a file on this server, or a file's contents (redis-cli -x).",
  'REPLAY [ALL] <file>',
  '    Replay the commands in <file> on keys unchanged since the histories diverged, or on ALL',
  '    keys. Return the number of commands replayed. Commands already replayed are skipped.',
];

export function replicationCommandFamily(records: () => ReplicationRecords): CommandDefinition[] {
  return family(replicationCommandRows, {
    replication: {
      fence({ args, reply }) {
        const error = `ERR value is out of range, must be between 0 and ${fenceMsMax}`;
        const forMs = args.integerIn(2, 0, fenceMsMax, error);
        records().link?.fence(forMs);
        reply.ok();
      },
      help: (ctx) => replyHelp(ctx, helpLines),
      journal(ctx) {
        const entries = records().journal.latest(countOf(ctx));
        ctx.reply.array(entries.length);
        for (const entry of entries) replyFields(ctx.reply, fieldsOfEntry(entry));
      },
      ledger: (ctx) => ledger(ctx, records()),
      preview: (ctx) => previewFile(ctx, records()),
      replay: (ctx) => replayFile(ctx, records()),
    },
  });
}

function countOf({ args }: Context): number {
  if (args.count === 2) return countDefault;
  const error = 'ERR count should be greater than or equal to -1';
  const count = args.integerIn(2, all, Number.POSITIVE_INFINITY, error);
  return count === all ? Number.POSITIVE_INFINITY : count;
}

/** REPLICATION LEDGER [file] */
function ledger(ctx: Context, records: ReplicationRecords): void {
  const { args, reply } = ctx;
  if (args.count > 3) fail(replyErrors.syntax);
  if (args.count === 3) {
    const text = records.ledger.read(args.text(2));
    if (text === undefined) fail(noFile);
    const mark = reply.deferArray();
    let requests = 0;
    for (const { bounds, bytes, count } of ledgerRequests(latin1Bytes(text))) {
      requests++;
      reply.array(count);
      for (let i = 0; i < count; i++) reply.bulk(bytes, bounds[2 * i], bounds[2 * i + 1]);
    }
    reply.closeArray(mark, requests);
    return;
  }
  const files = records.ledger.files();
  reply.array(files.length);
  for (const file of files) replyFields(reply, fieldsOfFile(file));
}

/** REPLICATION PREVIEW file */
function previewFile(ctx: Context, records: ReplicationRecords): void {
  records.recordAncestors();
  preview(ctx, planFile(ctx, records, 2));
}

/** REPLICATION REPLAY [ALL] file */
function replayFile(ctx: Context, records: ReplicationRecords): void {
  const { args, engine, reply } = ctx;
  const isAll = args.count === 4 && args.is(2, 'all');
  if (args.count > 3 && !isAll) fail(replyErrors.syntax);
  records.recordAncestors();
  const fileIndex = args.count - 1;
  const plan = planFile(ctx, records, fileIndex);
  const chosen = plan.chosen(isAll);
  if (isContent(args, fileIndex)) checkRights(ctx, plan, chosen);
  const count = chosen.length === 0 ? 0 : replay(ctx, plan, chosen, records.divergence);
  const total = plan.writes;
  const more = count === total ? '' : ' REPLICATION PREVIEW shows why the others were skipped.';
  engine.log(
    'notice',
    `Lost writes: ${count} of ${total} commands were replayed.${more}`,
    'replay',
  );
  reply.integer(count);
}

/** Returns true if the argument is a file's contents rather than its name. */
function isContent(args: Args, index: number): boolean {
  return args.length(index) > 0 && args.bytes[args.start(index)] === star;
}

function planFile(ctx: Context, records: ReplicationRecords, index: number): ReplayPlan {
  try {
    return planOf(ctx, new LedgerContent(contentOf(ctx, records, index)), records.divergence);
  } catch (error) {
    if (isAllocationFailure(error)) fail(replyErrors.noMemory);
    throw error;
  }
}

/**
 * Returns the file of lost writes in argument `index`. The argument is either the name of a file on
 * this server or a file's contents.
 */
function contentOf({ args }: Context, records: ReplicationRecords, index: number): Uint8Array {
  if (isContent(args, index)) return latin1Bytes(args.longText(index));
  const text = records.ledger.read(args.text(index));
  if (text === undefined) fail(noFile);
  return latin1Bytes(text);
}

type Fields = readonly (readonly [name: string, value: string | number])[];

function fieldsOfFile(file: LedgerFile): Fields {
  return [
    ['file', file.name],
    ['timestamp-ms', file.atMs],
    ['commands', file.commands],
    ['missing-bytes', file.firstOffset - file.divergedAt],
    ['parted-at', file.divergedAt],
    ['end-offset', file.endOffset],
  ];
}

function fieldsOfEntry(entry: JournalEntry): Fields {
  return [
    ['entry-id', entry.entryId],
    ['timestamp-ms', entry.atMs],
    ['role', entry.role],
    ['peer', entry.peer],
    ['answer', entry.reason === 'continue' ? 'partial' : 'full'],
    ['reason', reasonNames[entry.reason]],
    ['missing-bytes', entry.missingBytes],
    ['asked-id', entry.askedId],
    ['asked-offset', entry.askedOffset],
    ['id', entry.id],
    ['offset', entry.offset],
  ];
}

function replyFields(reply: Context['reply'], fields: Fields): void {
  reply.map(fields.length);
  for (const [name, value] of fields) {
    reply.bulkText(name);
    if (typeof value === 'number') reply.integer(value);
    else reply.bulkText(value);
  }
}
