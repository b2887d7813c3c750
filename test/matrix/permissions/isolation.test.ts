/**
 * Runs each data command, as a generated user, on two deployments that differ only in the values
 * that the user may not read with that command.
 *
 * (1) The replies are equal, and so are the readable keys afterwards.
 * (2) Keys that the user may not write, and indexes of keys that it may not read, do not change.
 * (3) A request that one selector allows in full is not refused.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import { catalogOf } from '../../../src/database/types/search/catalog/catalog.ts';
import type { Words } from '../../compat/differential/wire.ts';
import { contentsOf } from '../contents.ts';
import { commandsOf, schema, tag, valueOfKind } from '../data.ts';
import { drawRequest } from '../requests.ts';
import { type Entry, table } from '../table.ts';
import { consoleOf, type Deployment, deployments, restOf } from './deployments.ts';

const namesOf = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/**
 * Redis 8.8 has the same exceptions for its core commands. For writes to vector sets it requires
 * read access too, which would break the write-only users of earlier releases.
 */
const exceptions = {
  /** These act on a whole database, whatever the key patterns are. */
  ignoreKeys: namesOf('flushall flushdb swapdb cluster|flushslot trimslots randomkey'),
  /** Spelling dictionaries are not keys. */
  shared: /ft\.dict/,
  /** With write access alone, these reveal whether an element exists, or a size or a type. */
  probe: namesOf(`
    sadd saddex srem sismember sexpire sexpireat spexpire spexpireat spersist hset hsetex hsetnx
    hdel hexists hstrlen hexpire hexpireat hpexpire hpexpireat hpersist zadd zrem zremrangebylex
    geoadd linsert lrem pfadd vadd vrem vsetattr bf.add bf.madd bf.insert cf.addnx
    cf.insertnx cf.del delifeq`),
};

const areas = ['app', 'billing'] as const;
type Area = (typeof areas)[number];
type Grant = { readonly commands: string } & Readonly<Record<Area, '' | 'R' | 'W' | 'RW'>>;

const application: Grant = { commands: '+@read +@write', app: 'RW', billing: '' };
const expiry: Grant = { commands: '+exists +expire', app: '', billing: 'RW' };
const writer: Grant = { commands: '+@all', app: 'W', billing: 'W' };
/** The users of the first rounds. */
const fixedUsers = [[application, expiry], [writer]];
const surfaces = ['connection', 'transaction', 'script', 'console', 'rest'] as const;
const areaOf = (key = ''): Area | undefined =>
  areas.find((area) => key.startsWith(`${tag}${area}:`));

interface Case {
  readonly entry: Entry;
  readonly grants: readonly Grant[];
  readonly usesRoles: boolean;
  readonly surface: (typeof surfaces)[number];
  readonly setup: readonly Words[];
  readonly words: Words;
}

const shape = { size: 'compact', life: 'lasting' } as const;
/** What the commands without keys find. */
const background = [
  ...commandsOf(
    `FT.CREATE hashes ${schema}; FT.CREATE documents PREFIX 1 ${tag}billing: ${schema}`,
  ),
  ...areas.flatMap((area) =>
    (['document', 'series'] as const).flatMap((kind) =>
      commandsOf(valueOfKind(kind, shape), `${tag}${area}:${kind}`),
    ),
  ),
  `FT.CREATE filtered FILTER @g=="red" ${schema}`.split(' '),
  `FT.CREATE own PREFIX 1 ${tag}app: ${schema}`.split(' '),
  ['FT.ALIASADD', 'invoices', 'documents'],
];
/** Requests that reach keys in ways that the templates do not. */
const indirect = [
  ...[
    'FT.INFO filtered',
    'FT.ALIASUPDATE invoices own',
    'FT.SEARCH hashes *',
    'FT.DROPINDEX documents',
  ],
  ...['FT.AGGREGATE hashes * LOAD *', 'FT.SPELLCHECK hashes peanus', 'FT.EXPLAIN hashes pea*'],
  ...['BM25STD', 'BM25', 'TFIDF'].map(
    (scorer) => `FT.SEARCH hashes walnut|peanut WITHSCORES EXPLAINSCORE SCORER ${scorer}`,
  ),
  'FT.AGGREGATE hashes walnut ADDSCORES',
  `FT.CREATE invoices PREFIX 1 ${tag}app: ${schema}`,
  `FT.CREATE counter FILTER @g=="red" ${schema}`,
  `SORT ${tag}app:list BY nosort GET ${tag}billing:*->t`,
].map((line) => line.split(' '));

