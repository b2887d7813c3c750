/** A server that has been filled to its `maxmemory`, and the means to observe it. */
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection } from '../harness/connection.ts';
import { freePort, Server } from '../harness/server.ts';
import { Requests, type Shape } from './shapes.ts';
import { Writer } from './writer.ts';

export type Info = Readonly<Record<string, string>>;

export interface Setup {
  readonly program: readonly string[];
  readonly flags: readonly string[];
  readonly limitBytes: number;
  readonly shape: Shape;
  /** The size of the Raft group, or 0 for a standalone server. */
  readonly members: number;
}

export const blockItems = 100;
const pollMs = 50;
const waitMsMax = 900_000;

export class Cache {
  readonly setup: Setup;
  readonly servers: readonly Server[];
  readonly port: number;
  readonly control: Connection;
  readonly writer: Writer;
  items = 0;
  emptyBytes = 0;
  filledBytes = 0;

  private constructor(setup: Setup, servers: readonly Server[], control: Connection) {
    this.setup = setup;
    this.servers = servers;
    this.port = servers[0].port;
    this.control = control;
    this.writer = new Writer(this.port);
  }

  static async start(setup: Setup): Promise<Cache> {
    const servers = setup.members > 0 ? await startGroup(setup) : [await startServer(setup)];
    const cache = new Cache(setup, servers, await Connection.open(servers[0].port));
    cache.emptyBytes = await cache.anonymousBytes();
    await cache.#fill();
    cache.filledBytes = await cache.anonymousBytes();
    return cache;
  }

  async #fill(): Promise<void> {
    const { limitBytes, shape } = this.setup;
    const requests = new Requests(shape.add);
    for (;;) {
      const info = await infoOf(this.control);
      const usedBytes = Number(info.used_memory) - Number(info.mem_not_counted_for_evict);
      const missingBytes = shape.share * limitBytes - usedBytes;
      if (missingBytes <= 0 || info.evicted_keys !== '0' || this.writer.refusal) return;
      // No item takes as much as 1,500 bytes.
      for (const end = this.items + missingBytes / 1500; this.items < end;) {
        await this.writer.send(requests, blockItems, () => this.items++);
      }
      await this.writer.drain();
    }
  }

  /** Returns the anonymous memory of the server, or of the largest member of its group. */
  async anonymousBytes(): Promise<number> {
    return Math.max(...(await Promise.all(this.servers.map(({ pid }) => anonymousBytes(pid)))));
  }

  async until(isReached: (info: Info) => boolean): Promise<Info> {
    for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += pollMs) {
      const info = await infoOf(this.control);
      if (isReached(info)) return info;
      await sleep(pollMs);
    }
    throw new Error(`timed out waiting for ${isReached}`);
  }

  async stop(): Promise<void> {
    for (const server of this.servers) await server.stop();
  }
}

export async function startServer(setup: Setup, more: string[] = [], port = 0): Promise<Server> {
  const args = ['--maxmemory', `${setup.limitBytes}`, '--maxmemory-policy', 'allkeys-lru'];
  args.push('--repl-diskless-sync-delay', '0', ...more, ...setup.flags);
  const { program } = setup;
  return Server.start('redis', { program, args, usesBothCores: true, ...(port > 0 && { port }) });
}

/** Returns the members, with the leader first. */
async function startGroup(setup: Setup): Promise<Server[]> {
  const ports: number[] = [];
  while (ports.length < setup.members) ports.push(await freePort());
  const args = ['--raft-members', ...ports.map((port) => `127.0.0.1:${port}`)];
  const servers = await Promise.all(ports.map((port) => startServer(setup, args, port)));
  for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += pollMs) {
    const connection = await Connection.open(servers[0].port);
    const { raft_role } = await infoOf(connection);
    connection.close();
    if (raft_role === 'leader') return servers;
    servers.push(...servers.splice(0, 1));
    await sleep(pollMs);
  }
  throw new Error('the group has no leader');
}

export async function infoOf(connection: Connection): Promise<Info> {
  const sections = ['memory', 'persistence', 'stats', 'replication', 'raft'];
  const text = await connection.ask(['INFO', ...sections]);
  return Object.fromEntries(text.split('\r\n').map((line) => line.split(':')));
}

/** Adds the pages that only a forked child has to those of its parent, which the kernel counts. */
async function anonymousBytes(pid: number): Promise<number> {
  let bytes = 0;
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').match(/\d+/g);
  for (const child of children ?? []) {
    const rollup = await readFile(`/proc/${child}/smaps_rollup`, 'latin1').catch(() => '');
    bytes += fieldBytes(rollup, /^Private_Dirty:\s+(\d+)/m);
  }
  return bytes + fieldBytes(readFileSync(`/proc/${pid}/status`, 'latin1'), /^RssAnon:\s+(\d+)/m);
}

/**
 * The limit is a file in a private mount, so an excess is measured instead of being killed. Node.js
 * sizes its heap by the limit, as in a real cgroup, only if it finds the soft limit too.
 */
export function limited(program: readonly string[], bytes: number): string[] {
  const script = `mount -t tmpfs none /sys/fs/cgroup && mkdir /sys/fs/cgroup/memory &&
    echo ${bytes} | tee /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.high \\
      /sys/fs/cgroup/memory/memory.soft_limit_in_bytes \\
      >/sys/fs/cgroup/memory/memory.limit_in_bytes && exec "$@"`;
  return ['unshare', '--mount', 'sh', '-c', script, 'sh', ...program];
}

export function fieldBytes(text: string, field: RegExp): number {
  return 1024 * Number(field.exec(text)?.[1] ?? 0);
}
