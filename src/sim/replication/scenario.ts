/**
 * A replication scenario: the topology, the clients and the schedule of faults. The scenario is
 * plain data that is generated from a seed before the run, so that a failing scenario can be
 * printed and shrunk.
 *
 * (1) Each seed first chooses which kinds of fault are enabled, then how many occur. The servers'
 *     limits, such as timeouts and the backlog size, are often set low so that runs reach them.
 * (2) After `troubleMs` all faults are healed: stopped servers restart, partitions end, and the
 *     operator arranges the servers in one tree. They must then converge.
 */
import type { Prng } from '../../base/prng.ts';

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

/** A timed fault or operator action. Servers are numbered from 0, and `forMs` is the duration. */
export type Step = { readonly atMs: number } & Fault;

export type Fault =
  /** A one-way partition. */
  | { readonly is: 'cut'; readonly from: number; readonly to: number; readonly forMs: number }
  /** Partitions the server from all other servers, but not from its clients. */
  | { readonly is: 'isolate'; readonly server: number; readonly forMs: number }
  /** Resets a connection after `afterBytes` more bytes. */
  | { readonly is: 'snip'; readonly from: number; readonly to: number; readonly afterBytes: number }
  /** Breaks the next RDB transfer to this server when `missingBytes` are still to be sent. */
  | { readonly is: 'tear'; readonly server: number; readonly missingBytes: number }
  /** Stalls the next RDB transfer to this server. */
  | { readonly is: 'stall'; readonly server: number; readonly forMs: number }
  /** Disconnects the server's replicas, as CLIENT KILL does. */
  | { readonly is: 'disconnect'; readonly server: number }
  | { readonly is: 'pause'; readonly server: number; readonly forMs: number }
  | { readonly is: 'skew'; readonly server: number; readonly ms: number }
  /**
   * `kill` is SIGKILL, `crash` is a power failure that loses unsynced data, and `end` is SIGTERM.
   * The server restarts after `forMs`.
   */
  | { readonly is: 'kill' | 'crash' | 'end'; readonly server: number; readonly forMs: number }
  | { readonly is: 'save'; readonly server: number }
  /** Sends REPLICAOF to `server`. `whom` is its new primary, or -1 for NO ONE. */
  | { readonly is: 'follow'; readonly server: number; readonly whom: number }
  /** Stops or demotes the primary, and promotes the replica with the highest offset. */
  | { readonly is: 'promote'; readonly how: 'kill' | 'crash' | 'switch'; readonly forMs: number }
  /** FAILOVER on the primary, with a timeout of `forMs`. */
  | { readonly is: 'failover'; readonly forMs: number }
  /** One write of `bytes` bytes to the primary. */
  | { readonly is: 'burst'; readonly bytes: number }
  | { readonly is: 'configure'; readonly server: number; readonly directive: Directive };

export interface Scenario {
  readonly seed: number;
  readonly profile: Profile;
  readonly servers: readonly ServerPlan[];
  readonly callers: readonly CallerPlan[];
  readonly steps: readonly Step[];
  readonly troubleMs: number;
  /**
   * True if the final topology is a chain of replicas. If false, all replicas connect directly to
   * the primary.
   */
  readonly endsAsChain: boolean;
  /**
   * Duration of one event loop iteration. Input that arrives during this time is handled in the
   * same iteration.
   */
  readonly turnUs: number;
  /**
   * If true, a separate server replays the whole replication stream at the end, and must end up
   * with the primary's data (witness.ts).
   */
  readonly hasWitness: boolean;
}

type Directive = readonly [name: string, value: string];
type FaultKind = Fault['is'];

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

export function scenarioOf(random: Prng, seed: number, profile: Profile): Scenario {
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
  const pick = (...words: readonly string[]): string => words[random.below(words.length)];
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

function stepsOf(random: Prng, servers: number, troubleMs: number, profile: Profile): Step[] {
  const faults = faultsOf[profile];
  const chance = profile === 'all' ? 0.35 : 1;
  const armed = faults.filter(() => random.chance(chance));
  if (armed.length === 0) return [];
  const count = profile === 'promotion' ? 1 + random.below(3) : 1 + random.below(stepsMax);
  const steps = Array.from({ length: count }, (): Step => {
    const kind = armed[random.below(armed.length)];
    return { atMs: random.below(troubleMs), ...faultOf(random, kind, servers) };
  });
  return steps.sort((a, b) => a.atMs - b.atMs);
}

function faultOf(random: Prng, kind: FaultKind, servers: number): Fault {
  // Favour the first server, which is the initial primary.
  const server = random.chance(0.3) ? 0 : random.below(servers);
  const other = (server + 1 + random.below(servers - 1)) % servers;
  const forMs = 1 + random.below(random.chance(0.5) ? second : 12 * second);
  /** A duration that is longer than most of the servers' timeouts. */
  const longMs = (3 + random.below(10)) * second;
  const sizes = [2, 300, 6000, 60_000];
  const size = 1 + random.below(sizes[random.below(sizes.length)]);
  switch (kind) {
    case 'cut':
      return { is: kind, from: server, to: other, forMs };
    case 'isolate':
    case 'stall':
      return { is: kind, server, forMs: longMs };
    case 'snip':
      return { is: kind, from: server, to: other, afterBytes: size };
    case 'tear':
      return { is: kind, server, missingBytes: size };
    case 'disconnect':
    case 'save':
      return { is: kind, server };
    case 'pause':
    case 'kill':
    case 'crash':
    case 'end':
      return { is: kind, server, forMs };
    case 'skew':
      return { is: kind, server, ms: random.below(20 * second) - 10 * second };
    case 'follow':
      return { is: kind, server, whom: random.chance(0.3) ? -1 : other };
    case 'promote': {
      const ways = ['kill', 'crash', 'switch'] as const;
      return { is: kind, how: ways[random.below(ways.length)], forMs };
    }
    case 'failover':
      return { is: kind, forMs };
    case 'burst':
      return { is: kind, bytes: 10 * size };
    case 'configure':
      return { is: kind, server, directive: directiveOf(random) };
  }
}

function directiveOf(random: Prng): Directive {
  const choices: readonly Directive[] = [
    ['repl-backlog-size', '16384'],
    ['repl-backlog-size', '200000'],
    ['repl-diskless-load', 'swapdb'],
    ['repl-diskless-load', 'disabled'],
    ['repl-diskless-sync', 'yes'],
    ['repl-diskless-sync', 'no'],
    ['appendonly', 'yes'],
    ['appendonly', 'no'],
  ];
  return choices[random.below(choices.length)];
}
