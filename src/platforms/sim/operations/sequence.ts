/**
 * Generates a deployment's settings and a sequence of an operator's actions from a seed. The
 * simulator and the comparison with Redis (test/compat/operations) run the same sequences.
 *
 * (1) The actions are a random walk over whatever is possible next. Each sequence leaves out some
 *     kinds of action and favors others, which makes long combinations of a few kinds likely.
 * (2) An action names a server by its *rank*. The primary has rank 0, and exchanges ranks with its
 *     successor, so the actions still make sense after a failover that nobody asked for.
 * (3) The previous release has faults of its own, so an upgrade comes before any failure.
 */
import { Prng } from '../../../common/base/prng.ts';

export const layouts = ['single', 'replicas', 'chain', 'sentinel', 'cluster'] as const;
export type Layout = (typeof layouts)[number];
export type Release = 'previous' | 'current';
/** The ways in which one server can be configured differently from the others. */
type Drift = 'no-masterauth' | 'no-user' | 'limit' | 'backlog' | 'no-persistence';

export interface Settings {
  readonly layout: Layout;
  readonly servers: number;
  readonly sentinels: number;
  readonly hasSavePoints: boolean;
  readonly hasAof: boolean;
  readonly appendfsync: 'always' | 'everysec';
  readonly disklessLoad: 'disabled' | 'swapdb';
  readonly isSemiSync: boolean;
  /** With `redis-acl`, replicas and Sentinels have only the permissions that Redis needs. */
  readonly login: 'none' | 'password' | 'acl' | 'redis-acl';
  readonly drift?: { readonly server: number; readonly is: Drift };
  /** The size of each server's volume as a multiple of the data, if it is small. */
  readonly volume?: number;
  /** The release on which the deployment starts. */
  readonly release: Release;
  /** True if real servers know each other by host name. */
  readonly usesNames?: boolean;
  /** True if the file system of real servers records no birth times. */
  readonly lacksBirthTimes?: boolean;
}

export type Action = Readonly<
  | { is: 'write' | 'delete' | 'flush' | 'delete-all' | 'publish' | 'idle' | 'backup' }
  | { is: 'stop-sentinels' | 'start-sentinels' | 'upgrade-sentinels' }
  | { is: 'save' | 'rewrite' | 'wipe' | 'upgrade' | 'failover' | 'repoint'; rank: number }
  /** CONFIG SET appendonly. With `isKept`, the configuration file is changed too. */
  | { is: 'switch-aof'; rank: number; isKept: boolean }
  /** Switches `appendonly` in the configuration file of a stopped server. */
  | { is: 'edit-aof'; rank: number }
  /** With `isAhead`, the primary first takes a write that no replica receives. */
  | { is: 'stop' | 'kill'; rank: number; isAhead: boolean }
  /** With `isRepointed`, a server that has missed a failover is configured for the new primary. */
  | { is: 'start'; rank: number; isRepointed: boolean }
  /** Copies the latest backup to `dump.rdb`, and disables or removes the AOF. */
  | { is: 'restore'; rank: number; removesAof: boolean }
>;

export interface Sequence {
  readonly settings: Settings;
  readonly actions: readonly Action[];
}

type Kind = Action['is'];
type Choice = readonly [weight: number, action: Action];

/** The kinds of action that a sequence favors (1). With none, it has some of most kinds. */
const themes: Readonly<Record<'alone' | 'replicated', readonly (readonly Kind[])[]>> = {
  alone: [[], ['switch-aof', 'save', 'flush', 'delete-all'], ['switch-aof', 'backup', 'restore']],
  replicated: [[], [], ['failover'], ['failover'], ['backup', 'restore'], ['publish', 'wipe']],
};
const actionsMax = 40;
/** Starting a process takes most of a sequence's CPU time. */
const startsMax = 6;

