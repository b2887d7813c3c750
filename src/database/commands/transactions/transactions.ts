/** MULTI, EXEC, DISCARD, WATCH, UNWATCH. */
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { QueuedCommand } from '../../engine/command-queue.ts';
import type { Context } from '../../engine/context.ts';
import type { Engine } from '../../engine/engine.ts';
import { replyError } from '../../engine/execute.ts';
import { callInside, frame } from '../../engine/frame.ts';
import { requireHeap } from '../../engine/large-requests/heap-guard.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { Session } from '../../engine/session.ts';
import { Transaction } from '../../engine/transaction.ts';
import { conditionsHold } from './exec-conditions.ts';
import { transactionRows } from './rows.ts';

function multi(ctx: Context): void {
  const { reply, session } = ctx;
  if (session.transaction !== undefined)
    spoil(session.transaction, 'MULTI calls can not be nested');
  session.transaction = new Transaction();
  reply.ok();
}

/**
 * Rejects a MULTI or WATCH that was sent inside a transaction, and aborts the transaction. A client
 * that sends either command there has lost track of its transaction state.
 */
function spoil(transaction: Transaction, why: string): never {
  transaction.isAborted = true;
  return fail(`ERR ${why}`);
}

function discard(ctx: Context): void {
  const { engine, reply, session } = ctx;
  if (session.transaction === undefined) fail('ERR DISCARD without MULTI');
  engine.discard(session);
  reply.ok();
}

function exec(ctx: Context): void {
  const { engine, reply, session } = ctx;
  const { transaction } = session;
  if (transaction === undefined) {
    fail('ERR EXEC without MULTI');
    return;
  }
  if (engine.watched.hasExpired(session)) session.isDirtyByWatch = true;
  const { isDirtyByWatch } = session;
  engine.discard(session);
  const { refusal } = transaction;
  if (refusal !== undefined) fail(`EXECABORT Transaction discarded because of: ${refusal}`);
  if (transaction.isAborted) fail(replyErrors.execAbort);
  if (isDirtyByWatch || (ctx.args.count > 1 && !conditionsHold(ctx))) {
    reply.nullArray();
    return;
  }
  // CLIENT LIST shows the transaction until its last command has run.
  session.transaction = transaction;
  const { queue } = transaction;
  reply.array(queue.length);
  frame(engine, session, () => {
    for (let i = 0; i < queue.length; i++)
      runQueued(engine, session, queue.at(i, engine.queuedBounds));
  });
  session.transaction = undefined;
  queue.release();
}

const noLongerAllowed = {
  database: 'no permission',
  command: 'no permission to execute the command or subcommand',
  key: 'no permission to touch the specified keys',
  channel: 'no permission to access one of the channels used as arguments',
} as const;

/** Runs a queued command. ACL rules are checked again because they may have changed. */
function runQueued(engine: Engine, session: Session, queued: QueuedCommand): void {
  const { acl, context } = engine;
  const { user } = session;
  if (user !== undefined && !user.isFree) {
    context.args.set(queued.bytes, queued.bounds, queued.count);
    const denied = acl.denied(user, queued.command, context.args, session.database);
    if (denied !== undefined) {
      acl.note(engine, session, denied, { context: 'multi' });
      replyError(
        engine,
        session,
        'NOPERM ACLs rules changed between the moment the transaction was accumulated and the ' +
          'EXEC call. This command is no longer allowed for the following reason: ' +
          noLongerAllowed[denied.reason],
      );
      return;
    }
  }
  callInside(engine, session, queued.command, queued);
}

function watch(ctx: Context): void {
  const { args, db, engine, reply, session } = ctx;
  if (session.transaction !== undefined)
    spoil(session.transaction, 'WATCH inside MULTI is not allowed');
  if (!session.isDirtyByWatch) {
    args.requireRoom();
    requireHeap(engine.heapUse, args.count - 1);
    for (let i = 1; i < args.count; i++) args.checkText(i);
    for (let i = 1; i < args.count; i++) {
      engine.watched.watch(session, db, args.bytes, args.start(i), args.end(i));
    }
  }
  reply.ok();
}

function unwatch(ctx: Context): void {
  const { engine, reply, session } = ctx;
  engine.watched.unwatch(session);
  session.isDirtyByWatch = false;
  reply.ok();
}

export const transactionCommands: readonly CommandDefinition[] = family(transactionRows, {
  discard,
  exec,
  multi,
  unwatch,
  watch,
});
