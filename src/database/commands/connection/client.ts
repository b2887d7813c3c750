/** The CLIENT command: connection settings, and inspecting and controlling other clients. */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { clientLine } from '../../engine/client-line.ts';
import type { HandlersOf } from '../../engine/command.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { Session } from '../../engine/session.ts';
import { replyHelp } from '../help.ts';
import { filteredClients, isFilterWord } from './client-filter.ts';
import { clientHelp } from './client-help.ts';
import { checkClientName, isClientWord } from './client-name.ts';
import { caching, getRedirect, tracking, trackingInfo } from './client-tracking.ts';
import type { clientRows } from './rows.ts';

const int64Limit = 2 ** 63;

/** CLIENT ID */
function id({ reply, session }: Context): void {
  reply.integer(session.id);
}

/** CLIENT GETNAME */
function getname({ reply, session }: Context): void {
  if (session.name === '') reply.nullBulk();
  else reply.bulkText(session.name);
}

/** CLIENT SETNAME connection-name */
function setname({ args, engine, reply, session }: Context): void {
  session.setClientInfo(engine.heapUse, 'name', checkClientName(args.text(2)));
  reply.ok();
}

/** CLIENT SETINFO <LIB-NAME libname | LIB-VER libver> */
function setinfo({ args, engine, reply, session }: Context): void {
  const isName = args.is(2, 'lib-name');
  const attribute = untilNul(args.text(2));
  if (!isName && !args.is(2, 'lib-ver')) fail(`ERR Unrecognized option '${attribute}'`);
  const value = args.text(3);
  if (!isClientWord(value)) {
    fail(`ERR ${attribute} cannot contain spaces, newlines or special characters.`);
  }
  session.setClientInfo(engine.heapUse, isName ? 'libName' : 'libVersion', value);
  reply.ok();
}

/** CLIENT INFO */
function info({ engine, reply, session }: Context): void {
  reply.verbatim('txt', `${clientLine(engine, session)}\n`);
}

/** CLIENT LIST [ID client-id [client-id ...] | filter value [filter value ...]] */
function list(ctx: Context): void {
  const { engine, reply } = ctx;
  // A line takes kilobytes of heap as the concatenation of its fields, and little as bytes.
  const lineOf = new Map<Session, Uint8Array>();
  const lines: Uint8Array[] = [];
  for (const session of listed(ctx)) {
    const line = lineOf.get(session) ?? latin1Bytes(`${clientLine(engine, session)}\n`);
    lineOf.set(session, line);
    lines.push(line);
  }
  reply.verbatimOf('txt', lines);
}

function listed(ctx: Context): Iterable<Session> {
  const { args, engine } = ctx;
  const { sessions } = engine;
  if (args.count === 2) return sessions.values();
  if (args.count === 3) fail(replyErrors.syntax);
  if (!args.is(2, 'id') || hasMoreThanIds(ctx)) return filteredClients(ctx, false);
  const named: Session[] = [];
  for (let i = 3; i < args.count; i++) {
    const session = sessions.get(args.integer(i, 'ERR Invalid client ID'));
    if (session !== undefined) named.push(session);
  }
  return named;
}

/**
 * Returns true if other filters follow the IDs. If none do, CLIENT LIST lists the clients in the
 * order in which their IDs were given.
 */
function hasMoreThanIds({ args }: Context): boolean {
  for (let i = 4; i < args.count; i++) {
    if (Number.isNaN(args.safeInteger(i)) && isFilterWord(args.word(i))) return true;
  }
  return false;
}

/** CLIENT KILL <ip:port | <option value> [option value ...]> */
function kill(ctx: Context): void {
  const { args, reply } = ctx;
  if (args.count > 3) {
    reply.integer(close(ctx, filteredClients(ctx, true)));
    const user = onlyFilteredUser(ctx);
    if (user !== undefined) ctx.engine.acl.killed?.(user);
    return;
  }
  const address = args.text(2);
  const all = [...ctx.engine.sessions.values()];
  const meant = all.filter(({ carrier }) => carrier.remoteAddress === address);
  if (close(ctx, meant) === 0) fail('ERR No such client');
  reply.ok();
}

/** Returns the value of the USER filter, unless another filter narrows it. */
function onlyFilteredUser({ args }: Context): string | undefined {
  let user: string | undefined;
  for (let i = 2; i < args.count; i += 2) {
    if (args.is(i, 'user')) user = args.text(i + 1);
    else if (!args.is(i, 'skipme')) return undefined;
  }
  return user;
}

