/** Connection commands: authentication, protocol negotiation, database selection and PING. */

import { takeProduced } from '../../../storage/keyspace/produced.ts';
import { producedMark } from '../../../storage/values/stream/produced-text.ts';
import { authenticate } from '../../engine/auth.ts';
import { isSentinel } from '../../engine/clients/sentinel-client.ts';
import { type CommandDefinition, family } from '../../engine/command.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { isOnReplica } from '../../engine/info/reported-role.ts';
import { replyModules } from '../../engine/modules.ts';
import { fail, replyErrors, wrongArity } from '../../engine/reply-error.ts';
import { int32Argument } from '../int32-argument.ts';
import { clientHandlers } from './client.ts';
import { checkClientName } from './client-name.ts';
import { clientRows, connectionRows } from './rows.ts';

const wrongPassword = 'WRONGPASS invalid username-password pair or user is disabled.';
const noPassword =
  'ERR AUTH <password> called without any password configured for the default user. Are you sure ' +
  'your configuration is correct?';
const helloNeedsAuth =
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> ' +
  'AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol ' +
  'version at the same time';

/** PING [message] */
function ping(ctx: Context): void {
  const { args, reply, session } = ctx;
  if (args.count > 2) fail(wrongArity('ping'));
  if (session.subscriptions !== undefined && reply.resp === 2) {
    reply.array(2);
    reply.bulkText('pong');
    if (args.count === 1) reply.bulkText('');
    else reply.bulk(args.bytes, args.start(1), args.end(1));
  } else if (args.count === 1) {
    const refusal = ctx.engine.gates.sentinelRefusal;
    if (refusal !== undefined && isSentinel(session)) fail(refusal);
    reply.simple('PONG');
  } else {
    if (session.repeats) passAnnotations(ctx);
    reply.bulk(args.bytes, args.start(1), args.end(1));
  }
}

/**
 * Handles a PING from the primary or the AOF. Starling propagates its own metadata as the argument
 * of a PING, because Redis and Valkey ignore that argument.
 */
function passAnnotations(ctx: Context): void {
  const { args, engine } = ctx;
  const text = args.longText(1);
  if (!text.startsWith('starling:')) return;
  if (text.startsWith(producedMark)) {
    takeProduced(ctx.keyspace, ctx.db, text.slice(producedMark.length), ctx.nowMs);
  } else if (engine.onAnnotation?.(text) === false) return;
  ctx.propagateAs('PING', text);
}

/** ECHO message */
function echo(ctx: Context): void {
  const { args, reply } = ctx;
  reply.bulk(args.bytes, args.start(1), args.end(1));
}

/** SELECT index */
function select(ctx: Context): void {
  const { args, engine, keyspace, reply, session } = ctx;
  const index = int32Argument(args, 1);
  const isElsewhere = engine.hasOneClusterDatabase && index !== 0;
  if (isElsewhere) fail('ERR SELECT is not allowed in cluster mode');
  if (index < 0 || index >= keyspace.databases.length) fail(replyErrors.dbOutOfRange);
  session.database = index;
  reply.ok();
}

/** AUTH [username] password */
function auth(ctx: Context): void {
  const { args, engine, reply, session } = ctx;
  for (let i = 1; i < args.count; i++) args.hide(i);
  if (args.count > 3) fail(replyErrors.syntax);
  const isPointless = engine.allowsUnauthenticated && !engine.acl.acceptsAnyLogin;
  if (args.count === 2 && isPointless) fail(noPassword);
  const user = args.count === 3 ? args.text(1) : 'default';
  if (!authenticate(engine, session, user, args.slice(args.count - 1))) fail(wrongPassword);
  reply.ok();
}

interface HelloOptions {
  /**
   * The index of the username argument, or 0 if there is none. The password is the next argument.
   */
  readonly userAt: number;
  readonly name: string | undefined;
}

/** HELLO [protover [AUTH username password] [SETNAME clientname]] */
function hello(ctx: Context): void {
  const { args, engine, session } = ctx;
  const protocol =
    args.count === 1
      ? session.protocol
      : args.integer(1, 'ERR Protocol version is not an integer or out of range');
  if (protocol !== 2 && protocol !== 3) fail('NOPROTO unsupported protocol version');
  const { name, userAt } = helloOptions(ctx);
  if (userAt > 0) {
    const password = args.slice(userAt + 1);
    if (!authenticate(engine, session, args.text(userAt), password)) fail(wrongPassword);
  }
  if (!session.isAuthenticated) fail(helloNeedsAuth);
  if (name !== undefined) session.setClientInfo(engine.heapUse, 'name', name);
  session.reply.resp = protocol;
  ctx.reply.resp = protocol;
  replyHello(ctx);
}

function helloOptions({ args }: Context): HelloOptions {
  let userAt = 0;
  let name: string | undefined;
  for (let i = 2; i < args.count; i++) {
    const after = args.count - 1 - i;
    const isAuth = args.is(i, 'auth');
    // A password without a username is an error, but it must still be redacted.
    if (isAuth) for (let at = i + 1; at <= i + Math.min(after, 2); at++) args.hide(at);
    if (isAuth && after >= 2) {
      userAt = i + 1;
      i += 2;
    } else if (args.is(i, 'setname') && after >= 1) {
      name = checkClientName(args.text(i + 1));
      i++;
    } else {
      fail(`ERR Syntax error in HELLO option '${untilNul(args.text(i))}'`);
    }
  }
  return { userAt, name };
}

function replyHello({ engine, reply, session }: Context): void {
  const { config } = engine;
  const zone = config.text('availability-zone');
  const isSentinel = config.isSentinel || session.isSentinelClient;
  reply.map((isSentinel ? 6 : 7) + (zone === '' ? 0 : 1));
  reply.bulkText('server');
  reply.bulkText('redis');
  reply.bulkText('version');
  reply.bulkText(config.text('reported-redis-version'));
  reply.bulkText('proto');
  reply.integer(session.protocol);
  reply.bulkText('id');
  reply.integer(session.id);
  reply.bulkText('mode');
  if (isSentinel) {
    reply.bulkText('sentinel');
  } else {
    reply.bulkText(engine.isClusterMode ? 'cluster' : 'standalone');
    reply.bulkText('role');
    reply.bulkText(isOnReplica(engine, session) ? 'replica' : 'master');
  }
  reply.bulkText('modules');
  if (isSentinel) reply.array(0);
  else replyModules(reply, engine.registry);
  if (zone === '') return;
  reply.bulkText('availability_zone');
  reply.bulkText(zone);
}

/** RESET */
function reset({ engine, session }: Context): void {
  engine.sessionReset(session);
  // Look up the reply writer again. If replies were turned off before the reset, the writer that
  // this command was given discards its output.
  engine.replyOf(session).simple('RESET');
}

/** QUIT */
function quit({ reply, session }: Context): void {
  reply.ok();
  session.carrier.close('afterReplies');
}

export const connectionCommands: readonly CommandDefinition[] = [
  ...family(connectionRows, { auth, echo, hello, ping, quit, reset, select }),
  ...family(clientRows, { client: clientHandlers }),
];
