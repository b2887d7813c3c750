/**
 * A crash-recovery test. A server is repeatedly killed and restarted on a disk that returns errors
 * and loses unsynced data. Each recovered state must be one of the states that the server went
 * through, and must meet the server's durability guarantees. A unit is one command or one
 * transaction. A kill ends only the process, whereas a crash is a power failure. A file has a hole
 * if some data in its middle never reached the disk.
 *
 *   start ──▶ compare ──▶ units, rewrites, saves, disk faults ──▶ kill or crash ──▶ start ...
 *
 * The invariants, with the numbers that appear in violation reports:
 *
 *   I18  appendfsync always: an acknowledged unit survives a power failure at any point
 *   I19  the recovered state is the state after some unit: no unit is partially applied, and no
 *        unit is present unless all earlier units are
 *   I20  everysec: a crash loses at most the last three seconds, even if writes have stopped
 *   I21  data that was recovered at one start-up is also recovered at the next
 *   I22  after a crash during a save, a rewrite or a manifest update, either the old files or the
 *        new files can be loaded
 *   I23  the manifest names existing files, with increasing sequence numbers
 *   I24  files that the server refuses to load are left unchanged; on a healthy disk, a file is
 *        refused only if it has a hole, and it loads once it is truncated at the hole
 *   I25  a save contains the state at the time when the save began
 *   I26  if the disk accepts no data, the server refuses writes or exits
 */

import { latin1 } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { RequestParser } from '../../../common/resp/request-parser.ts';
import { Digester } from '../../../database/engine/digest.ts';
import { loadedFiles, parseManifest } from '../../../database/persistence/aof/manifest.ts';
import { checkArena } from '../../../storage/memory/testing.ts';
import { ImageSpoiler, imageArgs } from '../images.ts';
import { SimServer, someUnit } from '../testing.ts';
import { DiskFaults } from './disk-faults.ts';

/** The persistence mode: an AOF with this fsync policy, or RDB saves only. */
export type PersistenceMode = 'always' | 'everysec' | 'no' | 'saves';

interface State {
  readonly digest: string;
  /** When the state was acknowledged to a client; infinite if it never was. */
  readonly acknowledgedUs: number;
}

const second = 1_000_000;
const directory = '/appendonlydir';
const manifestPath = `${directory}/appendonly.aof.manifest`;
/**
 * The longest period of writes that I20 allows a crash to lose. A write waits at most two seconds
 * for a running fsync, and the next fsync follows a second later.
 */
const forgottenUsMax = 3.1 * second;
/** An AOF write can be postponed for up to two seconds while an fsync is in progress. */
const putOffUsMax = 2.2 * second;
const star = 42;
const runs = 4;
const runUsMax = 12 * second;
const pauseMsMax = 400;
const soonUsMax = 30_000;

export interface CrashRecoveryResult {
  /** Description of the violation, or undefined if there was none. */
  readonly finding: string | undefined;
  readonly virtualUs: number;
  readonly states: number;
  readonly crashes: number;
  /** Number of disk calls that failed. */
  readonly faults: number;
  /** Number of AOFs that had to be truncated before they loaded. */
  readonly repairs: number;
  /** Number of starts that used a restart image. */
  readonly images: number;
}

class Finding extends Error {}

export function runCrashRecovery(seed: number, mode: PersistenceMode): CrashRecoveryResult {
  const play = new CrashRecovery(seed, mode);
  let finding: string | undefined;
  try {
    play.run();
  } catch (error) {
    if (!(error instanceof Finding)) throw error;
    finding = `seed ${seed}, ${mode}: ${error.message}`;
  }
  const images = play.test.machine.lines.filter((line) =>
    line.includes('from restart image'),
  ).length;
  return { ...play.stats, finding, images, virtualUs: play.test.world.nowUs };
}

class CrashRecovery {
  readonly test: SimServer;
  readonly stats = { states: 0, crashes: 0, faults: 0, repairs: 0 };
  readonly #mode: PersistenceMode;
  readonly #random: Prng;
  readonly #args: readonly string[];
  readonly #spoiler = new ImageSpoiler();
  readonly #imageRandom: Prng;
  /** Such a server rewrites its AOF less often, because a rewrite outdates the restart image. */
  readonly #keepsImages: boolean;
  /** The states that the server went through, excluding those lost in a restart. */
  readonly #states: State[] = [];
  /** Index of the latest state that must survive a power failure. */
  #safe = 0;
  /** Index of the oldest state that the server is allowed to recover at its next start. */
  #promised = 0;
  #wasCrash = false;
  #diskFaults: DiskFaults;
  /** Index of the state at the start of the running save, if any. */
  #saving: number | undefined;
  /** Digests of the states at which saves were started. */
  readonly #saved = new Set<string>();

