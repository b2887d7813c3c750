/**
 * The known differences between Starling and a peer, which is the server that it is compared with.
 * Starling follows Redis 7.2, so most are differences between 7.2 and older versions. In a few
 * cases Starling differs from 7.2 as well. Any difference not listed here is a bug.
 */
import { readFileSync } from 'node:fs';
import { newerDifferences, withoutLag, withoutServer } from './newer-differences.ts';
import { type Kind, type Version, valkeyFrom } from './servers.ts';
import { newerNames } from './sources/newest-names.ts';
import { valkeyDifferences } from './valkey-differences.ts';
import type { Words } from './wire.ts';

export interface KnownDifference {
  readonly name: string;
  readonly reason: string;
  /** The first peer version that behaves like Starling; infinite if none does. */
  readonly since: number;
  /** The first peer version that differs. Earlier versions behave like Starling. */
  readonly from?: number;
  /** Only keyspace notifications differ, so the command is avoided only while subscribed. */
  readonly isOfEvents?: true;
  /** Only the effect on WATCH differs, so the command is avoided only while keys are watched. */
  readonly isOfWatches?: true;
  concerns(words: Words, kind: Kind): boolean;
  /**
   * Returns true if the two replies show this difference. If this method is absent, the command is
   * not sent to the peer at all, because the data would diverge.
   */
  isKnown?(peer: string, own: string, words: Words): boolean;
}

const redis72 = 70_200;
const redis8 = 80_000;

const bareUnknownCommand = {
  name: 'an unknown command without arguments',
  reason: 'Redis 8.8 does not mention the arguments then; earlier versions and Valkey do',
  concerns: () => true,
  isKnown: (peer: string, own: string) =>
    withoutServer(peer).replace(/, with args beginning with: (?=\r)/g, '') === withoutServer(own),
};

