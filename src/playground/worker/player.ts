/**
 * Advances a session's virtual time in step with real time, and sends the page a frame whenever
 * something may have changed. If the machine is too slow for the chosen speed, virtual time lags.
 */
import { Session } from '../deployment/session.ts';
import type { DeploymentRequest, Exchange, Notice } from '../model/messages.ts';
import { type Action, stepMs } from '../model/recording.ts';

const frameMs = 80;
/** While time stands still, a command may advance it this far to get its reply. */
const replyMsMax = 200;

export class Player {
  readonly #notify: (notice: Notice) => void;
  #session: Session | undefined;
  #isPlaying = true;
  /** Otherwise a stopped clock runs again after a fault, so that the fault has a visible effect. */
  #isStoppedByVisitor = false;
  #isSkipping = false;
  #speed = 1;
  /** The virtual time that is due but has not been simulated. */
  #dueMs = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #sentExchanges: readonly Exchange[] | undefined;

  constructor(notify: (notice: Notice) => void) {
    this.#notify = notify;
  }

  async serve(request: DeploymentRequest): Promise<void> {
    if (request.is === 'start') {
      this.#session = await Session.start(request.name, request.replay);
      this.#isPlaying = request.replay === undefined || this.#session.replay === 'running';
    }
    const session = this.#session;
    if (session === undefined) return;
    if (request.is === 'act') this.#act(session, request.action);
    else if (request.is === 'speed') this.#speed = request.speed;
    else if (request.is === 'clock') {
      this.#isPlaying = request.isPlaying;
      this.#isStoppedByVisitor = !request.isPlaying;
    } else if (request.is === 'skip' && session.replay === 'running') {
      this.#isSkipping = true;
      this.#isPlaying = true;
    }
    this.#show(session, frameMs);
  }

  #act(session: Session, action: Action): void {
    session.act(action);
    if (action[0] === 'next') this.#isPlaying = session.guide?.picture.state === 'running';
    else if (action[0] !== 'command') this.#isPlaying ||= !this.#isStoppedByVisitor;
    else if (!this.#isPlaying) this.#awaitReply(session);
  }

  #awaitReply(session: Session): void {
    const { operator } = session.deployment;
    for (
      let ms = 0;
      ms < replyMsMax && operator.exchanges.at(-1)?.reply === undefined;
      ms += stepMs
    ) {
      session.step();
    }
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
    const { exchanges } = session.deployment.operator;
    if (exchanges !== this.#sentExchanges) this.#notify({ is: 'exchanges', exchanges });
    this.#sentExchanges = exchanges;
    const frame = { ...session.frame, isPlaying: this.#isPlaying, speed: this.#speed };
    this.#notify({ is: 'frame', frame });
    clearTimeout(this.#timer);
    if (this.#isPlaying) this.#timer = setTimeout(() => this.#play(session), nextMs);
  }
}
