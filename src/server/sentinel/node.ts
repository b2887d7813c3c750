/**
 * A Sentinel process: the server runtime without a data set. It feeds inputs to the state machine
 * in `src/topologies/sentinel/`. The machine returns effects, which are descriptions of actions
 * such as sending a command or running a script, and this class performs them.
 *
 *   timer, reply, message, command ──▶ machine ──▶ state saved to disk ──▶ effects
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { ProgramEnd, RunningProgram, SignalName } from '../../common/platform/host.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Effect } from '../../topologies/sentinel/effects.ts';
import type { SentinelMachine } from '../../topologies/sentinel/machine.ts';
import type { ScriptEnd } from '../../topologies/sentinel/scripts.ts';
import type { Sentinel } from '../../topologies/sentinel/sentinel.ts';
import { ownPort } from '../clients/tls.ts';
import { Incomplete } from '../config/save.ts';
import { onOtherSignals } from '../other-signals.ts';
import { type Peers, Runtime, type RuntimeOptions } from '../runtime.ts';
import { ctime } from './ctime.ts';
import { Links } from './links.ts';
import { saveState } from './state-file.ts';
import type { Watch } from './watch.ts';

/** The tick interval is random, from 50 to 100 ms, so that Sentinels do not stay in lockstep. */
const tickMsMin = 50;
const tickMsRange = 51;
const sampleUs = 95_000;
/** The minimum interval between warnings that the state cannot be saved. */
const warningIntervalMs = 10_000;

export class SentinelNode extends Runtime implements SentinelMachine {
  readonly sentinel: Sentinel;
  readonly #watch: Watch;
  readonly #links: Links;
  /** Running scripts, by the state machine's job ID. */
  readonly #programs = new Map<number, RunningProgram>();
  #nextSampleUs = 0;
  /**
   * The earliest time of the next warning about a failed save. The warning is rate-limited because
   * a failed save is retried after every event.
   */
  #nextWarningMs = 0;
  #hasSaveFailed = false;
  unsaved: string | undefined;
  /** True once a signal has requested shutdown. */
  #ends = false;

  constructor(options: RuntimeOptions, watch: Watch) {
    super(options);
    const { config } = this;
    this.#watch = watch;
    this.sentinel = watch.sentinel;
    this.#links = new Links(this);
    config.watch(['port', 'tls-port', 'tls-replication'], () => {
      this.sentinel.state.port = ownPort(config);
    });
    config.watch(['requirepass'], () => {
      this.sentinel.state.ownPassword = config.text('requirepass');
    });
  }

  // Events.

  /** Runs `work`, which passes an external input to the state machine, as a separate event. */
  input(work: () => void): void {
    this.event(() => {
      this.awake();
      work();
    });
  }

