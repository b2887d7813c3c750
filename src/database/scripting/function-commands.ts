/** FCALL, FCALL_RO and FUNCTION. */

import { latin1Bytes } from '../../common/base/bytes.ts';
import { globMatch } from '../../common/base/glob.ts';
import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { type CommandDefinition, family, type Handler } from '../engine/command.ts';
import { untilNul } from '../engine/config/c-text.ts';
import type { Context } from '../engine/context.ts';
import { requireOnReplicas } from '../engine/gates/replica-support.ts';
import { requireDefinitionRoom } from '../engine/large-requests/heap-guard.ts';
import { fail } from '../engine/reply-error.ts';
import { functionHelp } from './function-help.ts';
import { type FunctionLibrary, type LibraryFunction, readMetadata } from './function-library.ts';
import { functionRows } from './function-rows.ts';
import type { FunctionRunner } from './function-runner.ts';
import { Functions } from './functions.ts';
import type { ScriptRunner } from './runner.ts';
import { busyText } from './runner.ts';
import { scriptFlags } from './shebang.ts';

/** Converts libraries to and from their RDB encoding. */
export interface LibraryCodec {
  encode(codes: readonly string[]): Uint8Array;
  /** Throws a reply error if the payload is invalid. */
  decode(bytes: Uint8Array, start: number, end: number): string[];
  /** Returns a copy that both Redis and Valkey accept, if they might refuse the payload itself. */
  portable(bytes: Uint8Array, start: number, end: number): Uint8Array | undefined;
}

export interface FunctionParts {
  readonly runner: () => ScriptRunner;
  readonly functions: () => FunctionRunner;
  readonly codec: LibraryCodec;
}

export function functionFamily(
  { codec, functions, runner }: FunctionParts,
  replyHelp: (ctx: Context, lines: readonly string[]) => void,
): CommandDefinition[] {
  const call: Handler = (ctx) => {
    ctx.engine.feedMonitorsEarly(ctx);
    const found = functions().functions.find(functions().textOf(ctx.args, 1));
    if (found === undefined) return fail('ERR Function not found');
    functions().call(ctx, found, keyCount(ctx));
  };
  return family(functionRows, {
    fcall: call,
    fcall_ro: call,
    function: {
      delete: (ctx) => {
        const all = functions().functions;
        const library = all.libraries.get(functions().textOf(ctx.args, 2));
        if (library === undefined) return fail('ERR Library not found');
        all.remove(library);
        ctx.dirty(1);
        ctx.reply.ok();
      },
      dump: ({ reply }) => {
        const bytes = codec.encode(functions().codes);
        reply.bulk(bytes, 0, bytes.length);
      },
      flush: (ctx) => {
        const { args } = ctx;
        const isMode = args.count === 3 && (args.is(2, 'sync') || args.is(2, 'async'));
        if (args.count > 3) fail(syntaxError(ctx));
        if (args.count === 3 && !isMode) {
          fail('ERR FUNCTION FLUSH only supports SYNC|ASYNC option');
        }
        functions().clear();
        ctx.dirty(1);
        ctx.reply.ok();
      },
      help: (ctx) => replyHelp(ctx, functionHelp),
      kill: ({ reply }) => {
        runner().kill(true);
        reply.ok();
      },
      list: (ctx) => list(ctx, functions().functions),
      load: (ctx) => load(ctx, functions()),
      restore: (ctx) => restore(ctx, functions(), codec),
      stats: (ctx) => stats(ctx, functions().functions, runner()),
    },
  });
}

function syntaxError({ args }: Context): string {
  const name = untilNul(args.text(1)).slice(0, 128);
  return `ERR unknown subcommand or wrong number of arguments for '${name}'. Try FUNCTION HELP.`;
}

function keyCount({ args }: Context): number {
  const count = args.integer(2, 'ERR Bad number of keys provided');
  if (count > args.count - 3) fail("ERR Number of keys can't be greater than number of args");
  if (count < 0) fail("ERR Number of keys can't be negative");
  return count;
}

function load(ctx: Context, runner: FunctionRunner): void {
  const { args, reply, session } = ctx;
  let replaces = false;
  for (let i = 2; i < args.count - 1; i++) {
    if (!args.is(i, 'replace')) fail(`ERR Unknown option given: ${untilNul(args.text(i))}`);
    replaces = true;
  }
  const code = runner.textOf(args, args.count - 1);
  const { name } = readMetadata(code);
  if (!replaces && runner.functions.libraries.has(name)) {
    fail(`ERR Library '${name}' already exists`);
  }
  const library = runner.compile(code, session.isPrimary);
  requireDefinitionRoom(ctx, runner.functions.growth([library]));
  requireSupport(ctx, library);
  runner.functions.add(library);
  ctx.dirty(1);
  reply.bulkText(name);
}

