/**
 * The probes: commands that leave the state as they found it. They are grouped by subject, and each
 * dimension runs all probes of its subjects, so no probe is written for a particular dimension.
 *
 *     A ; B       steps, which are measured separately
 *     A & B       commands that are measured together
 *     :name       a name that the dimensions of name sizes pad
 *     #           the number of an item of the dimension
 *     %           the number of the call in its pipeline
 *     $ID, $N     the client ID of item #, and the dimension's size
 *     ^           a space
 *     SHEBANG     the start of a function library
 */
import type { Dimension } from './dimensions.ts';

export interface Probe {
  readonly steps: readonly string[];
  /** True if applications call it all the time, so that its speed matters as well as its growth. */
  readonly isRepeated: boolean;
  /** A server that cannot run these does less work in the probe, and is not compared. */
  readonly fixtures: readonly string[];
}

interface Subject {
  readonly fixture?: string;
  /** One probe per line. */
  readonly repeated?: string;
  readonly rare?: string;
}

/** Steps that are not commands. The last two apply to the dimension's own connections. */
export const actions = {
  idle: '(100 ms idle)',
  connect: '(connect)',
  disconnect: '(disconnect)',
} as const;

export const subjects = {
  server: {
    fixture: 'SET :key v',
    repeated: 'SET :key v & GET :key',
    rare: `INFO
      INFO everything
      MEMORY STATS
      SELECT 9 & SET :key v & FLUSHDB & SELECT 0
      SWAPDB 8 9
      CONFIG SET maxmemory-samples 5
      ${actions.idle}`,
  },
  keys: {
    repeated: `SET :new% v EX 1000 ; DEL :new%
      HSET :hash f v & HGET :hash f
      WATCH :key & MULTI & SET :key v & EXEC
      MGET :key :a :b :c :d :e :f :g`,
    rare: `RENAME :key :other & RENAME :other :key
      SCAN 0
      DBSIZE`,
  },
  clients: {
    repeated: 'CLIENT SETNAME :name',
    rare: `CLIENT INFO
      CLIENT LIST ID 1
      CLIENT LIST TYPE master
      CLIENT KILL ID 999999999
      CLIENT KILL ADDR 127.0.0.1:1
      CLIENT UNBLOCK 999999999
      CLIENT PAUSE 1000 WRITE & CLIENT UNPAUSE
      ACL SETUSER default on
      ACL SETUSER :visitor% on ; ACL DELUSER :visitor%`,
  },
  queues: {
    repeated: `LPUSH :list v & LPOP :list
      ZADD :zset 1 m & ZPOPMIN :zset
      LPUSH :list# v & LPOP :list#
      LPUSH :spare v & BLPOP :spare 1`,
  },
  streams: {
    fixture: 'XGROUP CREATE :stream :group $ MKSTREAM & XADD :stream 1-1 f v',
    repeated: `XADD :stream MAXLEN 100000 * f v
      XADD :stream * f v ; XREADGROUP GROUP :group :me COUNT 1 NOACK STREAMS :stream >
      XCLAIM :stream :group :me 0 1-1 FORCE JUSTID ; XACK :stream :group 1-1
      XCLAIM :stream :group :me 0 1-1 FORCE JUSTID & XACKDEL :stream :group ACKED IDS 1 1-1
      XREADGROUP GROUP :group :me COUNT 1 STREAMS :stream 0
      XPENDING :stream :group - + 10
      XPENDING :stream :group - + 10 :me
      XAUTOCLAIM :stream :group :me 100000000 0 COUNT 10
      XREADGROUP GROUP :group :me COUNT 1 NOACK CLAIM 100000000 STREAMS :stream >
      XRANGE :stream - + COUNT 1`,
    rare: `XGROUP CREATECONSUMER :stream :group :new% ; XGROUP DELCONSUMER :stream :group :new%
      XGROUP CREATE :stream :new% $ ; XGROUP DESTROY :stream :new%
      XPENDING :stream :group
      XINFO STREAM :stream
      XINFO GROUPS :stream
      XINFO CONSUMERS :stream :group
      MEMORY USAGE :stream`,
  },
  references: {
    repeated: `XADD :stream MAXLEN 1000 ACKED * f v
      XCLAIM :stream :group :me 0 1-1 FORCE JUSTID & XACKDEL :stream :group DELREF IDS 1 1-1
      XDELEX :stream ACKED IDS 1 1-#
      XDELEX :stream ACKED IDS 1 0-1
      XDELEX :stream DELREF IDS 1 0-1`,
  },
  pubsub: {
    repeated: `PUBLISH :channel m
      PUBLISH :channel# m
      PUBLISH :nobody m
      SPUBLISH :channel# m
      SUBSCRIBE :own & UNSUBSCRIBE :own
      PSUBSCRIBE :own* & PUNSUBSCRIBE :own*`,
    rare: `PUBSUB NUMSUB :channel
      PUBSUB NUMPAT
      PUBSUB CHANNELS none*`,
  },
  tracking: {
    repeated: `CLIENT TRACKING on & GET :key# & CLIENT TRACKING off & SET :key# v`,
    rare: `CLIENT TRACKING on BCAST PREFIX :own & CLIENT TRACKING off
      CLIENT TRACKINGINFO`,
  },
  users: {
    fixture: 'ACL SETUSER :user reset on >password allkeys allchannels +@all',
    repeated: `AUTH :user password & SET :key v & PUBLISH :nobody m & AUTH default none`,
    rare: `AUTH :stranger% password
      ACL SETUSER :visitor% on ; ACL DELUSER :visitor%
      ACL SETUSER :user on
      ACL GETUSER default
      ACL LOG 1`,
  },
  scripts: {
    fixture: `FUNCTION LOAD SHEBANG^name=own\\nredis.register_function('own',function()^return^1^end)`,
    repeated: `EVAL return^redis.call('GET',KEYS[1]) 1 :key
      FCALL own 1 :key`,
    rare: `SCRIPT LOAD return^1
      SCRIPT EXISTS ffffffffffffffffffffffffffffffffffffffff
      FUNCTION STATS
      FUNCTION LIST LIBRARYNAME own`,
  },
  logs: {
    rare: `SLOWLOG GET 1
      SLOWLOG LEN
      LATENCY LATEST`,
  },
  search: {
    fixture: 'FT.CREATE :index PREFIX 1 doc: SCHEMA t TEXT n NUMERIC & HSET doc:1 t word n 1',
    repeated: `HSET doc:2 t other n 2 & DEL doc:2
      FT.SEARCH :index word`,
    rare: `FT.CREATE :new% PREFIX 1 new%: SCHEMA t TEXT ; FT.DROPINDEX :new%
      FT.ALIASADD :alias% :index ; FT.ALIASDEL :alias%
      FT.INFO :index`,
  },
  series: {
    fixture: 'TS.CREATE :series DUPLICATE_POLICY LAST LABELS kind own & TS.CREATE :target',
    repeated: `TS.ADD :series 1 1
      TS.GET :series
      TS.MGET FILTER kind=own`,
    rare: `TS.CREATE :new% LABELS kind new ; DEL :new%
      TS.CREATERULE :series :target AGGREGATION avg 10 & TS.DELETERULE :series :target
      TS.QUERYINDEX kind=own`,
  },
} satisfies Record<string, Subject>;