  /** Updates the state machine's clock and returns this node. Used by commands. */
  awake(): this {
    this.sentinel.updateClock(this.#watch.moment());
    return this;
  }

  startTicking(): void {
    const { clock, random } = this.platform;
    clock.after(tickMsMin + random.below(tickMsRange), () => {
      this.event(() => this.#tick());
      this.startTicking();
    });
  }

  #tick(): void {
    const { engine, metrics } = this;
    engine.expireWaits();
    const us = engine.monotonicUs();
    if (us >= this.#nextSampleUs) {
      this.#nextSampleUs = us + sampleUs;
      metrics.sample(us, engine.stats);
    }
    this.clients.tick(engine.keyspace.nowMs);
    if (this.#ends) this.end();
    else this.sentinel.tick(this.#watch.moment());
  }

  listenToSignals(): void {
    const { host } = this.platform;
    const end = (name: SignalName): void => {
      this.log.fromSignal(`Received ${name} scheduling shutdown...`);
      this.#ends = true;
    };
    for (const name of ['SIGTERM', 'SIGINT'] as const) host.onSignal(name, () => end(name));
    onOtherSignals(host, end);
  }

  /** Saves the state and exits the process. */
  end(): void {
    this.log.write('notice', 'User requested shutdown...', 'life');
    this.save();
    if (this.pidFile !== '') {
      this.log.write('notice', 'Removing the pid file.');
      this.platform.disk.unlinkNow(this.pidFile);
    }
    this.listeners.close();
    this.log.write('warning', 'Sentinel is now ready to exit, bye bye...');
    this.platform.host.exit(0);
  }

  // Effects.

  get hasSaveFailed(): boolean {
    return this.#hasSaveFailed;
  }

  /** Writes the state to the configuration file. Returns false on failure. */
  save(): boolean {
    const { state } = this.sentinel;
    const outcome = saveState(this);
    const unsaved = outcome instanceof Incomplete ? outcome.message : undefined;
    if (unsaved !== undefined && unsaved !== this.unsaved) this.log.write('warning', unsaved);
    this.unsaved = unsaved;
    const failure = unsaved === undefined ? outcome : undefined;
    this.#hasSaveFailed = failure !== undefined;
    state.isChanged = this.#hasSaveFailed;
    if (failure === undefined) {
      this.log.write('notice', 'Sentinel new configuration saved on disk');
      this.#nextWarningMs = 0;
      return true;
    }
    const { nowMs } = this.#watch.moment();
    if (nowMs < this.#nextWarningMs) return false;
    this.#nextWarningMs = nowMs + warningIntervalMs;
    const text = 'WARNING: Sentinel was not able to save the new configuration on disk!!!';
    this.log.write('warning', `${text}: ${failure.message}`);
    return false;
  }

  lookUp(host: string, done: (isFound: boolean) => void): void {
    this.#watch.names.lookUp(host, (result) =>
      this.input(() => done(!(result instanceof Failure))),
    );
  }

  protected commandsEnded(): void {
    if (this.sentinel.state.isChanged) this.save();
    for (const effect of this.sentinel.takeEffects()) this.#perform(effect);
  }

  #perform(effect: Effect): void {
    switch (effect.do) {
      case 'open':
        this.#links.open(effect);
        return;
      case 'close':
        this.#links.close(effect);
        return;
      case 'send':
        this.#links.send(effect);
        return;
      case 'event':
        this.#logEvent(effect);
        return;
      case 'log':
        this.log.write(effect.level, oneLine(effect.text));
        return;
      case 'logDelay':
        this.#logDelay(effect.ms);
        return;
      case 'run':
        this.#runScript(effect.id, effect.args);
        return;
      case 'kill':
        this.#programs.get(effect.id)?.kill();
        return;
      case 'exit':
        this.platform.host.exit(effect.code);
        return;
    }
  }

  #logEvent({ level, text, type }: Extract<Effect, { do: 'event' }>): void {
    this.log.write(level, oneLine(`${type} ${text}`), 'journaled');
    if (level === 'debug') return;
    const channel = latin1Bytes(type);
    const message = latin1Bytes(text);
    this.engine.pubsub.publish(channel, 0, channel.length, message, 0, message.length);
  }

  #runScript(id: number, args: readonly string[]): void {
    const { sentinel } = this;
    const program = this.platform.host.runProgram(args, (end) => {
      this.#programs.delete(id);
      this.input(() => sentinel.scriptEnded(id, endOf(end)));
    });
    this.#programs.set(id, program);
    this.sentinel.scriptStarted(id, program.pid);
  }

  #logDelay(ms: number): void {
    const { clock } = this.platform;
    const atMs = clock.nowMs() + ms;
    const time = ctime(atMs + clock.utcOffsetMs(atMs));
    const text = `Next failover delay: I will not start a failover before ${time}`;
    this.log.write('notice', text);
  }

  // The abstract members of Runtime.

  protected get hasChanges(): boolean {
    return false;
  }

  protected settleChanges(): void {}

  protected lingers(): boolean {
    return false;
  }

  sessionClosed(_session: Session): void {}

  refuseReply(): void {}

  get peers(): Peers {
    return { replicas: 0, busConnections: 0 };
  }

  /** A server has two links. Another Sentinel has one, which all its primaries share. */
  get linkFiles(): number {
    const sentinels = new Set<unknown>();
    let servers = 0;
    for (const { peers, replicas } of this.sentinel.state.primaries.values()) {
      servers += 1 + replicas.size;
      for (const { contact } of peers.values()) sentinels.add(contact);
    }
    return 2 * servers + sentinels.size;
  }

  get endsInMs(): undefined {
    return undefined;
  }
}

/** A script that fails to start is retried only if the cause was a lack of resources. */
function endOf(end: ProgramEnd): ScriptEnd {
  if (!(end instanceof Failure)) return end;
  return end.code === 'EAGAIN' || end.code === 'ENOMEM' ? undefined : { code: 2, signal: 0 };
}

/** Replaces line breaks, so that a name chosen by another server cannot inject log lines. */
function oneLine(text: string): string {
  return text.replace(/[\r\n]+/g, ' ');
}
