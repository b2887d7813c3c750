/**
 * A replication scenario: the servers, the clients and the schedule of faults.
 *
 * (1) Each seed first chooses which kinds of fault are enabled, then how many occur. The servers'
 *     limits, such as timeouts and the backlog size, are often set low so that runs reach them.
 * (2) After `troubleMs` all faults are healed: stopped servers restart, partitions end, and the
 *     operator arranges the servers in one tree. They must then converge.
 */
import { Prng } from '../../../common/base/prng.ts';
import type { Fault, Scenario, Step } from '../harness/scenario.ts';

export const profiles = [
  'all',
  'calm',
  'links',
  'isolation',
  'restarts',
  'roles',
  'promotion',
] as const;
export type Profile = (typeof profiles)[number];

/** A server's configuration. `follows` is the index of its initial primary, or -1 for none. */
export interface ServerPlan {
  readonly follows: number;
  readonly skewMs: number;
  /** The server's command-line arguments. */
  readonly args: readonly string[];
}

export interface CallerPlan {
  /** A writer connects to the current primary. A reader always uses the same server. */
  readonly is: 'writer' | 'reader';
  readonly server: number;
  readonly requests: number;
  readonly pipelineMax: number;
  readonly restMsMax: number;
  /**
   * The client sends its requests at multiples of this interval, so that they coincide with other
   * clients' requests and with the servers' periodic ticks.
   */
  readonly beatMs: number;
}

type OwnFault =
  /** Breaks the next RDB transfer to this server when `missingBytes` are still to be sent. */
  | { is: 'tear'; member: number; missingBytes: number }
  /** Stalls the next RDB transfer to this server. */
  | { is: 'stall'; member: number; forMs: number }
  /** Disconnects the server's replicas, as CLIENT KILL does. */
  | { is: 'disconnect'; member: number }
  /** SIGTERM. The server restarts after `forMs`. */
  | { is: 'end'; member: number; forMs: number }
  | { is: 'save'; member: number }
  /** Sends REPLICAOF to `member`. `whom` is its new primary, or -1 for NO ONE. */
  | { is: 'follow'; member: number; whom: number }
  /** Stops or demotes the primary, and promotes the replica with the highest offset. */
  | { is: 'promote'; how: 'kill' | 'crash' | 'switch'; forMs: number }
  /** FAILOVER on the primary, with a timeout of `forMs`. */
  | { is: 'failover'; forMs: number }
  /** One write of `bytes` bytes to the primary. */
  | { is: 'burst'; bytes: number }
  | { is: 'configure'; member: number; directive: Directive };

export type ReplicationStep = Step<OwnFault>;

export interface ReplicationScenario extends Scenario<OwnFault> {
  readonly profile: Profile;
  readonly servers: readonly ServerPlan[];
  readonly callers: readonly CallerPlan[];
  /**
   * True if the final topology is a chain of replicas. If false, all replicas connect directly to
   * the primary.
   */
  readonly endsAsChain: boolean;
  /** The duration of one event loop iteration, if the scenario has no environment. */
  readonly turnUs: number;
  /**
   * If true, a separate server replays the whole replication stream at the end, and must end up
   * with the primary's data (witness.ts).
   */
  readonly hasWitness: boolean;
}

type Directive = readonly [name: string, value: string];
/** `isolate` partitions one server from all others. */
type FaultKind = Exclude<ReplicationStep['is'], 'split' | 'blackout'> | 'isolate';

const second = 1000;
const serversMax = 5;
const stepsMax = 14;

const faultsOf: Record<Profile, readonly FaultKind[]> = {
  all: [
    ...['cut', 'isolate', 'snip', 'tear', 'stall', 'disconnect', 'pause', 'skew', 'kill', 'crash'],
    ...['end', 'save', 'follow', 'promote', 'failover', 'burst', 'configure'],
  ] as FaultKind[],
  calm: [],
  links: ['cut', 'isolate', 'snip', 'tear', 'stall', 'disconnect', 'pause', 'burst'],
  isolation: ['isolate'],
  restarts: ['kill', 'crash', 'end', 'save', 'burst', 'snip', 'tear'],
  roles: ['follow', 'promote', 'failover', 'cut', 'disconnect', 'tear'],
  promotion: ['promote'],
};

export function scenarioOf(seed: number, requested?: Profile): ReplicationScenario {
  const random = new Prng(seed);
  const drawn = random.chance(0.5) ? 'all' : random.pick(profiles);
  const profile = requested ?? drawn;
  const count = profile === 'promotion' ? 3 + random.below(2) : 2 + random.below(serversMax - 1);
  const troubleMs = (5 + random.below(25)) * second;
  const servers = Array.from({ length: count }, (_, i) => serverOf(random, i, profile));
  return {
    seed,
    profile,
    servers,
    callers: callersOf(random, servers.length, troubleMs),
    steps: stepsOf(random, servers.length, troubleMs, profile),
    troubleMs,
    endsAsChain: random.chance(0.3),
    turnUs: random.chance(0.5) ? 1 : 1 + random.below(random.chance(0.5) ? 1000 : 20_000),
    hasWitness: random.chance(0.25),
  };
}