/** A replica runs the library's top level too, and skips the library if that fails. */
function requireSupport(ctx: Context, { needs }: FunctionLibrary): void {
  for (const [need, name] of needs) requireOnReplicas(ctx, need, `the Lua name '${name}'`);
}

function restore(ctx: Context, runner: FunctionRunner, codec: LibraryCodec): void {
  const { args, reply, session } = ctx;
  if (args.count > 4) fail(syntaxError(ctx));
  const policy = args.count === 4 ? args.word(3) : 'append';
  if (!['append', 'replace', 'flush'].includes(policy)) {
    fail('ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.');
  }
  const restored = new Functions();
  for (const code of codec.decode(args.bytes, args.start(2), args.end(2))) {
    const library = runner.compile(code, session.isPrimary);
    if (restored.libraries.has(library.name)) fail(`ERR Library '${library.name}' already exists`);
    restored.add(library);
  }
  const { functions } = runner;
  const libraries = restored.libraries.values();
  requireDefinitionRoom(
    ctx,
    policy === 'flush' ? restored.heapBytes - functions.heapBytes : functions.growth(libraries),
  );
  for (const library of restored.libraries.values()) requireSupport(ctx, library);
  if (policy === 'flush') runner.functions = restored;
  else runner.functions.join(restored, policy === 'replace');
  const portable = codec.portable(args.bytes, args.start(2), args.end(2));
  if (portable !== undefined) ctx.propagateAs('FUNCTION', 'RESTORE', portable, policy);
  ctx.dirty(1);
  reply.ok();
}

function list({ args, reply }: Context, { libraries }: Functions): void {
  let withCode = false;
  let pattern: Uint8Array | undefined;
  for (let i = 2; i < args.count; i++) {
    if (!withCode && args.is(i, 'withcode')) withCode = true;
    else if (pattern === undefined && args.is(i, 'libraryname')) {
      if (i === args.count - 1) fail('ERR library name argument was not given');
      pattern = args.copy(++i);
    } else fail(`ERR Unknown argument ${untilNul(args.text(i))}`);
  }
  const shown = [...libraries.values()].filter(
    ({ name }) => pattern === undefined || matches(pattern, name),
  );
  reply.array(shown.length);
  for (const library of shown) replyLibrary(reply, library, withCode);
}

function matches(pattern: Uint8Array, name: string): boolean {
  const bytes = latin1Bytes(name);
  return globMatch(pattern, 0, pattern.length, bytes, 0, bytes.length, true);
}

function replyLibrary(reply: ReplyWriter, library: FunctionLibrary, withCode: boolean): void {
  reply.map(withCode ? 4 : 3);
  reply.bulkText('library_name');
  reply.bulkText(library.name);
  reply.bulkText('engine');
  reply.bulkText('LUA');
  reply.bulkText('functions');
  reply.array(library.functions.size);
  for (const found of library.functions.values()) replyFunction(reply, found);
  if (!withCode) return;
  reply.bulkText('library_code');
  reply.bulkText(library.code);
}

function replyFunction(reply: ReplyWriter, { description, flags, name }: LibraryFunction): void {
  reply.map(3);
  reply.bulkText('name');
  reply.bulkText(name);
  reply.bulkText('description');
  if (description === undefined) reply.nullBulk();
  else reply.bulkText(description);
  reply.bulkText('flags');
  const words = Object.entries(scriptFlags).filter(([, flag]) => (flags & flag) !== 0);
  reply.set(words.length);
  for (const [word] of words) reply.simple(word);
}

function stats({ args, reply }: Context, functions: Functions, runner: ScriptRunner): void {
  const { run } = runner;
  if (run?.isFunction === false) fail(busyText(run));
  reply.map(2);
  reply.bulkText('running_script');
  if (run === undefined) reply.nullBulk();
  else {
    reply.map(3);
    reply.bulkText('name');
    reply.bulkText(run.name);
    reply.bulkText('command');
    // The request is missing only if DEBUG has let the function itself call this command.
    const { bytes, bounds, count } = run.request ?? args;
    reply.array(count);
    for (let i = 0; i < count; i++) reply.bulk(bytes, bounds[2 * i], bounds[2 * i + 1]);
    reply.bulkText('duration_ms');
    reply.integer(Math.floor((runner.monotonicUs - run.startedUs) / 1000));
  }
  reply.bulkText('engines');
  reply.map(1);
  reply.bulkText('LUA');
  reply.map(2);
  reply.bulkText('libraries_count');
  reply.integer(functions.libraries.size);
  reply.bulkText('functions_count');
  reply.integer(functions.functionCount);
}
