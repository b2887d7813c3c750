/** The help text of `starling-backup`. */

export const usage = `Usage: starling-backup run --from URL --to DESTINATION [OPTIONS]
       starling-backup now URL [--json]
       starling-backup list DESTINATION [--json]
       starling-backup changes DESTINATION [OPTIONS]
       starling-backup check DESTINATION [OPTIONS]
       starling-backup choose DESTINATION@ID [--json]
       starling-backup restore DESTINATION DIRECTORY [OPTIONS]
       starling-backup restore DESTINATION --into URL [OPTIONS]
       starling-backup restore RDB-FILE... --into URL [OPTIONS]

Backup and point-in-time recovery for Starling, Redis and Valkey.

DESTINATION is a directory or s3://BUCKET/PREFIX. It can also be one server's subdirectory there.
S3 settings and credentials are read from the usual AWS variables and files.

URL is redis://[USER:PASSWORD@]HOST:PORT, rediss://... for TLS, or HOST:PORT.
It can name a server, any node of a cluster, or a Sentinel.
It can also be the path of a Unix socket, or the directory of an open embedded database.

run: back up a server, a Sentinel group or a cluster until stopped
  --from URL            Server to back up. Repeat it to give more addresses of the same deployment.
  --to DESTINATION      Where to store the backup. A directory must already exist.
  --name NAME           Directory in the destination (default: HOST-PORT, or the Sentinel group).
  --backup-* VALUE      Any backup directive of the server, such as --backup-schedule 6h.
  --rdb-version-check relaxed
                        Accept a server whose RDB version is newer than any known one.
  --rdb-expansion-limit SIZE
                        Raise the limit on how far sparse bitmaps may expand (default: 1gb).
  --http-port PORT      Serve /metrics. The shards of a cluster use consecutive ports from PORT.
  --http-bind ADDRESS   Address for --http-port (default: 127.0.0.1).

now: make a Starling server or cluster store a snapshot, and wait for the result.
  To request a snapshot from 'starling-backup run', send SIGUSR2 to that process.

list: show the snapshots and the periods that can be restored
check: read every snapshot and change file, and look for gaps
choose: make all restores use the history with this ID. The other histories are kept.

changes: show the most recent changes, each with an ID for restore --before
  --only, --match, --db, --to   Select keys and a time, as for restore.
  --since TIME          Show the first changes from this time on instead.
  --limit COUNT         The number of changes to show (default: 20).

restore: write a backup to an empty DIRECTORY, or copy it into a running server or cluster
  --to TIME             Restore to the end of this second (default: the latest data).
                        '2026-12-21 14:02:59' (local), 2026-12-21T14:02:59Z, '10 minutes ago',
                        or now, which waits for the next upload.
  --before COMMAND      Stop just before the last COMMAND, such as FLUSHALL. With --only or
                        --match, consider only commands that name a selected key.
  --since TIME          With --before COMMAND, stop before the first one from this time on.
                        This undoes a bulk deletion.
  --before ID           Stop just before the change with this ID.
  --into URL            Copy into this server. It must be empty unless keys are selected.
  --only KEY            Restore this key. Repeatable.
  --match PATTERN       Restore the keys that match this glob-style pattern. Repeatable.
  --db NUMBER           Select keys in this database only (default: all databases).
  --shard ID            Select keys of this Raft shard only, even if it was removed since.
  --replace             Overwrite selected keys that already exist and have a different value.
  --keep-expired        Also restore expired keys, fields and members, and remove their TTL.
  --dry-run             Show what --into would change, and change nothing.

changes, check and restore:
  --identity FILE       age identity file that decrypts the backup.
  --allow-gaps          Accept missing change files. A restore stops at the gap.
  --json                Print the result as JSON (also for list).

Connections (run, now and restore --into):
  --user NAME           ACL user. The password is read from the URL or from REDISCLI_AUTH.
  --sentinel GROUP      The URL is a Sentinel that monitors GROUP. If the Sentinels have their own
                        password, it is read from STARLING_SENTINEL_AUTH.
  --tls, --cacert FILE, --cacertdir DIR, --cert FILE, --key FILE, --sni HOST, --insecure
                        TLS options, as in starling-cli.
  --tls-name HOST       Also accept certificates for this name. Repeatable.

The exit code is 0 on success and 1 otherwise.
`;
