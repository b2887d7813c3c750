/** Known cases in which Starling behaves like Redis and therefore differs from Valkey 9. */
import type { KnownDifference } from './differences.ts';
import { isError, isOne, withoutLag, withoutServer } from './newer-differences.ts';
import { valkeyFrom } from './servers.ts';
import type { Words } from './wire.ts';

const ofValkey = { from: valkeyFrom, since: Number.POSITIVE_INFINITY } as const;

const noAuth = '-NOAUTH Authentication required.';

/** If an entry has no `isKnown` function, the test does not send the commands that it concerns. */
export const valkeyDifferences: readonly KnownDifference[] = [
  {
    ...ofValkey,
    name: 'LOLWUT VERSION without a number',
    reason: 'an error in Valkey, which has pictures of its own',
    concerns: isOne('lolwut'),
    isKnown: (peer, own) => isError(peer) !== isError(own),
  },
  {
    ...ofValkey,
    name: 'COMMAND DOCS',
    reason: 'Valkey deprecates less, and describes options of its own',
    concerns: ([name, subcommand]) => /^command$/i.test(name) && /^docs$/i.test(subcommand ?? ''),
  },
  {
    ...ofValkey,
    name: 'flags of commands and of their keys',
    reason: 'Valkey has more of them, and says that STORE overwrites',
    concerns: isOne('command'),
    isKnown: (peer, own) => withoutFlags(peer) === withoutFlags(own),
  },
  {
    ...ofValkey,
    name: 'errors and hits in INFO',
    reason:
      'for the errors in this table; SCAN with TYPE looks no key up; SCRIPT FLUSH runs CONFIG GET',
    concerns: isOne('info'),
    isKnown: (peer, own) => withoutErrors(peer) === withoutErrors(own),
  },
  {
    ...ofValkey,
    name: 'negative cursors',
    reason: 'refused in Valkey, before anything else is looked at',
    concerns: ([name]) => /^[hsz]?scan$/i.test(name),
    isKnown: (peer) => peer.includes('ERR invalid cursor'),
  },
  {
    ...ofValkey,
    name: '`keymiss` of a negative cursor',
    reason: 'the same',
    isOfEvents: true,
    concerns: ([name, , cursor = '0']) => /^[hsz]scan$/i.test(name) && !/^\d+$/.test(cursor),
  },
  {
    ...ofValkey,
    name: 'READWRITE without a cluster',
    reason: 'replicas send clients on there too',
    concerns: isOne('readwrite'),
    isKnown: (peer, own) => isFine(peer) && own.includes('cluster support disabled'),
  },
  {
    ...ofValkey,
    name: 'READONLY without a cluster',
    reason: 'the same, and CLIENT LIST shows it from then on',
    concerns: ([name, ...args]) => /^readonly$/i.test(name) && args.length === 0,
  },
  {
    ...ofValkey,
    name: 'a wrong request before the password',
    reason: 'Valkey asks for the password first',
    concerns: () => true,
    isKnown: (peer, own) => {
      const [peers, owns] = [peer, own].map((replies) => withoutServer(replies).split('\r\n'));
      return peers.every((line, i) => line === owns[i] || (line === noAuth && isWrong(owns[i])));
    },
  },
  {
    ...ofValkey,
    name: 'multi=0 in CLIENT LIST outside of a transaction',
    reason: 'it is -1 in Redis',
    concerns: isOne('client'),
    isKnown: (peer, own) => peer.replaceAll('multi=0', 'multi=-1') === own,
  },
  {
    ...ofValkey,
    name: 'how users are shown',
    reason: 'Valkey leaves out `sanitize-payload`, and shows databases',
    concerns: ([name, subcommand]) =>
      /^acl$/i.test(name) && /^(list|getuser)$/i.test(subcommand ?? ''),
    isKnown: (peer, own) => rulesIn(peer) === rulesIn(own),
  },
  {
    ...ofValkey,
    name: 'numbers of clients in CLIENT LIST, words behind CLIENT UNBLOCK',
    reason: 'the former have to be above 0, the latter are passed over',
    concerns: ([name, subcommand]) =>
      /^client$/i.test(name) && /^(list|unblock)$/i.test(subcommand ?? ''),
    isKnown: (peer, own) => isError(peer) !== isError(own),
  },
  {
    ...ofValkey,
    name: 'events of what is given a time in the past',
    reason: '`expired` and `hexpired` in Valkey, `del` and `hdel` in Redis',
    isOfEvents: true,
    concerns: isOfThePast,
  },
  {
    ...ofValkey,
    name: 'the sign of a score of -0',
    reason: 'a listpack forgets it, and Valkey makes none where any of the first members is long',
    concerns: ([name]) => /^b?z/i.test(name),
    isKnown: (peer, own) => withoutZeroSign(peer) === withoutZeroSign(own),
  },
  {
    ...ofValkey,
    name: '`keymiss` of GETEX with a wrong time',
    reason: 'Valkey looks at the time first, Redis at the key',
    isOfEvents: true,
    concerns: ([name, , , time = '1']) => /^getex$/i.test(name) && !/^0*[1-9]\d{0,14}$/.test(time),
  },
  {
    ...ofValkey,
    name: '`keymiss` of HGETEX',
    reason: 'only Valkey tells it',
    isOfEvents: true,
    concerns: isOne('hgetex'),
  },
  {
    ...ofValkey,
    name: '`keymiss` of HTTL and its kin with a wrong list of fields',
    reason: 'Valkey looks at the list first, Redis 8 and Starling at the key',
    isOfEvents: true,
    concerns: (words) => /^hp?(ttl|expiretime)$/i.test(words[0]) && hasWrongFields(words),
  },
  {
    ...ofValkey,
    name: 'SET with a time that is over',
    reason: 'it removes the key in Valkey, in Redis the next command that looks for it does',
    concerns: (words) => /^set$/i.test(words[0]) && isOfThePast(words),
  },
  {
    ...ofValkey,
    name: 'digests of hashes whose fields expire',
    reason: 'Redis 8 marks these fields',
    concerns: (words) => /^debug digest/i.test(words.join(' ')),
  },
  {
    ...ofValkey,
    name: 'encodings of hashes whose fields expire',
    reason: 'never a listpack in Valkey',
    concerns: isOne('object', 'debug'),
    isKnown: (peer, own) => peer.includes('hashtable') && own.includes('listpack'),
  },
  {
    ...ofValkey,
    name: 'CLIENT REPLY in a transaction',
    reason: 'refused in Valkey',
    concerns: (words) => /^(multi )?client reply/i.test(words.join(' ')),
    isKnown: (peer, own) =>
      /^(-|error )ERR Command 'client\|reply' not allowed/.test(peer) && /QUEUED/.test(own),
  },
  {
    ...ofValkey,
    name: 'the same on connections of their own, where the replies to come differ',
    reason: 'the same',
    concerns: (words) => /^multi client reply/i.test(words.join(' ')),
  },
  {
    ...ofValkey,
    name: 'CLUSTER KEYSLOT without a cluster',
    reason: 'Valkey answers',
    concerns: ([name, subcommand]) =>
      /^cluster$/i.test(name) && /^keyslot$/i.test(subcommand ?? ''),
    isKnown: (peer, own) =>
      /^(:|integer )\d+/.test(peer) && own.includes('cluster support disabled'),
  },
  {
    ...ofValkey,
    name: 'a quote that ends within a word of an inline request',
    reason: 'an error in Redis, the end of an argument in Valkey',
    concerns: (words) => words.length === 1 && /".*"[^\s\r\n]/.test(words[0]),
    isKnown: (peer, own) => !peer.includes('unbalanced') && own.includes('unbalanced quotes'),
  },
  {
    ...ofValkey,
    name: 'arguments that do not end with a line end',
    reason: 'Valkey looks whether there is one',
    concerns: (words) => words.length === 1 && words[0].includes('\r\n'),
    isKnown: (peer) => peer.includes('Protocol error: invalid CRLF in request'),
  },
  {
    ...ofValkey,
    name: 'requests that do not keep to the protocol',
    reason: 'Valkey reads further before it answers',
    concerns: (words) => words.length === 1 && words[0].includes('\r\n'),
    isKnown: (peer, own) => /Protocol error/.test(peer) && /Protocol error/.test(own),
  },
  {
    ...ofValkey,
    name: 'a line with a NUL byte in a request',
    reason: 'Redis looks for its end only up to that byte, and waits for more',
    concerns: (words) => words.length === 1 && words[0].includes('\0'),
    isKnown: (peer, own) => {
      const [waits, ends] = [own, peer].map((replies) => replies.replace(/\(\d+ replies\)/, ''));
      return ends.replace(/-ERR Protocol error: expected [^\r]*\r\n/, '') === waits;
    },
  },
  {
    ...ofValkey,
    name: 'changes among bytes that do not keep to the protocol',
    reason: 'for the same reasons one side may run a request that the other does not reach',
    concerns: ([name, bytes]) => name === 'noise' && bytes.includes('SET'),
  },
  {
    ...ofValkey,
    name: 'encodings of sorted sets without the long member that ZADD looked for',
    reason: 'Valkey makes room for it before it sees that XX forbids it',
    concerns: looksForLongMember,
  },
  {
    ...ofValkey,
    name: 'the lag of groups behind what was trimmed',
    reason: 'Redis 8 corrected it',
    concerns: isOne('xinfo'),
    isKnown: (peer, own) => withoutLag(peer) === withoutLag(own),
  },
  {
    ...ofValkey,
    name: 'times of fields beyond 2^46 milliseconds',
    reason: 'Redis and Starling refuse them',
    concerns: isLateField,
  },
  {
    ...ofValkey,
    name: 'LTRIM that removes nothing',
    reason: 'no change in Valkey: a transaction on the watched list runs',
    isOfWatches: true,
    concerns: isOne('ltrim'),
  },
];