export function drawSequence(seed: number, layout?: Layout, starts = startsMax): Sequence {
  const random = new Prng(seed);
  const drawn = random.pick<Layout>([...layouts, 'single', 'sentinel', 'sentinel']);
  const settings = drawSettings(random, layout ?? drawn);
  const upgrade = settings.release === 'current' ? [] : drawUpgrade(random, settings);
  return {
    settings,
    actions: [{ is: 'write' }, ...upgrade, ...new Walk(random, settings).draw(starts)],
  };
}

export function describeAction({ is, ...details }: { readonly is: string }): string {
  const words = Object.entries(details).filter(([, value]) => value !== false);
  return [is, ...words.map(([name, value]) => (value === true ? name : value))].join(' ');
}

function drawSettings(random: Prng, layout: Layout): Settings {
  const isSingle = layout === 'single';
  const servers = isSingle ? 1 : random.pick(layout === 'chain' ? [3] : [2, 2, 3]);
  const hasAof = random.chance(isSingle ? 0.25 : 0.45);
  const login = random.pick(['none', 'password', 'acl', 'redis-acl'] as const);
  const drifts: Drift[] = ['limit', 'backlog', 'no-persistence'];
  if (login !== 'none') drifts.push('no-masterauth', 'no-masterauth');
  if (login.endsWith('acl')) drifts.push('no-user');
  const is = random.pick(drifts);
  // A drift goes unnoticed only as long as the server has a role in which it does not matter.
  const server = is === 'no-masterauth' ? 0 : servers - 1;
  return {
    layout,
    servers,
    sentinels: layout === 'sentinel' ? random.pick([1, 1, 1, 1, 3]) : 0,
    hasSavePoints: random.chance(isSingle ? 0.3 : 0.7),
    hasAof,
    appendfsync: random.pick(['always', 'everysec'] as const),
    disklessLoad: random.chance(0.2) ? 'swapdb' : 'disabled',
    isSemiSync: !isSingle && random.chance(0.35),
    login,
    ...(!isSingle && random.chance(0.35) && { drift: { server, is } }),
    ...(random.chance(0.2) && { volume: random.pick([hasAof ? 3.6 : 2.6, 4.6]) }),
    // Recorded seeds depend on the second draw.
    release: random.chance(0.2) ? random.pick(['previous', 'previous'] as const) : 'current',
  };
}

/** A rolling upgrade, replicas first, with or without traffic. */
function drawUpgrade(random: Prng, { drift, sentinels, servers }: Settings): Action[] {
  const actions: Action[] = [];
  for (let rank = servers - 1; rank >= 0; rank--) {
    actions.push({ is: random.pick(['write', 'idle', 'idle', 'backup'] as const) });
    if (rank === 0 && servers > 1 && drift === undefined && random.chance(0.3)) {
      actions.push({ is: 'failover', rank: 1 }, { is: 'upgrade', rank: 1 });
    } else actions.push({ is: 'upgrade', rank });
  }
  return sentinels > 0 ? [{ is: 'upgrade-sentinels' }, ...actions] : actions;
}

class Walk {
  readonly #random: Prng;
  readonly #settings: Settings;
  readonly #factors = new Map<Kind, number>();
  readonly #theme: readonly Kind[];
  readonly #actions: Action[] = [];
  /** By rank. */
  readonly #isUp: boolean[];
  #areSentinelsUp = true;