export const knownDifferences: readonly KnownDifference[] = [
  { ...bareUnknownCommand, since: 80_800 },
  { ...bareUnknownCommand, from: valkeyFrom, since: Number.POSITIVE_INFINITY },
  {
    name: 'OBJECT ENCODING of lists and sets',
    reason: 'lists and sets are listpacks while they are small since 7.2',
    since: redis72,
    concerns: (words) => /^object$/i.test(words[0]) && /^encoding$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => /quicklist|hashtable/.test(peer) && /listpack|quicklist/.test(own),
  },
  {
    name: 'OBJECT ENCODING of sets of integers after a reload',
    reason: '7.0 makes an intset of whatever it loads, 7.2 keeps listpacks as they are',
    since: redis72,
    concerns: (words) => /^object$/i.test(words[0]) && /^encoding$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => peer.includes('intset') && own.includes('listpack'),
  },
  {
    name: 'OBJECT ENCODING of what is built from many arguments',
    reason: '7.2 makes a hash or a sorted set as large as the arguments may need, 7.0 as they do',
    since: redis72,
    concerns: (words) => /^object$/i.test(words[0]) && /^encoding$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => peer.includes('listpack') && /hashtable|skiplist/.test(own),
  },
  {
    name: 'CLIENT SETINFO and NO-TOUCH',
    reason: 'subcommands of 7.2',
    since: redis72,
    concerns: (words) => /^client$/i.test(words[0]) && /^(setinfo|no-touch)$/i.test(words[1] ?? ''),
  },
  {
    name: 'WAITAOF',
    reason: 'a command of 7.2, which COMMAND LIST names too',
    since: redis72,
    concerns: (words) =>
      /^waitaof$/i.test(words[0]) ||
      (/^command$/i.test(words[0]) && /^waitaof$/i.test(words.at(-1) ?? '')),
  },
  {
    name: 'libraries in CLIENT LIST and INFO',
    reason: 'fields of 7.2',
    since: redis72,
    concerns: (words) => /^client$/i.test(words[0]),
    isKnown: (peer, own) => own.replace(/ lib-name=[^\n]*?lib-ver=\S*/g, '') === peer,
  },
  {
    name: 'COMMAND INFO and DOCS, and subcommands of CLIENT in COMMAND LIST',
    reason: '7.2 tells more flags, tips and key specs, and has more subcommands',
    since: redis72,
    concerns: (words) =>
      /^command$/i.test(words[0]) &&
      (/^(info|docs)$/i.test(words[1] ?? '') || words.some((word) => word.startsWith('client|'))),
  },
  {
    name: 'MODULE LIST',
    reason: 'Starling has the modules of Redis 8 built in, and no peer is built with them',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) => /^module$/i.test(words[0]) && /^list$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => !peer.startsWith('-') && own.includes('ReJSON'),
  },
  {
    name: 'HELLO without a password',
    reason: '7.2 mentions the version in the form that its error recommends',
    since: redis72,
    concerns: (words) => words.some((word) => /^hello/i.test(word)),
    isKnown: (peer, own) => own.replaceAll('the HELLO <proto> AUTH', 'the HELLO AUTH') === peer,
  },
  {
    name: 'waiting for several keys',
    reason: '7.2 runs the whole command again when one of its keys may have become ready',
    since: redis72,
    concerns: (words) => isWaitForSeveral(words),
  },
  {
    name: 'failed blocking commands in INFO',
    reason: '7.0 blames a command that waited for the errors of commands since then',
    since: redis72,
    concerns: (words) => /^info$/i.test(words[0]),
    isKnown: (peer, own) => withoutBlame(peer) === withoutBlame(own),
  },
  {
    name: 'DUMP',
    reason: 'the payload names the version of its format, and 7.2 has types of its own',
    since: redis72,
    concerns: (words) => /^dump$/i.test(words[0]),
    isKnown: (peer, own) => ![peer, own].some((reply) => /^(\$-1|_|null|-|error)/.test(reply)),
  },
  {
    name: 'DEBUG LISTPACK',
    reason: 'small lists and sets are listpacks since 7.2',
    since: redis72,
    concerns: (words) => /^debug$/i.test(words[0]) && /^listpack$/i.test(words[1] ?? ''),
  },
  {
    name: 'HELLO with SETNAME',
    reason: 'a name that is none is refused before anything is done since 7.2',
    since: redis72,
    concerns: (words) =>
      /^hello$/i.test(words[0]) && words.some((word) => word.toLowerCase() === 'setname'),
  },
  {
    name: 'names of users in SLOWLOG',
    reason: 'shown by ACL GETUSER and DELUSER before Redis 8',
    since: redis8,
    concerns: (words) => /^slowlog$/i.test(words[0]),
    isKnown: (peer, own) => withoutUsers(peer) === withoutUsers(own),
  },
  {
    name: 'limits of listpacks of sets',
    reason: 'directives of 7.2',
    since: redis72,
    concerns: (words) =>
      /^config$/i.test(words[0]) && words.some((word) => /^set-max-l/i.test(word)),
  },
  {
    name: 'OBJECT REFCOUNT of a small integer',
    reason: 'Starling says that all are shared; Redis shares but some, as with COPY not',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) => /^object$/i.test(words[0]) && /^refcount$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => /^(:|integer )1\b/.test(peer) && /^(:|integer )2147483647\b/.test(own),
  },
  {
    name: 'OBJECT REFCOUNT within a transaction',
    reason: 'in Redis the command that made a value, and what is to be propagated, still hold it',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) => /^object$/i.test(words[0]) && /^refcount$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => /^integer [23]$/.test(peer) && own === 'integer 1',
  },
  {
    name: 'commands of newer versions',
    reason: 'the peer does not know them, as its COMMAND says',
    since: Number.POSITIVE_INFINITY,
    concerns: (words, { commands }) =>
      [...words, words.slice(0, 2).join('|')].some(
        (word) => isNewer(word) && !commands.has(word.toLowerCase()),
      ),
  },
  {
    name: 'a wrong number of arguments for vector sets',
    reason: 'Redis 8 looks at it when it runs: it does not spoil a transaction there',
    from: redis8,
    since: valkeyFrom,
    concerns: (words) => /^v[a-z]+$/i.test(words[0]) && !hasArity(words),
  },
  {
    name: 'options of newer versions',
    reason: 'the peer is older',
    since: Number.POSITIVE_INFINITY,
    concerns: hasNewerOption,
  },
  {
    name: 'commands of newer versions in COMMAND LIST',
    reason: 'they are there',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) => /^command$/i.test(words[0]) && /^list$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => {
      const others = (own.match(/"[^"]*"/g) ?? []).filter(
        (name) => !isNewer(name.slice(1, -1)) || peer.includes(name),
      );
      return (peer.match(/"[^"]*"/g) ?? []).join() === others.join();
    },
  },
  {
    name: 'wrong arguments of BITCOUNT and BITPOS for a missing key',
    reason: 'Valkey refuses them as for any other key',
    since: Number.POSITIVE_INFINITY,
    concerns: hasWrongRange,
  },
  {
    name: 'the lag of groups behind what was trimmed',
    reason: 'Redis 8 corrected it',
    since: redis8,
    concerns: (words) => /^xinfo$/i.test(words[0]),
    isKnown: (peer, own) => withoutLag(peer) === withoutLag(own),
  },
  {
    name: 'an unknown type in SCAN',
    reason: 'an error in Valkey',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) =>
      /^scan$/i.test(words[0]) &&
      / type (?!(string|list|set|zset|hash|stream)\b)/i.test(words.join(' ')),
  },
  {
    name: 'BITCOUNT with a start alone',
    reason: 'an error in Redis, allowed in Valkey',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) => /^bitcount$/i.test(words[0]) && words.length === 3,
  },
  {
    name: 'COMMAND DOCS of commands with newer options',
    reason: 'they are there',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) =>
      /^command$/i.test(words[0]) &&
      /^docs$/i.test(words[1] ?? '') &&
      words.some((word) =>
        /^(hscan|zscan|bitcount|bitop|set|geosearch|geosearchstore|xadd|xtrim|xread(group)?|exec|move)$/i.test(
          word,
        ),
      ),
  },
  {
    name: 'COMMAND INFO and DOCS of CLIENT',
    reason: 'CLIENT CAPA of Valkey is there',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) =>
      /^command$/i.test(words[0]) && words.some((word) => /^client(\|capa)?$/i.test(word)),
  },
  {
    name: 'the offset in ROLE',
    reason: '7.2 counts the commands of the append-only file where there is no replica',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) => /^role$/i.test(words[0]) && words.length === 1,
    isKnown: (peer, own) => peer.replace(/(?<=:|integer )\d+/, '0') === own,
  },
  {
    name: 'MEMORY MALLOC-STATS',
    reason: 'a Redis that was built without jemalloc has no text to show, but says so in a bulk',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) => /^memory$/i.test(words[0]) && /^malloc-stats$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => peer === 'bulk' && own === 'verbatim',
  },
  {
    name: 'timeouts that are too long',
    reason: 'an overflow is told apart from a negative timeout since 7.2',
    since: redis72,
    concerns: (words) => /^b/i.test(words[0]),
    isKnown: (peer, own) => peer.includes('timeout is negative') && own.includes('out of range'),
  },
  {
    name: 'WAIT with a timeout that is too long',
    reason: '7.0 lets the sum with the clock overflow and does not wait',
    since: redis72,
    concerns: (words) => /^wait$/i.test(words[0]) && Number(words[2]) >= 2 ** 62,
  },
  {
    name: 'scores',
    reason: '7.2 writes the shortest text that gives the same number, 7.0 seventeen digits',
    since: redis72,
    concerns: (words) => /^b?z/i.test(words[0]),
    isKnown: haveEqualNumbers,
  },
  {
    name: 'ZRANK and ZREVRANK WITHSCORE',
    reason: 'an option of 7.2',
    since: redis72,
    concerns: (words) => /^z(rev)?rank$/i.test(words[0]) && words.length !== 3,
  },
  {
    name: 'the end of HELP',
    reason: '7.0 says "Prints", 7.2 "Print"',
    since: redis72,
    concerns: (words) => /^help$/i.test(words[1] ?? ''),
    isKnown: (peer, own) => peer.replace('    Prints this', '    Print this') === own,
  },
  {
    name: 'COMMAND GETKEYS of a command without keys',
    reason: '7.2 has an error of its own for it',
    since: redis72,
    concerns: (words) => /^command$/i.test(words[0]) && /^getkeys/i.test(words[1] ?? ''),
  },
  {
    name: 'LSET with an index beyond 32 bits',
    reason: 'Redis 7.2 to 8.8 take the low 32 bits, and overwrite another element',
    since: Number.POSITIVE_INFINITY,
    concerns: (words) => /^lset$/i.test(words[0]) && Math.abs(Number(words[2])) >= 2 ** 31,
  },
  {
    name: 'RESTORE with a time that overflows once the clock is added',
    reason: 'Redis before 8.12 replies OK and drops the key',
    since: Number.POSITIVE_INFINITY,
    concerns: ([name, , time]) =>
      /^restore(-asking)?$/i.test(name) && Number(time) + Date.now() >= 2 ** 63,
  },
  {
    name: 'LPOS with the least rank',
    reason: '7.2 refuses it, 7.0 negates it into itself',
    since: redis72,
    concerns: (words) => /^lpos$/i.test(words[0]) && words.includes(String(-(2n ** 63n))),
  },
  {
    name: 'streams',
    reason: '7.2 tells more of consumers, and wakes groups that wait when their stream is gone',
    since: redis72,
    concerns: (words) => /^x/i.test(words[0]),
  },
  {
    name: 'numbers of shards',
    reason: '7.2 tells them',
    since: redis72,
    concerns: (words) => /^cluster$/i.test(words[0]) && /^myshardid$/i.test(words[1] ?? ''),
  },
  {
    name: 'scripts',
    reason: '7.2 forgets scripts of EVAL, and has other words for some errors',
    since: redis72,
    concerns: (words) => /^(eval|evalsha|fcall|script|function)/i.test(words[0]),
  },
  {
    name: 'rules of users',
    reason: '7.2 keeps them as they were given',
    since: redis72,
    concerns: (words) => /^acl$/i.test(words[0]),
  },
  {
    name: 'digests of sorted sets',
    reason: 'they are made from the text of a score, of which see above',
    since: redis72,
    concerns: (words) => /^debug$/i.test(words[0]) && /^digest/i.test(words[1] ?? ''),
  },
];

