/** The same work under the package's unit, and under Debian's units for Redis with the drop-ins. */
import assert from 'node:assert/strict';
import { blocksFor } from '../compat/manual/blocks.ts';
import type { Guest } from './guest.ts';

const digest = 'cli 6379 DEBUG DIGEST';
const directives = "'enable-debug-command local' 'repl-diskless-sync-delay 0'";
const fill = `
  cli 6379 DEBUG POPULATE 1000
  cli 6379 HSET hash a 1
  cli 6379 RPUSH list a b
  cli 6379 SADD set a b
  cli 6379 ZADD sorted 1 a
  cli 6379 XADD stream '*' a 1
  cli 6379 SET expiring 1 EX 86400`;

export async function ownUnit(guest: Guest): Promise<void> {
  await guest.run(`
    install -d -o starling /mnt/backups
    configure ${directives} 'backup-to /mnt/backups'
    echo 'sentinel monitor mymaster 127.0.0.1 6379 2' >>/etc/starling/sentinel.conf
    systemctl start starling@server starling@sentinel
    expect 1 field 6379 aof_enabled
    ${fill}
    await '*backup_safe_time:[1-9]*' cli 6379 INFO everything
    expect '*Read-only*' nsenter -m -t "$(field 6379 process_id)" touch /var/lib/forbidden`);
  await exercise(guest, 'starling@server', 'starling@sentinel');
}

export async function takeover(guest: Guest): Promise<void> {
  const [toStarling, ...toRedis] = blocksFor('test/guest/units.ts', 'operations/debian.md');
  await guest.run(`
    printf '%s\\n' ${directives} >>/etc/redis/redis.conf
    systemctl start redis-server redis-sentinel
    ${fill}`);
  const state = `${digest}; cli 26379 SENTINEL MYID; cli 26379 SENTINEL MASTER mymaster | head -6`;
  const switchOver = async (script: string, version: string): Promise<void> => {
    const before = await guest.run(state);
    await guest.run(`${script}
      for port in 6379 26379; do expect '${version}' field $port starling_version; done
      expect redis-server ps -o comm= -p "$(field 6379 process_id)"`);
    assert.equal(await guest.run(state), before);
  };
  await switchOver(toStarling, '?*');
  await guest.run(`
    expect '*still runs Starling*' dpkg --remove starling
    cli 6379 SET writer starling`);
  await exercise(guest, 'redis-server', 'redis-sentinel');
  await switchOver(toRedis.join(''), '');
  // This time there is an AOF, with commands of Redis in it.
  await guest.run('expect 1 field 6379 aof_enabled; cli 6379 SET writer redis');
  await switchOver(toStarling, '?*');
}

/** Saves, rewrites, sends and receives a full sync, fails over and restarts. */
async function exercise(guest: Guest, server: string, sentinel: string): Promise<void> {
  await guest.run(`
    expect systemd field 6379 process_supervised
    expect 1 cli 6379 EVAL "return redis.call('INCR', 'scripted')" 0
    save_in_thread
    cli 6379 CONFIG SET appendonly yes
    await_rewrite 6379
    cli 6379 BGREWRITEAOF
    await_rewrite 6379
    cli 6379 CONFIG REWRITE`);
  await guest.run(`
    add_server 6380 ${directives} 'replicaof 127.0.0.1 6379'
    systemctl start starling@6380
    await up field 6380 master_link_status
    expect "$(${digest})" cli 6380 DEBUG DIGEST
    await '*:6380,*' fail_over_to 6380
    await OK cli 6380 SET written after-failover
    await after-failover cli 6379 GET written`);
  await guest.run(`
    syncs=$(field 6380 sync_full)
    cli 6380 DEBUG CHANGE-REPL-ID
    cli 6380 CLIENT KILL TYPE replica
    cli 6380 SET written during-sync
    await during-sync cli 6379 GET written
    expect $((syncs + 1)) field 6380 sync_full
    await '*:6379,*' fail_over_to 6379
    await_rewrite 6379
    expect "$(${digest})" cli 6380 DEBUG DIGEST
    never_restarted ${server} ${sentinel} starling@6380
    systemctl stop starling@6380`);
  // Loading takes five seconds, and the first command after the start must get the data.
  await guest.run(`
    before=$(${digest})
    cli 6379 CONFIG SET key-load-delay 5000
    cli 6379 CONFIG REWRITE
    systemctl stop ${server}
    expect success systemctl show -P Result ${server}
    systemctl start ${server}
    expect 0 field 6379 loading
    expect $before ${digest}`);
}
