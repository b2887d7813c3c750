/** A simulated member of a Raft group, with the faults that its disk can have. */
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { ServerMember } from '../harness/member.ts';
import type { Machine } from '../machine.ts';
import { type FaultOf, FaultyDisk } from '../platform/faulty-disk.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';

export type DirectoryCopy = ReadonlyMap<string, Uint8Array>;

export class RaftMember extends ServerMember {
  /** The command-line arguments of the next run. */
  args: readonly string[];
  isSyncFailing = false;
  /** Replaces parts of the next run's platform. */
  equip = (platform: Platform): Platform => platform;
  /** Called before each disk operation. It may inject a fault, or stop the machine. */
  faultOf: FaultOf | undefined;
  #directory = '';

  /** `names` are the machines in `raft-members`. */
  constructor(machine: Machine, names: readonly string[], more: readonly string[] = []) {
    super(machine);
    machine.disk.remains = ['nothing', 'zeros', 'later'];
    this.args = [...more, '--raft-members', ...names.map((name) => `${name}:${serverPort}`)];
  }

  get raft(): Raft | undefined {
    return this.server?.raft;
  }

  get address(): string {
    return `${this.name}:${serverPort}`;
  }

  protected override launch(platform: Platform, started: (server: Server) => void): void {
    const disk = new FaultyDisk(platform.disk, (call, path) => {
      const isFailing = this.isSyncFailing && (call === 'sync' || call === 'replace');
      return isFailing ? { failure: failure('EIO'), doneBytes: 0 } : this.faultOf?.(call, path);
    });
    this.#directory = this.machine.disk.resolve(platform.host.currentDirectory(), 'raft');
    startServer(this.equip({ ...platform, disk }), started, this.args);
  }

  /** Returns the files of the Raft directory by name. */
  files(): DirectoryCopy {
    const { disk } = this.machine;
    const names = disk.readDirectory(this.#directory);
    const all = names instanceof Failure ? [] : names;
    return new Map(
      all.map((name) => [name, disk.contentOf(`${this.#directory}/${name}`)] as never),
    );
  }

  /** Replaces a file's content, or deletes the file. */
  put(name: string, bytes: Uint8Array | undefined): void {
    const { disk } = this.machine;
    const path = `${this.#directory}/${name}`;
    const inode = bytes === undefined ? disk.unlink(path) : disk.open(path, 'write');
    if (bytes !== undefined && inode !== undefined && !(inode instanceof Failure)) {
      inode.write(0, bytes, 0, bytes.length);
      inode.synced(inode.changesMade);
    }
    disk.syncDirectory(this.#directory);
  }

  /** Replaces the directory. */
  restore(copy: DirectoryCopy): void {
    for (const name of this.files().keys()) this.put(name, undefined);
    for (const [name, bytes] of copy) this.put(name, bytes);
  }

  /** Deletes all segments of the log. */
  loseLog(): void {
    for (const name of this.files().keys()) if (name.startsWith('log-')) this.put(name, undefined);
  }

  /** Flips a bit in the last file whose name has the prefix. `share` (0 to 1) gives the place. */
  corrupt(prefix: string, share: number): void {
    const found = [...this.files()].findLast(([name, { length }]) => {
      return name.startsWith(prefix) && !name.endsWith('.damaged') && length > 0;
    });
    if (found === undefined) return;
    const bytes = found[1].slice();
    bytes[Math.floor(share * bytes.length)] ^= 4;
    this.put(found[0], bytes);
  }
}
