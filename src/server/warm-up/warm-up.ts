/**
 * Makes V8 compile the code for common requests before clients need it
 * (docs/decisions/compiler.md). This file decides when; `rehearsal.ts` does the work.
 *
 * (1) It works only while clients are nearly idle and memory is plentiful, and then at most half of
 *     the time. A replica's stream does not count as a client.
 * (2) A rehearsal that has to give way releases its memory and sockets. It is repeated a limited
 *     number of times, and not at all for lack of resources.
 */

import { systemMemory } from '../../common/base/system-memory.ts';
import { freeMemory } from '../../common/platform/free-memory.ts';
import { clientsMax } from '../open-files.ts';
import type { Server } from '../server.ts';
import type { Rehearsal } from './rehearsal.ts';
import * as deferred from './rehearsal.ts';

/** A server that lives for less than this pays nothing. */
const quietMs = 2000;
/** The limits for each second. They allow for health checks, Sentinels and a replica's stream. */
const quiet = { bytesIn: 4000, replies: 50, busyUs: 500_000 };
/**
 * After this many replies, V8 has optimized the code for the real server, and would discard it.
 * A pipeline counts once, because a bulk load does not prepare the server for other traffic.
 */
const warmReplies = 50_000;
/** The memory that must be free now, and once the data has reached `maxmemory`. */
const freeBytesMin = 320 * 1024 * 1024;
const freeFilesMin = 64;
const workUs = 4000;
/**
 * The number of steps of each rehearsal. Code that has seen only one server is specialized for that
 * server's closures, and V8 would discard it at the first real request.
 */
const rehearsalSteps = [300, 2000];
const interruptionsMax = 8;

/** V8 discards code if the objects that it was compiled for are collected. */
const finished: Rehearsal[] = [];

type Activity = Readonly<Record<keyof typeof quiet | 'seconds', number>>;

export class WarmUp {
  readonly #server: Server;
  readonly #stepsLeft = [...rehearsalSteps];
  #interruptions = 0;
  #since: Activity;

  constructor(server: Server) {
    this.#server = server;
    this.#since = activityOf(server);
  }

  start(): void {
    const { config, platform } = this.#server;
    this.#since = activityOf(this.#server);
    if (!config.bool('warm-up') || this.#since.replies >= warmReplies) return;
    platform.clock.after(quietMs, () => {
      if (!this.#isQuiet) this.start();
      else if (this.#mayWork) this.#rehearse();
    });
  }

  get #mayWork(): boolean {
    return this.#server.config.bool('warm-up') && this.#isQuiet && this.#hasResources;
  }

  get #isQuiet(): boolean {
    const { engine, snapshots } = this.#server;
    if (engine.isLoading || engine.gates.busy !== undefined) return false;
    if (snapshots.running !== undefined) return false;
    const now = activityOf(this.#server);
    // CONFIG RESETSTAT lowers the counters.
    const change = (name: keyof Activity): number => Math.abs(now[name] - this.#since[name]);
    const names = ['bytesIn', 'replies', 'busyUs'] as const;
    return names.every((name) => change(name) <= quiet[name] * change('seconds'));
  }

  get #hasResources(): boolean {
    const { config, engine, linkFiles, platform } = this.#server;
    const files = clientsMax(config, platform.host) ?? Number.POSITIVE_INFINITY;
    const freeFiles = files - linkFiles - engine.sessions.size;
    if (systemMemory.isLimited || freeFiles < freeFilesMin) return false;
    const { bytes, limitBytes } = freeMemory(platform.host);
    return Math.min(bytes, limitBytes - config.integer('maxmemory')) >= freeBytesMin;
  }

  #rehearse(): void {
    const { engine, log, platform } = this.#server;
    let startUs = engine.monotonicUs();
    const resume = (): void => {
      startUs = engine.monotonicUs();
      if (this.#mayWork) rehearsal.step();
      else {
        this.#close(rehearsal);
        if (++this.#interruptions < interruptionsMax) this.start();
      }
    };
    const rehearsal = new deferred.Rehearsal(platform, {
      ready: () => {
        const us = engine.monotonicUs() - startUs;
        if (--this.#stepsLeft[0] <= 0) this.#finish(rehearsal);
        else if (us < workUs) rehearsal.step();
        else platform.clock.after(Math.min(Math.ceil(us / 1000), quietMs), resume);
      },
      failed: (why) => {
        this.#close(rehearsal);
        log.write('verbose', `The warm-up has stopped: ${why}`);
      },
    });
  }

  #finish(rehearsal: Rehearsal): void {
    this.#close(rehearsal);
    finished.push(rehearsal);
    this.#stepsLeft.shift();
    if (this.#stepsLeft.length > 0) this.#rehearse();
    else this.#server.log.write('verbose', 'The warm-up is complete');
  }

  #close(rehearsal: Rehearsal): void {
    rehearsal.close();
    this.#server.memoryReturn.collectWhenIdle();
  }
}

function activityOf({ engine: { monotonicUs, stats }, metrics }: Server): Activity {
  const { bytesIn, writes: replies } = stats;
  return { seconds: monotonicUs() / 1e6, bytesIn, replies, busyUs: metrics.eventUs };
}
