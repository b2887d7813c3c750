/** The server side of CONFIG: changing listeners, REWRITE and RESETSTAT. */

import type { ConfigMachine } from '../database/commands/server/config.ts';
import { type Caller, failed, type Pairs, tryAll } from '../database/engine/config/config-set.ts';
import type { ListenPlan } from './clients/listeners.ts';
import { saveConfiguration } from './config/save.ts';
import type { Server } from './server.ts';

const listenTexts = new Map([
  ['port', 'Unable to listen on this port. Check server logs.'],
  ['tls-port', 'Unable to listen on this port. Check server logs.'],
  ['bind', 'Failed to bind to specified addresses.'],
]);

export class ServerConfig implements ConfigMachine {
  readonly #server: () => Server;
  /** Listener changes are queued and run one at a time. */
  readonly #waiting: (() => void)[] = [];
  #isListening = false;

  constructor(server: () => Server) {
    this.#server = server;
  }

  listensBy(pairs: Pairs): boolean {
    return this.#cause(pairs) !== undefined;
  }

  /** Opens the new listeners first, then applies all settings or none. */
  setListening(
    pairs: Pairs,
    caller: Caller,
    done: (error: string | undefined) => void,
  ): string | undefined {
    const { config } = this.#server();
    const refused = tryAll(config, pairs, caller, () => {});
    if (refused !== undefined) return refused;
    this.#waiting.push(() => this.#listen(pairs, caller, done));
    if (!this.#isListening) this.#next();
    return undefined;
  }

  rewrite(): string | undefined {
    const { configFile, directory, engine, log } = this.#server();
    engine.stats.hasRewriteFailed = true;
    if (configFile === '') return 'ERR The server is running without a config file';
    const failure = saveConfiguration(this.#server(), { disk: directory.disk });
    if (failure === undefined) {
      engine.stats.hasRewriteFailed = false;
      log.write('notice', 'CONFIG REWRITE executed with success.');
      return undefined;
    }
    log.write('warning', `CONFIG REWRITE failed: ${failure.message}`);
    return `ERR Rewriting config file: ${failure.message}`;
  }

  resetStats(): void {
    const { engine, metrics, saving, scripting, snapshots } = this.#server();
    engine.resetStats();
    scripting.scripts.cache.evicted = 0;
    metrics.reset();
    this.#server().activeDefrag.resetStats();
    saving.saves = 0;
    snapshots.latestBeginUs = 0;
    snapshots.begun = 0;
    this.#server().writePace.resetStats();
    this.#server().memoryPressure.spentUs = 0;
    this.#server().memory.exemptPeakBytes = 0;
  }

  #next(): void {
    const next = this.#waiting.shift();
    this.#isListening = next !== undefined;
    if (next !== undefined) this.#server().platform.clock.soon(next);
  }

  #listen(pairs: Pairs, caller: Caller, done: (error: string | undefined) => void): void {
    const server = this.#server();
    const { config, listeners } = server;
    const finish = (error: string | undefined): void => {
      server.event(() => done(error));
      this.#next();
    };
    let plan: ListenPlan | undefined;
    const refused = tryAll(config, pairs, caller, () => {
      plan = server.listenPlan();
    });
    if (plan === undefined) {
      finish(refused);
      return;
    }
    listeners.open(plan, (result) => {
      if ('failure' in result) {
        finish(this.#listenError(pairs));
        return;
      }
      const error = config.set(pairs, caller);
      if (error === undefined) result.adopt();
      if (error === undefined) finish(undefined);
      else result.drop(() => finish(error));
    });
  }

  #listenError(pairs: Pairs): string {
    const cause = this.#cause(pairs) ?? 'port';
    this.#server().log.write(
      'warning',
      `Failed applying new configuration. Possibly related to new ${cause} setting. ` +
        'Restoring previous settings.',
    );
    return failed(cause, listenTexts.get(cause) ?? '');
  }

  /** Returns the first directive in `pairs` that affects the listeners. */
  #cause(pairs: Pairs): string | undefined {
    const { config } = this.#server();
    for (const [name] of pairs) {
      const directive = config.find(name)?.slot.name;
      if (directive !== undefined && listenTexts.has(directive)) return directive;
    }
    return undefined;
  }
}
