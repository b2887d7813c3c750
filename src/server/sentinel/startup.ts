/**
 * Starts a Sentinel. It needs a writable configuration file that lists the primaries to monitor.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { CommandDefinition } from '../../database/engine/command.ts';
import {
  joinFailures,
  type Line,
  type LoadedLines,
  type LoadFailure,
} from '../../database/engine/config/config-file.ts';
import { shownLine } from '../../database/engine/config/shown-line.ts';
import { redisVersion } from '../../database/engine/version.ts';
import { readingOrder, readLine } from '../../topologies/sentinel/config-lines.ts';
import { adminFamilies, families } from '../families.ts';
import { setTitle } from '../hooks.ts';
import type { NodeView } from '../http.ts';
import { Launch, type LaunchOptions } from '../launch.ts';
import type { RuntimeOptions } from '../runtime.ts';
import { sentinelSubject } from '../services/console/sentinel-subject.ts';
import { addSentinelMetrics } from '../services/http/sentinel-metrics.ts';
import { always, type Step } from '../steps.ts';
import { sectionsOf, sentinelFamilies } from './families.ts';
import { SentinelNode } from './node.ts';
import { currentLines } from './state-file.ts';
import { type Watch, watchOn } from './watch.ts';

const portDefault = '26379';

/** `started` receives the node once it accepts clients. */
export function startSentinel(
  options: LaunchOptions,
  started: (node: SentinelNode) => void = () => {},
): void {
  new SentinelLaunch(options, started).run();
}

class SentinelLaunch extends Launch<SentinelNode> {
  protected readonly mode = 'sentinel';
  readonly #started: (node: SentinelNode) => void;
  readonly #watch: Watch;

  constructor(options: LaunchOptions, started: (node: SentinelNode) => void) {
    super(options, true);
    this.#started = started;
    this.#watch = watchOn(options.platform);
    this.config.decide('port', portDefault);
    // Other Sentinels must be able to connect; see protection.ts.
    this.config.changeDefault('protected-mode', false);
  }

  protected steps(): readonly Step[] {
    return [
      (done) => done(this.configure()),
      (done) => this.daemonize(done),
      (done) => done(this.createNode()),
      always(() => this.#prepare(this.node)),
      (done) => this.listenTcp(done),
      (done) => this.listenUnix(done),
      always(() => this.createPidFile()),
      (done) => done(this.announce()),
      (done) => this.listenHttp(done),
      always(() => this.#begin(this.node)),
      always(() => this.releaseLauncher()),
      always(() => this.reportReady()),
    ];
  }

  protected families(node: () => SentinelNode): readonly (readonly CommandDefinition[])[] {
    return sentinelFamilies(node);
  }

  /** Sentinels often share the lines that disable commands with the servers that they monitor. */
  protected override isForeignCommand(name: string): boolean {
    const noServer = (): never => {
      throw new Error('a Sentinel has no data server');
    };
    const commands = [...families, ...adminFamilies(noServer)].flat();
    return commands.some((command) => command.name === asciiLower(name));
  }

  protected check({ sentinel }: LoadedLines): LoadFailure | undefined {
    const { state } = this.#watch.sentinel;
    const ordered = [0, 1, 2].flatMap((order) =>
      currentLines(sentinel).filter(({ args }) => readingOrder(args) === order),
    );
    const failures = ordered.flatMap((line) => {
      const wrong = readLine(state, line.args);
      return wrong === undefined ? [] : [{ stderr: fatalText(line, wrong), reason: wrong }];
    });
    if (failures.length > 0) return joinFailures(failures);
    const unwritable = this.#checkFile();
    return unwritable === undefined ? undefined : { log: unwritable };
  }

  #checkFile(): string | undefined {
    const { disk } = this.options.platform;
    if (this.configFile === '') {
      return 'Sentinel needs config file on disk to save state. Exiting...';
    }
    const file = disk.openNow(this.configFile, 'append');
    if (!(file instanceof Failure)) {
      file.closeNow();
      return undefined;
    }
    return `Sentinel config file ${this.configFile} is not writable: ${file.message}. Exiting...`;
  }

  protected create(options: RuntimeOptions): SentinelNode {
    return new SentinelNode(options, this.#watch);
  }

  #prepare(node: SentinelNode): void {
    setTitle(node);
    node.listenToSignals();
  }

  protected monitored(node: SentinelNode): NodeView {
    const { state } = this.#watch.sentinel;
    return {
      sections: sectionsOf(node),
      subject: sentinelSubject(state),
      fields: () => [],
      addMetrics: (out) => addSentinelMetrics(out, state),
      unready: () => (state.isTilted ? 'it is in TILT mode' : undefined),
    };
  }

  protected end(node: SentinelNode): void {
    node.end();
  }

  #begin(node: SentinelNode): void {
    const { state } = this.#watch.sentinel;
    if (state.myId === '') state.myId = node.randomId();
    node.save();
    this.log.write('notice', `Sentinel ID is ${state.myId}`);
    node.input(() => {
      for (const primary of state.primaries.values()) {
        state.event('warning', '+monitor', primary, ` quorum ${primary.quorum}`);
      }
    });
    node.startTicking();
    this.#started(node);
  }

  protected report(_node: SentinelNode, thrown: string): readonly string[] {
    return [thrown];
  }
}

function fatalText({ number, text }: Line, wrong: string): string {
  const shown = shownLine(text, () => false);
  return (
    `\n*** FATAL CONFIG FILE ERROR (Redis ${redisVersion}) ***\n` +
    `Reading the configuration file, at line ${number}\n>>> '${shown}'\n${wrong}\n`
  );
}