function serverOf(random: Prng, index: number, profile: Profile): ServerPlan {
  const isStar = profile === 'promotion' || random.chance(0.5);
  const pick = (...words: readonly string[]): string => random.pick(words);
  const directives: Record<string, string> = {
    'repl-timeout': pick('4', '6', '10', '60'),
    'repl-ping-replica-period': pick('1', '2', '3'),
    'repl-backlog-size': pick('1', '16384', '65536', '1048576'),
    'repl-backlog-ttl': pick('3', '10', '3600'),
    'repl-diskless-sync': pick('yes', 'no'),
    'repl-diskless-sync-delay': pick('0', '1', '3'),
    'repl-diskless-sync-max-replicas': pick('0', '1', '2'),
    'repl-diskless-load': pick('disabled', 'on-empty-db', 'swapdb'),
    'replica-serve-stale-data': pick('yes', 'yes', 'no'),
    'replica-lazy-flush': pick('yes', 'no'),
    appendonly: pick('no', 'no', 'yes'),
    appendfsync: pick('always', 'everysec', 'no'),
    save: pick('', '', '2 1'),
    'rdb-key-save-delay': pick('0', '0', '2000'),
    // A low value lets the server handle other events more often while it loads data.
    'loading-process-events-interval-bytes': pick('1024', '2097152'),
    // An isolated primary must stop accepting writes.
    'min-replicas-to-write': profile === 'isolation' ? '1' : pick('0', '0', '0', '1'),
    'min-replicas-max-lag': pick('1', '1', '3', '10'),
    'repl-sync-replicas': pick('0', '0', '0', '1'),
    'repl-sync-timeout-ms': pick('300', '5000'),
  };
  return {
    follows: index === 0 ? -1 : isStar ? 0 : random.below(index),
    skewMs: random.chance(0.3) ? random.below(2 * 86_400_000) - 86_400_000 : 0,
    args: Object.entries(directives).flatMap(([name, value]) => [`--${name}`, value]),
  };
}

function callersOf(random: Prng, servers: number, troubleMs: number): CallerPlan[] {
  return Array.from({ length: 2 + random.below(4) }, (_, i): CallerPlan => {
    const requests = 20 + random.below(150);
    const pipelineMax = 1 + random.below(random.chance(0.3) ? 40 : 8);
    const batches = (2 * requests) / (1 + pipelineMax);
    return {
      is: i === 0 || random.chance(0.6) ? 'writer' : 'reader',
      server: random.below(servers),
      requests,
      pipelineMax,
      // Usually spreads the requests over about `troubleMs`, and sometimes over a shorter time.
      restMsMax: Math.ceil((random.chance(0.8) ? 1.5 * troubleMs : second) / batches),
      beatMs: random.chance(0.4) ? 100 : 1,
    };
  });
}

function stepsOf(
  random: Prng,
  servers: number,
  troubleMs: number,
  profile: Profile,
): ReplicationStep[] {
  const faults = faultsOf[profile];
  const chance = profile === 'all' ? 0.35 : 1;
  const armed = faults.filter(() => random.chance(chance));
  if (armed.length === 0) return [];
  const count = profile === 'promotion' ? 1 + random.below(3) : 1 + random.below(stepsMax);
  const steps = Array.from({ length: count }, (): ReplicationStep => {
    const kind = random.pick(armed);
    return { atMs: random.below(troubleMs), ...faultOf(random, kind, servers) };
  });
  return steps.sort((a, b) => a.atMs - b.atMs);
}

function faultOf(random: Prng, is: FaultKind, servers: number): Fault | OwnFault {
  // Favour the first server, which is the initial primary.
  const member = random.chance(0.3) ? 0 : random.below(servers);
  const to = (member + 1 + random.below(servers - 1)) % servers;
  const forMs = 1 + random.below(random.chance(0.5) ? second : 12 * second);
  /** A duration that is longer than most of the servers' timeouts. */
  const longMs = (3 + random.below(10)) * second;
  const bytes = 1 + random.below(random.pick([2, 300, 6000, 60_000]));
  switch (is) {
    case 'cut':
      return { is, member, to, forMs };
    case 'isolate':
      return { is: 'split', members: [member], isOneWay: false, forMs: longMs };
    case 'stall':
      return { is, member, forMs: longMs };
    case 'snip':
      return { is, member, to, bytes };
    case 'tear':
      return { is, member, missingBytes: bytes };
    case 'disconnect':
    case 'save':
      return { is, member };
    case 'skew':
      return { is, member, ms: random.below(20 * second) - 10 * second };
    case 'follow':
      return { is, member, whom: random.chance(0.3) ? -1 : to };
    case 'promote':
      return { is, how: random.pick(['kill', 'crash', 'switch']), forMs };
    case 'failover':
      return { is, forMs };
    case 'burst':
      return { is, bytes: 10 * bytes };
    case 'configure':
      return { is, member, directive: random.pick(changedDirectives) };
    default:
      return { is, member, forMs };
  }
}

const changedDirectives: readonly Directive[] = [
  ['repl-backlog-size', '16384'],
  ['repl-backlog-size', '200000'],
  ['repl-diskless-load', 'swapdb'],
  ['repl-diskless-load', 'disabled'],
  ['repl-diskless-sync', 'yes'],
  ['repl-diskless-sync', 'no'],
  ['appendonly', 'yes'],
  ['appendonly', 'no'],
];
