/**
 * One run of a deployment or a scenario. It records the visitor's actions, or replays those of a
 * link, and knows nothing of real time.
 */
import { isScenario, type RunName } from '../model/catalog.ts';
import type { Frame } from '../model/messages.ts';
import {
  type Action,
  actionsMax,
  lineLengthMax,
  type Recording,
  runMsMax,
  type TimedAction,
} from '../model/recording.ts';
import { Deployment } from './deployment.ts';
import { Guide } from './guide.ts';
import { clientPicture, nodePictures } from './picture.ts';
import { scripts } from './scenarios.ts';
import { setups } from './setups.ts';

export class Session {
  readonly deployment: Deployment;
  readonly guide: Guide | undefined;
  replay: Frame['replay'] = 'none';
  readonly #actions: TimedAction[] = [];
  readonly #replayed: Recording | undefined;

  static async start(name: RunName, replayed?: Recording): Promise<Session> {
    return new Session(name, await Deployment.start(setups[name]), replayed);
  }

  private constructor(name: RunName, deployment: Deployment, replayed: Recording | undefined) {
    this.deployment = deployment;
    this.guide = isScenario(name) ? new Guide(scripts[name], deployment) : undefined;
    this.#replayed = replayed;
    if (replayed !== undefined) this.#continueReplay(replayed);
  }

  /** Throws if the run cannot take the action. */
  act(action: Action): void {
    if (this.replay === 'running')
      throw new Error('Wait for the end of the replay, or skip to it.');
    if (this.#actions.length >= actionsMax || this.deployment.nowMs >= runMsMax) {
      throw new Error('This run has reached its limit. Start over to continue.');
    }
    if (action[0] === 'command' && action[2].length > lineLengthMax) {
      throw new Error(`A command can have at most ${lineLengthMax} characters here.`);
    }
    this.#apply(action);
  }

  /** Advances the virtual time by one step. Returns false if it should now stand still. */
  step(): boolean {
    if (this.deployment.nowMs >= runMsMax) return false;
    this.deployment.step();
    const hasExplanation = this.guide?.check() === true;
    if (this.replay !== 'running' || this.#replayed === undefined) return !hasExplanation;
    return this.#continueReplay(this.#replayed);
  }

  get frame(): Omit<Frame, 'isPlaying' | 'speed'> {
    const { deployment } = this;
    return {
      nodes: nodePictures(deployment),
      client: clientPicture(deployment),
      events: deployment.log.events,
      log: deployment.log.lines,
      guide: this.guide?.picture,
      recording: { actions: this.#actions, endMs: deployment.nowMs, hash: deployment.hash },
      replay: this.replay,
    };
  }

  /** Applies the actions that are due. Returns false at the end of the replay. */
  #continueReplay({ actions, endMs, hash }: Recording): boolean {
    const { deployment } = this;
    while (actions[this.#actions.length]?.[0] === deployment.nowMs) {
      const [, ...action] = actions[this.#actions.length];
      this.#apply(action);
    }
    if (deployment.nowMs < endMs) this.replay = 'running';
    else this.replay = deployment.hash === hash ? 'same' : 'different';
    return this.replay === 'running';
  }

  #apply(action: Action): void {
    const { deployment, guide } = this;
    this.#actions.push([deployment.nowMs, ...action]);
    if (action[0] === 'next') guide?.next();
    else if (action[0] === 'command') {
      const node = deployment.member(action[1]);
      if (node !== undefined) deployment.operator.send(node, action[2]);
    } else {
      deployment.inject(action[0], action[1]);
      guide?.abandon();
    }
  }
}