  constructor(random: Prng, settings: Settings) {
    this.#random = random;
    this.#settings = settings;
    this.#isUp = Array.from({ length: settings.servers }, () => true);
    for (const kind of ['write', 'start', 'start-sentinels'] as const) this.#factors.set(kind, 1);
    this.#factors.set(random.pick(['stop', 'kill'] as const), 1);
    this.#theme = random.pick(settings.servers === 1 ? themes.alone : themes.replicated);
    for (const kind of this.#theme) this.#factors.set(kind, 2);
    if (settings.volume === undefined) return;
    // These would need more space on Redis too.
    for (const kind of ['flush', 'delete-all'] as const) this.#factors.set(kind, 0);
    if (settings.volume > 3) return;
    for (const kind of ['switch-aof', 'edit-aof', 'rewrite'] as const) this.#factors.set(kind, 0);
  }

  draw(starts: number): Action[] {
    const actions = this.#actions;
    while (actions.length < actionsMax && this.#count('start') < starts) this.#step();
    if (!this.#areSentinelsUp) actions.push({ is: 'start-sentinels' });
    for (const [rank, isUp] of this.#isUp.entries()) {
      if (!isUp) actions.push({ is: 'start', rank, isRepointed: true });
    }
    return [...actions, { is: 'write' }];
  }

  #step(): void {
    const isUp = this.#isUp;
    const last = this.#actions.at(-1);
    const choices = [...this.#common(), ...isUp.flatMap((_, rank) => this.#choicesFor(rank))];
    const lots: Action[] = [];
    for (const [weight, it] of choices) {
      if (it.is === last?.is && !('rank' in it)) continue;
      for (let n = weight * this.#factorOf(it.is); n > 0; n--) lots.push(it);
    }
    const action = this.#random.pick(lots);
    this.#actions.push(action);
    if (action.is === 'start') isUp[action.rank] = true;
    else if (action.is === 'stop' || action.is === 'kill') isUp[action.rank] = false;
    else if (action.is === 'failover') [isUp[0], isUp[action.rank]] = [true, isUp[0]];
    else if (action.is.endsWith('-sentinels')) this.#areSentinelsUp = !this.#areSentinelsUp;
  }

  #common(): Choice[] {
    const { sentinels, servers } = this.#settings;
    const choices: Choice[] = [];
    if (!this.#areSentinelsUp) choices.push([20, { is: 'start-sentinels' }]);
    else if (sentinels === 1) choices.push([1, { is: 'stop-sentinels' }]);
    if (!this.#isUp[0]) return choices;
    choices.push([16, { is: 'write' }], [3, { is: 'delete' }]);
    choices.push([this.#count('backup') === 0 ? 10 : 1, { is: 'backup' }]);
    for (const is of ['flush', 'delete-all'] as const) choices.push([servers > 1 ? 1 : 4, { is }]);
    if (servers > 1) choices.push([3, { is: 'publish' }], [1, { is: 'idle' }]);
    return choices;
  }

  #choicesFor(rank: number): Choice[] {
    const random = this.#random;
    const { layout, servers } = this.#settings;
    if (!this.#isUp[rank]) {
      const restores = Math.min(1, this.#count('backup')) * (rank === 0 ? 5 : 1);
      return [
        [
          rank > 0 && this.#isUp[0] ? 6 : 12,
          { is: 'start', rank, isRepointed: random.chance(0.6) },
        ],
        [2, { is: 'wipe', rank }],
        [1, { is: 'edit-aof', rank }],
        [restores, { is: 'restore', rank, removesAof: random.chance(0.3) }],
      ];
    }
    const isAhead = rank === 0 && servers > 1 && random.chance(0.4);
    const choices: Choice[] = [
      [rank === 0 ? 10 : 2, { is: 'stop', rank, isAhead }],
      [rank === 0 ? 10 : 2, { is: 'kill', rank, isAhead }],
      [2, { is: 'save', rank }],
      [1, { is: 'rewrite', rank }],
      [servers > 1 ? 1 : 8, { is: 'switch-aof', rank, isKept: random.chance(0.5) }],
    ];
    if (rank === 0) return choices;
    if (this.#areSentinelsUp) choices.push([this.#isUp[0] ? 2 : 8, { is: 'failover', rank }]);
    if (this.#isUp[0]) choices.push([layout === 'chain' ? 2 : 1, { is: 'repoint', rank }]);
    return choices;
  }

  #factorOf(kind: Kind): number {
    const usual = this.#theme.length === 0 ? [0, 1, 1, 2] : [0, 0, 0, 1];
    const factor = this.#factors.get(kind) ?? this.#random.pick(usual);
    this.#factors.set(kind, factor);
    return factor;
  }

  #count(kind: Kind): number {
    return this.#actions.filter(({ is }) => is === kind).length;
  }
}
