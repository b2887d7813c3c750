/**
 * The descriptions of directives for the configuration reference. They are kept out of the
 * directive tables because the server does not need them at run time.
 */
import type { DirectiveName } from '../../src/database/engine/config/directives/table.ts';

type Descriptions = Readonly<Partial<Record<DirectiveName, string>>>;

/** The directives that neither Redis nor Valkey has. */
export const ownDirectives: Descriptions = {
  'backup-to':
    'The backup destination: an existing directory, or `s3://BUCKET/PREFIX`. Setting it enables [backups](../operations/backups.md).',
  'backup-name':
    "The name of this server's directory at the backup destination. If this directive is not set, the name is `HOST-PORT`. Servers must not share a name unless they are a primary and its replicas. Leave this directive unset in a cluster.",
  'backup-schedule':
    'When to take snapshots: an interval (`30m`, `6h`, `1d`), `@hourly`, `@daily`, `@weekly`, `@monthly`, or a five-field cron expression in local time.',
  'backup-by':
    'Selects which servers make backups. With `replica`, a primary makes no backups while one of its replicas is making them. With `any`, every server makes its own backups.',
  'backup-verify-every':
    'Verify every Nth snapshot by reading it back and loading it. 0 disables this. Encrypted snapshots are not verified.',
  'backup-keep-hourly':
    'The number of hourly snapshots to keep. An hourly snapshot is the last snapshot taken in an hour.',
  'backup-keep-daily':
    'The number of daily snapshots to keep. A daily snapshot is the last snapshot taken on a day.',
  'backup-keep-weekly':
    'The number of weekly snapshots to keep. A weekly snapshot is the last snapshot taken in a week.',
  'backup-keep-monthly':
    'The number of monthly snapshots to keep. A monthly snapshot is the last snapshot taken in a month.',
  'backup-changes-every':
    'The number of seconds between uploads of the change log, which records the writes between snapshots. Point-in-time recovery needs the change log. 0 disables the change log.',
  'backup-changes-keep-days':
    'The number of days for which the change log (the record of writes between snapshots) is kept. Point-in-time recovery can go back this far.',
  'backup-take-over':
    'If a server restores its own backup at start-up while another server still writes to it, make that server refuse writes and upload the rest. Without this, the new server refuses to start. See [deploying on a new disk](../operations/backups.md#deploying-on-a-new-disk).',
  'backup-recipients':
    'Public keys in the format of the `age` encryption tool, separated by spaces. Backups are encrypted so that any one of the matching secret keys can restore them.',
  'backup-s3-access-key':
    'The access key ID for S3. If it is not set, credentials are taken from the environment or the AWS credentials file; see [backup destinations](../operations/backup-destinations.md).',
  'backup-s3-secret-key': 'The secret access key for S3.',
  'backup-s3-session-token': 'The session token that belongs to temporary S3 credentials.',
  'backup-s3-role-from':
    "The metadata service that issues an IAM role's credentials: `ec2`, `container`, or a URL. No metadata service is contacted unless one is configured.",
  'backup-s3-endpoint':
    'The URL of an S3-compatible service, such as MinIO. If this directive is not set, the URL is taken from the environment or the AWS configuration file. If neither has a URL, Amazon S3 is used.',
  'backup-s3-region':
    'The region of the bucket. If this directive is not set, the region is taken from the environment or the AWS configuration file. If neither has a region, `us-east-1` is used.',
  'backup-s3-addressing-style':
    'Selects whether the bucket name goes in the path of the URL (`path`) or in the host name (`virtual`). `auto` means `path` if an endpoint is set or the bucket name contains a dot.',
  'backup-s3-path-style':
    'Setting this directive to `yes` is the same as setting `backup-s3-addressing-style` to `path`.',
  'backup-s3-storage-class':
    "The storage class of uploaded objects. If it is not set, the bucket's default applies.",
  'backup-s3-encryption':
    "Server-side encryption of uploaded objects: `AES256`, `aws:kms[:KEY]` or `aws:kms:dsse[:KEY]`. If it is not set, the bucket's default applies.",
  'restore-from':
    'The backup from which to [restore](../operations/backups.md) the data set at start-up. `CONFIG REWRITE` saves the `restore-*` directives only with `restore-if-empty`.',
  'restore-if-empty':
    'Apply `restore-from` only if the data directory has no RDB file or AOF, and otherwise load those files.',
  'restore-to':
    'The point in time to which `restore-from` restores the data. If it is not set, the newest data is restored.',
  'restore-identity':
    'The file that contains the secret key, in the format of the `age` encryption tool. `restore-from` needs this key to decrypt an encrypted backup.',
  'http-port':
    'The HTTP port for [metrics and health probes](../operations/monitoring.md), the console and the REST API. 0 disables HTTP.',
  'http-bind':
    'The address on which the HTTP server (see `http-port`) listens. `*` means all IPv4 and IPv6 addresses.',
  'http-tls': 'Serve HTTPS on `http-port`, using `tls-cert-file` and `tls-key-file`.',
  'http-console': 'Serve the [web console](../operations/console.md) on `http-port`.',
  'http-names':
    'A space-separated list of the host names that browsers are allowed to use in the URL of the web console. IP addresses and `localhost` are always allowed.',
  'http-rest-tokens':
    'A space-separated list of tokens for the [Upstash-compatible REST API](../testing/upstash.md). Each has the form `TOKEN` or `USER:TOKEN`. The API is enabled if this directive or `http-rest-readonly-tokens` has a token.',
  'http-rest-readonly-tokens':
    'Tokens that give read-only access to the REST API, in the same format as `http-rest-tokens`.',
  'http-rest-origins':
    'A space-separated list of the origins whose web pages are allowed to use the REST API (CORS). `*` allows all origins.',
  'http-rest-max-request-size': 'The largest request body that the REST API accepts.',
  'repl-sync-replicas':
    'The number of replicas that must acknowledge a write before the client gets its reply. Such a write is called semi-synchronous. 0 disables semi-synchronous writes.',
  'repl-sync-timeout-ms':
    'How long a semi-synchronous write (see `repl-sync-replicas`) waits for the replicas, in milliseconds. 0 means no limit.',
  'repl-sync-on-timeout':
    'Selects what happens when a semi-synchronous write (see `repl-sync-replicas`) times out. With `error`, the primary replies with an `UNCONFIRMED` error. With `fallback`, the primary sends the normal reply and then replicates asynchronously until the replicas have caught up. In both cases the primary has applied the write.',
  'replica-full-sync-buffer-limit':
    'How much of the replication stream a replica keeps in memory until it has loaded a full sync. 0 means its hard `client-output-buffer-limit replica`, or 1 GiB if that is 0 too.',
  'repl-spill':
    'Whether a primary buffers the writes that arrive during a full sync on disk, instead of disconnecting the replica at its output buffer limit. With `auto`, it does so only if it already writes its data to disk.',
  'repl-spill-max-size': 'The most disk space that `repl-spill` uses, for all replicas together.',
  'replica-on-rollback':
    'What a replica does if its primary restarts with less data. With `auto`, the replica keeps its data while Sentinel or Cluster promotes a replica. If no failover happens, it syncs with the primary, unless writes are semi-synchronous. With `refuse`, it keeps its data until a failover happens or you intervene. With `follow`, it syncs at once, like Redis. See [When a primary restarts with less data](../operations/replication.md#when-a-primary-restarts-with-less-data).',
  'raft-members':
    'Turns on Raft mode. Lists the `host:port` addresses of the members, including this server.',
  'cluster-join':
    'Addresses of members of a [cluster of Raft groups](../operations/raft-cluster.md) that this group joins as a new shard. A group that is already a shard ignores it.',
  'cluster-move-rate':
    'The bytes per second at which each shard of a [cluster of Raft groups](../operations/raft-cluster.md) copies slots to another, or 0 for no limit.',
  'raft-group-name': 'The name by which Sentinel-aware clients ask for the leader.',
  'raft-sentinel-port':
    'A port on which a Raft member acts only as a Sentinel, or 0 for none. See [Sentinel-aware clients](../operations/raft-clients.md#sentinel-aware-clients).',
  'raft-election-timeout':
    'How long a follower waits for a heartbeat before it starts an election, in milliseconds. The actual wait is between 1 and 1.5 times this value, and grows automatically on slow links and disks.',
  'raft-wait-timeout':
    'How long a command waits for a leader before it fails with `NOLEADER`, in milliseconds.',
  'raft-clone':
    'Starts an independent deployment, such as one for staging, from copies of the data directories of a Raft deployment. The value is a name of your choice. Set the same name on every member of the copy, and never on the original. See [Raft mode](../operations/raft.md).',
  'raft-stale-reads':
    'With `yes`, a follower answers the reads of `READONLY` clients from its own data, which may be stale. See [Reading from followers](../operations/raft-clients.md#reading-from-followers).',
  'raft-priority':
    'The member with the lowest number leads when it is up and in sync. A member with 0 does not lead. See [Priorities and zones](../operations/raft.md#priorities-and-zones).',
  'raft-tls':
    'Whether Raft members use TLS with each other. With `auto`, they do if `raft-members` lists their TLS ports. Use `optional`, which allows both kinds of connection, while you turn TLS on or off in a running group. See [TLS](../operations/raft.md#tls).',
  'raft-log-size':
    'A member takes a snapshot when its log has grown by this size, or by the size of its last snapshot if that is larger.',
  'cluster-bus-port-protected-mode':
    'With `yes`, a cluster node refuses to start unless its cluster bus requires certificates, which takes `tls-cluster yes` and `tls-auth-clients yes`. Redis 8.12 defaults to `yes`. With a stated `no`, a node that has a password also admits [nodes that do not prove it](../operations/cluster.md#nodes-and-passwords). A cluster of Raft groups has no bus, and ignores this directive.',
  'cluster-announce-views':
    'Lets this node announce different addresses to clients in different networks. Each entry is `NETWORK/BITS=HOST[:PORT]`; separate entries with spaces. Use this directive behind NAT or Docker port mappings; see [Cluster](../operations/cluster.md).',
  'cache-prefixes':
    'Keys that begin with one of these prefixes are [evicted first](../operations/running.md#eviction), whatever `maxmemory-policy` is.',
  maxmemory:
    'If this is not set, the server has an [automatic limit](../operations/running.md#memory). An explicit `0` means no limit.',
  activedefrag:
    'If this is not set, the server compacts its data only near `maxmemory`. An explicit `no` disables that too. See [Active defragmentation](../operations/running.md#active-defragmentation).',
  'huge-pages':
    'With `yes`, a data set above 120 MB uses transparent huge pages. This needs Linux and Node.js. A change applies to memory that is allocated afterwards. See [Huge pages](../operations/running.md#huge-pages).',
  'io-threads-by-load':
    'With `yes`, the I/O threads set by `io-threads` are used only under load. With `no`, the threads serve all clients from start-up.',
  'network-backend':
    'Selects the mechanism that reads from and writes to sockets. `io_uring` and `aio` need Linux and Node.js. The server tries `io_uring`, `aio` and `libuv` in that order, starting with the backend that this directive names. `multiplexing_api` in INFO names the backend in use. Only `libuv` works without the experimental FFI module of Node.js.',
  'restart-image':
    'Whether the server keeps a [restart image](../operations/persistence.md#the-restart-image), a disposable file that makes the next start faster.',
  'restart-image-min-size':
    'The size of the data in memory below which no [restart image](../operations/persistence.md#the-restart-image) is written.',
  'snapshot-write-pacing':
    'Whether the server slows writes while a snapshot runs [near the memory limit](../operations/persistence.md#near-the-memory-limit). With `no`, writes never wait, and the snapshot is cancelled if memory runs out. A replica never slows writes.',
  'rdb-listpack-backlen':
    'The encoding of stream fields and values of exactly 16,378, 2,097,146 or 268,435,450 bytes in RDB files and DUMP payloads. Set it to `short` if Redis 8.8, Redis 8.10 or Valkey 9.1 will read them; see back-lengths (`docs/formats/listpack.md` in the repository).',
  'previous-data-copies':
    'How many copies to keep of data sets that a full sync, a save or an AOF rewrite would otherwise destroy. 0 keeps none. See [Previous data sets](../operations/persistence.md#previous-data-sets).',
  'rdb-expansion-limit':
    'Loading an RDB file, a full sync or a `RESTORE` payload fails if the data expands to more than 88 times its stored size plus this limit. This stops a small file with sparse bitmaps or extreme compression from exhausting memory. See the RDB format (`docs/formats/rdb.md` in the repository).',
  'rdb-version':
    'The RDB format to write. `10` produces files that Redis 7.0 can load, unless the data needs a newer format. For example, hash fields with a TTL need a newer format.',
  'reported-redis-version':
    'The Redis version that `INFO` and `HELLO` report. It does not enable or disable any feature.',
  'warm-up':
    'Whether an idle server [compiles the code for common requests](../operations/running.md#warm-up) in advance. Turning it on takes effect at the next start.',
  'scheduler-slice-us':
    'The shortest slice, in microseconds, for which a long read or background work runs before other clients are served. Slices are longer under load, and some commands cannot be interrupted. 0 runs each command to its end, as Redis does. See [slow commands](../operations/slow-commands.md).',
  'scheduler-slice-elements':
    'For tests. If it is not 0, a long read is interrupted after this many elements, and every command that is not constant-time counts as a whole slice.',
};

/** Notes on Redis directives whose entry in the reference would otherwise mislead a Redis user. */
export const differences: Descriptions = {
  appendonly:
    'If neither this directive nor `save` is set, the AOF is [on](../operations/persistence.md).',
  'io-threads':
    'If this directive is not set, I/O threads start automatically under load on machines with four or more cores.',
  'json-auto-create-deep-paths':
    '`yes` lets JSON commands [create missing paths](../data-types/json.md#creating-missing-paths).',
  'search-on-timeout': '`return-strict` means `return`.',
  'propagation-error-behavior':
    'Only Starling has the value `stop`, which halts replication or the loading of the AOF at the first command that fails. Redis defaults to `ignore`.',
  'preload-file':
    'Not supported, so the value must be empty. Name the file to load with `dbfilename` or `appenddirname`.',
  'rdb-version-check':
    '`relaxed` loads data of an unknown RDB version if all its types and opcodes are known and its checksum is correct.',
  rdbcompression: 'The values `lzf`, `lz4` and `zstd` of Valkey mean `yes`.',
  'tls-expected-peer-name': 'Not supported, so the value must be empty.',
  replicaof: 'Use the `REPLICAOF` command at run time.',
};