function drawGrant({ name }: Entry, prng: Prng): Grant {
  const commands = prng.pick(['+@all', '+@read', '+@write', `+${name}`, `+@all -${name}`]);
  const [app, billing] = areas.map(() => prng.pick(['', '', 'R', 'W', 'RW'] as const));
  return { commands, app, billing };
}

/** In round 0, an application that may only expire another's keys directs the command at them. */
function drawCase(entry: Entry, round: number, prng: Prng, given?: Words): Case {
  const { prefix, setup, words } = drawRequest(entry, shape, prng);
  const places = Array.from({ length: 10 }, () => (round === 0 ? 'billing' : prng.pick(areas)));
  const placed = (word: string): string =>
    word.startsWith(prefix)
      ? `${tag}${places[Number(word[prefix.length])]}:${word.slice(prefix.length)}`
      : word;
  const drawn = Array.from({ length: 1 + prng.below(3) }, () => drawGrant(entry, prng));
  const own = given
    ? [['RPUSH', `${tag}app:list`, 'document']]
    : setup.map((line) => line.map(placed));
  return {
    entry,
    grants: fixedUsers[round] ?? drawn,
    usesRoles: prng.chance(0.5),
    surface: prng.pick(entry.flags.includes('blocking') ? surfaces.slice(1, 3) : surfaces),
    setup: [...(given || entry.reach !== 'keys' ? background : []), ...own],
    words: given ?? words.map(placed),
  };
}

/** The model: the grants that allow the command. */
function grantsFor({ entry: { flags, name }, grants }: Case): Grant[] {
  const category = flags.includes('write') ? '+@write' : flags.includes('readonly') && '+@read';
  return grants.filter(({ commands }) => {
    const rules = commands.split(' ');
    return (
      !rules.includes(`-${name}`) &&
      rules.some((rule) => ['+@all', `+${name}`, category].includes(rule))
    );
  });
}

function may(one: Case, access: 'R' | 'W', key: string): boolean {
  const area = areaOf(key);
  return area !== undefined && grantsFor(one).some((grant) => grant[area].includes(access));
}

function userCommands({ grants, usesRoles }: Case): Words[] {
  const lists = grants.map((grant) => [
    ...grant.commands.split(' '),
    ...areas.filter((area) => grant[area] !== '').map((area) => `%${grant[area]}~${tag}${area}:*`),
  ]);
  const user = 'ACL SETUSER u reset on >pw +eval +multi +exec'.split(' ');
  if (!usesRoles) return [[...user, ...lists.map((rules) => `(${rules.join(' ')})`)]];
  return [
    ...lists.map((rules, i) => ['ACL', 'SETROLE', `r${i}`, 'resetkeys', '-@all', ...rules]),
    [...user, `role=${lists.map((_, i) => `r${i}`)}`],
  ];
}

const otherWords = new Map(
  Object.entries({
    walnut: 'peanut',
    red: 'tan',
    AAAABBBB: 'BBBBAAAA',
    7: '8',
    23: '24',
    0.5: '0.25',
  }),
);

/** Returns a command that builds another value of the same size. */
function varied([name, key, ...rest]: Words): Words {
  const vary = (word: string) =>
    otherWords.get(word) ?? word.replace(/^77/, '88').replace('"n":2', '"n":3');
  return [name, key, ...(name === 'FT.CREATE' ? rest : rest.map(vary))];
}

