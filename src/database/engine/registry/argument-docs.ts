/**
 * The notation in which the arguments of every command are documented. Each function stands for a
 * part of the syntax in Redis's manual:
 *
 *     key()                                      key
 *     multiple(string('member'))                 member [member ...]
 *     optional(integer('count'))                 [count]
 *     keyword('LEFT')                            LEFT
 *     flag('NX')                                 [NX]
 *     after('EX', integer('seconds'))            EX seconds
 *     option('COUNT', integer('count'))          [COUNT count]
 *     oneOf('side', 'LEFT', 'RIGHT')             <LEFT | RIGHT>
 *     block('data', key(), string('value'))      key value
 *     repeated(after('GET', pattern('field')))   GET field [GET field ...]
 *
 * The names of blocks and choices appear only in the reply to COMMAND DOCS. Docs are loaded on
 * first use, so a file that start-up needs must not call these functions.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import type { ArgumentDoc } from '../command-doc.ts';

/** `keySpec` is the index of the row's key spec that covers this key. */
export function key(name = 'key', keySpec = 0): ArgumentDoc {
  return { name, type: 'key', keySpec };
}

export function string(name: string): ArgumentDoc {
  return { name, type: 'string' };
}

export function integer(name: string): ArgumentDoc {
  return { name, type: 'integer' };
}

export function double(name: string): ArgumentDoc {
  return { name, type: 'double' };
}

export function pattern(name: string): ArgumentDoc {
  return { name, type: 'pattern' };
}

export function unixTime(name: string): ArgumentDoc {
  return { name, type: 'unix-time' };
}

export function keyword(token: string, name = asciiLower(token)): ArgumentDoc {
  return { name, type: 'pure-token', token };
}

/** A keyword whose name is not put in lower case. The commands of modules have these. */
export function literal(token: string): ArgumentDoc {
  return keyword(token, token);
}

/** Returns a `literal` for each of the space-separated words. */
export function literals(words: string): ArgumentDoc[] {
  return words.split(' ').map(literal);
}

export function flag(token: string, name?: string): ArgumentDoc {
  return optional(keyword(token, name));
}

/** A string among the parts is a keyword. */
export function block(name: string, ...parts: readonly (ArgumentDoc | string)[]): ArgumentDoc {
  return { name, type: 'block', arguments: parts.map(asArgument) };
}

/** A string among the choices is a keyword. */
export function oneOf(name: string, ...choices: readonly (ArgumentDoc | string)[]): ArgumentDoc {
  return { name, type: 'oneof', arguments: choices.map(asArgument) };
}

function asArgument(part: ArgumentDoc | string): ArgumentDoc {
  return typeof part === 'string' ? keyword(part) : part;
}

export function after(token: string, argument: ArgumentDoc): ArgumentDoc {
  return { ...argument, token };
}

export function option(token: string, argument: ArgumentDoc): ArgumentDoc {
  return optional(after(token, argument));
}

export function optional(argument: ArgumentDoc): ArgumentDoc {
  return { ...argument, optional: true };
}

export function multiple(argument: ArgumentDoc): ArgumentDoc {
  return { ...argument, multiple: true };
}

/** Like `multiple`, but the keyword before the argument is repeated too. */
export function repeated(argument: ArgumentDoc): ArgumentDoc {
  return { ...argument, multiple: true, multipleToken: true };
}

/** Marks an argument that is newer than its command. */
export function since(version: string, argument: ArgumentDoc): ArgumentDoc {
  return { ...argument, since: version };
}

/** The syntax shows `display` instead of the argument's name. */
export function shownAs(display: string, argument: ArgumentDoc): ArgumentDoc {
  return { ...argument, display };
}
