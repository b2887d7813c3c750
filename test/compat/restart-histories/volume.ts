/** A server's simulated disk with the file times of a real one, and what an operator does to it. */
import { latin1, latin1Bytes } from '../../../src/common/base/bytes.ts';
import { Prng } from '../../../src/common/base/prng.ts';
import { Failure } from '../../../src/common/platform/failure.ts';
import type { Machine } from '../../../src/platforms/sim/machine.ts';
import { SimDrive } from '../../../src/platforms/sim/platform/drive.ts';
import type { Inode } from '../../../src/platforms/sim/platform/inode.ts';
import type { CopyTool, FileSet, Mishap } from './history.ts';

interface File {
  readonly path: string;
  readonly text: string;
  readonly modifiedMs: number;
}

const multi = '*1\r\n$5\r\nMULTI';
const fileSets = { rdb: /^\/data\/dump\.rdb$/, aof: /^\/data\/appendonlydir\//, directory: /./ };

export class Volume {
  readonly #machine: Machine;
  /** The change time of each file, as long as it has this modification time. */
  readonly #changes = new WeakMap<Inode, { changedMs: number; modifiedMs: number }>();
  #backup: readonly File[] = [];

  constructor(machine: Machine, lacksBirthTimes: boolean) {
    this.#machine = machine;
    this.#addTimes(lacksBirthTimes);
    const { disk } = machine;
    // The data directory must survive a power cut.
    disk.syncDirectory('/');
    const driveOf = disk.driveOf.bind(disk);
    // Each open file takes a random number, so one more read would change all later delays.
    disk.driveOf = (simProcess, host) => {
      const drive = driveOf(simProcess, host);
      const openNow = drive.openNow.bind(drive);
      drive.openNow = (path, how, ...rest) =>
        how === 'read'
          ? new SimDrive(disk, simProcess, host, new Prng(1)).openNow(path, how)
          : openNow(path, how, ...rest);
      return drive;
    };
  }

  #addTimes(lacksBirthTimes: boolean): void {
    const { disk, world } = this.#machine;
    const [stat, setModified] = [disk.stat.bind(disk), disk.setModified.bind(disk)];
    disk.stat = (path) => {
      const found = stat(path);
      if (found instanceof Failure) return found;
      const change = found.kind === 'file' ? this.#changes.get(this.#inode(path)) : undefined;
      const { modifiedMs, createdMs = 1 } = found;
      const changedMs = change?.modifiedMs === modifiedMs ? change.changedMs : modifiedMs;
      return { ...found, changedMs, createdMs: lacksBirthTimes ? changedMs : createdMs };
    };
    disk.setModified = (path, modifiedMs) => {
      if (disk.kindOf(path) === 'file') {
        this.#changes.set(this.#inode(path), { changedMs: world.wallMs, modifiedMs });
      }
      return setModified(path, modifiedMs);
    };
  }

  files(directory = '/data'): File[] {
    const { disk } = this.#machine;
    const names = disk.readDirectory(directory);
    return (names instanceof Failure ? [] : names).flatMap((name) => {
      const path = `${directory}/${name}`;
      const bytes = disk.contentOf(path);
      if (bytes === undefined) return this.files(path);
      const { modifiedMs } = this.#inode(path);
      return { path, text: latin1(bytes, 0, bytes.length), modifiedMs };
    });
  }

  copyOut(): void {
    this.#backup = this.files().filter(({ path }) => !path.endsWith('nodes.conf'));
  }

  copyBack(files: FileSet, tool: CopyTool): void {
    const { disk, world } = this.#machine;
    for (const { modifiedMs, path, text } of this.#backup) {
      if (!fileSets[files].test(path)) continue;
      if (tool === 'mv') disk.unlink(path);
      this.#write(path, text);
      const keepsTime = tool === 'mv' || tool === 'cp -p' || (tool !== 'cp' && /\/\./.test(path));
      disk.setModified(path, keepsTime ? modifiedMs : world.wallMs);
    }
  }

  suffer(mishap: Mishap): void {
    const { disk, world } = this.#machine;
    const touch = ({ path }: File) => disk.setModified(path, world.wallMs);
    const edit = (change: (text: string) => string) => (file: File) =>
      this.#write(file.path, change(file.text));
    const records = /\.(own|state)$/;
    const acts: Record<Mishap, readonly [files: RegExp, act: (file: File) => unknown]> = {
      chown: [/./, ({ modifiedMs, path }) => disk.setModified(path, modifiedMs)],
      'touch-rdb': [fileSets.rdb, touch],
      'touch-aof': [fileSets.aof, touch],
      // After the clock has gone back, a server finds a record from the future.
      'clock-back': [/\.own$/, ({ path }) => disk.setModified(path, world.wallMs + 60_000)],
      'shorten-aof': [/incr\.aof$/, edit((it) => it.slice(0, Math.max(0, it.lastIndexOf(multi))))],
      'empty-old-aof': [fileSets.aof, ({ path }) => disk.unlink(path)],
      'tear-records': [records, edit((it) => it.replace(/[^\n]*\n$/, ''))],
      'old-records': [records, edit((it) => this.#asOf040(it))],
    };
    const [pattern, act] = acts[mishap];
    for (const file of this.files()) if (pattern.test(file.path)) act(file);
    if (mishap === 'empty-old-aof') this.#write('/data/appendonly.aof', '');
  }

  #asOf040(record: string): string {
    if (record.includes('newer')) return record.replace(/backdated.*\n/, '');
    const stamps = ['dump.rdb', 'appendonlydir/appendonly.aof.manifest'].map((name) => {
      const stat = this.#machine.disk.stat(`/data/${name}`);
      return stat instanceof Failure ? '' : `${stat.sizeBytes} ${stat.changedMs}`;
    });
    return `rdb ${stamps[0]}\naof ${stamps[1]}\nsentinel 1\n`;
  }

  #write(path: string, text: string): void {
    const { disk, world } = this.#machine;
    disk.mkdir(path.slice(0, path.lastIndexOf('/')));
    const inode = disk.open(path, 'write');
    if (inode instanceof Failure) throw new Error(`${path}: ${inode.message}`);
    inode.write(0, latin1Bytes(text), 0, text.length);
    inode.modifiedMs = world.wallMs;
  }

  #inode(path: string): Inode {
    const inode = this.#machine.disk.open(path, 'read');
    if (inode instanceof Failure) throw new Error(`${path}: ${inode.message}`);
    return inode;
  }
}
