/** The playground's sample data, and commands to try on it. */

const birds = [
  ['starling', 'Common starling', 40, 'A glossy songbird that flies in huge swirling flocks'],
  ['robin', 'European robin', 21, 'A small songbird with an orange breast that sings all year'],
  ['swift', 'Common swift', 45, 'Eats and sleeps while flying, and lands only to nest'],
  ['heron', 'Grey heron', 185, 'Stands still in shallow water and waits for fish'],
  ['puffin', 'Atlantic puffin', 55, 'A seabird that dives for fish and nests in burrows'],
] as const;

const week = [12, 31, 18, 44, 27, 63, 52];
const dayMs = 86_400_000;

export function sampleCommands(nowMs: number): (string | number)[][] {
  const schema = '$.name AS name TEXT $.about AS about TEXT $.wingspan AS wingspan NUMERIC';
  return [
    ['SET', 'greeting', 'Hello from your browser'],
    ['SET', 'session:ada', 'signed in', 'EX', 3600],
    ['HSET', 'user:ada', 'name', 'Ada', 'city', 'London', 'sightings', 42],
    ['HSET', 'user:linus', 'name', 'Linus', 'city', 'Helsinki', 'sightings', 17],
    ['RPUSH', 'jobs', 'resize photo', 'send newsletter', 'update map'],
    ['SADD', 'seen:ada', 'starling', 'robin', 'heron'],
    ['SADD', 'seen:linus', 'starling', 'puffin', 'heron'],
    ['ZADD', 'leaderboard', 42, 'ada', 17, 'linus', 58, 'grace'],
    ['GEOADD', 'roosts', -0.137, 50.817, 'Brighton', 12.496, 41.903, 'Rome', 8.87, 54.93, 'Tonder'],
    `FT.CREATE birds ON JSON PREFIX 1 bird: SCHEMA ${schema}`.split(' '),
    ...birds.flatMap(([id, name, wingspan, about]) => [
      ['JSON.SET', `bird:${id}`, '$', JSON.stringify({ name, wingspan, about })],
      ['XADD', 'sightings', '*', 'bird', id],
    ]),
    ...week.map((count, i) => ['TS.ADD', 'flock:size', nowMs - (week.length - i) * dayMs, count]),
  ];
}

export const examples: readonly (readonly [title: string, line: string])[] = [
  ['Read a string', 'GET greeting'],
  ['Count', 'INCR visits'],
  ['Read a hash', 'HGETALL user:ada'],
  ['Rank players', 'ZRANGE leaderboard 0 -1 REV WITHSCORES'],
  ['Intersect sets', 'SINTER seen:ada seen:linus'],
  ['Query JSON', 'JSON.GET bird:starling $.wingspan'],
  ['Search text', 'FT.SEARCH birds fish RETURN 1 name'],
  ['Measure a distance', 'GEODIST roosts Brighton Rome km'],
  ['Run Lua', `EVAL "return redis.call('GET', KEYS[1]):upper()" 1 greeting`],
];
