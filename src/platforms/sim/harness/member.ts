/** The members of a topology. The same object represents a member across restarts. */
import { Prng } from '../../../common/base/prng.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import { ImageSpoiler } from '../images.ts';
import type { Machine } from '../machine.ts';
import { startServer } from '../server.ts';

export interface Member {
  readonly machine: Machine;
  /** Starts the member's program, unless it is running. */
  boot(): void;
}

const syncLine =
  /sync: (Finished with success|Master accepted a Partial|Flushing old)|MASTER MODE en/;

export class ServerMember implements Member {
  readonly machine: Machine;
  readonly name: string;
  /** The server of the latest run, once it has accepted clients, even if it has since exited. */
  latest: Server | undefined;
  /** Identifies the latest run. */
  run = '';
  readonly #args: readonly string[];
  readonly #spoiler = new ImageSpoiler();
  #runs = 0;
  #firstLine = 0;

  constructor(machine: Machine, args: readonly string[] = []) {
    this.machine = machine;
    this.name = machine.name;
    this.#args = args;
  }

  /** The server, while it is running and accepting clients. */
  get server(): Server | undefined {
    return this.machine.isRunning ? this.latest : undefined;
  }

  /**
   * The state according to the log of the latest run, so that checks need not trust the server.
   * `synced` means that it has completed a sync or was promoted. `flushed` means that it has
   * discarded its data for a full sync that is incomplete.
   */
  get syncState(): 'unsynced' | 'synced' | 'flushed' {
    const line = this.machine.lines.findLast((it, i) => i >= this.#firstLine && syncLine.test(it));
    if (line === undefined) return 'unsynced';
    return line.includes('Flushing old') ? 'flushed' : 'synced';
  }

  /** True if the log of the latest run has such a line. */
  hasLogged(pattern: RegExp): boolean {
    return this.machine.lines.some((line, i) => i >= this.#firstLine && pattern.test(line));
  }

  /** The contents of the ledger, the files in which the server records writes that it discarded. */
  get ledger(): string {
    const ledger = this.server?.replication.ledger;
    return (ledger?.files() ?? []).map(({ name }) => ledger?.read(name) ?? '').join('');
  }

  boot(): void {
    if (this.machine.isRunning) return;
    // A server refuses an AOF with a hole, as Redis does, so the operator repairs the file first.
    // Damage of any other origin stays, and still prevents the start.
    this.machine.disk.truncateAtHoles('.incr.aof');
    this.latest = undefined;
    this.run = `${this.name} ${++this.#runs}`;
    this.#firstLine = this.machine.lines.length;
    const platform = this.machine.boot();
    this.#spoiler.draw(platform, new Prng(this.machine.world.nowUs));
    this.launch(platform, (server) => {
      this.latest = server;
      if (!this.machine.world.hasTinySlices) return;
      server.config.set([['scheduler-slice-elements', '1']], { isLocal: true, isLoading: false });
    });
  }

  protected launch(platform: Platform, started: (server: Server) => void): void {
    startServer(platform, started, this.#args);
  }
}
