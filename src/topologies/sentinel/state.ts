/**
 * A Sentinel's state: its settings, its monitored primaries and its pending effects. An effect is
 * an action for the server to perform, such as sending a request. The other files in this directory
 * contain functions that operate on the state.
 *
 * (1) `isChanged` means that the state has changes that are not saved yet. Effects are performed
 *     only after the server has tried to save those changes.
 * (2) All times use the monotonic clock `nowMs`.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { isIp } from '../../common/base/ip-address.ts';
import { Journal } from '../../common/base/journal.ts';
import type { RequestWord } from '../../common/resp/request-writer.ts';
import type { Address } from './address.ts';
import type { Effect, Level, Question } from './effects.ts';
import { Scripts } from './scripts.ts';
import type { AnyWatched, Primary } from './watched.ts';

/** Timing parameters in milliseconds. SENTINEL DEBUG shows and changes them. */
export class Periods {
  infoMs = 10_000;
  pingMs = 1000;
  askMs = 1000;
  publishMs = 2000;
  defaultDownAfterMs = 30_000;
  defaultFailoverTimeoutMs = 180_000;
  tiltTriggerMs = 2000;
  tiltPeriodMs = 30_000;
  reconfigurationTimeoutMs = 10_000;
  minLinkReconnectMs = 15_000;
  electionTimeoutMs = 10_000;
  scriptRuntimeMaxMs = 60_000;
  scriptRetryDelayMs = 30_000;
}

export interface SentinelEnvironment {
  /** Returns the IP address of a host name, if it has already been resolved. */
  readonly resolve: (host: string) => string | undefined;
  /** Returns true if `resolve` awaits a new answer, and has done so for less than `ms`. */
  readonly isResolving?: (host: string, ms: number) => boolean;
  readonly isExecutable: (path: string) => boolean;
  /** Returns a random integer n with 0 <= n < limit. */
  readonly below: (limit: number) => number;
}

/** Crashes requested by SENTINEL SIMULATE-FAILURE. */
export interface SimulatedFailures {
  afterElection: boolean;
  afterPromotion: boolean;
}

/** The same limit as for a log line in Redis. */
const eventTextMax = 1024;
/**
 * A planned failover (SENTINEL FAILOVER) has no election. It still publishes these events, but does
 * not write them to the journal, the Sentinel's history of recent events.
 */
const electionEvents: ReadonlySet<string> = new Set(['+try-failover', '+elected-leader']);

export class State {
  readonly environment: SentinelEnvironment;
  readonly periods = new Periods();
  readonly primaries = new Map<string, Primary>();
  readonly journal = new Journal();
  readonly scripts = new Scripts(this);
  readonly failures: SimulatedFailures = { afterElection: false, afterPromotion: false };
  nowMs = 0;
  /** The end of this Sentinel's latest stall, such as a slow fsync, in which it read no replies. */
  resumedMs = 0;
  /** 40 hexadecimal digits, preserved across restarts. */
  myId = '';
  currentEpoch = 0;
  announceIp = '';
  announcePort = 0;
  /** The port on which this Sentinel listens. */
  port = 0;
  deniesScripts = true;
  /** Credentials for connecting to other Sentinels. */
  authUser = '';
  authPass = '';
  /** Our `requirepass`, used to authenticate to other Sentinels if `authPass` is not set. */
  ownPassword = '';
  resolvesNames = false;
  announcesNames = false;
  /** TILT mode: the clock has jumped, so no action is taken. */
  isTilted = false;
  tiltedMs = 0;
  /** How often TILT mode was entered or prolonged. */
  tilts = 0;
  isChanged = false;
  /** When we last warned that another Sentinel has our ID. */
  duplicateIdMs = Number.NEGATIVE_INFINITY;
  /**
   * The primaries for which this Sentinel has started a failover election. A primary is listed
   * while this Sentinel's vote for itself is waiting to be saved.
   */
  readonly candidacies = new Set<Primary>();
  #effects: Effect[] = [];

  constructor(environment: SentinelEnvironment) {
    this.environment = environment;
  }

  /** Returns and clears the pending effects. */
  takeEffects(): readonly Effect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  act(effect: Effect): void {
    this.#effects.push(effect);
  }

  /** Sends a request to an instance, applying `rename-command`. */
  ask(about: AnyWatched, question: Question, ...words: readonly RequestWord[]): void {
    const [name, ...rest] = words;
    const { contact } = about;
    contact.pending++;
    this.act({
      do: 'send',
      about,
      contact,
      question,
      words: [commandOf(about, String(name)), ...rest],
    });
  }

  // Addresses.

  /** Returns undefined if `host` is a name and `resolve-hostnames` is disabled. */
  addressOf(host: string, port: number): Address | undefined {
    if (isIp(host)) return { host, ip: host, port };
    if (!this.resolvesNames) return undefined;
    return { host, ip: this.environment.resolve(host) ?? '', port };
  }

  /** Returns the host as announced to clients and other Sentinels. */
  shown({ host, ip }: Address): string {
    return this.announcesNames || ip === '' ? host : ip;
  }

  /** Returns true if a reported host and port refer to `address`. */
  isAt(address: Address, host: string, port: number): boolean {
    if (port !== address.port) return false;
    if (asciiLower(host) === asciiLower(address.host)) return true;
    const ip = isIp(host) ? host : this.resolvesNames ? this.environment.resolve(host) : undefined;
    return ip !== undefined && ip === address.ip;
  }

  // Events.

  /** Describes an instance in an event: `slave NAME IP PORT @ PRIMARY IP PORT`. */
  identityOf(about: AnyWatched): string {
    const words = { primary: 'master', replica: 'slave', sentinel: 'sentinel' };
    const own = `${words[about.kind]} ${about.name} ${this.#addressText(about.address)}`;
    if (about.kind === 'primary') return own;
    return `${own} @ ${about.primary.name} ${this.#addressText(about.primary.address)}`;
  }

  #addressText(address: Address): string {
    return `${this.shown(address)} ${address.port}`;
  }

  /**
   * Emits an event about an instance. The text of the event is the instance's description followed
   * by `more`. `reason` is appended only to the journal entry, so that the published event has the
   * same format as in Redis.
   */
  event(level: Level, type: string, about: AnyWatched, more = '', reason = ''): void {
    this.emitEvent(level, type, about, this.identityOf(about) + more, reason);
  }

  /** Emits an event with the given text. Warnings also run the primary's notification script. */
  emitEvent(
    level: Level,
    type: string,
    about: AnyWatched | undefined,
    text: string,
    reason = '',
  ): void {
    const shown = text.slice(0, eventTextMax);
    this.act({ do: 'event', level, type, text: shown });
    const isPlanned = about?.primary.isForced === true && electionEvents.has(type);
    if (level !== 'debug' && !isPlanned) {
      this.journal.add({
        atMs: this.nowMs,
        event: type,
        node: about?.primary.name ?? '',
        epoch: this.currentEpoch,
        detail: shown + reason,
      });
    }
    const script = about?.primary.notificationScript ?? '';
    if (level === 'warning' && script !== '') this.scripts.add([script, type, shown]);
  }

  log(level: Level, text: string): void {
    this.act({ do: 'log', level, text });
  }

  /** Raises the current epoch to `epoch` if that is higher. */
  epochIs(epoch: number, about: Primary): void {
    if (epoch <= this.currentEpoch) return;
    this.currentEpoch = epoch;
    this.isChanged = true;
    this.emitEvent('warning', '+new-epoch', about, String(epoch));
  }
}

function commandOf(about: AnyWatched, name: string): string {
  return about.primary.renames.get(asciiLower(name))?.[1] ?? name;
}