/** Returns a function that runs a case on fresh data. */
function runnerOf(deployment: Deployment) {
  const { front, primary, stage } = deployment;
  const withUsers = primary.server.engine.cluster === undefined ? [primary] : stage.nodes;
  for (const node of withUsers) node.order('ACL SETUSER u on >pw');
  front.await('ACL USERS', /,u/);
  const [web, rest] = [consoleOf(deployment), restOf(deployment)];
  const ask = (...commands: Words[]) => front.askAll([['AUTH', 'u', 'pw'], ...commands]);
  const send = {
    connection: (words: Words) => ask(words),
    transaction: (words: Words) => ask(['MULTI'], words, ['EXEC']),
    script: (words: Words) => ask(['EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...words]),
    console: (words: Words) => web('/api/commands', { commands: [words] }),
    rest: (words: Words) => rest('/', words),
  };
  const entries = () => [...catalogOf(primary.server.engine.keyspace).entries];
  const state = () => ({
    keys: contentsOf(primary),
    indexes: new Map(
      entries().map(({ aliases, definition, synonyms }) => [
        `${definition.prefixes[0]} ${definition.name}`,
        JSON.stringify([
          definition,
          [...aliases].filter((alias) => !isHidden(alias)),
          [...synonyms.groups],
        ]),
      ]),
    ),
  });
  const isHidden = (alias: string) => entries().some(({ definition }) => definition.name === alias);
  return (one: Case, setup: readonly Words[]) => {
    for (const node of withUsers) assert.doesNotMatch(String(node.askAll(userCommands(one))), /-/);
    const drops = entries().map(({ definition }) => ['FT.DROPINDEX', definition.name]);
    primary.askAll([...drops, ['FLUSHALL'], ...setup]);
    const before = state();
    // A server numbers its vector sets, and the twin skips some cases.
    const reply = JSON.stringify(send[one.surface](one.words)).replace(/vset-uid\D+\d+/, '');
    return { before, reply, after: state() };
  };
}

function differing(one: ReadonlyMap<string, string>, other: ReadonlyMap<string, string>): string[] {
  return [...new Set([...one.keys(), ...other.keys()])].filter(
    (key) => one.get(key) !== other.get(key),
  );
}

function* faultsOf(one: Case, runners: readonly ReturnType<typeof runnerOf>[]): Generator<string> {
  const { entry, setup, words } = one;
  const { after, before, reply } = runners[0](one, setup);
  for (const key of differing(before.keys, after.keys))
    if (!may(one, 'W', key)) yield `wrote ${key}`;
  for (const index of differing(before.indexes, after.indexes)) {
    const isOwn = may(one, 'R', index) || (entry.reach === 'sweep' && may(one, 'W', index));
    if (!isOwn) yield `changed the index ${index}`;
  }
  const isGranted = grantsFor(one).some(({ app, billing }) => app === 'RW' && billing === 'RW');
  const isModule = entry.name.includes('.') && !/^FT.PROFILE|counter/.test(String(words));
  if (isGranted && isModule && reply.includes('NOPERM')) yield `was refused: ${reply}`;
  const isSecret = (key: string): boolean =>
    areaOf(key) !== undefined &&
    !may(one, 'R', key) &&
    !(exceptions.probe.has(entry.name) && may(one, 'W', key));
  if (!setup.some(([, key]) => isSecret(key))) return;
  const twin = runners[1](
    one,
    setup.map((line) => (isSecret(line[1]) ? varied(line) : line)),
  );
  if (reply !== twin.reply) yield `replied ${reply.slice(0, 200)} and ${twin.reply.slice(0, 200)}`;
  for (const key of differing(after.keys, twin.after.keys))
    if (!isSecret(key)) yield `copied to ${key}`;
}

const dataCommands = table.filter(
  ({ name, reach }) =>
    reach !== 'server' &&
    !exceptions.ignoreKeys.has(name) &&
    !exceptions.shared.test(name) &&
    !/subscribe$/.test(name),
);

for (const [kind, rounds] of [
  ['standalone', extent(2, 3)],
  ['cluster', 1],
  ['follower', 1],
] as const) {
  test(`a user neither reads nor changes what was not granted: ${kind}`, () => {
    const [builtIn, ofSamples] = [new Prng(rounds), new Prng(rounds)];
    const runners = [0, 1].map(() => runnerOf(deployments[kind]()));
    const faults: string[] = [];
    const requests = [
      ...dataCommands.map((entry) => ({ entry, words: undefined })),
      ...indirect.map((words) => ({
        entry: table.find(({ name }) => name === words[0].toLowerCase())!,
        words,
      })),
    ].filter(({ entry }) => kind !== 'cluster' || entry.reach !== 'keys');
    for (let round = 0; round < rounds; round++) {
      for (const { entry, words } of requests) {
        // An edit of the manual's modules must not change the cases of other commands.
        const prng = /^(stock|bucket)\./.test(entry.name) ? ofSamples : builtIn;
        // A follower only forwards, so a sample of the commands with keys is enough.
        if (kind === 'follower' && entry.reach === 'keys' && prng.chance(0.9)) continue;
        let one = drawCase(entry, round, prng, words);
        // A query over several shards cannot run in a transaction or script.
        if (kind === 'cluster')
          one = { ...one, surface: prng.pick(['connection', 'console', 'rest'] as const) };
        const isSearch = kind === 'standalone' && round === 0 && (words || entry.reach !== 'keys');
        for (const surface of isSearch ? (['connection', 'script'] as const) : [one.surface]) {
          for (const fault of faultsOf({ ...one, surface }, runners)) {
            const request = one.words.join(' ').slice(0, 120);
            faults.push(`${request} (${surface}) ${fault} as ${JSON.stringify(one.grants)}`);
          }
        }
      }
    }
    assert.ok(faults.length === 0, faults.join('\n'));
  });
}

for (const kind of ['standalone', 'cluster'] as const) {
  test(`scores and expansion limits do not depend on unreadable documents: ${kind}`, () => {
    const { front, primary, stage } = deployments[kind]('--search-max-prefix-expansions', '2');
    for (const node of stage.nodes) node.order(`ACL SETUSER u on >pw +@read ~${tag}app:*`);
    front.order(`FT.CREATE shared PREFIX 2 ${tag}app: ${tag}billing: ${schema}`);
    const put = (key: string, text: string, n: number) =>
      primary.askAll([['HSET', tag + key, 't', text, 'g', text, 'n', String(n)]]);
    for (const [i, text] of ['walnut cake with pear', 'wax pear', 'pear cake'].entries())
      put(`app:${i}`, text, i);
    const queries = [
      'wa*',
      '*nut',
      '%wax%',
      '@g:{wa*}',
      'pear|wag',
      'pear walnut cake',
      'pear @n:[0 0]',
    ];
    const requests = queries.flatMap((query) => [
      ...['BM25STD', 'BM25STD.NORM', 'BM25', 'TFIDF'].map((scorer) => [
        'FT.SEARCH',
        'shared',
        query,
        ...`WITHSCORES EXPLAINSCORE SCORER ${scorer}`.split(' '),
      ]),
      ['FT.SEARCH', 'shared', query, 'PARTIAL'],
      ['FT.AGGREGATE', 'shared', query, 'ADDSCORES', 'LOAD', '1', '@__key'],
    ]);
    const alone = front.askAll(requests);
    for (const reply of alone) assert.match(String(reply), /app:/);
    for (const word of ['wad', 'wag', 'waa', 'peanut', 'donut'])
      put(`billing:${word}`, `${word} walnut`, 0);
    assert.match(front.ask('FT.SEARCH shared wa*'), /Max prefix expansions/);
    assert.deepEqual(front.askAll([['AUTH', 'u', 'pw'], ...requests]).slice(1), alone);
  });
}
