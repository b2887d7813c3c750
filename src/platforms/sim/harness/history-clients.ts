/**
 * Simulated clients that run the history checker's workload on any topology. A client has one
 * operation in flight, never repeats it, and reconnects after an error or a timeout.
 */
import type { Prng } from '../../../common/base/prng.ts';
import { Link } from '../../../common/link/link.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { answerOf } from '../answer.ts';
import { checkHistory, describeAnomaly } from '../history/checker.ts';
import {
  commandsToSend,
  indirectCommandsToSend,
  type Request,
  Workload,
} from '../history/workload.ts';
import { serverPort } from '../simulation.ts';
import type { Stage } from './stage.ts';

const clients = 5;
const timeoutMs = 3000;
/** Clients wake at multiples of this interval, so that their operations overlap. */
const beatMs = 100;
const finalReadsUsMax = 60_000_000;

export class HistoryClients {
  readonly #stage: Stage;
  readonly #route: (random: Prng) => string;
  readonly #workload: Workload;
  readonly #random: Prng;
  /** The final reads that no client is running. Undefined until `finish`. */
  #finalReads: Request[] | undefined;
  #inFlight = 0;

  /** Starts the clients. `route` picks each connection's host; `Workload` explains `ambiguous`. */
  constructor(stage: Stage, route: (random: Prng) => string, ambiguous?: RegExp) {
    this.#stage = stage;
    this.#route = route;
    this.#workload = new Workload(ambiguous);
    this.#random = stage.world.forkRandom();
    for (let i = 1; i <= clients; i++)
      this.#connect(`h${i}`, stage.world.addMachine(`h${i}`).boot());
  }

  /** Reads every object once more, and checks the history. */
  finish(): void {
    const { observer } = this.#stage;
    const reads = this.#workload.finalReads();
    this.#finalReads = reads;
    const problem = (): string | undefined =>
      reads.length + this.#inFlight > 0 ? 'the final reads were not answered' : undefined;
    this.#stage.expect('L', problem, finalReadsUsMax);
    const { history } = this.#workload;
    for (const { outcome } of history) {
      observer.count(`${typeof outcome === 'string' ? outcome : 'completed'} operations`);
    }
    for (const anomaly of checkHistory(history)) observer.report('H', describeAnomaly(anomaly));
  }

  #connect(name: string, platform: Platform): void {
    const { clock } = platform;
    const reconnect = (): void => void clock.after(beatMs, () => this.#connect(name, platform));
    const next = (): void => {
      if (!link.isOpen) return;
      this.#perform(name, link, (isCompleted) => {
        if (isCompleted && this.#random.chance(0.5)) next();
        else if (isCompleted) clock.after(beatMs - (clock.nowMs() % beatMs), next);
        else if (link.isOpen) {
          link.close();
          reconnect();
        }
      });
    };
    const to = { host: this.#route(this.#random), port: serverPort };
    const listener = { opened: next, lost: reconnect };
    const link = new Link({
      platform,
      to,
      listener,
      connectMsMax: timeoutMs,
      replyMsMax: timeoutMs,
    });
    link.open();
  }

  #perform(name: string, link: Link, done: (isCompleted: boolean) => void): void {
    const { world } = this.#stage;
    const reads = this.#finalReads;
    const request = reads === undefined ? this.#workload.next(this.#random) : reads.pop();
    if (request === undefined) return;
    const operation = this.#workload.invoke(name, request, world.nowUs);
    const commands = world.environment.hasIndirectWrites
      ? indirectCommandsToSend(request, this.#random)
      : commandsToSend(request);
    this.#inFlight++;
    for (const words of commands.slice(0, -1)) link.send(words);
    link.send(commands[commands.length - 1], (reply) => {
      this.#inFlight--;
      this.#workload.complete(operation, reply && answerOf(reply), world.nowUs);
      const isCompleted = typeof operation.outcome === 'object';
      if (!isCompleted) reads?.push(request);
      done(isCompleted);
    });
  }
}
