/**
 * Runs a scenario's script against a deployment. A script is a generator that yields either a
 * condition to wait for, or an explanation with the button that continues.
 *
 * (1) A script explains only what it has observed. If a condition does not come true, the guide
 *     says so and ends.
 * (2) The visitor may run the clock at any time, and the guide still describes the present. An
 *     explanation is computed again for each picture, and one of a passing state ends with that
 *     state. Between two explanations, the guide shows neither.
 * (3) A script cannot foresee the visitor's own changes, so the session abandons the guide then.
 */
import { bytesOf, errorOf, type Reply } from '../../../common/replies/reply.ts';
import type { GuidePicture, LogEntry } from '../model/messages.ts';
import type { Deployment } from './deployment.ts';

type Condition = () => boolean;

export interface Explanation {
  readonly text: string | (() => string);
  readonly button: string;
  /** Once this is true, the text no longer is, and the script continues without the button. */
  readonly isOver?: Condition;
}

export type Steps<Result = void> = Generator<Condition | Explanation, Result, undefined>;

/** It returns its outcome, which tells the past, so that it stays true. */
export type Script = (deployment: Deployment) => Steps<string>;

const waitMsMax = 60_000;
const endings = {
  unexpected: 'This run has taken another course than the scenario describes.',
  takenOver: 'You have changed the deployment, so the guide ends here. Step back returns to it.',
};

export class Guide {
  state: GuidePicture['state'] = 'running';
  readonly #deployment: Deployment;
  readonly #steps: Steps<string>;
  readonly #earlier: string[] = [];
  #shown: Explanation = { text: '', button: '' };
  #condition: Condition = () => true;
  #deadlineMs = 0;

  constructor(script: Script, deployment: Deployment) {
    this.#deployment = deployment;
    this.#steps = script(deployment);
    this.check();
  }

  get picture(): GuidePicture {
    const button = this.state === 'waiting' ? this.#shown.button : undefined;
    return { text: this.#text, earlier: [...this.#earlier], button, state: this.state };
  }

  get #text(): string {
    const { text } = this.#shown;
    // The scripts' texts span several lines of source.
    return (typeof text === 'string' ? text : text()).replace(/\s+/g, ' ');
  }

  /** Continues after an explanation. Returns true if the next one follows at once. */
  next(): boolean {
    if (this.state !== 'waiting') return false;
    this.#earlier.push(this.#text);
    this.#show('running', { text: `${this.#shown.button}…`, button: '' });
    this.#condition = () => true;
    return this.check();
  }

  /** Call it after each step of the deployment. Returns true if there is a new explanation. */
  check(): boolean {
    if (this.state === 'waiting') return this.#shown.isOver?.() === true && this.next();
    if (this.state !== 'running') return false;
    const { nowMs } = this.#deployment;
    while (this.#condition()) {
      const { done, value } = this.#steps.next();
      if (done) return this.#show('finished', { text: value, button: '' });
      if (typeof value === 'function') {
        this.#condition = value;
        this.#deadlineMs = nowMs + waitMsMax;
      } else if (value.isOver?.() === true) this.#condition = () => true;
      else return this.#show('waiting', value);
    }
    if (nowMs < this.#deadlineMs) return false;
    return this.#show('abandoned', { text: endings.unexpected, button: '' });
  }

  /** See (3). */
  abandon(): void {
    if (this.state === 'abandoned') return;
    if (this.state !== 'running') this.#earlier.push(this.#text);
    this.#show('abandoned', { text: endings.takenOver, button: '' });
  }

  #show(state: GuidePicture['state'], explanation: Explanation): true {
    this.state = state;
    this.#shown = explanation;
    return true;
  }
}

// The building blocks of scripts.

export function* pass(deployment: Deployment, ms: number): Steps {
  const endMs = deployment.nowMs + ms;
  yield () => deployment.nowMs >= endMs;
}

/** Returns the first event whose log line matches, and whose number is greater than `after`. */
export function eventOf({ log }: Deployment, pattern: RegExp, after: number): LogEntry | undefined {
  return log.events.find(({ line, number }) => number > after && pattern.test(line));
}

/** Waits for an event; see `eventOf`. */
export function* logged(run: Deployment, pattern: RegExp, after = run.log.count): Steps<LogEntry> {
  yield () => eventOf(run, pattern, after) !== undefined;
  return eventOf(run, pattern, after) as LogEntry;
}

const textOf = (reply: Reply | undefined): string => errorOf(reply) ?? bytesOf(reply);

/** Sends `node: COMMAND`, and waits for a reply whose text matches. */
export function* replyTo(deployment: Deployment, request: string, expected: RegExp): Steps<Reply> {
  const [, name, line] = /^(\S+): (.*)$/.exec(request) ?? [];
  const node = deployment.member(name);
  const reply = node ? deployment.operator.send(node, line, 'guide') : () => undefined;
  yield () => reply() !== undefined && expected.test(textOf(reply()));
  return reply() as Reply;
}

/** Like `replyTo`, but returns the reply's text. */
export function* ask(deployment: Deployment, request: string, expected = /^OK$/): Steps<string> {
  return textOf(yield* replyTo(deployment, request, expected));
}

/** Waits until the client's writes succeed again, and then counts the lost ones. */
export function* recovered(deployment: Deployment): Steps<number> {
  const { acknowledged } = deployment.writer;
  const wanted = acknowledged.length + 5;
  yield () => acknowledged.length >= wanted && deployment.writer.problem === '';
  deployment.audit();
  return deployment.lost.length;
}
