/** The server under a unit's resource limits, which a real cgroup enforces. */
import type { Guest } from './guest.ts';

const log = 'journalctl -b -o cat -u starling@server';

/** A limit that is too low is named in the log, even if Node.js cannot start under it. */
export async function limits(guest: Guest): Promise<void> {
  await guest.run(`
    override starling@server Restart=no TasksMax=10 TimeoutStartSec=120
    systemctl start starling@server
    await '*WARNING*TasksMax*' ${log}
    save_in_thread
    systemctl stop starling@server`);
  await guest.run(`
    override starling@server Restart=no LimitAS=1G LimitCORE=0
    systemctl start --no-block starling@server
    await '*WARNING: LimitAS=1073741824*' ${log}`);
}

/** A full cache completes a save under random overwrites, without room for a second copy. */
export async function memory(guest: Guest): Promise<void> {
  const write = 'redis-benchmark -t set -r 100000 -d 2000 -c 2 -P 50';
  await guest.run(`
    override starling@server Restart=no MemoryMax=256M MemorySwapMax=0
    configure 'maxmemory 55%' 'maxmemory-policy allkeys-lru' 'save ""'
    systemctl start starling@server
    expect '14?.*M' field 6379 maxmemory_human
    while expect 0 field 6379 evicted_keys; do ${write} -n 10000 >/dev/null; done
    never_restarted starling@server`);
  const report = await guest.run(`
    ${write} -n 100000000 &>/dev/null &
    trap "kill $! 2>/dev/null" EXIT
    cli 6379 BGSAVE >/dev/null
    group=/sys/fs/cgroup/system.slice/system-starling.slice/starling@server.service
    peak=0
    until [ -e /var/lib/starling/dump.rdb ]; do
      read -r _ anonymous <$group/memory.stat
      peak=$((anonymous > peak ? anonymous : peak))
      sleep 0.5
    done
    await 0 field 6379 rdb_bgsave_in_progress
    expect ok field 6379 rdb_last_bgsave_status
    expect '[1-9]*' field 6379 rdb_changes_since_last_save
    kill -0 $!
    never_restarted starling@server
    echo "$(cli 6379 DBSIZE) keys, $(field 6379 rdb_changes_since_last_save) later changes,"\\
      "highest sample of anonymous memory $((peak >> 20)) MB"`);
  console.log(`memory: ${report}`);
  await guest.run('starling-check-rdb /var/lib/starling/dump.rdb');
}
