/**
 * Advances a session's virtual time in step with real time, and sends the page a frame whenever
 * something may have changed. If the machine is too slow for the chosen speed, virtual time lags.
 */
import { Session } from '../deployment/session.ts';
import type { RunName } from '../model/catalog.ts';
import type { DeploymentRequest, Exchange, Frame, KeptRun, Notice } from '../model/messages.ts';
import { type Action, type Recording, stepMs } from '../model/recording.ts';

const frameMs = 80;
/** While time stands still, a command may advance it this far to get its reply. */
const replyMsMax = 200;
/** After the reply, a subscriber may need this long to receive what the command has published. */
const messageMs = 30;
/** A run that is restored within this time appears at once, without frames of its past. */
const unseenMsMax = 600;

interface Restoring {
  readonly isPlaying: boolean;
  readonly startMs: number;
  /** The link's recording, if a step back has interrupted its replay. */
  readonly link: Recording | undefined;
}

export class Player {
  readonly #notify: (notice: Notice) => void;
  #session: Session | undefined;
  #isPlaying = true;
  /** Otherwise a stopped clock runs again after a fault, so that the fault has a visible effect. */
  #isStoppedByVisitor = false;
  #isSkipping = false;
  /** Set while the session replays the visitor's own run. */
  #restoring: Restoring | undefined;
  #speed = 1;
  /** The virtual time that is due but has not been simulated. */
  #dueMs = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #served = Promise.resolve();
  #onRestored: () => void = () => {};
  #sentExchanges: readonly Exchange[] | undefined;

  constructor(notify: (notice: Notice) => void) {
    this.#notify = notify;
  }

  /** A step back waits for a new session, and later requests must not reach the old one. */
  serve(request: DeploymentRequest): Promise<void> {
    const served = this.#served.then(() => this.#serve(request));
    this.#served = served.catch(() => {});
    return served;
  }

  async #serve(request: DeploymentRequest): Promise<void> {
    if (request.is === 'restore') await this.#restore(request.name, request.kept);
    else if (request.is === 'back') await this.#stepBack();
    else if (request.is === 'start') {
      this.#session = await Session.start(request.name, request.replay);
      this.#isPlaying = request.replay === undefined || this.#session.replay === 'running';
    }
    const session = this.#session;
    if (session === undefined) return;
    if (request.is === 'act' && this.#restoring !== undefined) {
      await new Promise<void>((resolve) => (this.#onRestored = resolve));
    }
    if (request.is === 'act') this.#act(session, request.action);
    else if (request.is === 'speed') this.#speed = request.speed;
    else if (request.is === 'clock' && this.#restoring === undefined) {
      this.#isPlaying = request.isPlaying;
      this.#isStoppedByVisitor = !request.isPlaying;
    } else if (request.is === 'skip' && session.replay === 'running') {
      this.#isSkipping = true;
      this.#isPlaying = true;
    }
    this.#show(session, this.#isSkipping ? 0 : frameMs);
  }

  async #stepBack(): Promise<void> {
    const link = this.#restoring ? this.#restoring.link : this.#session?.unfinished;
    // During a restore, the session lacks the later stops, but it can still be finished.
    while (this.#restoring !== undefined && this.#session?.replay === 'running')
      this.#session.step();
    const recording = this.#session?.before;
    if (this.#session === undefined || recording === undefined) return;
    this.#sendFrame(this.#session, 'restoring');
    const kept = { recording, isPlaying: false, speed: this.#speed };
    await this.#restore(this.#session.name, kept, link);
  }

  async #restore(name: RunName, kept: KeptRun, link?: Recording): Promise<void> {
    const { isPlaying, recording, speed } = kept;
    clearTimeout(this.#timer);
    this.#restoring = { isPlaying, link, startMs: performance.now() };
    this.#session = await Session.start(name, recording);
    this.#speed = speed;
    this.#isSkipping = true;
    this.#isPlaying = true;
  }

  #endRestore(session: Session): void {
    if (this.#restoring === undefined || session.replay === 'running') return;
    const { isPlaying, link } = this.#restoring;
    this.#isPlaying = isPlaying;
    this.#isSkipping = false;
    this.#restoring = undefined;
    this.#onRestored();
    // The visitor needs to know only if a new version of the page has changed the run.
    if (session.replay === 'same') session.replay = 'none';
    if (link !== undefined) session.resume(link);
  }

  #act(session: Session, action: Action): void {
    session.act(action);
    if (action[0] === 'next') this.#isPlaying = session.guide?.state === 'running';
    else if (action[0] !== 'command') this.#isPlaying ||= !this.#isStoppedByVisitor;
    else if (!this.#isPlaying) {
      this.#awaitReply(session);
      // The state that the guide explained may have passed meanwhile.
      this.#isPlaying = session.guide?.state === 'running' && !this.#isStoppedByVisitor;
    }
  }

  #awaitReply(session: Session): void {
    const { operator } = session.deployment;
    for (let ms = 0; ms < replyMsMax && operator.isWaiting; ms += stepMs) session.step();
    for (let ms = 0; ms < messageMs && operator.isListening; ms += stepMs) session.step();
  }

  #play(session: Session): void {
    const startMs = performance.now();
    this.#dueMs += this.#isSkipping ? Number.POSITIVE_INFINITY : frameMs * this.#speed;
    while (this.#isPlaying && this.#dueMs >= stepMs && performance.now() - startMs < frameMs) {
      this.#dueMs -= stepMs;
      this.#isPlaying = session.step();
    }
    if (this.#dueMs >= stepMs) this.#dueMs = 0;
    this.#isSkipping &&= this.#isPlaying;
    this.#show(session, frameMs - (performance.now() - startMs));
  }

  /** Sends a frame, and schedules the next one. */
  #show(session: Session, nextMs: number): void {
    this.#endRestore(session);
    clearTimeout(this.#timer);
    if (this.#isPlaying) this.#timer = setTimeout(() => this.#play(session), nextMs);
    if (this.#restoring && performance.now() - this.#restoring.startMs < unseenMsMax) return;
    const { exchanges } = session.deployment.operator;
    if (exchanges !== this.#sentExchanges) this.#notify({ is: 'exchanges', exchanges });
    this.#sentExchanges = exchanges;
    this.#sendFrame(session, this.#restoring ? 'restoring' : session.replay);
  }

  #sendFrame(session: Session, replay: Frame['replay']): void {
    const frame = { ...session.frame, replay, isPlaying: this.#isPlaying, speed: this.#speed };
    this.#notify({ is: 'frame', frame });
  }
}
