/**
 * The presets for Vitest and Jest. A preset starts a server, resets it before and after every test,
 * and prints the server's event log when a test fails. `scripts/bundle/presets.ts` writes the entry
 * files through which the test runners load the presets.
 *
 * (1) The server is reset after a test as well as before it, so that `afterAll` hooks never see a
 *     server that the last test killed or paused.
 * (2) Concurrent tests share the server. It is reset only while no test is running.
 */
import { moduleObjects } from '../../host/options/check.ts';
import type { DateScope } from './linked-date.ts';
import { groupObserver, type ObservedGroup } from './live/group-host.ts';
import type { ModuleObject } from './live/launch.ts';
import { restVariables } from './live/rest-endpoint.ts';
import { type LiveServer, startLive } from './live/server.ts';
import { watchConnections } from './stray-connections.ts';

/** The global object of the tests. */
type TestScope = DateScope & { readonly process: Pick<NodeJS.Process, 'env'> };

/**
 * The global key under which the entry files find the preset and its server. It is global because a
 * test runner may load several copies of the entry files.
 */
const presetKey = Symbol.for('starling.preset');
/** Jest runs its set-up files before the server starts, so `loadModules` stores its arguments. */
const earlyModulesKey = Symbol.for('starling.preset.modules');

class Preset {
  readonly server: LiveServer;
  /** The groups of nodes, such as clusters, that the running tests have started themselves. */
  #groups: ObservedGroup[] = [];
  #running = 0;
  #resetting: Promise<void> = Promise.resolve();
  #modules: readonly ModuleObject[];

  static async start(scope: TestScope): Promise<Preset> {
    const modules = withModules([], Reflect.get(scope, earlyModulesKey) ?? []);
    return new Preset(await startLive({ rest: true, modules }), scope, modules);
  }

  constructor(server: LiveServer, scope: TestScope, modules: readonly ModuleObject[]) {
    this.server = server;
    this.#modules = modules;
    server.world.date.scope = scope;
    Reflect.set(scope, presetKey, this);
    Reflect.set(scope, groupObserver, (group: ObservedGroup) => this.#groups.push(group));
  }

  exportTo({ process: { env } }: TestScope): void {
    const { host, port, url } = this.server;
    Object.assign(env, { REDIS_URL: url, REDIS_HOST: host, REDIS_PORT: String(port) });
    Object.assign(env, restVariables(this.server));
  }

  async loadModules(added: readonly ModuleObject[]): Promise<void> {
    // Without isolation, Vitest runs a set-up file again for each test file.
    if (added.every((module) => this.#modules.includes(module))) return;
    this.#modules = withModules(this.#modules, added);
    await this.server.restartWith(this.#modules);
  }

  async beforeTest(): Promise<void> {
    if (this.#running++ === 0) this.#reset();
    await this.#resetting;
  }

  async afterTest(): Promise<void> {
    if (--this.#running > 0) return;
    this.#reset();
    await this.#resetting;
  }

  #reset(): void {
    const reset = (): Promise<void> => this.server.reset();
    this.#groups = [];
    this.#resetting = this.#resetting.then(reset, reset);
  }

  /** The event logs to print when a test fails. Empty if the test did not use Redis. */
  get report(): string {
    const logs = [
      [`Redis event log (${this.server.url})`, this.server.journal()],
      ...this.#groups.map((group, i) => [`Event log of group ${i + 1}`, group.journal()]),
    ];
    const sections = logs.filter(([, log]) => log !== '');
    return sections.map(([title, log]) => `${title}:\n${log.replace(/^/gm, '  ')}`).join('\n\n');
  }
}

/** A module replaces an earlier one of the same name. */
function withModules(
  known: readonly ModuleObject[],
  added: readonly ModuleObject[],
): ModuleObject[] {
  if (!moduleObjects.accepts(added)) {
    throw new TypeError('loadModules: expected results of defineModule');
  }
  return [...new Map([...known, ...added].map((one) => [one.name ?? one, one])).values()];
}

interface VitestContext {
  readonly task: { readonly result?: { readonly state: string } };
  onTestFinished(hook: () => Promise<void>): void;
}

/**
 * Runs before each test file. If Vitest's isolation is off, all test files that run in the same
 * worker share one server.
 */
export async function setUpVitest(
  beforeEach: (hook: (context: VitestContext) => Promise<void>) => void,
): Promise<LiveServer> {
  // This comes first, so that it sees the preset's server listen.
  watchConnections(globalThis);
  const known = Reflect.get(globalThis, presetKey) as Preset | undefined;
  const preset = known ?? (await Preset.start(globalThis));
  preset.exportTo(globalThis);
  beforeEach(async ({ onTestFinished, task }) => {
    onTestFinished(async () => {
      const report = task.result?.state === 'fail' ? preset.report : '';
      if (report !== '') console.error(report);
      await preset.afterTest();
    });
    await preset.beforeTest();
  });
  return preset.server;
}

interface JestEvent {
  readonly name: string;
  readonly test?: { readonly errors: readonly unknown[] };
}

interface JestEnvironment {
  readonly global: TestScope & { readonly console: Pick<Console, 'log'> };
  setup(): Promise<void>;
  teardown(): Promise<void>;
  handleTestEvent?(event: JestEvent): Promise<void>;
}

type JestEnvironmentClass = new (...args: unknown[]) => JestEnvironment;

/** Extends Jest's Node environment. Jest creates one environment for each test file. */
export function jestEnvironment(NodeEnvironment: JestEnvironmentClass): JestEnvironmentClass {
  return class extends NodeEnvironment {
    #preset: Preset | undefined;
    #endWatch: (() => void) | undefined;
    /**
     * The tests for which Jest has sent `test_started`. The `test_start` event cannot be used,
     * because Jest also sends it for a skipped test, which never gets a `test_done`.
     */
    readonly #started = new Set<JestEvent['test']>();

    override async setup(): Promise<void> {
      await super.setup();
      this.#endWatch = watchConnections(this.global);
      this.#preset = await Preset.start(this.global);
      this.#preset.exportTo(this.global);
    }

    override async handleTestEvent({ name, test }: JestEvent): Promise<void> {
      const preset = this.#preset;
      if (preset === undefined) return;
      if (name === 'test_started') {
        this.#started.add(test);
        await preset.beforeTest();
      } else if (name === 'test_done' && this.#started.delete(test)) {
        const report = (test?.errors.length ?? 0) > 0 ? preset.report : '';
        if (report !== '') this.global.console.log(report);
        await preset.afterTest();
      }
    }

    override async teardown(): Promise<void> {
      this.#endWatch?.();
      await this.#preset?.server.close();
      await super.teardown();
    }
  };
}
