/** A client of a simulated cluster of Raft groups. It follows MOVED, and repeats nothing else. */
import type { Prng } from '../../../common/base/prng.ts';
import type { Words } from '../../../common/link/link.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { type Answer, answerOf, textOf } from '../answer.ts';
import type { Observer } from '../harness/observer.ts';
import { RequestClient } from '../request-client.ts';

/** What the clients of one run share. */
export interface Setting {
  readonly platform: Platform;
  readonly random: Prng;
  readonly observer: Pick<Observer, 'count' | 'mark' | 'report'>;
  /** Picks the host of any member. */
  anyHost(): string;
}

/** The answer is undefined if the outcome is unknown. */
type Done = (answer: Answer | undefined) => void;

const connectMsMax = 500;
const redirectsMax = 6;
const expectedErrors = /^(MOVED|NOLEADER|LOADING|CLUSTERDOWN|EXECABORT) /;

export class Caller {
  readonly #setting: Setting;
  readonly #client: RequestClient;
  /** Where each hash tag was last served. */
  readonly #hosts = new Map<string, string>();

  constructor(setting: Setting, replyMsMax = 2000) {
    this.#setting = setting;
    this.#client = new RequestClient(setting.platform, { connectMsMax, replyMsMax });
  }

  /** Pipelines commands whose keys have the hash tag, and reports the answer to the last. */
  call(tag: string, commands: readonly Words[], done: Done, redirects = 0): void {
    const { observer } = this.#setting;
    const host = this.#hosts.get(tag) ?? this.#setting.anyHost();
    this.#hosts.delete(tag);
    this.send(host, commands, (answer, error = '') => {
      const owner = /^MOVED \d+ (.*):/.exec(error)?.[1];
      if (error !== '' && !expectedErrors.test(error)) {
        observer.report('C', `${commands[0][0]} on ${host} got ${error}`);
      }
      if (owner !== undefined || (answer !== undefined && error === '')) {
        this.#hosts.set(tag, owner ?? host);
      }
      if (owner === undefined || !isError(answer) || redirects === redirectsMax) done(answer);
      else this.call(tag, commands, done, redirects + 1);
    });
  }

  /** Pipelines commands to one host. `error` is the first error among the replies. */
  send(
    host: string,
    commands: readonly Words[],
    done: (answer: Answer | undefined, error?: string) => void,
  ): void {
    let error: string | undefined;
    for (const [i, words] of commands.entries()) {
      this.#client.ask(host, words, (reply) => {
        if (reply?.is === 'error') error ??= textOf(reply);
        if (i === commands.length - 1) done(reply && answerOf(reply), error);
      });
    }
  }

  /** Makes the next call for the tag begin at this host. */
  prefer(tag: string, host: string): void {
    this.#hosts.set(tag, host);
  }

  forget(host: string): void {
    this.#client.forget(host);
  }
}

export function isError(answer: Answer | undefined): boolean {
  return typeof answer === 'string' && answer.startsWith('-');
}