const allDifferences = [...knownDifferences, ...newerDifferences, ...valkeyDifferences];

function isOf({ from = 0, since }: KnownDifference, { version }: Kind): boolean {
  return from <= version && version < since;
}

/** Returns true if a known difference forbids sending this command to the peer. */
export function isAvoided(words: Words, kind: Kind, isHeard = false): boolean {
  return allDifferences.some(
    (known) =>
      known.isKnown === undefined &&
      known.isOfWatches === undefined &&
      (isHeard || known.isOfEvents === undefined) &&
      isOf(known, kind) &&
      known.concerns(words, kind),
  );
}

/** Returns true if this command may affect WATCH differently on the two servers. */
export function mayAffectWatchDifferently(words: Words, kind: Kind): boolean {
  return allDifferences.some(
    (known) => known.isOfWatches === true && isOf(known, kind) && known.concerns(words, kind),
  );
}

/** Two replies in the canonical form of `checks.ts`. */
export interface Replies {
  readonly peer: string;
  readonly own: string;
}

/** Returns the name of the known difference that explains two replies, if any. */
export function knownAs(words: Words, kind: Kind, replies: Replies): string | undefined {
  return allDifferences.find(
    (known) =>
      isOf(known, kind) &&
      known.concerns(words, kind) &&
      known.isKnown?.(replies.peer, replies.own, words) === true,
  )?.name;
}

