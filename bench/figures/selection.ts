/** The sections and rows of the manual's performance page, in order. */

export interface Selected {
  readonly id: string;
  /** Matches the names of the measurements to show. */
  readonly rows: RegExp;
  /** Replaces a section's text that also describes other rows. It must not state a result. */
  readonly text?: string;
}

export const selection: readonly Selected[] = [
  { id: 'inline', rows: /^(?!GET).*, two cores$|^Geometric mean(?!.*floor$)/ },
  {
    id: 'embedded',
    rows: /^(?:open|memory|GET, call(?:, inline)?|BullMQ, jobs\/s)$/,
    text: `A database from [\`open()\`](../embedding/README.md), on its own thread unless the row
says \`inline\`. Starling and Redis write an AOF with \`appendfsync everysec\`, and no process is
pinned to a core. SQLite is \`node:sqlite\` in WAL mode with \`synchronous=normal\` and prepared
statements.`,
  },
  {
    id: 'applications',
    rows: /, long-running$|^Geometric mean/,
    text: `The server's CPU time per operation with unmodified libraries, which leave it far from
saturated. Each library gets a new server that has finished its
[warm-up](../operations/running.md#warm-up). The row for a new server is the first round of 300 to
10,000 operations, and the long-running rows are five rounds after 45 seconds. The row with the AOF
and a replica gives the sum of both servers.`,
  },
  {
    id: 'traffic',
    rows: /^(?:Web mix|Lua|Cache mix(?:$|, | with))/,
    text: `CPU time per operation on a warm, saturated server with 50 connections, without
persistence. The cache mix sends GET, SET with a TTL, DEL and EXPIRE, and the web mix uses strings,
hashes, lists, sets and sorted sets. Values have 20 to 4,000 bytes. The last row uses the network
backend that Starling has outside Linux.`,
  },
  {
    id: 'light',
    rows: /warm server$|^Short job: .* jobs$|^Idle: (?:one server|a cluster)/,
    text: `CPU time of servers that have little to do, without persistence. The short job runs on a
new server. The result of an idle deployment is the sum of all its processes.`,
  },
  {
    id: 'latency',
    rows: /^(?:New server, traffic (?:at once|after 10 s)|Warm server|Promoted replica)$/,
    text: `The p99 latency of the [web mix](#traffic) over 3 seconds, at a fixed 10,000 requests per
second on 20 connections. Server and client share two cores.`,
  },
  { id: 'slow-commands', rows: /^(?:KEYS with|HGETALL|DEL of|Ten clients)/ },
  { id: 'memory', rows: /^(?:Empty|String|Hash|Sorted)/ },
  {
    id: 'peak-memory',
    rows: /^(?:No background work|BGSAVE, 30,000 writes\/s|Values grow) \(strings\)$/,
    text: `Peak anonymous memory of a full cache, including a forked child, with a \`maxmemory\` of
1,000 MB and \`allkeys-lru\`. The data consists of strings of 100 to 500 bytes. Where values grow,
new ones have 1 KB and later 3 KB, while one old key in 20 stays in use.`,
  },
  {
    id: 'operations',
    rows: /^(?:AOF replay|BGSAVE|Restart|Full sync), (?:JSON strings|incompressible values)$/,
    text: `Elapsed time with data that takes about 500 MB in Redis: JSON strings of 350 bytes with
TTLs, or incompressible values of 2 KB. Primary and replica share two cores, and files are in the
page cache. Two runs of one build can differ by a factor of two or more.`,
  },
  { id: 'restart', rows: /./ },
  {
    id: 'raft',
    rows: /^(?:kill|partition|handover|write@1 leader|write@16 leader)$/,
    text: `A [group](../operations/raft.md) of three with default settings. All servers and clients
share the machine. An outage is the longest time without an acknowledged write, for a client of a
follower. Redis has two replicas, \`appendfsync always\` and one WAITAOF after each batch.`,
  },
  { id: 'test-kit', rows: /^(?:`startServer|`reset|Start of a cluster|Sentinel failover)/ },
  {
    id: 'drop-in',
    rows: /^(?:Import to first reply|One command)/,
    text: `Elapsed time with [\`starling/ioredis\`](../testing/drop-in.md) in a new process, for SET
and GET in turn. All columns use ioredis 5. Redis and \`startServer()\` are reached over loopback,
and ioredis alone reads canned replies from memory.`,
  },
];
