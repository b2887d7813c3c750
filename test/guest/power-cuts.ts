/**
 * Cuts the power while clients write to a server with `appendfsync always` and to a Raft group.
 *
 * (1) The host records the acknowledgements, so a cut cannot lose the evidence.
 * (2) Nothing starts or repairs a server after a cut, except systemd.
 * (3) Each client also appends to a file that it never syncs. The cuts must lose some of that, or
 *     they would not expose a missing fsync.
 */
import assert from 'node:assert/strict';
import { until } from '../until.ts';
import type { Guest } from './guest.ts';

const cuts = 5;
/** Enough to start rewrites of the AOF and snapshots of the Raft log, which the cuts interrupt. */
const writesPerCutMin = 60;
const writesInFlight = 20;
const members = [7001, 7002, 7003];
const units = ['server', ...members].map((name) => `starling@${name}`).join(' ');

interface Target {
  readonly name: string;
  readonly ports: readonly number[];
  readonly acknowledged: string[];
}

export async function powerCuts(guest: Guest): Promise<void> {
  const targets: readonly Target[] = [
    { name: 'AOF', ports: [6379], acknowledged: [] },
    { name: 'Raft', ports: members, acknowledged: [] },
  ];
  await guest.run(`
    configure 'appendonly yes' 'appendfsync always' 'auto-aof-rewrite-min-size 4kb' 'hz 2'
    for port in ${members.join(' ')}; do
      add_server $port 'raft-log-size 4kb' 'raft-election-timeout 5000' 'hz 2' \\
        'raft-members ${members.map((port) => `127.0.0.1:${port}`).join(' ')}'
    done
    systemctl enable ${units}
    sync
    systemctl start ${units}`);
  await verify(guest, targets);
  for (let cut = 1; cut <= cuts; cut++) {
    await cutUnderWrites(guest, targets, cut);
    await guest.boot();
    await verify(guest, targets);
    const counts = targets.map(({ acknowledged, name }) => `${name} ${acknowledged.length}`);
    console.log(`power: cut ${cut} kept all acknowledged writes (${counts.join(', ')})`);
  }
  const kept = Number(await guest.run('touch /var/unsynced; wc -l </var/unsynced'));
  const written = targets.flatMap(({ acknowledged }) => acknowledged).length;
  assert(kept < written, 'the cuts lost nothing of a file that was never synced');
  console.log(`power: a file without fsync kept ${kept} of ${written} lines`);
}

async function cutUnderWrites(guest: Guest, targets: readonly Target[], cut: number) {
  const goals = targets.map(({ acknowledged }) => acknowledged.length + writesPerCutMin);
  const writers = targets.map(({ acknowledged, ports }) =>
    guest.stream(writer(ports[cut % ports.length], cut), (line) => {
      const value = /^acknowledged (\S+);$/.exec(line)?.[1];
      if (value !== undefined) acknowledged.push(value);
    }),
  );
  await until('both clients have written enough', () =>
    targets.every(({ acknowledged }, i) => acknowledged.length >= goals[i]),
  );
  await guest.cutPower();
  for (const outcome of await Promise.all(writers)) assert.equal(outcome, 'power off');
}

/** The client reconnects after any failure, because an election may close its connection. */
function writer(port: number, cut: number): string {
  return `
    trap '' PIPE
    send() { echo "RPUSH log ${cut}-$((++sent))" >&4 || true; }
    while exec 4<>/dev/tcp/127.0.0.1/${port}; do
      for ((sent = n; sent < n + ${writesInFlight}; )); do send; done
      while read -r reply <&4 && [[ $reply == :* ]]; do
        echo $((++n)) >>/var/unsynced
        echo "acknowledged ${cut}-$n;"
        send
      done
      n=$sent
    done`;
}

async function verify(guest: Guest, targets: readonly Target[]): Promise<void> {
  await guest.run(`
    expect running systemctl is-system-running --wait
    for port in ${members.join(' ')}; do await OK cli $port RAFT CANSTOP; done
    never_restarted ${units}`);
  for (const { acknowledged, name, ports } of targets) {
    const stored = (await guest.run(`cli ${ports[0]} LRANGE log 0 -1`)).split('\n');
    const wanted = new Set(acknowledged);
    assert.deepEqual(
      stored.filter((value) => wanted.has(value)),
      acknowledged,
      `${name} lost, repeated or reordered an acknowledged write`,
    );
  }
}