  constructor(seed: number, mode: PersistenceMode) {
    this.test = new SimServer(seed);
    this.#mode = mode;
    const random = new Prng(seed);
    this.#random = random;
    this.#imageRandom = new Prng(-seed);
    const isLog = mode !== 'saves';
    this.#keepsImages = isLog && seed % 3 === 1;
    this.#args = [
      ...['--appendonly', isLog ? 'yes' : 'no', '--appendfsync', isLog ? mode : 'no'],
      ...['--aof-use-rdb-preamble', random.chance(0.7) ? 'yes' : 'no'],
      ...['--auto-aof-rewrite-min-size', random.chance(0.5) ? '2000' : '64mb'],
      ...(this.#keepsImages ? [...imageArgs, '--auto-aof-rewrite-min-size', '64mb'] : []),
    ];
    this.test.machine.disk.remains = ['nothing', 'zeros', 'later'];
    this.#diskFaults = this.#newDiskFaults();
  }

  run(): void {
    for (let i = 0; i < runs; i++) {
      this.#begin();
      this.#live();
    }
    this.#begin();
  }

  #newDiskFaults(): DiskFaults {
    const { world } = this.test;
    return new DiskFaults(this.#random.fork(), () => world.nowUs);
  }

  #find(what: string): never {
    throw new Finding(what);
  }

  // Start-up.

  #begin(): void {
    if (this.#mode !== 'saves') this.#checkManifest();
    if (this.#random.chance(0.2)) {
      // A server that starts on a failing disk is allowed to exit, but must not damage the files.
      this.#start().begin();
      this.test.isReady();
      this.test.machine.stop();
      this.stats.faults += this.#diskFaults.faults;
    }
    this.#start();
    if (!this.test.isReady()) this.#repair();
    this.#compare();
  }

  #start(prepare: (platform: Platform) => void = () => {}): DiskFaults {
    const diskFaults = this.#newDiskFaults();
    this.#diskFaults = diskFaults;
    this.test.start(this.#args, (platform) => {
      prepare(platform);
      this.#spoiler.draw(platform, this.#imageRandom);
      return diskFaults.on(platform);
    });
    return diskFaults;
  }

  /** Checks I23: the manifest is valid and names only existing files. */
  #checkManifest(): void {
    const { disk } = this.test.machine;
    const bytes = disk.contentOf(manifestPath);
    if (bytes === undefined) return;
    const manifest = parseManifest(latin1(bytes, 0, bytes.length));
    if ('error' in manifest) this.#find(`I23: ${manifest.error}`);
    for (const { name } of loadedFiles(manifest)) {
      if (disk.contentOf(`${directory}/${name}`) === undefined)
        this.#find(`I23: ${name} is missing`);
    }
  }

  /** I24: truncates a rejected AOF before its hole, as an operator would. */
  #repair(): void {
    const { machine } = this.test;
    const refusal = machine.lines.findLast((line) => line.includes('Bad file format'));
    const name = /append only file (\S+):/.exec(refusal ?? '')?.[1];
    const isRefusal = machine.lines.slice(-3).includes(refusal ?? '');
    if (name === undefined || !isRefusal) {
      this.#find(`I24: no start: ${machine.lines.slice(-4).join(' ')}`);
    }
    this.stats.repairs++;
    const path = `${directory}/${name}`;
    this.#start((platform) => {
      const file = platform.disk.openNow(path, 'append');
      if (file instanceof Failure) this.#find(`I24: ${name} is gone`);
      file.truncateNow(goodBytes(this.test.content(path)));
      file.closeNow();
    });
    if (!this.test.isReady()) this.#find(`I24: cannot start from a truncated AOF: ${name}`);
  }

  #compare(): void {
    const digest = this.#digest();
    const { world } = this.test;
    if (this.#states.length === 0) this.#states.push({ digest, acknowledgedUs: world.nowUs });
    const found = this.#states.findLastIndex((state) => state.digest === digest);
    if (found < 0) this.#find('I19: loaded a state that never existed');
    if (found < this.#promised) {
      this.#find(`${this.#promise}: state ${found} of ${this.#promised}`);
    }
    if (this.#mode === 'saves' && found > 0 && !this.#saved.has(digest)) {
      this.#find('I25: loaded a state that was not saved');
    }
    this.#states.length = found + 1;
    // A state that survived a power failure is durable. A state that survived a kill may exist only
    // in the page cache.
    if (this.#wasCrash) this.#safe = found;
    // Clients can read the recovered state, so it counts as acknowledged from this time on.
    this.#states[found] = { digest, acknowledgedUs: world.nowUs };
  }

  /** The invariant that defines what must be recovered in this mode. */
  get #promise(): string {
    return { always: 'I18', everysec: 'I20', no: 'I21', saves: 'I22' }[this.#mode];
  }

  // Running.

  #live(): void {
    const { machine, world } = this.test;
    if (this.#random.chance(0.5)) this.#diskFaults.begin();
    const isCrash = this.#random.chance(0.7);
    const rewriteShare = this.#keepsImages ? 0.005 : 0.05;
    let isOver = false;
    const die = (): void => {
      if (isOver) return;
      isOver = true;
      if (isCrash) machine.crash();
      else machine.stop();
    };
    world.after(this.#random.below(runUsMax), die);
    while (machine.isRunning) {
      this.#unit();
      if (this.#random.chance(this.#mode === 'saves' ? 0.2 : rewriteShare)) {
        this.#keep();
        // Crash around the time when the files are renamed.
        if (this.#random.chance(0.2)) world.after(this.#random.below(soonUsMax), die);
      }
      if (this.#random.chance(0.6)) this.test.advance(this.#random.below(pauseMsMax));
    }
    // The final state may not have been acknowledged.
    this.#note(Number.POSITIVE_INFINITY);
    this.#died(isCrash);
    if (this.test.server !== undefined) checkArena(this.test.server.engine.keyspace.arena);
    // If the server exited on its own, the power may still fail later.
    world.runUntil(() => isOver, runUsMax);
  }

  #unit(): void {
    const { world } = this.test;
    const unit = this.#random.chance(0.5) ? [['INCR', 'n']] : someUnit(this.#random);
    const fullUs = this.#diskFaults.fullUs;
    this.test.send(...unit);
    const answers = this.test.answers(unit.length);
    if (answers.length < unit.length) return;
    const isLost = fullUs > putOffUsMax && this.#mode !== 'saves';
    if (this.#note(world.nowUs) && isLost)
      this.#find('I26: a write was acknowledged on a full disk');
    const { saving } = this.test.server ?? {};
    if (this.#saving === undefined || saving?.isRunning !== false) return;
    if (saving.isOk) this.#safe = this.#saving;
    this.#saving = undefined;
  }

  /** Records the current state. Returns false if it has not changed. */
  #note(acknowledgedUs: number): boolean {
    const digest = this.#digest();
    const latest = this.#states.at(-1);
    if (latest?.digest === digest) {
      if (latest.acknowledgedUs > acknowledgedUs)
        this.#states[this.#states.length - 1] = { digest, acknowledgedUs };
      return false;
    }
    this.#states.push({ digest, acknowledgedUs });
    this.stats.states++;
    return true;
  }

  /** Starts an AOF rewrite or a background save. */
  #keep(): void {
    if (this.#mode !== 'saves') {
      this.test.ask('BGREWRITEAOF');
      return;
    }
    const index = this.#states.length - 1;
    if (this.#saving !== undefined || this.test.ask('BGSAVE') !== 'Background saving started') {
      return;
    }
    this.#saving = index;
    this.#saved.add(this.#states[index].digest);
  }

  /**
   * After a kill or crash, determines the oldest state that the next start is allowed to recover.
   */
  #died(isCrash: boolean): void {
    const { world } = this.test;
    const { faults, firstUs } = this.#diskFaults;
    this.stats.faults += faults;
    if (isCrash) this.stats.crashes++;
    this.#saving = undefined;
    const promisedUs = {
      always: world.nowUs,
      everysec: Math.min(firstUs, world.nowUs) - forgottenUsMax,
      no: isCrash || faults > 0 ? 0 : world.nowUs - putOffUsMax,
      saves: 0,
    }[this.#mode];
    const told = this.#states.findLastIndex(({ acknowledgedUs }) => acknowledgedUs <= promisedUs);
    this.#promised = Math.max(this.#safe, told);
    this.#wasCrash = isCrash;
    if (this.#mode !== 'no') this.#safe = this.#promised;
  }

  #digest(): string {
    const { server } = this.test;
    return server === undefined ? '' : new Digester(server.engine.keyspace).dataSet();
  }
}

/** Returns the length of the file's prefix that consists of complete units. */
function goodBytes(bytes: Uint8Array): number {
  const parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });
  let good = 0;
  let isOpen = false;
  for (let at = 0; at < bytes.length; at = parser.position) {
    const count = bytes[at] === star ? parser.next(bytes, at, bytes.length) : 0;
    if (count <= 0) break;
    const end = parser.bounds[2 * count - 1];
    if (latin1(bytes, end, end + 2) !== '\r\n') break;
    const name = latin1(bytes, parser.bounds[0], parser.bounds[1]);
    isOpen = name === 'MULTI' || (isOpen && name !== 'EXEC');
    if (!isOpen) good = parser.position;
  }
  return good;
}
