/**
 * Known cases in which Starling behaves like Redis 7.2 and therefore differs from Redis 8, or from
 * both Redis 8 and Valkey 9.
 */
import type { KnownDifference } from './differences.ts';
import { valkeyFrom } from './servers.ts';
import type { Words } from './wire.ts';
import { isWording } from './wordings.ts';

const ofRedis8 = { from: 80_000, since: valkeyFrom } as const;
const ofRedis88 = { from: 80_800, since: valkeyFrom } as const;
const ofBoth = { from: 80_000, since: Number.POSITIVE_INFINITY } as const;

export function isOne(...names: readonly string[]): (words: Words) => boolean {
  return (words) => names.includes(words[0].toLowerCase());
}

export function isError(reply: string): boolean {
  return /^(-|error )/.test(reply);
}

/** If an entry has no `isKnown` function, the test does not send the commands that it concerns. */
export const newerDifferences: readonly KnownDifference[] = [
  {
    name: 'rules of users for databases, and CLIENT IMPORT-SOURCE',
    reason: 'only Valkey has them',
    since: valkeyFrom,
    concerns: ([name, subcommand, ...words]) =>
      /^client$/i.test(name)
        ? /^import-source$/i.test(subcommand ?? '')
        : /^acl$/i.test(name) && words.some((word) => /^(db=|alldbs|resetdbs)/i.test(word)),
  },
  {
    name: 'CLUSTER REPLICATE with two words',
    reason: 'only Valkey has CLUSTER REPLICATE NO ONE',
    since: valkeyFrom,
    concerns: ([name, subcommand]) =>
      /^cluster$/i.test(name) && /^replicate$/i.test(subcommand ?? ''),
    isKnown: (peer, own) =>
      own.includes('cluster support disabled') && peer.includes('wrong number of arguments'),
  },
  {
    ...ofRedis8,
    name: 'the name of the server, and its modules',
    reason: 'Lua is one in Valkey, and vector sets are one in Redis 8',
    concerns: isOne('hello', 'module', 'lolwut'),
  },
  {
    ...ofRedis8,
    name: 'flags, tips and arguments of commands',
    reason: 'Valkey has more of them',
    concerns: isOne('command'),
  },
  {
    ...ofRedis8,
    name: 'figures of INFO',
    reason: 'errors are counted at other places',
    concerns: isOne('info'),
  },
  {
    ...ofRedis8,
    name: 'cursors that are no numbers',
    reason: 'refused in Valkey',
    concerns: ([name, ...args]) =>
      /^[hsz]?scan$/i.test(name) && !/^\d+$/.test(args[name.length === 4 ? 0 : 1] ?? '0'),
  },
  {
    ...ofBoth,
    name: 'the wording of errors',
    reason: 'some name what was wrong, and none names Redis: see `wordings.ts`',
    concerns: () => true,
    isKnown: (peer, own, words) => isWording(words, peer, own),
  },
  {
    ...ofBoth,
    name: 'HELLO on connections of their own',
    reason: 'it names the server',
    concerns: (words) => /hello/i.test(words.join(' ')),
    isKnown: (peer, own) => withoutServer(peer) === withoutServer(own),
  },
  {
    ...ofBoth,
    name: 'wrong times for a key that is missing',
    reason: 'GETEX looks at the time first',
    concerns: isOne('getex'),
    isKnown: (peer, own) => isError(peer) && /^(\$-1|_|null)/.test(own),
  },
  {
    ...ofBoth,
    name: 'LIMIT with a negative offset for a large sorted set',
    reason: 'counted from the other end, where a small one, and Redis 7.2, has nothing',
    concerns: (words) => /^z(rev)?range\S* .* limit -\d/is.test(words.join(' ')),
    isKnown: (peer, own) => !isError(peer) && /^(\*0|array \[\])/.test(own),
  },
  {
    ...ofBoth,
    name: 'the same, where the data would differ',
    reason: 'the same',
    concerns: (words) => /^zrangestore .* limit -\d/is.test(words.join(' ')),
  },
  {
    ...ofBoth,
    name: 'numbers of base 16 or behind a blank',
    reason: 'refused, so that the data would differ',
    concerns: (words) => words.some((word) => /0x|^\(? /i.test(word)),
  },
  {
    ...ofBoth,
    name: 'texts that are no numbers to SORT',
    reason: 'refused',
    concerns: isOne('sort', 'sort_ro'),
    isKnown: (peer, own) => isError(peer) && !isError(own),
  },
  {
    ...ofRedis8,
    name: 'encodings of hashes whose fields did expire',
    reason: 'Starling tells `listpackex` only while one has a time',
    concerns: isOne('object', 'debug'),
    isKnown: (peer, own) => peer.replace('$10', '$8').replace('listpackex', 'listpack') === own,
  },
  {
    ...ofBoth,
    name: 'SORT with STORE',
    reason: 'it is refused where an element is blank or empty, and the data would differ',
    concerns: (words) => /^sort /i.test(words.join(' ')) && / store /i.test(words.join(' ')),
  },
  {
    ...ofBoth,
    name: 'encodings of strings and lists',
    reason: 'longer strings are embedded, and lists become listpacks again at another length',
    concerns: isOne('object', 'debug'),
    isKnown: (peer, own) =>
      [/embstr|raw/, /quicklist|listpack/].some((one) => one.test(peer) && one.test(own)),
  },
  {
    ...ofBoth,
    name: 'the version in payloads of DUMP',
    reason: 'Valkey 9 has a version of its own',
    concerns: isOne('dump'),
    isKnown: (peer, own) =>
      !isError(peer) && !isError(own) && peer !== '$-1\r\n' && own !== '$-1\r\n',
  },
  {
    ...ofRedis8,
    name: 'digits of places',
    reason: 'Redis 8 prints as many as tell them apart, not 17 behind the point',
    concerns: (words) => /^geo/i.test(words[0]),
    isKnown: (peer, own) => hasEqualDoubles(peer, own),
  },
  {
    ...ofRedis8,
    name: 'names of commands of vector sets',
    reason: 'a module tells them as it writes them',
    concerns: () => true,
    isKnown: (peer, own) =>
      peer.replace(/(?<=cmd=|for ')V[A-Z]+/g, (name) => name.toLowerCase()) === own,
  },
  {
    ...ofBoth,
    name: 'LREM with the least count',
    reason: 'refused, but append-only files and primaries of 7.2 may have it',
    concerns: ([name, , count]) => /^lrem$/i.test(name) && count === String(-(2n ** 63n)),
  },
  {
    ...ofRedis8,
    since: 80_800,
    name: 'CLIENT UNBLOCK',
    reason: 'it can crash Redis 8.0.6',
    concerns: ([name, subcommand]) => /^client$/i.test(name) && /^unblock$/i.test(subcommand ?? ''),
  },
  {
    ...ofRedis88,
    name: 'fields about IDMP and XNACK in XINFO STREAM',
    reason: 'Starling shows them only for streams that use these: older clients refuse them',
    concerns: isOne('xinfo'),
    isKnown: (peer, own) => withoutUnusedState(peer) === withoutUnusedState(own),
  },
  {
    ...ofRedis88,
    name: 'NX or XX after a condition on the value in SET',
    reason: 'Redis 8.8 refuses them only before it; Valkey and Starling in either order',
    concerns: (words) => /^set .* ifd?(eq|ne) .* [nx]x\b/is.test(words.join(' ')),
  },
  {
    ...ofRedis88,
    name: 'VADD with REDUCE to more dimensions than the vector has',
    reason: 'Redis 8.0 and Starling accept it',
    concerns: (words) => {
      const [, to, from] = /^vadd .* reduce (\d+) values (\d+)/is.exec(words.join(' ')) ?? [];
      return Number(to) > Number(from);
    },
  },
  {
    ...ofBoth,
    name: 'MSETEX with a repeated time',
    reason: 'peers rewrite only one of them, and then cannot load the command from their log',
    concerns: (words) => /^msetex .* px .* px /is.test(words.join(' ')),
  },
  {
    ...ofRedis88,
    name: 'a zero byte in a malformed request',
    reason: 'older versions and Starling look for the end of a line only up to it',
    concerns: ([name, bytes]) => name === 'noise' && bytes.includes('\0'),
  },
];

/**
 * Removes from an XINFO STREAM reply the IDMP and XNACK fields that still have their initial
 * values. Also removes the element count at the start of the reply.
 */
function withoutUnusedState(reply: string): string {
  const unused = String.raw`(idmp-(duration|maxsize)\D+100|([pi]ids-[a-z]+|nacked-count)\D+0)`;
  return reply
    .replace(new RegExp(String.raw`\$\d+\r\n${unused}\r\n|"${unused},`, 'g'), '')
    .replace(/^[*%]\d+/, '');
}

/** Compares numbers to 17 decimal places. */
function hasEqualDoubles(peer: string, own: string): boolean {
  const [one, other] = [peer, own].map((reply) =>
    reply.replace(/\$\d+/g, '').split(/[\r\n, "[\]]+/),
  );
  return (
    one.length === other.length &&
    one.every((part, i) => part === other[i] || Math.abs(Number(part) - Number(other[i])) < 1e-17)
  );
}

/** Removes the server name from a HELLO reply. */
export function withoutServer(reply: string): string {
  return reply.replace(/(server\r\n)\$\d\r\n(redis|valkey)/g, '$1');
}

/** Removes the lag from an XINFO reply. */
export function withoutLag(reply: string): string {
  return reply
    .replace(/\$3\r\nlag\r\n(:-?\d+|\$-1|_)/g, '')
    .replace(/"lag"[,:] ?(integer -?\d+|null)/g, '');
}