/** Metadata of the commands that newer versions added. */
const newerCommands = JSON.parse(
  readFileSync(new URL('../../golden/command-info-newer.json', import.meta.url), 'utf8'),
) as Readonly<Record<string, { readonly arity: number }>>;

function hasArity(words: Words): boolean {
  const arity = newerCommands[words[0].toLowerCase()]?.arity ?? -1;
  return arity > 0 ? words.length === arity : words.length >= -arity;
}

function isNewer(word: string): boolean {
  return word.toLowerCase() in newerCommands || newerNames.has(word.toLowerCase());
}

/** BITCOUNT key start end unit, BITPOS key bit start end unit. */
function hasWrongRange(words: Words): boolean {
  if (!/^bit(count|pos)$/i.test(words[0])) return false;
  const [start, end, unit, ...more] = words.slice(/^bitpos$/i.test(words[0]) ? 3 : 2);
  const isNumber = (word: string | undefined): boolean =>
    word === undefined || /^(0|-?[1-9]\d{0,17})$/.test(word);
  const isUnit = unit === undefined || /^(bit|byte)$/i.test(unit);
  return more.length > 0 || !isUnit || !isNumber(start) || !isNumber(end);
}

const never = Number.POSITIVE_INFINITY;

/**
 * Patterns of requests with an option that Redis 7.2 rejects, each with the first versions of Redis
 * and Valkey that accept the option.
 */
