/** The ACL command: managing users and permissions, and reading the ACL log. */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Denied } from '../../engine/acl/acl.ts';
import { deniedInDryRun } from '../../engine/acl/dry-run.ts';
import type { Permissions } from '../../engine/acl/permissions.ts';
import { ruleBytes } from '../../engine/acl/rule-bytes.ts';
import { hasSpaces } from '../../engine/acl/rule-errors.ts';
import type { Selector } from '../../engine/acl/selector.ts';
import { defaultName } from '../../engine/acl/users.ts';
import {
  type Command,
  type CommandDefinition,
  categoryWords,
  family,
} from '../../engine/command.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import {
  requireDefinitionRoom,
  requireFreeHeap,
  requireHeapBytes,
} from '../../engine/large-requests/heap-guard.ts';
import { takes } from '../../engine/registry/arity.ts';
import { fail } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { wrongSubcommand } from '../wrong-subcommand.ts';
import { aclRows } from './rows.ts';

/** The server functions that the ACL command depends on. */
export interface AclMachine {
  /** Returns cryptographically secure random hexadecimal digits. */
  randomHex(digits: number): string;
  /** Whether `aclfile` is configured. */
  readonly hasFile: boolean;
  /**
   * Loads the ACL file. On failure, changes nothing and returns an error message, or false if no
   * file is configured.
   */
  load(ctx: Context): string | false | undefined;
  /** Returns false if writing fails. Throws a reply error if the file would stop the next start. */
  save(): boolean;
}

const helpLines = [
  'CAT [<category>]',
  '    List all commands that belong to <category>, or all command categories',
  '    when no category is specified.',
  'DELROLE <role> [<role> ...]',
  '    Delete roles that no user has.',
  'DELUSER <username> [<username> ...]',
  '    Delete a list of users.',
  'DRYRUN <username> <command> [<arg> ...]',
  '    Returns whether the user can execute the given command without executing the command.',
  'GETROLE <role>',
  "    Get the role's details.",
  'GETUSER <username>',
  "    Get the user's details.",
  'GENPASS [<bits>]',
  '    Generate a secure 256-bit user password. The optional `bits` argument can',
  '    be used to specify a different size.',
  'LIST',
  '    Show users details in config file format.',
  'LOAD',
  '    Reload users from the ACL file.',
  'LOG [<count> | RESET]',
  '    Show the ACL log entries.',
  'ROLES',
  '    List all the role names.',
  'SAVE',
  '    Save the current config to the ACL file.',
  'SETROLE <role> [<attribute> ...]',
  '    Create or modify a role with the specified attributes.',
  'SETUSER <username> <attribute> [<attribute> ...]',
  '    Create or modify a user with the specified attributes.',
  'USERS',
  '    List all the registered usernames.',
  'WHOAMI',
  '    Return the current connection username.',
];

const noFile =
  'ERR This Redis instance is not configured to use an ACL file. You may want to specify users ' +
  'via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis ' +
  'configuration file set) in order to store users in the Redis configuration.';

const passwordBits = 256;
const passwordBitsMax = 4096;
const logEntries = 10;
/** A user can be disabled while the heap is full. */
const uncheckedRuleBytesMax = 4096;

export function aclFamily(machine: AclMachine): CommandDefinition[] {
  return family(aclRows, {
    acl: {
      cat,
      delrole: deleteRoles,
      deluser: deleteUsers,
      dryrun: dryRun,
      genpass: (ctx) => makePassword(ctx, machine),
      getrole: getRole,
      getuser: getUser,
      help: (ctx) => replyHelp(ctx, helpLines),
      list: ({ engine, reply }) => replyTexts(reply, engine.acl.users.lines),
      load: (ctx) => {
        const wrong = machine.load(ctx);
        if (wrong === false) fail(noFile);
        if (wrong !== undefined) fail(`ERR ${wrong}`);
        ctx.reply.ok();
      },
      log,
      roles: ({ engine, reply }) => replyTexts(reply, engine.acl.users.roles.names),
      save: ({ reply }) => {
        if (!machine.hasFile) fail(noFile);
        if (!machine.save()) {
          fail(
            'ERR There was an error trying to save the ACLs. Please check the server logs for ' +
              'more information',
          );
        }
        reply.ok();
      },
      setrole: setRole,
      setuser: setUser,
      users: ({ engine, reply }) => {
        replyTexts(
          reply,
          engine.acl.users.all().map(({ name }) => name),
        );
      },
      whoami: ({ reply, session }) => {
        if (session.user === undefined) reply.nullBulk();
        else reply.bulkText(session.user.name);
      },
    },
  });
}

