/** The SHUTDOWN command. */
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { serverRows } from './rows.ts';

export interface ShutdownOptions {
  readonly save: boolean;
  readonly nosave: boolean;
  /** Do not wait for replicas. */
  readonly now: boolean;
  /** Log errors and exit anyway. */
  readonly force: boolean;
  /** Refuse to exit if this node is a cluster primary that still has slots. */
  readonly safe?: boolean;
  /** If this node is a cluster primary, hand its slots over to a replica before exiting. */
  readonly failover?: boolean;
}

/** The server operations that SHUTDOWN needs. */
export interface ShutdownMachine {
  /** Exits the process. If the shutdown fails, `failed` is called, during this call or later. */
  shutDown(options: ShutdownOptions, failed: (error: string) => void): void;
  /** Aborts the shutdown in progress. Returns false if no shutdown is in progress. */
  abortShutdown(): boolean;
}

export function shutdownFamily(machine: ShutdownMachine): CommandDefinition[] {
  const { shutdown } = serverRows;
  return family({ shutdown }, { shutdown: (ctx) => shutDown(ctx, machine) });
}

/** SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [SAFE] [FAILOVER] [ABORT] */
function shutDown(ctx: Context, machine: ShutdownMachine): void {
  const { args, reply, session } = ctx;
  const words = new Set<string>();
  for (let i = 1; i < args.count; i++) words.add(args.word(i));
  const options = {
    save: words.delete('save'),
    nosave: words.delete('nosave'),
    now: words.delete('now'),
    force: words.delete('force'),
    safe: words.delete('safe'),
    failover: words.delete('failover'),
  };
  const isAbort = words.delete('abort');
  const hasOptions = Object.values(options).includes(true);
  const isContrary = (isAbort && hasOptions) || (options.save && options.nosave);
  if (words.size > 0 || isContrary) fail(replyErrors.syntax);
  if (options.failover && !ctx.engine.config.bool('cluster-enabled')) {
    fail('ERR SHUTDOWN FAILOVER is only supported in cluster mode.');
  }
  if (!options.nosave && ctx.engine.gates.busy !== undefined) fail(ctx.engine.gates.busy);
  if (isAbort) {
    if (!machine.abortShutdown()) fail('ERR No shutdown in progress.');
    reply.ok();
    return;
  }
  if (!options.now && session.deniesBlocking) {
    fail("ERR SHUTDOWN without NOW or ABORT isn't allowed for DENY BLOCKING client");
  }
  end(ctx, options, machine);
}

/** Starts the shutdown, and blocks the client until the server exits or the shutdown fails. */
function end(
  { engine, session }: Context,
  options: ShutdownOptions,
  machine: ShutdownMachine,
): void {
  let isHeld = false;
  let error = '';
  machine.shutDown(options, (text) => {
    if (isHeld) engine.unblock(session, text);
    else error = text;
  });
  if (error !== '') fail(error);
  isHeld = true;
  engine.blockWithoutKeys(session, {
    ignoresClientUnblock: true,
    timeoutMs: 0,
    ended: () => undefined,
  });
}