export type SubjectName = keyof typeof subjects;

function subjectsOf(dimension: Dimension): Subject[] {
  return [subjects.server, ...dimension.subjects.map((name) => subjects[name])];
}

export function fixturesOf(dimension: Dimension): (string | undefined)[] {
  return subjectsOf(dimension).map(({ fixture }) => fixture);
}

/** Returns the probes of the dimension's subjects, and those that replace some of its items. */
export function probesOf(dimension: Dimension): Probe[] {
  const { add, client, remove } = dimension;
  const replacing: string[] = [];
  if (remove !== undefined) replacing.push(`${remove} ; ${add}`);
  if (client !== undefined) {
    replacing.push(`${actions.disconnect} ; ${actions.connect}`);
    replacing.push(`CLIENT KILL ID $ID ; ${actions.connect}`);
  }
  const related = [...subjectsOf(dimension), { rare: replacing.join('\n') }];
  return (['repeated', 'rare'] as const).flatMap((kind) =>
    related.flatMap((subject: Subject) =>
      (subject[kind]?.match(/\S.*/g) ?? []).map((line) => ({
        steps: line.split(' ; '),
        isRepeated: kind === 'repeated',
        fixtures: subject.fixture === undefined ? [] : [subject.fixture],
      })),
    ),
  );
}
