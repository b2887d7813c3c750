/** Uploads the last changes at a shutdown, and says that the writer has stopped. */
import type { ChangeLog } from './change-log/change-log.ts';
import type { Provenance } from './history/provenance.ts';
import type { BackupHost } from './host.ts';
import { isAlone } from './peers.ts';
import { limitUpload } from './shutdown-waits.ts';
import type { Snapshotter } from './snapshotter.ts';
import { isDirectory } from './stores.ts';
import type { Target } from './target.ts';

/** The backup service, as the final upload sees it. */
interface Owner {
  unsent: string | undefined;
  readonly isSole: boolean;
  readonly actsAlone: boolean;
  readonly isComplete: boolean;
  readonly target: Target | undefined;
  readonly provenance: Provenance;
  readonly snapshotter: Snapshotter;
}

export class FinalUpload {
  readonly #server: BackupHost;
  readonly #owner: Owner;
  readonly #changeLog: ChangeLog;

  constructor(server: BackupHost, owner: Owner, changeLog: ChangeLog) {
    this.#server = server;
    this.#owner = owner;
    this.#changeLog = changeLog;
  }

  /** The shutdown has already waited `earlierMs` for a snapshot. */
  run(done: () => void, earlierMs: number): void {
    const { platform, snapshots } = this.#server;
    if (snapshots.running === 'backup') snapshots.cancel();
    let isOver = false;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      if (this.#owner.actsAlone) this.#owner.unsent = this.#changeLog.sender?.whyIncomplete;
      cancelLimit();
      this.#server.event(() => this.#stop(done));
    };
    const silenceMs = (): number => this.#owner.target?.probeSilenceMs() ?? 0;
    const cancelLimit = limitUpload(platform.clock, { earlierMs, silenceMs }, end);
    const lease = this.#owner.target?.lease;
    const uploaded = (): void => {
      if (!isOver && lease?.mayUpload === true && this.#owner.isComplete) lease.stop(end);
      else end();
    };
    const uploadRest = (): void => (isOver ? undefined : this.#uploadRest(uploaded));
    // A Raft leader gives up its role just before it shuts down.
    if (lease?.mayUpload !== true) end();
    else if (this.#changeLog.formerSender?.finish(() => this.#server.event(uploadRest)) !== true)
      uploadRest();
  }

  #uploadRest(done: () => void): void {
    const target = this.#owner.target;
    const later = (): void => this.#server.event(done);
    const uploadBuffer = (): void => {
      if (!(target && this.#changeLog.isOn && this.#changeLog.continuity.finish(target, later)))
        done();
    };
    const hasBase = this.#changeLog.sender?.hasBase === true;
    // A file without a snapshot before it would leave a gap, even if it has no changes.
    if (isAlone(this.#server) && !hasBase) {
      this.#changeLog.endStream();
      if (this.#owner.provenance.mayContinue && !this.#owner.isSole) uploadBuffer();
      else done();
    } else if (
      this.#owner.actsAlone ||
      (isAlone(this.#server) && this.#owner.provenance.tokens !== undefined)
    ) {
      this.#changeLog.continuity.mark();
      if (this.#changeLog.sender?.finish(later) !== true) done();
    } else if (this.#changeLog.sender?.finish(() => this.#server.event(uploadBuffer)) !== true)
      uploadBuffer();
  }

  /** Leaves neither a local copy nor a helper process behind. */
  #stop(done: () => void): void {
    const { config, platform } = this.#server;
    const { snapshotter } = this.#owner;
    snapshotter.isStopping = true;
    snapshotter.staging.release();
    const usesMount = [config.text('backup-to'), config.text('restore-from')].some(isDirectory);
    if (!usesMount || platform.mount?.reset === undefined) done();
    else platform.mount.reset(() => this.#server.event(done));
  }
}
