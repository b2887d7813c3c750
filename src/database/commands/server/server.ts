/** Server commands: TIME, MODULE and the persistence commands. */
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { moduleCommands, replyModules } from '../../engine/modules.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { lolwut } from './lolwut.ts';
import { serverRows } from './rows.ts';
import { type ShutdownMachine, shutdownFamily } from './shutdown.ts';

/** The server operations that these commands need. */
export interface ServerMachine {
  /** Returns the Unix time in seconds of the last save, or of start-up if there has been none. */
  lastSaveSeconds(): number;
  /** Saves synchronously. Returns `busy` if a background save is in progress. */
  save(): 'saved' | 'busy' | { readonly failure: string };
  /**
   * Starts a background save. If `mayWait` is set and another kind of job (such as an AOF rewrite)
   * is running, the save is scheduled for later instead. During a backup, the save is scheduled
   * even without `mayWait`.
   */
  saveInBackground(mayWait: boolean): 'started' | 'scheduled' | 'saving' | 'rewriting' | 'failed';
  /** Schedules a background save to start after this command. */
  saveSoon(): 'scheduled' | 'saving';
  /** Cancels a running or scheduled background save. */
  cancelSave(): 'cancelled' | 'unscheduled' | 'idle';
  /** Starts or schedules an AOF rewrite. Returns the status or error reply. */
  rewriteLog(isInTransaction: boolean): { readonly status: string } | { readonly error: string };
}

const alreadySaving = 'ERR Background save already in progress';

const moduleHelpLines = [
  'LIST',
  '    Return a list of loaded modules.',
  'LOAD <path> [<arg> ...]',
  '    Load a module library from <path>, passing to it any optional arguments.',
  'LOADEX <path> [[CONFIG NAME VALUE] [CONFIG NAME VALUE]] [ARGS ...]',
  '    Load a module library from <path>, while passing it module configurations and optional arguments.',
  'UNLOAD <name>',
  '    Unload a module.',
];

export function serverFamily(machine: ServerMachine & ShutdownMachine): CommandDefinition[] {
  const { bgrewriteaof, bgsave, lastsave, lolwut: lolwutRow, module: moduleRow } = serverRows;
  const { save, time } = serverRows;
  const commands = family(
    {
      bgrewriteaof,
      bgsave,
      lastsave,
      lolwut: lolwutRow,
      module: moduleRow,
      save,
      time,
    },
    {
      bgrewriteaof({ reply, session }) {
        const answer = machine.rewriteLog(session.deniesBlocking);
        if ('error' in answer) fail(answer.error);
        else reply.simple(answer.status);
      },
      bgsave: (ctx) => saveInBackground(ctx, machine),
      lastsave: ({ reply }) => reply.integer(machine.lastSaveSeconds()),
      lolwut,
      module: {
        list: ({ engine, reply }) => replyModules(reply, engine.registry),
        help: (ctx) => replyHelp(ctx, moduleHelpLines),
        load: refuseModule,
        loadex: refuseModule,
        unload: refuseUnload,
      },
      save: (ctx) => saveNow(ctx, machine),
      time: replyTime,
    },
  );
  return [...commands, ...shutdownFamily(machine)];
}

/** MODULE LOAD and LOADEX always fail. They exist so that ACL rules naming them remain valid. */
function refuseModule(): never {
  fail('ERR Error loading the extension: native modules are not supported');
}

function refuseUnload({ args, engine }: Context): never {
  const isKnown = moduleCommands(args.text(2), engine.registry) !== undefined;
  const reason = isKnown ? "the module can't be unloaded" : 'no such module with that name';
  fail(`ERR Error unloading module: ${reason}`);
}

/** TIME: seconds and microseconds. */
function replyTime({ engine, reply, session }: Context): void {
  const us = session.isScript ? engine.time.scriptUs() : engine.time.wallUs();
  reply.array(2);
  reply.bulkInteger(Math.floor(us / 1e6));
  reply.bulkInteger(us % 1e6);
}

/** SAVE */
function saveNow({ reply }: Context, machine: ServerMachine): void {
  const outcome = machine.save();
  if (outcome === 'busy') fail(alreadySaving);
  if (outcome !== 'saved') fail(`ERR ${outcome.failure}`);
  reply.ok();
}

/** BGSAVE [SCHEDULE | CANCEL] */
function saveInBackground(ctx: Context, machine: ServerMachine): void {
  const { args, reply, session } = ctx;
  if (args.count === 2 && args.is(1, 'cancel')) {
    cancelSave(ctx, machine);
    return;
  }
  const isScheduled = args.count > 1;
  if (isScheduled && !(args.count === 2 && args.is(1, 'schedule'))) fail(replyErrors.syntax);
  const outcome = session.deniesBlocking
    ? machine.saveSoon()
    : machine.saveInBackground(isScheduled);
  if (outcome === 'saving') fail(alreadySaving);
  if (outcome === 'rewriting') {
    fail(
      "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in " +
        'order to schedule a BGSAVE whenever possible.',
    );
  }
  if (outcome === 'failed') {
    fail("ERR Can't save in the background. Please check the server logs for more information.");
  }
  reply.simple(`Background saving ${outcome}`);
}

function cancelSave({ reply }: Context, machine: ServerMachine): void {
  const outcome = machine.cancelSave();
  if (outcome === 'idle') fail('ERR Background saving is currently not in progress or scheduled');
  const what = outcome === 'unscheduled' ? 'Scheduled background' : 'Background';
  reply.simple(`${what} saving cancelled`);
}
