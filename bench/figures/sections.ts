/** The sections of the results page: the program that measures each one, and its text. */
import { sized } from './measurement.ts';

export interface Section {
  readonly id: string;
  readonly title: string;
  /** A program in `bench/` that records measurements, and its arguments. */
  readonly program: readonly string[];
  /** True if the program takes so long that it runs in the first pass only. */
  readonly runsOnce?: boolean;
  /** True if the peers' columns give their own results instead of ratios. */
  readonly isAbsolute?: boolean;
  /** The headings of the first two columns, if they are not "Measurement" and "Starling". */
  readonly heads?: readonly [string, string];
  /** Describes the workload. It must not state a result. */
  readonly text: string;
  /** The titles of the measurements whose names are not fit for readers. */
  readonly titles?: Readonly<Record<string, string>>;
}

const raftRows = 'kill,pause,partition,handover,write@1,write@16,read@16,snapshot,rolling';

export const sections: readonly Section[] = [
  {
    id: 'inline',
    title: 'Embedded applications',
    program: ['applications/inline/main'],
    runsOnce: true,
    text: `Elapsed time per operation of whole applications with an
[\`inline\` database](../embedding/README.md#make-your-application-faster-than-with-redis),
compared with the same applications with Redis over loopback. Both databases write an AOF with
\`appendfsync everysec\`. An application and its database share one core or two, as the row says.
The libraries are unmodified. The Express page has a session, a rate limit and three cached
fragments. Results are from nine rounds after a warm-up, except for the first round, which includes
compiling the code. With four workers, four processes share two cores and one database, and run only
the ioredis cache, the rate limiter and the page.`,
  },
  {
    id: 'traffic',
    title: 'Traffic',
    program: ['cpu', 'traffic'],
    text: `CPU time per operation on a warm server, without persistence. The mixes access a few keys
often and most keys rarely, with values of 20 to 4,000 bytes. The cache mix sends GET, SET with a
TTL, DEL and EXPIRE; the session mix sends GET, SET and EXPIRE; the web mix uses strings, hashes,
lists, sets and sorted sets. The last row uses the network backend that Starling has outside
Linux.`,
  },
  {
    id: 'applications',
    title: 'Real libraries',
    program: ['applications/main'],
    runsOnce: true,
    text: `CPU time per operation with unmodified libraries, which leave the server far from
saturated. Each library gets a new server that has finished its
[warm-up](../operations/running.md#warm-up), and runs rounds of 300 to 10,000 operations. The row
for a new server is the first round. The long-running rows are five rounds after Starling and Redis
have taken turns for 45 seconds. Queues have 10 jobs in flight, and the other libraries one to four
operations. The rows with the AOF and a replica give the sum of both servers, which share the core.
The fixed rates send the [session mix](#traffic) on four connections, after at least 80,000
requests. There, the rows with a replica give the primary's time alone. "Node.js alone" is a server
that only answers \`+OK\`.`,
  },
  {
    id: 'applications-cluster',
    title: 'Real libraries on a cluster',
    program: ['applications/main', '--only', 'cluster'],
    runsOnce: true,
    text: `CPU time per operation of the libraries above that support a cluster, on one server and
on three primaries, which share the core. The libraries use the same servers one after another.
Each runs three unmeasured and seven measured rounds of 750 to 5,000 operations, so the servers are
between new and long-running. The rate limiter, Redlock, connect-redis and Keyv spread their keys,
so a cluster gets three times their operations, and each node as many as the single server.`,
  },
  {
    id: 'cluster',
    title: 'A cluster of six nodes',
    program: ['cluster-cost/main', 'six'],
    text: `CPU time of three primaries and three replicas together, which share the core and have
finished their warm-up. An ioredis client runs one operation at a time. Messages have 200 bytes.
The new client connects to the cluster, reads a key of each primary and quits. A scrape sends
\`CONFIG GET *\`, \`INFO ALL\`, \`CLUSTER INFO\`, \`LATENCY LATEST\`, \`SLOWLOG LEN\` and
\`CLIENT LIST\` to one node. \`redis-cli --cluster reshard\` moves the slots of three BullMQ queues,
each of which gets 100 jobs a second and has not run before.`,
  },
  {
    id: 'cluster-large',
    title: 'One node of a cluster of 1,000',
    program: ['cluster-cost/main', 'thousand'],
    isAbsolute: true,
    text: `One real node whose \`nodes.conf\` lists 500 primaries and 500 replicas. All other nodes
refuse connections, and have been marked as failing. The CPU time of a command includes the
connection attempts that the node makes meanwhile.`,
  },
  {
    id: 'aof',
    title: 'Writes with the AOF',
    program: ['cpu', 'aof'],
    text: `CPU time per request on a warm server, with \`appendfsync everysec\` and no rewrites.`,
  },
  {
    id: 'commands',
    title: 'Every command',
    program: ['every-command'],
    runsOnce: true,
    text: `CPU time per pipelined call on a warm server, for the commands that Redis also has,
except those of modules, clusters and replication. Small values have 10 elements or arguments, and
large ones 10,000. A few very large ones have 50,000. The last rows are the ten calls that
compare worst with Redis, among those that take over 50 µs at the large size. "Many" means 10,000.
\`bench/results/commands.json\` has the result of every call.`,
    titles: {
      'Median, small': 'Median of all calls on small values',
      'Median, large': 'Median of all calls on large values',
      'Median, large, of the calls over 50 µs':
        'Median of the calls on large values that take over 50 µs',
      'administration: `MGET ( k# )`': '`MGET` of many keys while `HOTKEYS` is tracking',
      'connection: `MGET ( k# )`': '`MGET` of many keys with `CLIENT TRACKING`',
    },
  },
  {
    id: 'operations',
    title: 'Saving, loading and full syncs',
    program: ['operations'],
    text: `Elapsed time with data that takes about 500 MB in Redis: JSON strings of 350 bytes with
TTLs, incompressible values of 2 KB, short strings and counters, hashes of six fields, and lists,
sets, sorted sets and hashes of 100 to 700 elements. Primary and replica share two cores, and files
are in the page cache. The AOF has one command per key. Replay and restart include the start of the
process. The replica is new, and \`repl-diskless-sync-delay\` is 0. BGSAVE starts a thread, which
the syncs reuse. The benchmark touches and frees memory before each operation,
because a load can take twice as long if the hypervisor has reclaimed free pages. Even so, two runs
of one build can differ by a factor of two or more.`,
  },
  {
    id: 'restart',
    title: 'Restarts',
    program: ['restart'],
    text: `Elapsed time from the signal to the first reply with data, with the AOF and data that
takes about 600 MB in Redis. The AOF has been rewritten, and one key in 64 has been written since.
Starling has a [restart image](../operations/persistence.md#the-restart-image), and the last column
compares it with \`restart-image no\`. \`open()\` is timed from its import. The search has 100,000
hashes with six indexed fields. Files are in the page cache unless the row says otherwise.
The traffic is the [web mix](#traffic) beside the JSON strings, on 20 connections. It lasts 3
seconds after a start, or as long as the snapshot. Its p99 is measured at 10,000 requests per
second.`,
  },
  {
    id: 'latency',
    title: 'Latency after a start or a failover',
    program: ['latency'],
    isAbsolute: true,
    text: `The p99 latency over 3 seconds.
A client written in C sends the [web mix](#traffic) at a fixed 10,000
requests per second on 20 connections, or BullMQ's recorded scripts for 500 jobs per second on one.
Server and client share two cores, unless the row confines the server to one. A replica has applied
the mix's writes for 10 seconds. Only servers that were idle or replicas have had their
[warm-up](../operations/running.md#warm-up). The rows for first uses give the longest wait of the
mix in the next 100 ms.`,
  },
  {
    id: 'tail',
    title: 'Tail latency',
    program: ['tail'],
    text: `Latency of a mixed workload at a fixed 20,000 requests per second on 20 connections. The
server and its background work share two cores with the client. The first two saves
have few keys to write, so they mostly show the cost of starting a save. A server's first save also
starts a thread.`,
  },
  {
    id: 'slow-commands',
    title: 'Slow commands',
    program: ['slow-commands'],
    runsOnce: true,
    isAbsolute: true,
    text: `![A client's wait over time while another runs KEYS](../images/slow-command.svg)

The longest wait of a client that reads and writes its own key, while others run
[slow commands](../operations/slow-commands.md). The chart shows one round.
There are 3 million keys, a collection of a million elements, or 5,000
vectors. The server and the clients share two cores.`,
  },
  {
    id: 'mixed-load',
    title: 'Mixed load',
    program: ['mixed-load'],
    runsOnce: true,
    isAbsolute: true,
    text: `The longest wait of the clients that are
[made to wait](../operations/slow-commands.md#how-long-a-client-can-wait), while another client
keeps the server busy. The scripts run for a fixed time. The server and the clients share two
cores.`,
  },
  {
    id: 'large',
    title: 'A large data set',
    program: ['large'],
    text: `CPU time per request on a warm server with 4 million strings of 200 bytes, about 1 GB.
The keys are chosen uniformly. The last column is Starling without
[huge pages](../operations/running.md#huge-pages).`,
  },
  {
    id: 'io-threads',
    title: 'I/O threads',
    program: ['io-threads'],
    text: `CPU time of the main thread alone, per request, with one
[I/O thread](../operations/running.md#io-threads). The ratio is to Starling without I/O threads. It
is the most that throughput can gain, given enough cores. Here all threads share one core, so the
cost of passing data between cores is not included.`,
  },
  {
    id: 'light',
    title: 'Light loads and idle deployments',
    program: ['light'],
    text: `CPU time of servers that have little to do, without persistence. The requests are those
of the [web mix](#traffic), which one ioredis client sends one at a time. The new server is measured
in its first 15 seconds, and the warm one after 200,000 more requests. A short job runs on a new
server, and its time excludes the [start of the process](#memory). An idle deployment has no keys
and no clients. Its result is the sum of all its processes, from 80 seconds after they connected.`,
  },
  {
    id: 'vectors',
    title: 'Vector sets',
    program: ['cpu', 'vectors'],
    text: `CPU time per command, with 768 dimensions and the default options. Clustered vectors
resemble text embeddings. Uniform vectors have no structure, which is the worst case for an HNSW
index. The server is warm unless the row says otherwise. In the rows for recall, the ratio
compares recall, not speed. Valkey has no vector sets.`,
  },
  {
    id: 'knn',
    title: 'Vector search',
    program: ['knn'],
    text: `Time per operation on an [HNSW index](../data-types/search.md#vectors) of 50,000 word
vectors with 100 dimensions, with \`M\` 16 and \`EF_CONSTRUCTION\` 200. A query finds the 10 nearest
vectors, and each index searches just widely enough for a recall of 0.95. The baseline is the C++
library hnswlib, called through hnswlib-node 3.0.0 without a server. The first two rows call
Starling's index in the same way. The last is the CPU time of a warm server, including the
protocol.`,
  },
  {
    id: 'search',
    title: 'Full-text search',
    program: ['search'],
    text: `CPU time per [\`FT.SEARCH\`](../data-types/search.md) on a warm server, for the keys of
the 10 best of 100,000 dictionary definitions. The queries consist of words from the documents,
without the 50 most frequent ones. RediSearch is Debian's version 1.2.2 in Redis 7.0, which is far
older than the search in Redis 8. Orama 3.1.18 and MiniSearch 7.3.0 are JavaScript libraries that
run without a server, and have no phrase queries. Each engine uses its default ranking, and no
stemming.`,
  },
  {
    id: 'json',
    title: 'JSON',
    program: ['json'],
    text: `CPU time per [JSON command](../data-types/json.md) on a warm server, with a pipeline of
16. RedisJSON has not been measured. Instead, Redis stores the same 10,000 orders of 1 KB as
strings, and reads or changes a part of one with a script that calls \`cjson\`. The rows for large
documents access a random entry, and the baseline is Starling with a document of 10 KB. Memory is
relative to the minified text.`,
  },
  {
    id: 'memory',
    title: 'Memory',
    program: ['memory'],
    isAbsolute: true,
    text: `Resident memory of the whole process. For a type of value, the result is the growth per
key, with 16-byte key names. It is sampled directly after loading about 150 MB, and includes the
growth of the JavaScript heap. Hash tables grow in steps, so each row is measured with three sizes
of the data set.`,
  },
  {
    id: 'peak-memory',
    title: 'Peak memory',
    program: ['peak-memory'],
    runsOnce: true,
    isAbsolute: true,
    text: `Peak anonymous memory of a full cache, including a forked child, with a
\`maxmemory\` of 1,000 MB. The
policy is \`allkeys-lru\`, and writes go to random keys or elements. The data consists of strings of
100 to 500 bytes, small hashes, queues, or collections of a million elements. Where values grow, new
ones have 1 KB and later 3 KB, while one old key in 20 stays in use. The machine has memory to
spare, so Starling does not [slow the writes](../operations/persistence.md#near-the-memory-limit).`,
  },
  {
    id: 'test-kit',
    title: 'Test kit',
    program: ['test-kit'],
    text: `Elapsed time in a test process that has already loaded the package. A busy machine takes
several times as long.`,
  },
  {
    id: 'test-file',
    title: 'A test file in a new process',
    program: ['runners', 'queue'],
    text: `Elapsed time of a \`node:test\` process with 20 BullMQ tests, each with its own queue,
worker and job. Redis is already running and has the scripts. The published package makes its
code cache in the first run.`,
  },
  {
    id: 'runners',
    title: 'Time per test file',
    program: ['runners', 'files'],
    runsOnce: true,
    isAbsolute: true,
    heads: ['Runner', '`startServer()`'],
    text: `Elapsed time for each of the second to fourth files of a run with one worker, including
the runner's own work. A file loads its client, connects, and sends SET and GET. The client is
ioredis, except with \`starling/redis\`. The last two columns use a running Redis. The heap limit is
\`NODE_OPTIONS=--max-old-space-size=4096\`. Mocha loads all files before it runs the first, and
each module only once, so its rows omit that time.`,
  },
  {
    id: 'drop-in',
    title: 'Drop-in clients',
    program: ['drop-in'],
    text: `Elapsed time with [\`starling/ioredis\`](../testing/drop-in.md) in a new process, for SET
and GET in turn. All columns use ioredis 5. Redis and \`startServer()\` are reached over loopback,
and ioredis alone reads canned replies from memory. The last row is the time from the import to the
first reply, in the second and later test files.`,
  },
  {
    id: 'embedded',
    title: 'Embedded database',
    program: ['embedded'],
    text: `A database from [\`open()\`](../embedding/README.md), compared with Redis over
loopback. Both write an AOF with \`appendfsync everysec\`, and no process is pinned to a core. The
delays are measured with 500,000 keys. There is no code cache on the first start with a Node.js
version that did not build the package. SQLite is \`node:sqlite\` in WAL mode with
\`synchronous=normal\` and prepared statements.`,
    titles: {
      open: 'Import and `open()` of an empty directory',
      memory: 'Resident memory that `open()` adds',
      'open, no cache': 'Import and `open()` without a code cache',
      'memory, no cache': 'Resident memory without a code cache',
      'first write, call': 'Import to first write, `db.call`',
      'first write, call, inline': 'Import to first write, `db.call`, `inline`',
      'first write, ioredis': 'Import to first write, ioredis',
      'SET, call, inline': 'SET with `db.call`, `inline`',
      'GET, call, inline': 'GET with `db.call`, `inline`',
      'SET, ioredis, inline': 'SET with ioredis, `inline`',
      'GET, ioredis, inline': 'GET with ioredis, `inline`',
      'SET, call': 'SET with `db.call`',
      'GET, call': 'GET with `db.call`',
      'SET, ioredis': 'SET with ioredis',
      'GET, ioredis': 'GET with ioredis',
      'SET, round trips/s': 'SET, one at a time',
      'GET, round trips/s': 'GET, one at a time',
      'BullMQ, jobs/s': 'BullMQ jobs',
      'a slow script': 'Longest event-loop delay during a slow script',
      'a snapshot': 'Longest event-loop delay during a snapshot',
      'an AOF rewrite': 'Longest event-loop delay during an AOF rewrite',
    },
  },
  {
    id: 'raft',
    title: 'Raft mode',
    program: ['raft', '--rows', raftRows, '--runs', sized('3', '1')],
    text: `A [group](../operations/raft.md) of three with default settings. All servers and clients
share the machine. An outage is the longest time without an acknowledged write, for a client of a
follower. Redis has two replicas, \`appendfsync always\` and one WAITAOF after each batch.
The column \`leader\` compares a client of a follower with a client of the leader, and the column
\`standalone\` compares the group with a single Starling server.`,
    titles: {
      kill: 'Outage after `kill -9` of the leader',
      pause: 'Outage after SIGSTOP of the leader',
      partition: 'Outage after a partition of the leader',
      handover: 'Outage after SIGTERM of the leader',
      'write@1 leader': 'SET on the leader',
      'write@1 follower': 'SET through a follower',
      'write@16 leader': 'SET on the leader, pipeline of 16',
      'write@16 follower': 'SET through a follower, pipeline of 16',
      'read@16 leader': 'GET on the leader, pipeline of 16',
      'read@16 follower': 'GET through a follower, pipeline of 16',
      snapshot: 'Elections during snapshots of 5 million keys under load',
      rolling: 'Errors on running members during rolling restarts',
    },
  },
];
