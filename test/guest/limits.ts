/** The server under a unit's resource limits, which a real cgroup enforces. */
import { limitFor, workloadOf } from '../../bench/peak-memory/workloads.ts';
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

const sizedMaxmemory = 300 * 1024 * 1024;
const workloadMinutesMax = 60;
/** For writing as much as the container's memory. */
const offerMinutesMax = 20;

/** Workloads of `bench/peak-memory-rule.ts` complete in a cgroup that follows the sizing rule. */
export async function sizing(guest: Guest, names: readonly string[]): Promise<void> {
  await guest.run(`configure 'save ""'`);
  for (const name of names) {
    const limitBytes = limitFor(workloadOf(name), sizedMaxmemory);
    await guest.run(`
      override starling@server Restart=no MemoryMax=${limitBytes} MemorySwapMax=0
      systemctl start starling@server
      systemd-run -q --unit=workload --remain-after-exit -p LimitNOFILE=16384 \\
        /payload/node /payload/workload.mjs ${name} ${sizedMaxmemory}`);
    const progress = 'field 6379 total_net_input_bytes';
    const state = 'systemctl show -P SubState workload';
    for (let polls = 0; polls < 6 * workloadMinutesMax; polls++) {
      if (!(await guest.run(`sleep 10; ${progress}; ${state}`)).includes('running')) break;
    }
    await guest.run(`
      journalctl -b -o cat -u workload
      never_restarted starling@server
      expect exited ${state}
      systemctl stop workload starling@server
      rm -rf /var/lib/starling/*`);
    console.log(`sizing: ${name} passed`);
  }
}

/** `application.ts` survives in a small cgroup, with and without the `cache` option. */
export async function embedded(
  guest: Guest,
  { seconds, times }: { readonly seconds: string; readonly times: string },
): Promise<void> {
  const pollsMax = Number(seconds) / 10 + 6 * offerMinutesMax * Number(times);
  const state = 'systemctl show -P SubState application';
  for (const mode of ['--cache', '--cache --inline', '', '--inline']) {
    for (const step of [`--seconds ${seconds} --times ${times}`, '--reopen']) {
      await guest.run(`
        systemd-run -q --unit=application --remain-after-exit \\
          -p MemoryMax=256M -p MemorySwapMax=0 \\
          /payload/node /payload/application.mjs /var/lib/application ${mode} ${step}`);
      for (let polls = 0; polls < pollsMax; polls++) {
        if (!(await guest.run(`sleep 10; ${state}`)).includes('running')) break;
      }
      const report = await guest.run(`
        journalctl -o cat _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID application)
        expect success systemctl show -P Result application
        expect exited ${state}
        systemctl stop application`);
      console.log(`embedded ${mode} ${step}: ${report}`);
    }
    await guest.run('rm -r /var/lib/application');
  }
}

/** A save completes in a cgroup that a neighbor has filled, because there is swap space. */
export async function swap(guest: Guest): Promise<void> {
  await guest.run(`
    fallocate -l 1G /swap
    chmod 600 /swap
    mkswap /swap
    swapon /swap
    override starling@server Restart=no MemoryMax=300M MemorySwapMax=infinity
    configure 'save ""' 'rdb-key-save-delay 5000'
    systemctl start starling@server
    cli 6379 EVAL "for i = 1, 2000 do redis.call('SET', i, i) end" 0
    head -c 6000000 /dev/urandom >/tmp/value
    cli 6379 -x SET large </tmp/value`);
  // The emulated CPU needs a second for each SET, and the job gets only the time between them.
  await guest.run(`
    group=/sys/fs/cgroup/system.slice/system-starling.slice/starling@server.service
    (echo $BASHPID >$group/cgroup.procs; head -c 300M /dev/zero >/dev/shm/neighbor)
    expect '[1-9]*' cat $group/memory.swap.current
    while cli 6379 -x SET large </tmp/value; do sleep 2; done &>/dev/null &
    trap "kill $! 2>/dev/null" EXIT
    cli 6379 BGSAVE
    until [ -e /var/lib/starling/dump.rdb ]; do sleep 2; done
    await 0 field 6379 rdb_bgsave_in_progress
    expect ok field 6379 rdb_last_bgsave_status
    expect '[1-9]*' field 6379 rdb_changes_since_last_save
    expect 0 field 6379 snapshot_memory_cancellations
    kill -0 $!
    never_restarted starling@server
    expect '*2001 keys read*' starling-check-rdb /var/lib/starling/dump.rdb`);
}