/** ACL CAT [category] */
function cat({ args, engine, reply }: Context): void {
  if (args.count > 3) wrongSubcommand(args);
  if (args.count === 2) {
    replyTexts(
      reply,
      categoryWords.map(([word]) => word),
    );
    return;
  }
  const category = categoryWords.find(([word]) => args.is(2, word));
  if (category === undefined)
    fail(`ERR Unknown category '${untilNul(args.text(2)).slice(0, 128)}'`);
  const names: string[] = [];
  const { registry } = engine;
  for (let id = 0; id < registry.idCount; id++) {
    const command = registry.byId(id);
    if ((command.categories & category[1]) !== 0) names.push(command.name);
  }
  replyTexts(reply, names);
}

/** A rule can be a selector with any number of patterns, so the words are counted. */
function rulesOf({ args, engine, session }: Context): string[] {
  const rules = args.texts(3);
  const bytes = rules.reduce((sum, rule) => sum + ruleBytes(rule, ' '), 0);
  if (!session.repeats && bytes > uncheckedRuleBytesMax) requireHeapBytes(engine.heapUse, bytes);
  return rules;
}

/** ACL SETUSER username [rule ...] */
function setUser(ctx: Context): void {
  const { args, engine, reply, session } = ctx;
  for (let i = 2; i < args.count; i++) args.hide(i);
  const name = args.text(2);
  if (hasSpaces(name)) fail("ERR Usernames can't contain spaces or null characters");
  const user = engine.acl.users.changed(name, rulesOf(ctx));
  if (typeof user === 'string') fail(`ERR ${user}`);
  requireDefinitionRoom(ctx, engine.acl.users.sizes.growth(name, user.text), 'users');
  engine.acl.put(engine.sessions, user, session);
  reply.ok();
}

/** ACL DELUSER username [username ...] */
function deleteUsers({ args, engine, reply, session }: Context): void {
  for (let i = 2; i < args.count; i++) args.hide(i);
  const names = args.texts(2);
  if (names.includes(defaultName)) fail("ERR The 'default' user cannot be removed");
  let deleted = 0;
  for (const name of names) {
    const user = engine.acl.users.delete(name);
    if (user === undefined) continue;
    deleted++;
    engine.acl.expel(engine.sessions, user, session);
  }
  reply.integer(deleted);
}

/** ACL GETUSER username */
function getUser({ args, engine, reply }: Context): void {
  args.hide(2);
  const user = engine.acl.users.get(args.text(2));
  if (user === undefined) {
    reply.nullBulk();
    return;
  }
  const hasRoles = user.roles.length > 0;
  reply.map((hasRoles ? 7 : 6) + factsOf(user.own.selectors[0]));
  reply.bulkText('flags');
  reply.set(user.flags.length);
  for (const flag of user.flags) reply.bulkText(flag);
  reply.bulkText('passwords');
  replyTexts(reply, user.passwords);
  replyPermissions(reply, user.own);
  if (!hasRoles) return;
  reply.bulkText('roles');
  replyTexts(reply, user.roles);
}

/** ACL SETROLE name [rule ...] */
function setRole(ctx: Context): void {
  const { args, engine, reply, session } = ctx;
  for (let i = 2; i < args.count; i++) args.hide(i);
  const name = args.text(2);
  const wrong = engine.acl.users.roles.change(name, rulesOf(ctx), (bytes) =>
    requireDefinitionRoom(ctx, bytes, 'users'),
  );
  if (wrong !== undefined) fail(`ERR ${wrong}`);
  engine.acl.roleChanged(engine.sessions, name, session);
  reply.ok();
}

/** ACL DELROLE name [name ...] */
function deleteRoles({ args, engine, reply }: Context): void {
  const { users } = engine.acl;
  const names = args.texts(2);
  const used = names.find((name) => users.withRole(name).length > 0);
  if (used !== undefined) {
    fail(`ERR Role '${used}' is assigned to one or more users. Remove it from them first.`);
  }
  reply.integer(names.filter((name) => users.roles.delete(name)).length);
  engine.acl.changed?.();
}

/** ACL GETROLE name */
function getRole({ args, engine, reply }: Context): void {
  const { users } = engine.acl;
  const name = args.text(2);
  const role = users.roles.get(name);
  if (role === undefined) {
    reply.nullBulk();
    return;
  }
  reply.map(5 + factsOf(role.selectors[0]));
  replyPermissions(reply, role);
  reply.bulkText('users');
  replyTexts(
    reply,
    users.withRole(name).map((user) => user.name),
  );
}

