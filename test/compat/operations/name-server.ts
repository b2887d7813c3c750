/** The DNS server of a sequence's network namespace. Each zone can be slow or fail on its own. */
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

export type DnsState = 'healthy' | 'slow' | 'failing';

export interface Zone {
  state: DnsState;
  /** IPv4 addresses by the first label of the name. */
  readonly hosts: Map<string, string>;
}

const slowMs = 800;
const headerBytes = 12;
const codes = { ok: 0, serverFailure: 2, noSuchName: 3 };
/** The question's name, type A, class IN, a TTL of 0, and the length of the address. */
const recordHead = [0xc0, headerBytes, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4];

/** Serves HOST.ZONE.test, and makes the processes of this mount namespace ask nobody else. */
export function serveNames(zones: ReadonlyMap<string, Zone>, directory: string): void {
  const files = { 'resolv.conf': 'nameserver 127.0.0.1\n', 'nsswitch.conf': 'hosts: files dns\n' };
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(directory, name), text);
    execFileSync('mount', ['-n', '--bind', join(directory, name), `/etc/${name}`]);
  }
  const socket = createSocket('udp4', (query, { address, port }) => {
    const labels: string[] = [];
    let at = headerBytes;
    for (; query[at] > 0; at += 1 + query[at]) {
      labels.push(query.toString('latin1', at + 1, at + 1 + query[at]));
    }
    const zone = zones.get(labels[1]);
    const respond = (): void => {
      const ip = zone?.hosts.get(labels[0]);
      const found = ip === undefined ? codes.noSuchName : codes.ok;
      const code = zone?.state === 'failing' ? codes.serverFailure : found;
      const ips = ip && code === codes.ok && query.readUInt16BE(at + 1) === 1 ? [ip] : [];
      const header = [query[0], query[1], 0x85, 0x80 | code, 0, 1, 0, ips.length, 0, 0, 0, 0];
      const records = ips.flatMap((it) => [...recordHead, ...it.split('.').map(Number)]);
      const question = query.subarray(headerBytes, at + 5);
      socket.send(Uint8Array.from([...header, ...question, ...records]), port, address);
    };
    setTimeout(respond, zone?.state === 'slow' ? slowMs : 0);
  });
  socket.bind(53, '127.0.0.1');
}
