/** CLIENT TRACKING and the related client-side caching subcommands. */

import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { requireHeap } from '../../engine/large-requests/heap-guard.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { Session } from '../../engine/session.ts';
import type { TrackingMode } from '../../engine/tracking.ts';

interface Options {
  readonly words: Set<string>;
  readonly prefixes: string[];
  redirect: number;
}

/** CLIENT TRACKING <ON | OFF> [REDIRECT id] [PREFIX prefix ...] [BCAST] [OPTIN] [NOLOOP] ... */
export function tracking(ctx: Context): void {
  const { args, engine, reply, session } = ctx;
  const { prefixes, redirect, words } = readOptions(ctx);
  if (args.is(2, 'off')) {
    engine.tracking.end(session);
  } else if (args.is(2, 'on')) {
    const mode = modeOf(session, words, prefixes);
    const isSilent = words.has('noloop');
    engine.tracking.begin(session, { mode, redirect, isSilent }, prefixes);
  } else {
    fail(replyErrors.syntax);
  }
  reply.ok();
}

function readOptions({ args, engine }: Context): Options {
  const options: Options = { words: new Set(), prefixes: [], redirect: 0 };
  for (let i = 3; i < args.count; i++) {
    const word = args.word(i);
    const hasMore = i + 1 < args.count;
    if (word === 'redirect' && hasMore) {
      if (options.redirect !== 0) fail('ERR A client can only redirect to a single other client');
      options.redirect = args.integer(++i);
      if (!engine.sessions.has(options.redirect)) {
        fail('ERR The client ID you want redirect to does not exist');
      }
    } else if (word === 'prefix' && hasMore) {
      if (options.prefixes.length === 0) args.requireRoom();
      requireHeap(engine.heapUse, options.prefixes.push(args.text(++i)));
    } else if (['bcast', 'optin', 'optout', 'noloop'].includes(word)) {
      options.words.add(word);
    } else {
      fail(replyErrors.syntax);
    }
  }
  return options;
}

function modeOf(
  { tracking: now }: Session,
  words: ReadonlySet<string>,
  prefixes: readonly string[],
): TrackingMode {
  const isBroadcast = words.has('bcast');
  const isIn = words.has('optin');
  const isOut = words.has('optout');
  const switches = (what: string): never =>
    fail(
      `ERR You can't switch ${what} before disabling tracking for this client, and then ` +
        're-enabling it with a different mode.',
    );
  if (!isBroadcast && prefixes.length > 0) {
    fail('ERR PREFIX option requires BCAST mode to be enabled');
  }
  if (now !== undefined && (now.mode === 'broadcast') !== isBroadcast) {
    switches('BCAST mode on/off');
  }
  if (isBroadcast && (isIn || isOut)) fail('ERR OPTIN and OPTOUT are not compatible with BCAST');
  if (isIn && isOut) fail("ERR You can't specify both OPTIN mode and OPTOUT mode");
  if ((isIn && now?.mode === 'optOut') || (isOut && now?.mode === 'optIn')) {
    switches('OPTIN/OPTOUT mode');
  }
  if (isBroadcast) checkPrefixes(prefixes, [...(now?.prefixes ?? [])]);
  if (isBroadcast) return 'broadcast';
  if (isIn) return 'optIn';
  return isOut ? 'optOut' : 'all';
}

/** Rejects overlapping prefixes, which would notify the client twice for one key. */
function checkPrefixes(prefixes: readonly string[], present: readonly string[]): void {
  const overlap = (a: string, b: string): boolean => a.startsWith(b) || b.startsWith(a);
  const refuse = (prefix: string, which: string, other: string): never =>
    fail(
      `ERR Prefix '${untilNul(prefix)}' overlaps with ${which} prefix '${untilNul(other)}'. ` +
        'Prefixes for a single client must not overlap.',
    );
  // In sorted order, a prefix is directly followed by the strings that start with it.
  const overlapping = new Set<string>();
  let shortest: string | undefined;
  for (const prefix of [...prefixes, ...present].sort()) {
    if (shortest !== undefined && prefix.startsWith(shortest))
      overlapping.add(shortest).add(prefix);
    else shortest = prefix;
  }
  for (const [i, prefix] of prefixes.entries()) {
    if (!overlapping.has(prefix)) continue;
    const known = present.find((other) => overlap(prefix, other));
    if (known !== undefined) refuse(prefix, 'an existing', known);
    const given = prefixes.slice(i + 1).find((other) => overlap(prefix, other));
    if (given !== undefined) refuse(prefix, 'another provided', given);
  }
}

/** CLIENT CACHING <YES | NO> */
export function caching({ args, reply, session: { tracking: now } }: Context): void {
  if (now === undefined) {
    fail(
      'ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or ' +
        'OPTOUT mode enabled',
    );
  }
  const isYes = args.is(2, 'yes');
  if (!isYes && !args.is(2, 'no')) fail(replyErrors.syntax);
  if (isYes && now.mode !== 'optIn') {
    fail('ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.');
  }
  if (!isYes && now.mode !== 'optOut') {
    fail('ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.');
  }
  now.isAfterClientCaching = true;
  reply.ok();
}

/** CLIENT GETREDIR */
export function getRedirect({ reply, session }: Context): void {
  reply.integer(session.tracking?.redirect ?? -1);
}

/** CLIENT TRACKINGINFO */
export function trackingInfo({ reply, session }: Context): void {
  const { tracking: now } = session;
  const flags = [now === undefined ? 'off' : 'on'];
  if (now?.mode === 'broadcast') flags.push('bcast');
  if (now?.mode === 'optIn') flags.push('optin');
  if (now?.mode === 'optIn' && now.isAfterClientCaching) flags.push('caching-yes');
  if (now?.mode === 'optOut') flags.push('optout');
  if (now?.mode === 'optOut' && now.isAfterClientCaching) flags.push('caching-no');
  if (now?.isSilent === true) flags.push('noloop');
  if (now?.isBroken === true) flags.push('broken_redirect');
  reply.map(3);
  reply.bulkText('flags');
  reply.set(flags.length);
  for (const flag of flags) reply.bulkText(flag);
  reply.bulkText('redirect');
  reply.integer(now?.redirect ?? -1);
  reply.bulkText('prefixes');
  const prefixes = [...(now?.prefixes ?? [])].sort();
  reply.array(prefixes.length);
  for (const prefix of prefixes) reply.bulkText(prefix);
}