function replyPermissions(reply: ReplyWriter, { selectors: [root, ...others] }: Permissions): void {
  replySelector(reply, root);
  reply.bulkText('selectors');
  reply.array(others.length);
  for (const selector of others) {
    reply.map(3 + factsOf(selector));
    replySelector(reply, selector);
  }
}

function replySelector(reply: ReplyWriter, selector: Selector): void {
  reply.bulkText('commands');
  reply.bulkText(selector.commands.text);
  reply.bulkText('keys');
  reply.bulkText(selector.keysText);
  reply.bulkText('channels');
  reply.bulkText(selector.channelsText);
  if (factsOf(selector) === 0) return;
  reply.bulkText('databases');
  const text = selector.databasesText;
  reply.bulkText(text === 'resetdbs' ? '' : text);
}

/**
 * Returns the number of extra reply fields for the selector: 1 if it restricts databases, which
 * adds Valkey's `databases` field, and 0 otherwise.
 */
function factsOf({ databasesText }: Selector): number {
  return databasesText === '' ? 0 : 1;
}

/** ACL GENPASS [bits] */
function makePassword({ args, reply }: Context, machine: AclMachine): void {
  if (args.count > 3) wrongSubcommand(args);
  const bits = args.count === 3 ? args.integer(2) : passwordBits;
  if (bits <= 0 || bits > passwordBitsMax) {
    fail(
      'ERR ACL GENPASS argument must be the number of bits for the output password, a positive ' +
        `number up to ${passwordBitsMax}`,
    );
  }
  reply.bulkText(machine.randomHex(Math.ceil(bits / 4)));
}

/** ACL LOG [count | RESET] */
function log({ args, engine, nowMs, reply }: Context): void {
  if (args.count > 3) wrongSubcommand(args);
  if (args.count === 3 && args.is(2, 'reset')) {
    engine.acl.log.reset();
    reply.ok();
    return;
  }
  const entries = engine.acl.log.latest(args.count === 3 ? args.integer(2) : logEntries);
  reply.array(entries.length);
  for (const entry of entries) {
    reply.map(10);
    const fields: readonly (readonly [string, string | number])[] = [
      ['count', entry.count],
      ['reason', entry.reason],
      ['context', entry.context],
      ['object', entry.object],
      ['username', entry.user],
    ];
    for (const [name, value] of fields) {
      reply.bulkText(name);
      if (typeof value === 'number') reply.integer(value);
      else reply.bulkText(value);
    }
    reply.bulkText('age-seconds');
    reply.double((nowMs - entry.updatedMs) / 1000);
    reply.bulkText('client-info');
    reply.bulkText(entry.client);
    reply.bulkText('entry-id');
    reply.integer(entry.id);
    reply.bulkText('timestamp-created');
    reply.integer(entry.createdMs);
    reply.bulkText('timestamp-last-updated');
    reply.integer(entry.updatedMs);
  }
}

/** ACL DRYRUN username command [arg ...] */
function dryRun(ctx: Context): void {
  const { args, engine, reply } = ctx;
  const user = engine.acl.users.get(args.text(2));
  if (user === undefined) fail(`ERR User '${untilNul(args.text(2))}' not found`);
  const command = commandAt(ctx, 3);
  if (command === undefined) fail(`ERR Command '${untilNul(args.text(3))}' not found`);
  const request = { bytes: args.bytes, bounds: args.bounds.subarray(6), count: args.count - 3 };
  if (!takes(command, request)) {
    fail(`ERR wrong number of arguments for '${command.name}' command`);
  }
  if (command.deniedKey !== undefined && !user.isFree)
    requireFreeHeap(engine.heapUse, request.count);
  const denied = deniedInDryRun(engine, user, { command, request, database: ctx.db.index });
  if (denied === undefined) {
    reply.ok();
    return;
  }
  reply.bulkText(`User ${user.name} has no permissions to ${whatOf(denied)}`);
}

function whatOf({ object, reason }: Denied): string {
  if (reason === 'command') return `run the '${object}' command`;
  if (reason === 'database') return `access database ${untilNul(object)}`;
  return `access the '${object}' ${reason}`;
}

function commandAt({ args, engine }: Context, index: number): Command | undefined {
  const { registry } = engine;
  const command = registry.find(args.bytes, args.start(index), args.end(index));
  const sub = index + 1;
  if (command?.subcommandNames === undefined || sub === args.count) return command;
  return registry.findSubcommand(command, args.bytes, args.start(sub), args.end(sub));
}

function replyTexts(reply: ReplyWriter, texts: readonly string[]): void {
  reply.array(texts.length);
  for (const text of texts) reply.bulkText(text);
}
