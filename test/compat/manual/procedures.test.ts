/**
 * Sets up each deployment from its guide, breaks it, and repairs it from the runbooks. The pages
 * supply the commands and their output. This file supplies the faults, and checks the data.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { testApart } from '../../system/raft/apart.ts';
import { isApart } from '../../system/raft/network.ts';
import { docs } from './blocks.ts';
import { Machines } from './machines.ts';
import { instructionsOf, patternOf } from './procedure.ts';

const config = '/etc/starling/server.conf';
const data = '/var/lib/starling';
const crash = 'systemctl kill -s KILL starling@server; systemctl stop starling@server';
const destroy = `${crash}; find ${data} -mindepth 1 -delete`;
const usualCase = ['Symptom', 'Steps', 'Check'];
const orders = 20;
const forOrders = (command: string): string =>
  `seq -f '${command}' ${orders} | starling-cli -c | cat`;
const fill = (key: string, size: string): string =>
  `head -c ${size} /dev/urandom | starling-cli -e -c -x SET ${key}`;

const scenarios: Record<string, (site: Machines) => Promise<void>> = {
  async 'no check of a runbook passes on a stopped server'(site) {
    await site.add(1);
    const pages = readdirSync(new URL('runbooks', docs));
    const all = pages.flatMap((name) => instructionsOf(`runbooks/${name}`));
    for (const { shown, text } of all.filter(({ section }) => section === 'Check')) {
      const output = await site.run([1], `! { ${text}; } 2>/dev/null`);
      assert.doesNotMatch(output, patternOf(shown), text);
    }
  },

  async 'Sentinel fails over, and recovers from the loss of its quorum'(site) {
    await site.add(3);
    await site.follow('deployment/sentinel.md');
    await checkUser(site, 'sentinel');
    await site.run([2, 3], `systemctl stop starling@sentinel; ${crash}`);
    await site.follow('runbooks/sentinel-quorum.md', ...usualCase);
    await site.run(site.all, 'starling-cli GET drill | grep passed');
    await site.run(site.all, 'systemctl stop starling@sentinel');
    await site.run([2, 3], crash);
    await site.run(
      [1],
      'starling-cli -e REPLICAOF 10.0.0.2 6379; systemctl start starling@sentinel',
    );
    await site.follow('runbooks/sentinel-quorum.md', 'Promoting a replica by hand');
    await site.run([1], 'starling-cli INFO | grep ^role:master');
  },

  async 'a primary and its replicas recover from resyncs, lost data and a lack of space'(site) {
    await site.add(3);
    await site.follow('deployment/sentinel.md', 'Files', 'Start');
    await writeOrders(site);
    await checkUser(site, 'replica', [1]);
    site.time = new Date().toISOString().replace(/\.\d+/, '');
    // Whether these faults cause a failover would depend on the speed of the test.
    await site.run(site.all, 'systemctl stop starling@sentinel');
    await site.run([1], 'starling-cli CONFIG SET repl-backlog-size 16kb');
    await interruptReplica(site);
    await site.follow('runbooks/resyncing-replica.md');
    const fullSyncs = () => site.run([1], 'starling-cli INFO | grep ^sync_full:');
    const before = await fullSyncs();
    await interruptReplica(site);
    await site.follow('runbooks/resyncing-replica.md', 'Check');
    assert.equal(await fullSyncs(), before);
    await commonFaults(site, [1]);
    await site.run(site.all, destroy);
    await site.run(site.all, 'systemctl start starling@server');
    await site.until([1], 'starling-cli -e SET k 1');
    await site.follow('runbooks/deleted-data.md', 'Erased disks');
    const restore = "starling-backup restore /mnt/backups --into redis://10.0.0.1 --match '*'";
    await site.until([1], `${restore} 2>&1 | grep 'holds 2 histories'`);
  },

  async 'a cluster fails over, and recovers from a lost shard and a deletion'(site) {
    await site.add(6);
    await site.follow('deployment/cluster.md', 'Files', 'Start');
    await writeOrders(site);
    await site.run([3, 4], destroy);
    await site.follow('runbooks/lost-shard.md', 'In an ordinary cluster');
    await site.run([1, 2, 3], 'starling-cli -e FLUSHALL');
    await site.follow('runbooks/deleted-data.md', ...usualCase);
    await site.follow('deployment/cluster.md', 'Failover drill');
    await checkUser(site, 'node', [5]);
    await checkOrders(site);
  },

  async 'a cluster recovers from the loss of a zone, even of one with most primaries'(site) {
    await site.add(6);
    await site.follow('deployment/cluster.md', 'Files');
    for (const [i, zone] of [...'abc'].entries()) {
      await site.run([i + 1, i + 4], `echo availability-zone ${zone} >> ${config}`);
    }
    await site.follow('deployment/cluster.md', 'Start');
    await writeOrders(site);
    await site.run([1, 4], crash);
    await site.follow('runbooks/lost-zone.md', ...usualCase);
    await checkOrders(site);
    await site.run([5], 'starling-cli -e CLUSTER FAILOVER TAKEOVER');
    await site.until([1], 'starling-cli INFO | grep master_link_status:up');
    await site.until([3], 'starling-cli --cluster check 10.0.0.3:6379');
    await site.run([2, 5], crash);
    await site.until([3], 'starling-cli CLUSTER INFO | grep cluster_state:fail');
    await site.follow('runbooks/lost-zone.md', 'If the cluster stays down');
    await checkOrders(site);
  },

  async 'a Raft group fails over, and recovers from a deletion, a lack of space and divergence'(
    site,
  ) {
    await site.add(3);
    await site.follow('deployment/raft.md');
    await writeOrders(site);
    await commonFaults(site, site.all);
    await corruptMember(site);
    await site.follow('runbooks/divergence.md');
  },

  async 'a Raft group recovers from the loss of two members, of all, and of one machine'(site) {
    await site.add(3);
    await site.follow('deployment/raft.md', 'Files', 'Start');
    await writeOrders(site);
    await site.run([2, 3], crash);
    await site.follow('runbooks/lost-majority.md', ...usualCase);
    await checkOrders(site);
    await site.run(site.all, destroy);
    // systemd would restart them, and they would found an empty group.
    await site.run(site.all, 'systemctl start starling@server');
    await site.until(site.all, 'starling-cli RAFT CANSTOP');
    await site.follow('runbooks/lost-majority.md', 'If no member survives');
    await checkOrders(site);
    await site.run([3], destroy);
    await site.add(1);
    await site.follow('deployment/raft.md', 'Files');
    await site.follow('runbooks/replace-member.md');
    await site.run([2], crash);
    await checkOrders(site);
  },

  async 'a cluster of Raft groups recovers from a stuck move and a lost shard'(site) {
    await addShard(site, '');
    await addShard(site, 'cluster-join 10.0.0.1:6379');
    await site.follow('runbooks/lost-shard.md', 'Check');
    await site.run(
      [1],
      `${fill('a', '6M')}; ${fill('b', '6M')}; starling-cli -e CONFIG SET maxmemory 12mb`,
    );
    await site.run([1], 'starling-cli -e SHARD REMOVE 10.0.0.4:6379');
    await site.follow('runbooks/stuck-move.md');
    await site.run([1], 'starling-cli -e CONFIG SET maxmemory 2gb');
    await writeOrders(site);
    await site.run(site.all, destroy);
    await site.run([1], 'starling-cli DEL b | grep -x 1');
    await site.follow('runbooks/lost-shard.md', ...usualCase);
    await checkOrders(site);
    // The restore must not undo what happened on the surviving shard.
    await site.run([1], 'starling-cli -c EXISTS b | grep -x 0');
    const restore = "starling-backup restore /mnt/backups --into redis://10.0.0.1 --match '*'";
    await site.run([1], `${restore} --shard other 2>&1 | grep 'has no shard other'`);
    await site.until([1], 'starling-backup check /mnt/backups');
  },
};

async function writeOrders(site: Machines): Promise<void> {
  await site.run([1], forOrders('SET order:%g paid'));
  await site.until([1], 'starling-backup now redis://10.0.0.1');
}

async function checkOrders(site: Machines): Promise<void> {
  await site.until([1], `${forOrders('GET order:%g')} | grep -cx paid | grep -x ${orders}`);
}

/** The user is connected to the given machines, and no server has denied it anything. */
async function checkUser(site: Machines, user: string, on = site.all): Promise<void> {
  await site.until(on, `starling-cli CLIENT LIST | grep ' user=${user} '`);
  await site.run(site.all, `log=$(starling-cli -e ACL LOG); ! grep -x -B7 ${user} <<< "$log"`);
}

