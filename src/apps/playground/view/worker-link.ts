/** Starts a worker, and matches its results to the page's requests (`model/messages.ts`). */
import type { FromWorker, Notice, Request, Results } from '../model/messages.ts';

/** The bundler defines this. The name contains a hash of the script. */
declare const WORKER_SCRIPT: string;

type ResultOf<Is> = Is extends keyof Results ? Results[Is] : undefined;

interface Waiting {
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
}

export class WorkerLink {
  readonly #worker = new Worker(new URL(WORKER_SCRIPT, import.meta.url));
  readonly #waiting = new Map<number, Waiting>();
  #count = 0;
  #ended: Error | undefined;

  constructor(notified: (notice: Notice) => void) {
    const fail = (why: string): void => {
      this.close(why);
      notified({ is: 'failed', why });
    };
    this.#worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
      if (this.#ended !== undefined) return;
      if (data.is === 'failed') fail(data.why);
      else if (data.is === 'result') this.#settle(data);
      else notified(data);
    };
    this.#worker.onerror = ({ message }) => {
      fail(message ? `The server has stopped: ${message}` : 'The server could not be downloaded.');
    };
  }

  ask<Sent extends Request>(request: Sent): Promise<ResultOf<Sent['is']>> {
    return new Promise((resolve, reject) => {
      if (this.#ended !== undefined) throw this.#ended;
      this.#waiting.set(++this.#count, { resolve, reject });
      this.#worker.postMessage({ id: this.#count, request });
    });
  }

  close(why = 'The server was replaced.'): void {
    this.#ended ??= new Error(why);
    this.#worker.terminate();
    for (const { reject } of this.#waiting.values()) reject(this.#ended);
    this.#waiting.clear();
  }

  #settle({ error, id, value }: Extract<FromWorker, { is: 'result' }>): void {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (error === undefined) waiting?.resolve(value as never);
    else waiting?.reject(new Error(error));
  }
}
