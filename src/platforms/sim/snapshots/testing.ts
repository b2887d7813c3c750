/**
 * Checks every snapshot of a simulated server. A snapshot can become an RDB file, an AOF base or a
 * full sync payload. In each case it must contain the data as of the moment when it began
 * (invariant I25 in `sim/crash-recovery/testing.ts`).
 *
 *   threads.run ──▶ digest of the live data ──▶ the unchanged job ──▶ digest of its output
 */
import { joinBytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { ThreadData } from '../../../common/platform/threads.ts';
import { Digester } from '../../../database/engine/digest.ts';
import { RdbReader } from '../../../database/persistence/rdb/rdb-reader.ts';
import { pathIn } from '../../../database/persistence/rdb-file.ts';
import { type SaveJobData, saveJob } from '../../../database/persistence/save-job.ts';
import {
  pieceOf,
  type StreamJobData,
  streamJob,
} from '../../../database/persistence/stream-job.ts';
import type { Server } from '../../../server/server.ts';
import { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { Machine } from '../machine.ts';
import { digestOf, putFile, SimServer } from '../testing.ts';

/** The output of a snapshot: an RDB file, an AOF of commands, or an RDB streamed to replicas. */
export type Product = 'file' | 'commands' | 'stream';

export class SnapshotWatch {
  /** The watched server; undefined until it has started. */
  server: Server | undefined;
  readonly made: Record<Product, number> = { file: 0, commands: 0, stream: 0 };
  /** Number of snapshots that ended before completion. */
  cancelled = 0;
  /** Descriptions of snapshots with the wrong contents. */
  readonly findings: string[] = [];

  get ended(): number {
    const { commands, file, stream } = this.made;
    return commands + file + stream + this.cancelled;
  }

  on(platform: Platform, machine: Machine): Platform {
    const { threads } = platform;
    return {
      ...platform,
      threads: {
        run: (kind, data, owner, done) => {
          const digest = this.#digest();
          const pieces: Uint8Array[] = [];
          const reported = (message: ThreadData): void => {
            if (kind.name === streamJob.name) {
              const { pieces: memory } = data as StreamJobData;
              pieces.push(pieceOf(message, memory).slice());
            }
            owner.reported(message);
          };
          return threads.run(kind, data, { ...owner, reported }, (result) => {
            if (result !== undefined) this.cancelled++;
            else if (kind.name === saveJob.name) this.#saved(data as SaveJobData, machine, digest);
            else this.#compare('stream', digestOfRdb(joinBytes(pieces)), digest);
            done(result);
          });
        },
      },
    };
  }

  #digest(): string {
    return this.server === undefined ? '' : new Digester(this.server.engine.keyspace).dataSet();
  }

  /** Checks the file that a save job wrote. The file still has its temporary name. */
  #saved({ plan }: SaveJobData, machine: Machine, digest: string): void {
    const bytes = machine.disk.contentOf(pathIn(plan.directory, plan.temporary));
    if (bytes === undefined) this.findings.push(`${plan.temporary} does not exist`);
    else if ('version' in plan.format) this.#compare('file', digestOfRdb(bytes), digest);
    else this.#compare('commands', digestOfCommands(bytes), digest);
  }

  #compare(product: Product, found: string, digest: string): void {
    this.made[product]++;
    if (found !== digest) this.findings.push(`${product} ${this.made[product]}: ${found}`);
  }
}

/**
 * Returns the digest of an RDB file, including expired keys. If the file cannot be loaded, returns
 * the error message instead.
 */
export function digestOfRdb(bytes: Uint8Array): string {
  const keyspace = new Keyspace({ databases: 16, random: new Prng(1) });
  const reader = new RdbReader({
    keyspace,
    nowMs: 0,
    dropsExpired: false,
    checksSum: true,
    sanitizes: true,
    replaces: false,
  });
  reader.feed(bytes, 0, bytes.length);
  reader.step(Number.POSITIVE_INFINITY);
  reader.end();
  return reader.error?.lines.join(' ') ?? new Digester(keyspace).dataSet();
}

/**
 * Returns the digest of an AOF. The file is loaded on a server whose clock is earlier than all
 * expiry times.
 */
function digestOfCommands(bytes: Uint8Array): string {
  const server = new SimServer(1);
  const args = ['--appendonly', 'yes', '--enable-debug-command', 'yes'];
  server.start(args, (platform) => putFile(platform, '/appendonly.aof', bytes));
  return server.isReady() ? digestOf(server) : 'no start';
}
