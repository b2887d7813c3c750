/**
 * Client filters for CLIENT LIST and CLIENT KILL. A client must match every option, and the prefix
 * NOT- negates an option. A repeated option replaces the earlier one, except that IDs accumulate.
 */

import { clientFlags } from '../../engine/client-line.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { Session } from '../../engine/session.ts';
import { int32Argument } from '../int32-argument.ts';

export type ClientType = 'normal' | 'replica' | 'pubsub' | 'master';

type Test = (session: Session) => boolean;

const types: ReadonlyMap<string, ClientType> = new Map([
  ['normal', 'normal'],
  ['slave', 'replica'],
  ['replica', 'replica'],
  ['pubsub', 'pubsub'],
  ['master', 'master'],
  ['primary', 'master'],
]);

const idMax = 2 ** 63;
const secondMs = 1000;
const knownFlags = /^[OSMPxbtRBdcuAUreTIiEN]*$/;
const knownCapabilities = /^r*$/;

/** Parses a client type argument. */
export function clientTypeArgument({ args }: Context, index: number): ClientType {
  return (
    types.get(args.word(index)) ?? fail(`ERR Unknown client type '${untilNul(args.text(index))}'`)
  );
}

export function typeOfSession(session: Session): ClientType {
  if (session.isPrimary) return 'master';
  if (session.isReplica) return 'replica';
  return session.subscriptions === undefined ? 'normal' : 'pubsub';
}

/** The options that take a single value. Each function parses the value and returns a predicate. */
const filters: Readonly<Record<string, (ctx: Context, at: number) => Test>> = {
  addr: ({ args }, at) => {
    const address = args.text(at);
    return ({ carrier }) => carrier.remoteAddress === address;
  },
  capa: ({ args }, at) => {
    const letters = args.text(at);
    if (!knownCapabilities.test(letters)) {
      fail(`ERR Unknown capa found in the provided filter: ${untilNul(letters)}`);
    }
    return (session) => letters === '' || session.takesRedirects;
  },
  db: (ctx, at) => {
    const index = int32Argument(ctx.args, at, 'ERR DB is not an integer or out of range');
    const last = ctx.keyspace.databases.length - 1;
    if (index < 0 || index > last) fail(`ERR DB number should be between 0 and ${last}`);
    return (session) => session.database === index;
  },
  flags: ({ args }, at) => {
    const flags = args.text(at);
    if (!knownFlags.test(flags)) {
      fail(`ERR Unknown flags found in the provided filter: ${untilNul(flags)}`);
    }
    return (session) => {
      const own = clientFlags(session);
      return [...flags].every((flag) => own.includes(flag));
    };
  },
  idle: (ctx, at) => {
    const seconds = secondsArgument(ctx, at, 'idle');
    return (session) => secondsSince(session.lastInteractionMs, ctx) >= seconds;
  },
  ip: ({ args }, at) => {
    const address = args.text(at);
    return ({ carrier }) => carrier.remoteAddress.replace(/^\[|\]?:\d+$/g, '') === address;
  },
  laddr: ({ args }, at) => {
    const address = args.text(at);
    return ({ carrier }) => carrier.localAddress === address;
  },
  'lib-name': ({ args }, at) => {
    const name = args.text(at);
    return (session) => session.libName !== '' && session.libName === name;
  },
  'lib-ver': ({ args }, at) => {
    const version = args.text(at);
    return (session) => session.libVersion !== '' && session.libVersion === version;
  },
  maxage: (ctx, at) => {
    const seconds = secondsArgument(ctx, at, 'maxage');
    return (session) => secondsSince(session.createdMs, ctx) >= seconds;
  },
  name: ({ args }, at) => {
    const name = args.text(at);
    return (session) => session.name !== '' && session.name === name;
  },
  type: (ctx, at) => {
    const type = clientTypeArgument(ctx, at);
    return (session) => typeOfSession(session) === type;
  },
  user: ({ args, engine }, at) => {
    const name = args.text(at);
    if (engine.acl.users.get(name) === undefined) fail(`ERR No such user '${untilNul(name)}'`);
    return (session) => session.user?.name === name;
  },
};

function secondsArgument({ args }: Context, index: number, name: string): number {
  const seconds = args.integer(index, `ERR ${name} is not an integer or out of range`);
  return seconds > 0 ? seconds : fail(`ERR ${name} should be greater than 0`);
}

function secondsSince(ms: number, { nowMs }: Context): number {
  return Math.floor(nowMs / secondMs) - Math.floor(ms / secondMs);
}

/** Returns true if the word is the name of a filter option. */
export function isFilterWord(word: string): boolean {
  const name = word.replace(/^not-/, '');
  return name === 'id' || word === 'skipme' || Object.hasOwn(filters, name);
}

/**
 * Returns the clients that match the options from argument 2 onward. `skipsSelf` is the default for
 * SKIPME.
 */
export function filteredClients(ctx: Context, skipsSelf: boolean): Session[] {
  const { args, engine, session: self } = ctx;
  const byOption = new Map<string, Test>();
  const wantedIds = new Set<number>();
  const excludedIds = new Set<number>();
  let isSelfLeftOut = skipsSelf;
  for (let i = 2; i < args.count;) {
    if (i + 1 === args.count) fail(replyErrors.syntax);
    const word = args.word(i++);
    const isNegated = word.startsWith('not-');
    const name = isNegated ? word.slice(4) : word;
    if (name === 'id') {
      const ids = isNegated ? excludedIds : wantedIds;
      i = readIds(ctx, i, ids);
      byOption.set(word, (session) => ids.has(session.id) !== isNegated);
    } else if (word === 'skipme') {
      if (!args.is(i, 'yes') && !args.is(i, 'no')) fail(replyErrors.syntax);
      isSelfLeftOut = args.is(i++, 'yes');
    } else {
      if (!Object.hasOwn(filters, name) || word === 'not-idle' || word === 'not-maxage') {
        fail(replyErrors.syntax);
      }
      const test = filters[name](ctx, i++);
      byOption.set(word, isNegated ? (session) => !test(session) : test);
    }
  }
  const tests = [...byOption.values()];
  if (isSelfLeftOut) tests.push((session) => session !== self);
  const candidates =
    wantedIds.size === 0
      ? [...engine.sessions.values()]
      : [...wantedIds].sort((a, b) => a - b).flatMap((id) => engine.sessions.get(id) ?? []);
  return tests.reduce((sessions, test) => sessions.filter(test), candidates);
}

/** Parses client IDs up to the next option and returns that option's index. */
function readIds({ args }: Context, from: number, ids: Set<number>): number {
  let i = from;
  do ids.add(args.integerIn(i++, 1, idMax, 'ERR client-id should be greater than 0'));
  while (i < args.count && /^-?\d/.test(args.text(i)));
  return i;
}