/** The faults of every mode. `disks` are the machines whose disks must fill up to stop writes. */
async function commonFaults(site: Machines, disks: readonly number[]): Promise<void> {
  await site.run([1], 'starling-cli -e FLUSHALL');
  await site.follow('runbooks/deleted-data.md', ...usualCase);
  await site.run([1], `${fill('report', '2M')}; starling-cli CONFIG SET maxmemory 2mb`);
  await site.follow('runbooks/memory.md');
  // Otherwise a small snapshot would replace the Raft log, and make room.
  await site.run([1], fill('filler', '2M'));
  await site.run(disks, `head -c 100M /dev/zero > ${data}/export-1 || true`);
  await site.until([1], `${fill('k', '32K')} 2>&1 | grep MISCONF`);
  await site.follow('runbooks/full-disk.md');
  await site.until([1], 'starling-cli -e SET k 1');
  await checkOrders(site);
}

/** Makes db2 miss 2 MB of writes. */
async function interruptReplica(site: Machines): Promise<void> {
  await site.run(
    [2],
    'starling-cli CONFIG SET masterauth wrong; starling-cli CLIENT KILL TYPE master',
  );
  await site.run([1], `${fill('filler', '1M')}; ${fill('filler', '1M')}`);
  await site.run([2], 'starling-cli CONFIG SET masterauth REPLICA-PASSWORD');
}

