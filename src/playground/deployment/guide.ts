/**
 * Runs a scenario's script against a deployment. A script is a generator that yields either a
 * condition to wait for, or an explanation with the button that continues.
 *
 * (1) A script explains only what it has observed. If a condition does not come true, for example
 *     because the visitor has changed a setting, the guide says so and ends.
 */
import { bytesOf, errorOf, type Reply } from '../../replies/reply.ts';
import type { GuidePicture, LogEntry } from '../model/messages.ts';
import type { Deployment } from './deployment.ts';

type Condition = () => boolean;

export interface Explanation {
  readonly text: string;
  readonly button: string;
}

export type Steps<Result = void> = Generator<Condition | Explanation, Result, undefined>;

/** It returns its last explanation. */
export type Script = (deployment: Deployment) => Steps<string>;

const waitMsMax = 60_000;

export class Guide {
  picture: GuidePicture = { texts: [], button: undefined, state: 'running' };
  readonly #deployment: Deployment;
  readonly #steps: Steps<string>;
  #condition: Condition = () => true;
  #deadlineMs = 0;

  constructor(script: Script, deployment: Deployment) {
    this.#deployment = deployment;
    this.#steps = script(deployment);
    this.check();
  }

  /** Continues after an explanation. */
  next(): void {
    if (this.picture.state !== 'waiting') return;
    this.picture = { ...this.picture, button: undefined, state: 'running' };
    this.#condition = () => true;
    this.check();
  }

  /** Call it after each step of the deployment. Returns true if there is a new explanation. */
  check(): boolean {
    if (this.picture.state !== 'running') return false;
    const { nowMs } = this.#deployment;
    while (this.#condition()) {
      const { done, value } = this.#steps.next();
      if (done) return this.#say(value, 'finished');
      if (typeof value !== 'function') return this.#say(value.text, 'waiting', value.button);
      this.#condition = value;
      this.#deadlineMs = nowMs + waitMsMax;
    }
    if (nowMs < this.#deadlineMs) return false;
    return this.#say('This run has taken another course than the scenario describes.', 'abandoned');
  }

  /** Ends the guide, because its explanations would no longer be true. */
  abandon(): void {
    if (this.picture.state === 'finished' || this.picture.state === 'abandoned') return;
    this.#say('You have taken over, so the guide ends here.', 'abandoned');
  }

  #say(text: string, state: GuidePicture['state'], button?: string): true {
    // The scripts' texts span several lines of source.
    const texts = [...this.picture.texts, text.replace(/\s+/g, ' ')];
    this.picture = { texts, button, state };
    return true;
  }
}

// The building blocks of scripts.

export function* pass(deployment: Deployment, ms: number): Steps {
  const endMs = deployment.nowMs + ms;
  yield () => deployment.nowMs >= endMs;
}

/** Waits for an event whose log line matches, and whose number is greater than `after`. */
export function* logged({ log }: Deployment, pattern: RegExp, after = log.count): Steps<LogEntry> {
  const find = (): LogEntry | undefined =>
    log.events.find(({ line, number }) => number > after && pattern.test(line));
  yield () => find() !== undefined;
  return find() as LogEntry;
}

/** Sends `node: COMMAND`, and waits for a reply that matches. Returns the reply's text. */
export function* ask(deployment: Deployment, request: string, expected = /^OK$/): Steps<string> {
  const [, name, line] = /^(\S+): (.*)$/.exec(request) ?? [];
  const node = deployment.member(name);
  const reply = node === undefined ? () => undefined : deployment.operator.send(node, line);
  const textOf = (one: Reply | undefined): string => errorOf(one) ?? bytesOf(one);
  yield () => reply() !== undefined && expected.test(textOf(reply()));
  return textOf(reply());
}

/** Waits until the client's writes succeed again, and then counts the lost ones. */
export function* recovered(deployment: Deployment): Steps<number> {
  const { acknowledged } = deployment.writer;
  const wanted = acknowledged.length + 5;
  yield () => acknowledged.length >= wanted && deployment.writer.problem === '';
  deployment.audit();
  return deployment.lost.length;
}
