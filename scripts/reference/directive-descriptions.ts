/**
 * The prose of the configuration reference. It is kept out of the directive tables because the
 * server does not need it at run time.
 */
import type { DirectiveName } from '../../src/engine/config/directives/table.ts';

type Descriptions = Readonly<Partial<Record<DirectiveName, string>>>;

/** The directives that neither Redis nor Valkey has. */
export const ownDirectives: Descriptions = {
  'backup-to':
    'The backup destination: an existing directory, or `s3://BUCKET/PREFIX`. Setting it enables [backups](../operations/backups.md).',
  'backup-name':
    "The name of this server's directory at the backup destination. If it is not set, `HOST-PORT` is used. Only a primary and its replicas may share a name. Leave it unset in a cluster.",
  'backup-schedule':
    'When to take snapshots: an interval (`30m`, `6h`, `1d`), a shortcut such as `@daily`, or a cron expression in local time.',
  'backup-by':
    'With `replica`, a primary makes no backups while one of its replicas does. With `any`, every server makes its own.',
  'backup-verify-every':
    'Verify every Nth snapshot by reading it back and loading it. 0 disables this. Encrypted snapshots are not verified.',
  'backup-keep-hourly':
    'Retention: the number of hours for which the last snapshot of the hour is kept.',
  'backup-keep-daily':
    'Retention: the number of days for which the last snapshot of the day is kept.',
  'backup-keep-weekly':
    'Retention: the number of weeks for which the last snapshot of the week is kept.',
  'backup-keep-monthly':
    'Retention: the number of months for which the last snapshot of the month is kept.',
  'backup-changes-every':
    'Seconds between uploads of the change log, which point-in-time recovery needs. 0 disables the change log.',
  'backup-changes-keep-days':
    'The number of days for which the change log is kept. Point-in-time recovery can go back this far.',
  'backup-recipients':
    'Public keys in the age format, separated by spaces. Backups are encrypted so that any one of the matching secret keys can restore them.',
  'backup-s3-access-key':
    'The access key ID for S3. If it is not set, credentials are taken from the environment or the AWS credentials file; see [backup destinations](../operations/backup-destinations.md).',
  'backup-s3-secret-key': 'The secret access key for S3.',
  'backup-s3-session-token': 'The session token that belongs to temporary S3 credentials.',
  'backup-s3-role-from':
    "The metadata service that issues an IAM role's credentials: `ec2`, `container`, or a URL. No metadata service is contacted unless one is configured.",
  'backup-s3-endpoint':
    'The URL of an S3-compatible service, such as MinIO. If it is not set, the environment and the AWS configuration file are consulted, and then Amazon S3 is used.',
  'backup-s3-region':
    'The region of the bucket. If it is not set, the environment and the AWS configuration file are consulted, and then `us-east-1` is used.',
  'backup-s3-addressing-style':
    'Whether the bucket is named in the path of the URL (`path`) or in the host name (`virtual`). `auto` means `path` if an endpoint is set or the bucket name contains a dot.',
  'backup-s3-path-style': '`yes` is the same as `backup-s3-addressing-style path`.',
  'backup-s3-storage-class':
    "The storage class of uploaded objects. If it is not set, the bucket's default applies.",
  'backup-s3-encryption':
    "Server-side encryption of uploaded objects: `AES256`, `aws:kms` or `aws:kms:KEY`. If it is not set, the bucket's default applies.",
  'restore-from':
    'The backup from which to [restore](../operations/backups.md) the data set at start-up. Give it on the command line; `CONFIG REWRITE` does not save it.',
  'restore-to':
    'The point in time to which `restore-from` restores the data. If it is not set, the newest data is restored.',
  'restore-identity':
    'The file with the age secret key that `restore-from` needs for an encrypted backup.',
  'http-port':
    'The HTTP port for [metrics and health probes](../operations/monitoring.md), the console and the REST API. 0 disables HTTP.',
  'http-bind': 'The address on which `http-port` listens.',
  'http-tls': 'Serve HTTPS on `http-port`, using `tls-cert-file` and `tls-key-file`.',
  'http-console': 'Serve the [web console](../operations/console.md) on `http-port`.',
  'http-names':
    'Host names under which browsers may open the console, separated by spaces. IP addresses and `localhost` are always allowed.',
  'http-rest-tokens':
    'Tokens for the [Upstash-compatible REST API](../testing/upstash.md), each `TOKEN` or `USER:TOKEN`, separated by spaces. The API is served if this directive or `http-rest-readonly-tokens` has a token.',
  'http-rest-readonly-tokens': 'Like `http-rest-tokens`, for tokens that may only read.',
  'http-rest-origins':
    'The origins of web pages that may use the REST API (CORS), separated by spaces, or `*` for all.',
  'http-rest-max-request-size': 'The largest request body that the REST API accepts.',
  'repl-sync-replicas':
    'Semi-synchronous writes: the number of replicas that must acknowledge a write before the client gets its reply. 0 disables this.',
  'repl-sync-timeout-ms':
    'How long a semi-synchronous write waits for the replicas, in milliseconds. 0 means no limit.',
  'repl-sync-on-timeout':
    'What happens when a semi-synchronous write times out. `error` replies with `UNCONFIRMED`. `fallback` sends the normal reply, and replicates asynchronously until the replicas have caught up. In both cases the primary has applied the write.',
  'cluster-announce-views':
    'The address that this node announces to a client, chosen by the network that the client is in. Each entry is `NETWORK/BITS=HOST[:PORT]`; separate entries with spaces. Use it behind NAT or Docker port mappings; see [Cluster](../operations/cluster.md).',
  'io-threads-by-load':
    'With `yes`, the I/O threads set by `io-threads` are used only under load. With `no`, they serve all clients from start-up.',
  'network-backend':
    'How sockets are read and written. `io_uring` and `aio` need Linux and Node.js 26. The server tries `io_uring`, `aio` and `libuv` in that order, starting with the one set here. `multiplexing_api` in INFO names the backend in use. Only `libuv` works without the experimental FFI module of Node.js.',
  'rdb-version':
    'The RDB format to write. `10` produces files that Redis 7.0 can load, unless the data needs a newer format, as hash field TTLs do.',
  'reported-redis-version':
    'The Redis version that `INFO` and `HELLO` report. It does not enable or disable any feature.',
  'warm-up-ms': '**No effect.** It is accepted because earlier releases had it.',
};

/** Directives of Redis whose row would mislead a reader who knows them from Redis. */
export const differences: Descriptions = {
  'io-threads':
    'If it is not set, threads start automatically under load on machines with four or more cores.',
  'propagation-error-behavior':
    'Only Starling has `stop`: a replica or an AOF load stops at a command that fails. Redis defaults to `ignore`.',
  replicaof: 'Use the `REPLICAOF` command at run time.',
};
