/**
 * The platform of a test's in-process server. `src/host/` confines the server, and this file adds
 * what a test controls: the clock, pauses, and faults of the network and the disk.
 *
 * (1) An internal error in the guest is thrown in the application's process like any other error.
 */
import { unicodeText } from '../../../common/base/byte-text.ts';
import type { Clock } from '../../../common/platform/clock.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { Host } from '../../../common/platform/host.ts';
import type { Network } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Threads } from '../../../common/platform/threads.ts';
import { saveJob } from '../../../database/persistence/save-job.ts';
import { guestPlatform } from '../../../host/guest.ts';
import { Resources } from '../../../host/resources.ts';
import { monotonicMs } from '../../../platforms/node/timers.ts';
import { guestDirectory } from '../../../platforms/node/working-directory.ts';
import { GuestDisk } from './guest-disk.ts';
import { ScratchDirectory } from './scratch-directory.ts';
import { NetworkHost } from './wires.ts';
import type { World } from './world.ts';

export interface GuestOptions {
  /** Provides the shared clock and network. */
  readonly world: World;
  /** The guest's connections and injected network faults. Default: a new host without faults. */
  readonly place?: NetworkHost;
  /**
   * If true, the guest's time of day advances steadily, even when a test changes the time of day of
   * the other nodes.
   */
  readonly hasEvenDay?: boolean;
  /** A temporary directory with the guest's existing files. Default: a new, empty directory. */
  readonly scratch?: ScratchDirectory | undefined;
  /**
   * True if the guest's files persist instead of going to a temporary directory. Relative paths are
   * then resolved against the process's working directory.
   */
  readonly keepsFiles: boolean;
  /** True if the guest's timers, sockets and threads keep the process alive. */
  readonly keepsProcess: boolean;
  readonly log: (line: string) => void;
  /** Called when the guest exits or fails to start. */
  readonly exited: (code: number) => void;
}

/**
 * Background jobs that write files from their own threads. They fail while a full disk is
 * simulated.
 */
const fileJobs: ReadonlySet<string> = new Set([saveJob.module]);

/** Minimum interval between garbage collections. All guests share one heap. */
const releasePauseMs = 1000;
let releasedMs = Number.NEGATIVE_INFINITY;

/**
 * Returns true if at least `releasePauseMs` has passed since the last garbage collection. If it
 * returns true, the caller must start a collection.
 */
function mayRelease(): boolean {
  const nowMs = monotonicMs();
  if (nowMs - releasedMs < releasePauseMs) return false;
  releasedMs = nowMs;
  return true;
}

export class Guest {
  readonly platform: Platform;
  readonly place: NetworkHost;
  readonly disk: GuestDisk;
  /** Resolves when the guest has stopped and its threads and disk operations have ended. */
  readonly left: Promise<void>;
  readonly #options: GuestOptions;
  readonly #resources = new Resources();
  /** The temporary directory for the guest's files. Undefined if its files persist. */
  readonly scratch: ScratchDirectory | undefined;
  /** If true, the guest does not remove `scratch` when it stops, and its owner must do so. */
  keepsScratch = false;
  #left: () => void = () => {};
  /** The first address that the guest listened on. */
  #address: { readonly host: string; readonly port: number } | undefined;

  constructor(options: GuestOptions) {
    this.#options = options;
    this.place = options.place ?? new NetworkHost();
    this.left = new Promise((resolve) => {
      this.#left = resolve;
    });
    this.scratch = options.keepsFiles ? undefined : (options.scratch ?? new ScratchDirectory());
    const system = guestPlatform({
      directory: this.scratch ?? guestDirectory(),
      keepsProcess: options.keepsProcess,
      sharing: 'heap',
      log: (line, isInFile) => {
        if (!isInFile) options.log(unicodeText(line));
      },
      exit: (code) => {
        if (this.isOver) return;
        this.end();
        options.exited(code);
      },
    });
    const real = options.world.memory?.platformOf(system) ?? system;
    const tracked = this.#resources.track({
      ...real,
      // A test that moves the clock would make the calls to a helper process time out.
      mount: options.keepsProcess ? real.mount : undefined,
      clock: this.#clock(real.clock),
      network: this.#network(real.network),
      threads: this.#counted(real.threads),
      host: this.#host(real.host),
    });
    // These faults wrap the tracked platform, so that `end` never waits for a stalled callback.
    this.disk = new GuestDisk(tracked.disk, this.scratch, tracked.clock.soon);
    this.platform = { ...tracked, disk: this.disk.disk, threads: this.#threads(tracked.threads) };
  }

  get address(): { readonly host: string; readonly port: number } | undefined {
    return this.#address;
  }

  get isOver(): boolean {
    return this.#resources.isOver;
  }

  end(): void {
    this.#resources.stop(() => {
      if (!this.keepsScratch) this.scratch?.remove();
      this.#left();
    });
  }

  #clock(real: Clock): Clock {
    const { hasEvenDay, world } = this.#options;
    const { time, wires } = world;
    return {
      nowMs: hasEvenDay === true ? time.evenDay() : time.nowMs,
      monotonicUs: time.monotonicUs,
      utcOffsetMs: real.utcOffsetMs,
      after: (delayMs, run) => time.after(delayMs, () => this.place.run(run)),
      soon: (run) => {
        wires.pending++;
        real.soon(() => {
          wires.pending--;
          this.place.run(() => {
            if (this.isOver) return;
            run();
            time.rests();
          });
        });
      },
    };
  }

  #network(real: Network): Network {
    const wired = this.#options.world.wires.networkOf(this.place, real);
    return {
      listen: (at, accepted, done) => {
        wired.listen(at, accepted, (result) => {
          if (!(result instanceof Failure) && 'host' in at) {
            this.#address ??= { host: at.host, port: result.port };
          }
          done(result);
        });
      },
      connect: wired.connect,
      resolve: (name, done) => real.resolve(name, done),
      secure: (settings) => real.secure(settings),
      batchWrites: (work) => real.batchWrites(work),
    };
  }

  #threads(real: Threads): Threads {
    return {
      run: (kind, data, owner, done) => {
        this.scratch?.make();
        if (this.disk.isFull && fileJobs.has(kind.module)) {
          const job = { send: () => {}, cancel: () => {} };
          this.platform.clock.soon(() => done(failure('ENOSPC')));
          return job;
        }
        return real.run(kind, data, owner, (result) => {
          this.place.run(() => {
            if (!this.isOver) done(result);
          });
        });
      },
    };
  }

  /** The world is not idle while a job runs. */
  #counted(real: Threads): Threads {
    const { wires } = this.#options.world;
    return {
      run: (kind, data, owner, done) => {
        const job = real.run(kind, data, owner, (result) => {
          wires.pending--;
          done(result);
        });
        if (!(job instanceof Failure)) wires.pending++;
        return job;
      },
    };
  }

  #host(host: Host): Host {
    const { world } = this.#options;
    return {
      ...host,
      releaseMemory: () => {
        if (!world.isPassing && mayRelease()) host.releaseMemory();
      },
      releaseMemorySoon: () => {
        if (!world.isPassing && mayRelease()) host.releaseMemorySoon();
      },
    };
  }
}
