/** The checks of a case, and the results that may differ from those of a standalone server. */
import type { Reply } from '../../src/common/resp/reply.ts';
import { canonical, text } from '../compat/differential/checks.ts';
import type { Contents } from './contents.ts';
import { describe, type Request } from './requests.ts';
import { type Exchange, replyOf } from './traffic.ts';

/** Replies that describe how the server stores a value. Only their type is compared. */
const physical = /^(object\||memory\||dump$|cf\.info$|pfdebug$)/;

/** True if two standalone servers may disagree. The copies of one server must still agree. */
function isUnspecified({ entry: { name }, words }: Request): boolean {
  const hasUnequalScores = words.some((word) => /\d(zset|geo)$/.test(word));
  return name === 'spop' || (hasUnequalScores && (name.includes('lex') || words.includes('BYLEX')));
}

export class Verdict {
  readonly problems: string[] = [];
  /** The requests that were waiting when the late TTLs passed. */
  readonly waited = new Set<Request | undefined>();
  readonly #requests: ReadonlyMap<string, Request>;
  readonly #unspecified: Set<Request | undefined>;

  constructor(requests: readonly Request[]) {
    this.#requests = new Map(requests.map((request) => [request.prefix, request]));
    this.#unspecified = new Set(requests.filter(isUnspecified));
  }

  #requestOf(key: string): Request | undefined {
    return this.#requests.get(key.slice(0, key.indexOf(':') + 1));
  }

  /** The request that uses the key is no longer compared with the standalone server. */
  excuse(key: string): void {
    this.#unspecified.add(this.#requestOf(key));
  }

  #isSpecified(key: string): boolean {
    return !this.#unspecified.has(this.#requestOf(key));
  }

  report(what: string, request?: Request): void {
    this.problems.push(request === undefined ? what : `${describe(request)}: ${what}`);
  }

  compareReplies({ client, expected, request }: Exchange): void {
    if (client.isLost) this.report('disconnected', request);
    if (expected === undefined || this.#unspecified.has(request)) return;
    const [one, other] = [client, expected].map((it) =>
      this.#textOf(request, replyOf(request, it)),
    );
    if (one !== other) this.report(`the reply ${difference(one, other)}`, request);
  }

  #textOf({ check, entry: { name, reach } }: Request, reply: Reply): string {
    if (reply.is === 'error') return reply.text;
    if (physical.test(name)) return reply.is;
    if (check === 'sample') return 'items' in reply ? `${reply.items.length} items` : reply.is;
    // These include the expired keys that are not deleted yet.
    if (name === 'cluster|getkeysinslot') return text(reply).replace(/".*/s, 'some');
    if (/^dbsize$|countkeys/.test(name)) return text(reply).replace(/[1-9]\d*/, 'some');
    if (name === 'zscan') {
      // The number of digits in a score depends on the encoding.
      const pairs = canonical(check, { reply, raw: '' }, undefined);
      return pairs.replace(/\d+\.\d+/g, (score) => String(Number(score)));
    }
    if (name === 'ft.mget')
      return text(reply)
        .split(/[[\],]/)
        .sort()
        .join();
    const kept = reach === 'query' ? this.#withoutUnspecified(reply) : reply;
    return canonical(
      check === 'near' ? 'exact' : check,
      { reply: kept, raw: text(kept) },
      undefined,
    );
  }

  #withoutUnspecified(reply: Reply): Reply {
    if (!('items' in reply)) return reply;
    const items = reply.items.filter((item) => this.#isSpecified(text(item).slice(1)));
    return { ...reply, items: items.map((item) => this.#withoutUnspecified(item)) };
  }

  /**
   * A command that has waited races with active expiry. As in Redis, it may also delete an expired
   * destination with a `del` event.
   */
  compareEvents(actual: Contents, expected: Contents): void {
    for (const events of [actual, expected]) {
      for (const [key, names] of events) {
        if (!this.waited.has(this.#requestOf(key))) continue;
        events.set(key, names.replace(/ [hs]?expired/g, '').replace(/^ del/, ''));
        if (events.get(key) === '') events.delete(key);
      }
    }
    this.compareWithStandalone('events', actual, expected);
  }

  /** More invalidations do no harm. PFCOUNT causes one only on the server that runs it. */
  compareInvalidations(actual: Set<string | null>, expected: Set<string | null>): void {
    for (const key of actual.has(null) ? [] : expected) {
      const request = this.#requestOf(key ?? '');
      if (actual.has(key) || this.#unspecified.has(request)) continue;
      if (request?.entry.name !== 'pfcount') this.report(`${key} was not invalidated`, request);
    }
  }

  compareWithStandalone(what: string, actual: Contents, expected: Contents): void {
    const kept = (all: Contents): Contents =>
      new Map([...all].filter(([key]) => this.#isSpecified(key)));
    this.compare(what, kept(actual), kept(expected));
  }

  compare(what: string, actual: Contents, expected: Contents): void {
    for (const key of new Set([...actual.keys(), ...expected.keys()])) {
      const [one = 'nothing', other = 'nothing'] = [actual.get(key), expected.get(key)];
      if (one !== other)
        this.report(`${what}: ${key} ${difference(one, other)}`, this.#requestOf(key));
    }
  }
}

function difference(actual: string, expected: string): string {
  let at = 0;
  while (actual[at] === expected[at]) at++;
  const near = (whole: string): string => whole.slice(Math.max(0, at - 40), at + 100);
  return `has <${near(actual)}> instead of <${near(expected)}>`;
}