/**
 * Closes the clients and returns their number. The calling client is closed only after its reply
 * has been sent.
 */
function close({ session }: Context, clients: readonly Session[]): number {
  for (const other of clients) other.carrier.close(other === session ? 'afterReplies' : 'now');
  return clients.length;
}

/** CLIENT PAUSE timeout [WRITE | ALL] */
function pause(ctx: Context): void {
  const { args, engine, nowMs, reply } = ctx;
  if (args.count > 4) wrongSubcommand(ctx);
  const isAll = args.count === 3 || args.is(3, 'all');
  if (!isAll && !args.is(3, 'write')) fail('ERR CLIENT PAUSE mode must be WRITE or ALL');
  const timeoutMs = args.integer(2, 'ERR timeout is not an integer or out of range');
  if (timeoutMs < 0) fail(replyErrors.timeoutNegative);
  if (timeoutMs > int64Limit - nowMs) fail(replyErrors.timeoutOutOfRange);
  engine.beginPause('client', isAll ? 'all' : 'write', timeoutMs === 0 ? 0 : nowMs + timeoutMs);
  reply.ok();
}

/** CLIENT UNPAUSE */
function unpause({ engine, reply }: Context): void {
  engine.unpause('client');
  reply.ok();
}

/** CLIENT REPLY <ON | OFF | SKIP> */
function reply({ args, engine, session }: Context): void {
  if (args.is(2, 'on')) {
    session.replyMode = 'on';
    engine.replyOf(session).ok();
  } else if (args.is(2, 'off')) {
    session.replyMode = 'off';
  } else if (!args.is(2, 'skip')) {
    fail(replyErrors.syntax);
  } else if (session.replyMode !== 'off') {
    session.replyMode = 'skipNext';
  }
}

/** CLIENT NO-EVICT <ON | OFF> */
function noEvict(ctx: Context): void {
  ctx.session.noEvict = isOn(ctx);
  ctx.reply.ok();
}

/** CLIENT CAPA capability [capability ...]. Ignores capabilities other than `redirect`. */
function capabilities({ args, reply, session }: Context): void {
  for (let i = 2; i < args.count; i++) if (args.is(i, 'redirect')) session.takesRedirects = true;
  reply.ok();
}

/** CLIENT IMPORT-SOURCE <ON | OFF> */
function importSource(ctx: Context): void {
  const { args, engine, reply, session } = ctx;
  if (!engine.keyspace.settings.imports && !args.is(2, 'off')) {
    fail('ERR Server is not in import mode');
  }
  session.isImportSource = isOn(ctx);
  reply.ok();
}

/** CLIENT NO-TOUCH <ON | OFF> */
function noTouch(ctx: Context): void {
  ctx.session.noTouch = isOn(ctx);
  ctx.reply.ok();
}

function isOn({ args }: Context): boolean {
  if (!args.is(2, 'on') && !args.is(2, 'off')) fail(replyErrors.syntax);
  return args.is(2, 'on');
}

/** CLIENT UNBLOCK client-id [TIMEOUT | ERROR] */
function unblock(ctx: Context): void {
  const { args, engine } = ctx;
  if (args.count > 4) wrongSubcommand(ctx);
  const isError = args.count === 4 && args.is(3, 'error');
  if (args.count === 4 && !isError && !args.is(3, 'timeout')) {
    fail('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR');
  }
  const target = engine.sessions.get(args.integer(2));
  const error = isError ? 'UNBLOCKED client unblocked via CLIENT UNBLOCK' : undefined;
  const mayEnd = target?.blocked?.ignoresClientUnblock !== true;
  ctx.reply.integer(target !== undefined && mayEnd && engine.unblock(target, error) ? 1 : 0);
}

function wrongSubcommand({ args }: Context): never {
  const sub = untilNul(args.text(1)).slice(0, 128);
  return fail(`ERR unknown subcommand or wrong number of arguments for '${sub}'. Try CLIENT HELP.`);
}

export const clientHandlers: HandlersOf<typeof clientRows>['client'] = {
  caching,
  capa: capabilities,
  getredir: getRedirect,
  tracking,
  trackinginfo: trackingInfo,
  getname,
  help: (ctx) => replyHelp(ctx, clientHelp),
  id,
  info,
  kill,
  list,
  'no-evict': noEvict,
  'import-source': importSource,
  'no-touch': noTouch,
  pause,
  reply,
  setinfo,
  setname,
  unblock,
  unpause,
};
