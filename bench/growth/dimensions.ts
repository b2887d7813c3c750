/** The dimensions of the server's state, in the notation of subjects.ts. */
import { type SubjectName, subjects } from './subjects.ts';

export interface Dimension {
  readonly name: string;
  /** The smaller of the two sizes. */
  readonly size: number;
  readonly subjects: readonly SubjectName[];
  readonly setup?: string;
  readonly teardown?: string;
  /** Adds item #. */
  readonly add?: string;
  readonly remove?: string;
  /** Makes each item a connection, which sends these commands once. */
  readonly client?: string;
  /** A blocking command that each connection repeats. */
  readonly loop?: string;
  /** Adds item # to the state of one other connection. */
  readonly held?: string;
  /** Makes the size that of the names. */
  readonly padsNames?: boolean;
  /** Makes the size the value of a directive that needs a restart. */
  readonly directive?: string;
}

type Details = Omit<Dimension, 'name' | 'size' | 'subjects'>;

function of(size: number, related: SubjectName[], all: Record<string, Details>): Dimension[] {
  return Object.entries(all).map(([name, one]) => ({ name, size, subjects: related, ...one }));
}

const waiter = (loop: string): Details => ({ client: '', loop });
const group = 'GROUP :group c# BLOCK 0 COUNT 1 NOACK';
const library = `SHEBANG^name=l#\\nredis.register_function('f#',function()^return^1^end)`;