const newerOptions: readonly (readonly [request: RegExp, redis: Version, valkey: Version])[] = [
  [/^bitop (diff1?|andor|one) /is, 80_200, never],
  [
    /^client (list (id \S+ .*[a-z]|type \S+ \S|(?!id|type)\S+ )|kill id \S+ \d|kill .*(maxage|idle|not-|flags|name|db|capa|ip|lib-ver) )/is,
    never,
    90_000,
  ],
  [/^geosearch(store)? .* bypolygon /is, never, 90_000],
  [/^hsetex .* (nx|xx) .*fields/is, never, 90_000],
  [/^bgsave cancel/i, never, 80_100],
  [/^hscan .* novalues\b/is, 70_400, 80_000],
  [/^script (show|help)\b/i, never, 80_000],
  [
    /^h(p?expire(at)?|[gs]etex) .* fields .* (nx|xx|gt|lt|f[nx]x|[ep]x(at)?|persist|keepttl|x)\b/is,
    80_400,
    never,
  ],
  // Other versions store ENTRIESREAD unchanged even if it exceeds the number of entries ever added.
  [/^xgroup .* entriesread [1-9]/is, 80_800, never],
  [/^xadd .* idmp(auto)? /is, 80_600, never],
  [/^xread(group)? .*claim /is, 80_400, never],
  [/^set .* ifeq\b/is, 80_400, 80_100],
  [/^set .* ifeq .* ifeq /is, 80_400, never],
  [/^set .* if(ne|deq|dne)\b/is, 80_400, never],
  [/^x(add|trim) .* (keepref|delref|acked)\b/is, 80_200, never],
  [/^xread(group)? .* \+/is, 70_400, 80_000],
  [/^z(inter|union)(store)? .* aggregate count/is, 80_800, never],
];

function hasNewerOption(words: Words, { version }: Kind): boolean {
  const request = words.join(' ');
  return newerOptions.some(([option, redis, valkey]) => {
    const isOlder = version < (version >= valkeyFrom ? valkeyFrom + valkey : redis);
    return isOlder && option.test(request);
  });
}

/** Returns true for a command that blocks on several keys without a timeout. */
function isWaitForSeveral(words: Words): boolean {
  if (/^b(zm|lm)pop$/i.test(words[0])) return words[1] === '0' && words[2] !== '1';
  const isOfKeys = /^b([lr]pop|zpopm(in|ax))$/i.test(words[0]);
  return isOfKeys && words.length > 3 && words[words.length - 1] === '0';
}

function withoutUsers(reply: string): string {
  return reply.replace(/("ACL","(?:GETUSER|DELUSER)")(?:,"[^"]*")+/gi, '$1');
}

function withoutBlame(info: string): string {
  return info.replace(/^(cmdstat_b[lrz].*failed_calls)=\d+$/gm, '$1');
}

/** Returns true if two replies differ only in number formatting. */
function haveEqualNumbers(peer: string, own: string): boolean {
  const [peers, owns] = [peer, own].map((reply) =>
    reply.split(/\r\n|[ ,{}[\]"]/).filter((part) => !part.startsWith('$')),
  );
  if (peers.length !== owns.length) return false;
  return peers.every((part, i) => part === owns[i] || Number(part) === Number(owns[i]));
}