/** Changes a value in db3's snapshot, and turns off the checksum that would reveal it. */
async function corruptMember(site: Machines): Promise<void> {
  await site.until([1], 'starling-cli -e RAFT TRANSFER 10.0.0.1:6379');
  // Until a pass has found all equal, a member that loaded the leader's snapshot is no witness.
  await site.until([1], 'starling-cli -e RAFT COMPARE');
  await site.run([3], 'starling-cli -e CONFIG SET raft-log-size 32kb');
  const snapshot = `${data}/raft/snapshot-*.rdb`;
  await site.until([3], `grep -q order:12 ${snapshot} || ! ${fill('filler', '1M')}`);
  await site.until([3], 'starling-cli INFO raft | grep snapshot_in_progress:0');
  await site.run(
    [3],
    `systemctl stop starling@server
    sed -i 's/\\(order:12.\\)paid/\\1void/' ${snapshot}
    truncate -s -8 ${snapshot}; truncate -s +8 ${snapshot}
    systemctl start starling@server`,
  );
}

async function addShard(site: Machines, directive: string): Promise<void> {
  await site.add(3);
  await site.follow('deployment/raft.md', 'Files');
  const members = site.all.map((n) => `10.0.0.${n}:6379`).join(' ');
  await site.run(
    site.all,
    `sed -i '/^raft-sentinel-port/d; s/^raft-members.*/raft-members ${members}/' ${config}
    printf 'cluster-enabled yes\\ncluster-node-timeout 5000\\n${directive}\\n' >> ${config}`,
  );
  if (directive === '') {
    await site.run(
      site.all,
      'chown -R starling /etc/starling; systemctl enable --now starling@server',
    );
    await site.until([1], 'starling-cli -e SHARD CREATE');
  }
  await site.follow('deployment/raft.md', 'Start');
}

function declareScenarios(): void {
  for (const [name, scenario] of Object.entries(scenarios)) {
    testApart(name, { limitMs: 600_000 }, ({ network }) => scenario(new Machines(network)));
  }
}

if (isApart) declareScenarios();
else {
  describe('the guides and runbooks work as printed', { concurrency: true }, declareScenarios);

  test('a scenario follows each page, and each runbook has a symptom, steps and a check', () => {
    const source = readFileSync(new URL(import.meta.url), 'utf8');
    const sections = {
      deployment: ['Files', 'Start', 'Failover drill'],
      runbooks: usualCase,
    };
    for (const [directory, wanted] of Object.entries(sections)) {
      for (const name of readdirSync(new URL(directory, docs))) {
        if (name === 'README.md') continue;
        const page = `${directory}/${name}`;
        assert.ok(source.includes(page), `no scenario follows ${page}`);
        const found = new Set(instructionsOf(page).map(({ section }) => section));
        assert.deepEqual([...found].slice(0, 3), wanted, page);
      }
    }
  });

  test('the deployments have the users of the security guide', () => {
    const usersOf = (page: string): string[] =>
      readFileSync(new URL(page, docs), 'utf8')
        .replace(/>\w+-PASSWORD/g, '>PASSWORD')
        .match(/^user .*/gm) ?? assert.fail(page);
    assert.deepEqual(
      ['deployment/sentinel.md', 'deployment/cluster.md'].flatMap(usersOf),
      usersOf('operations/security.md'),
    );
  });

  test('IDs, times and long numbers may vary, but addresses and small numbers may not', () => {
    const pattern = patternOf(['5f0c9a1e: 10.0.0.1:6379  1234 keys, 0 lost']);
    assert.equal(pattern.exec('ab12: 10.0.0.1:6379 7 keys, 0 lost\n')?.groups?.id, 'ab12');
    assert.doesNotMatch('ab12: 10.0.0.2:6379 7 keys, 0 lost\n', pattern);
    assert.doesNotMatch('ab12: 10.0.0.1:6379 7 keys, 1 lost\n', pattern);
  });
}
