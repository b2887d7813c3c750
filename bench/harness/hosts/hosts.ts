/**
 * Three hosts with slow links, slow disks and a name server. The program must have been started by
 * `runApart`, so that all traffic and the changed `resolv.conf` stay in its own namespaces.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Host, isApart } from '../../../test/system/raft/network.ts';

export interface Hosts {
  readonly all: readonly Host[];
  /** The same hosts, for programs that `slowDisks` affects. */
  readonly withDisks: readonly Host[];
  /** The names whose queries get no answer. */
  readonly deadNames: Set<string>;
  /** Shapes the links between the hosts. A bandwidth of 0 drops all packets. */
  shape(roundTripMs: number, megabitsPerSecond: number): void;
  slowDisks(areSlow: boolean): void;
}

export const slowSyncMs = 200;
const ownAddress = '10.88.0.100';
const dnsHeaderBytes = 12;

export async function createHosts(): Promise<Hosts> {
  assert(isApart, 'the program must be started by runApart');
  const relay = spawn(compile('relay'), ['3'], { stdio: ['pipe', 'pipe', 'inherit'] });
  relay.on('exit', () => assert.fail('the relay has exited; it needs /dev/net/tun'));
  const [, ...descriptors] = String(await once(relay.stdout, 'data'))
    .trim()
    .split(' ');
  const all = descriptors.map((descriptor, i) => ({
    address: `10.88.0.${101 + i}`,
    prefix: ['nsenter', `--net=/proc/${relay.pid}/fd/${descriptor}`],
  }));
  const marker = join(tmpdir(), 'slow');
  const slowSync = [compile('slow-sync'), marker, `${slowSyncMs}`];
  return {
    all,
    withDisks: all.map((host) => ({ ...host, prefix: [...host.prefix, ...slowSync] })),
    deadNames: serveNames(),
    shape: (roundTripMs, megabits) => void relay.stdin.write(`${roundTripMs} ${megabits}\n`),
    slowDisks: (areSlow) => (areSlow ? writeFileSync(marker, '') : rmSync(marker)),
  };
}

export function nameOf({ address }: Host): string {
  return `h${address.slice(-3)}.test`;
}

function compile(name: string): string {
  const program = join(tmpdir(), name);
  execFileSync('gcc', ['-O2', '-pthread', '-o', program, `bench/harness/hosts/${name}.c`]);
  return program;
}

/** Answers queries for the hosts' names, except for those in the set that it returns. */
function serveNames(): Set<string> {
  const dead = new Set<string>();
  const file = join(tmpdir(), 'resolv.conf');
  writeFileSync(file, `nameserver ${ownAddress}\n`);
  execFileSync('mount', ['--bind', file, '/etc/resolv.conf']);
  const socket = createSocket('udp4', (query, { address, port }) => {
    const question = query.subarray(dnsHeaderBytes, query.indexOf(0, dnsHeaderBytes) + 5);
    const label = question.toString('latin1', 1, 1 + question[0]);
    if (dead.has(`${label}.test`)) return;
    const hasRecord = /^h\d{3}$/.test(label) && question.at(-3) === 1;
    const header = [query[0], query[1], 0x81, 0x80, 0, 1, 0, Number(hasRecord), 0, 0, 0, 0];
    // The question's name, type A, class IN, a TTL of 0 and the address.
    const record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 10, 88, 0, Number(label.slice(1))];
    socket.send(Buffer.from([...header, ...question, ...(hasRecord ? record : [])]), port, address);
  });
  socket.bind(53, ownAddress);
  return dead;
}