function isWrong(reply: string | undefined): boolean {
  return /^-ERR (wrong number of arguments for '(?!auth|hello|quit|reset)|unknown (sub)?command)/.test(
    reply ?? '',
  );
}

function isFine(reply: string): boolean {
  return /^(\+OK|simple OK)/.test(reply);
}

/** Extracts the permission rules from an ACL LIST or ACL GETUSER reply. */
function rulesIn(reply: string): string {
  return reply
    .split(/[\s",:[\]{}]+/)
    .filter((word) => !/^([$*%~]?\d*|sanitize-payload|databases|alldbs)$/.test(word))
    .join(' ');
}

/** Removes the flags, which are simple strings, from a COMMAND reply. */
function withoutFlags(reply: string): string {
  return reply.replace(/\+@?\w+|simple \w+|notes[:,] ?…|,/g, '').replaceAll('[]', '');
}

/** Removes the error, hit, miss and expiry counters from canonical INFO lines. */
function withoutErrors(info: string): string {
  return info
    .replace(/^(errorstat_\w+|keyspace_(hits|misses)|total_error_replies|expired_keys):.*\n?/gm, '')
    .replace(/^cmdstat_(config\|get|ping|echo|quit):.*\n?|(rejected|failed)_calls=\d+/gm, '')
    .replace(/,(keys_with_volatile_items=0)?$/gm, '')
    .replaceAll('keys_with_volatile_items', 'subexpiry');
}

/** Replaces -0 with 0 in a reply. */
function withoutZeroSign(reply: string): string {
  return reply.replaceAll('$2\r\n-0\r\n', '$1\r\n0\r\n').replaceAll(',-0\r\n', ',0\r\n');
}

function isOfThePast([name, , ...args]: Words): boolean {
  const isPast = (time: string | undefined, isAt: boolean, isMs: boolean): boolean =>
    Number(time) <= (isAt ? Date.now() / (isMs ? 1 : 1000) : 0);
  const direct = /^h?(p?)expire(at)?$/i.exec(name);
  if (direct !== null) return isPast(args[0], direct[2] !== undefined, direct[1] !== '');
  const isOver = (word: string, i: number): boolean => {
    const option = /^(e|p)x(at)?$/i.exec(word);
    if (option === null) return false;
    return isPast(args[i + 1], option[2] !== undefined, /p/i.test(option[1]));
  };
  return /^(getex|hgetex|hsetex|set|msetex)$/i.test(name) && args.some(isOver);
}

/** The lowest limit that the test sets for the member length of listpack sorted sets. */
const longMemberFrom = 8;

function looksForLongMember([name, ...args]: Words): boolean {
  const first = args.findIndex((word, i) => i > 0 && !/^(nx|xx|gt|lt|ch|incr)$/i.test(word));
  if (!/^(zadd|geoadd)$/i.test(name) || first < 0) return false;
  const step = /^z/i.test(name) ? 2 : 3;
  const members = args.slice(first).filter((_, i) => i % step === step - 1);
  const hasXx = args.slice(1, first).some((word) => /^xx$/i.test(word));
  return hasXx && members.some((member) => member.length > longMemberFrom);
}

/** Returns true unless the key is followed by FIELDS and the correct count. */
function hasWrongFields([, , keyword, count, ...fields]: Words): boolean {
  return !/^fields$/i.test(keyword ?? '') || count !== String(fields.length);
}

/** Returns true if an HEXPIRE command, HSETEX or HGETEX sets a field expiry beyond 2^46 ms. */
function isLateField([name, key, ...args]: Words): boolean {
  const units: Readonly<Record<string, number>> = { ex: 1000, exat: 1000, px: 1, pxat: 1 };
  const unit = /^hp?expire(at)?$/i.test(name) ? 1000 ** Number(/^he/i.test(name)) : undefined;
  const times = /^h[sg]etex$/i.test(name)
    ? args.map((word, i) => (units[word.toLowerCase()] ?? 0) * Number(args[i + 1]))
    : [(unit ?? 0) * Number(args[0])];
  return key !== undefined && times.some((time) => time + Date.now() >= 2 ** 46);
}