export const dimensions: readonly Dimension[] = [
  ...of(900, ['clients', 'keys'], { 'idle clients': { client: '' } }),
  ...of(450, ['queues', 'clients'], {
    'list waiters': waiter('BLPOP :list 0'),
    'sorted set waiters': waiter('BZPOPMIN :zset 0'),
    'waiters with own keys and timeouts': waiter('BLPOP :list# 1000'),
    'waiters with a shared and an own key': waiter('BLPOP :other# :list 0'),
    'waiters for another type': waiter('BZPOPMIN :spare 0'),
    'waiters for replicas': { client: 'SET :key v', loop: 'WAIT 1 0' },
  }),
  ...of(150, ['streams'], {
    'stream waiters of one group': waiter(`XREADGROUP ${group} STREAMS :stream >`),
    'stream waiters that claim': waiter(`XREADGROUP ${group} CLAIM 9000000 STREAMS :stream >`),
    'stream waiters for a later ID': waiter('XREAD BLOCK 0 STREAMS :stream 99999999999999-0'),
    'stream waiters of another stream': {
      setup: 'XGROUP CREATE :quiet :group $ MKSTREAM',
      ...waiter(`XREADGROUP ${group} STREAMS :quiet >`),
    },
  }),
  ...of(20, ['streams'], {
    'stream waiters for any entry': waiter('XREAD BLOCK 0 STREAMS :stream $'),
    'stream waiters of own groups': {
      add: 'XGROUP CREATE :stream g# $',
      client: '',
      loop: 'XREADGROUP GROUP g# c BLOCK 0 NOACK STREAMS :stream >',
    },
  }),
  ...of(6, ['keys'], { monitors: { client: 'MONITOR' } }),
  ...of(1000, ['pubsub', 'clients'], {
    'channels of one subscriber': { held: 'SUBSCRIBE :channel# & SSUBSCRIBE :channel#' },
    'patterns of one subscriber': { held: 'PSUBSCRIBE :pattern#*' },
  }),
  ...of(300, ['keys', 'clients', 'tracking'], {
    'keys watched by one client': { held: 'WATCH :key#' },
    'prefixes of one client': { held: 'CLIENT TRACKING on BCAST PREFIX :prefix#:' },
  }),
  ...of(60, ['pubsub'], { 'subscribers of one channel': { client: 'SUBSCRIBE :channel' } }),
  ...of(300, ['pubsub'], {
    'subscribers of own channels': { client: 'SUBSCRIBE :channel# & SSUBSCRIBE :channel#' },
    'subscribers of patterns': { client: 'PSUBSCRIBE :pattern#*' },
  }),
  ...of(300, ['keys'], {
    'watchers of one key': { client: 'WATCH :key' },
    'watchers of own keys': { client: 'WATCH :key#' },
    'open transactions': { client: 'MULTI & SET :key v' },
  }),
  ...of(300, ['keys', 'tracking'], {
    'tracking clients': { client: 'HELLO 3 & CLIENT TRACKING on & GET :key#' },
    'tracked prefixes': { client: 'HELLO 3 & CLIENT TRACKING on BCAST PREFIX :prefix#:' },
  }),
  ...of(1000, ['keys', 'tracking'], {
    'tracked keys': { add: 'CLIENT TRACKING on & GET :tracked# & CLIENT TRACKING off' },
  }),
  ...of(10_000, ['keys'], {
    'keys with a TTL': { add: 'SET :item# v EX 10000', remove: 'DEL :item#' },
    'hashes with field TTLs': { add: 'HSETEX :item# EX 10000 FIELDS 1 f v', remove: 'DEL :item#' },
  }),
  ...of(100, ['keys'], {
    databases: { directive: 'databases', add: 'SELECT # & SET :item v EX 10000 & SELECT 0' },
  }),
  ...of(1000, ['streams', 'references'], {
    groups: { add: 'XGROUP CREATE :stream g# $', remove: 'XGROUP DESTROY :stream g#' },
    'groups that have read everything': {
      add: 'XGROUP CREATE :stream g# 99999999999999-0',
      remove: 'XGROUP DESTROY :stream g#',
    },
  }),
  ...of(3000, ['streams'], {
    consumers: {
      add: 'XGROUP CREATECONSUMER :stream :group c#',
      remove: 'XGROUP DELCONSUMER :stream :group c#',
    },
    'pending entries': {
      add: 'XADD :stream * f v & XREADGROUP GROUP :group :other STREAMS :stream >',
    },
    'consumers with a pending entry': {
      add: 'XADD :stream * f v & XREADGROUP GROUP :group c# STREAMS :stream >',
    },
    'idempotent producers': { add: 'XADD :stream IDMP p# i * f v' },
  }),
  ...of(500, ['users'], {
    users: { add: 'ACL SETUSER u# on >p allkeys +get', remove: 'ACL DELUSER u#' },
    'ACL log entries': {
      setup: 'CONFIG SET acllog-max-len $N',
      add: 'AUTH u# password',
      teardown: 'CONFIG SET acllog-max-len 128 & ACL LOG RESET',
    },
  }),
  ...of(50, ['users'], {
    'key patterns of a user': {
      setup: 'ACL SETUSER :user resetkeys',
      add: 'ACL SETUSER :user ~p#:* ~key',
    },
    'channel patterns of a user': {
      setup: 'ACL SETUSER :user resetchannels',
      add: 'ACL SETUSER :user &p#:* &nobody',
    },
    'selectors of a user': { add: 'ACL SETUSER :user (~p#:*^+get)' },
    'passwords of a user': { add: 'ACL SETUSER :user >p#' },
  }),
  ...of(300, ['users', 'clients'], {
    'clients with own users': {
      add: 'ACL SETUSER u# on >p allkeys allchannels +@all',
    },
  }),
  ...of(300, ['scripts'], {
    'scripts of EVAL': { add: 'EVAL return^# 0' },
    scripts: { add: 'SCRIPT LOAD return^#' },
    'function libraries': { add: `FUNCTION LOAD ${library}`, remove: 'FUNCTION DELETE l#' },
  }),
  ...of(1000, ['logs'], {
    'slow log entries': {
      setup: 'CONFIG SET slowlog-max-len $N slowlog-log-slower-than 0',
      add: 'ECHO #',
      teardown: 'CONFIG SET slowlog-max-len 128 slowlog-log-slower-than 10000 & SLOWLOG RESET',
    },
  }),
  ...of(100, ['search', 'keys'], {
    indexes: { add: 'FT.CREATE i# PREFIX 1 p#: SCHEMA t TEXT', remove: 'FT.DROPINDEX i#' },
    'index aliases': { add: 'FT.ALIASADD a# :index', remove: 'FT.ALIASDEL a#' },
  }),
  ...of(1000, ['series'], {
    'time series': { add: 'TS.CREATE t# LABELS kind k#', remove: 'DEL t#' },
    'compaction rules': {
      add: 'TS.CREATE s# & TS.CREATE t# & TS.CREATERULE s# t# AGGREGATION avg 10',
      remove: 'DEL s# t#',
    },
  }),
  ...of(100, ['series'], {
    'compaction rules of one series': {
      setup: 'TS.CREATE source',
      add: 'TS.CREATE t# & TS.CREATERULE source t# AGGREGATION avg 10',
      remove: 'TS.DELETERULE source t# & DEL t#',
    },
  }),
  ...(Object.keys(subjects) as SubjectName[])
    .filter((name) => !['server', 'references', 'logs'].includes(name))
    .flatMap((name) => of(100, [name], { [`name sizes of ${name}`]: { padsNames: true } })),
];
