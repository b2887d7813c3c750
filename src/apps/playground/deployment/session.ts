/**
 * One run of a deployment or a scenario. It records the visitor's actions, or replays those of a
 * link, and knows nothing of real time.
 *
 * (1) A simulation cannot run backwards. A step back is a new session, which replays this one up to
 *     an earlier stop: the moment before an action, and an explanation of the guide or, without a
 *     guide, an event. Once the guide is abandoned, the last stop remains the one that it had.
 */
import { byteText } from '../../../common/base/byte-text.ts';
import { splitWords } from '../../../common/base/words.ts';
import { commandFlags } from '../../../database/engine/command.ts';
import { commandOf } from '../../../server/services/console/forbidden.ts';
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

/** A moment of the run, and the number of actions up to it. */
interface Stop {
  readonly endMs: number;
  readonly actions: number;
  readonly hash: string;
}

const stopsMax = 2000;
/** Administrative commands that only report. */
const reports =
  /^(?:monitor|role|lastsave|journal|config get|client list|slowlog|latency|acl (?:list|users|getuser|log)|cluster (?:replicas|slaves)|raft (?:status|members|elections)|sentinel (?:masters?|replicas|slaves|sentinels|get-|ckquorum|myid))/i;

export class Session {
  readonly name: RunName;
  readonly deployment: Deployment;
  readonly guide: Guide | undefined;
  replay: Frame['replay'] = 'none';
  readonly #actions: TimedAction[] = [];
  #replayed: Recording | undefined;
  readonly #stops: Stop[] = [];

  static async start(name: RunName, replayed?: Recording): Promise<Session> {
    return new Session(name, await Deployment.start(setups[name]), replayed);
  }

  private constructor(name: RunName, deployment: Deployment, replayed: Recording | undefined) {
    this.name = name;
    this.deployment = deployment;
    this.guide = isScenario(name) ? new Guide(scripts[name], deployment) : undefined;
    this.#replayed = replayed;
    this.#addStop();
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
    const { deployment, guide } = this;
    // After `resume`, actions may be due at once.
    if (this.unfinished && !this.#continueReplay(this.unfinished)) return false;
    if (deployment.nowMs >= runMsMax) return false;
    deployment.step();
    const hasExplanation = guide?.check() === true;
    const hasEvent = deployment.log.hasEventAt(deployment.nowMs);
    if (hasExplanation || (hasEvent && guide === undefined)) this.#addStop();
    return this.unfinished ? this.#continueReplay(this.unfinished) : !hasExplanation;
  }

  /** The recording that is being replayed, if any. */
  get unfinished(): Recording | undefined {
    return this.replay === 'running' ? this.#replayed : undefined;
  }

  /** Replays the rest of a recording that begins with this run. */
  resume(recording: Recording): void {
    this.#replayed = recording;
    this.replay = 'running';
  }

  /** The run up to the previous stop, or undefined at the start; see (1). */
  get before(): Recording | undefined {
    const { nowMs } = this.deployment;
    const stop = this.#stops.findLast(
      ({ actions, endMs }) => endMs < nowMs || actions < this.#actions.length,
    );
    return stop && { ...stop, actions: this.#actions.slice(0, stop.actions) };
  }

  get frame(): Omit<Frame, 'isPlaying' | 'speed'> {
    const { deployment } = this;
    const { hash, log, nowMs, traffic } = deployment;
    return {
      nodes: nodePictures(deployment),
      client: clientPicture(deployment),
      events: log.events,
      log: log.lines,
      signals: traffic.recent(nowMs),
      decisions: traffic.decisions,
      guide: this.guide?.picture,
      recording: { actions: this.#actions, endMs: nowMs, hash },
      replay: this.replay,
    };
  }

  #addStop(): void {
    const { hash, nowMs } = this.deployment;
    const count = this.#stops.push({ endMs: nowMs, actions: this.#actions.length, hash });
    // The start stays.
    if (count > stopsMax) this.#stops.splice(1, 1);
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
    const isChange = action[0] === 'command' ? this.#mayChange(action[2]) : action[0] !== 'next';
    if (isChange && guide?.state !== 'abandoned') this.#addStop();
    this.#actions.push([deployment.nowMs, ...action]);
    if (isChange) guide?.abandon();
    if (action[0] === 'next') {
      if (guide?.next()) this.#addStop();
    } else if (action[0] === 'command') {
      const node = deployment.member(action[1]);
      if (node !== undefined) deployment.operator.send(node, action[2], 'visitor');
    } else deployment.inject(action[0], action[1]);
  }

  /** Returns true if the command could change the data, the roles or the settings. */
  #mayChange(line: string): boolean {
    const words = splitWords(byteText(line)) ?? [];
    if (words.length === 0 || reports.test(words.join(' '))) return false;
    if (/^(?:eval|evalsha|fcall|sentinel)$/i.test(words[0])) return true;
    const command = commandOf(this.deployment.servers[0].server.engine.registry, words);
    return ((command?.flags ?? 0) & (commandFlags.write | commandFlags.admin)) !== 0;
  }
}
