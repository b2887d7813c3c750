/**
 * The `--cluster-*` options and their entries in the table of command-line options. Names and
 * meanings match redis-cli.
 */

export interface ClusterOptions {
  /** The subcommand, such as `create` or `check`. */
  command: string;
  /** The subcommand's arguments. */
  words: readonly string[];
  yes: boolean;
  /** Replicas per primary. */
  replicas: number;
  asReplica: boolean;
  primaryId: string | undefined;
  from: string | undefined;
  to: string | undefined;
  /** The name of one primary of the Sentinels. */
  sentinelName?: string;
  fromUser: string | undefined;
  fromPassword: string | undefined;
  asksFromPassword: boolean;
  /** The number of slots to move. If it is 0, the user is prompted for a number. */
  slots: number;
  timeoutMs: number;
  /** Keys per MIGRATE. If undefined, the batch size adapts to the source node. */
  pipeline: number | undefined;
  replaces: boolean;
  copies: boolean;
  /** `id=weight` pairs. An ID may be abbreviated. */
  weights: readonly string[] | undefined;
  /** `host=zone` and `host:port=zone` pairs. */
  zones: readonly string[];
  /**
   * Rebalancing is skipped if no node's slot count differs from its intended share by more than
   * this percentage.
   */
  threshold: number;
  simulates: boolean;
  usesEmpty: boolean;
  searchesOwners: boolean;
  fixesUnreachable: boolean;
  only: 'primaries' | 'replicas' | undefined;
}

export function defaultClusterOptions(): ClusterOptions {
  return {
    command: '',
    words: [],
    yes: false,
    replicas: 0,
    asReplica: false,
    primaryId: undefined,
    from: undefined,
    to: undefined,
    fromUser: undefined,
    fromPassword: undefined,
    asksFromPassword: false,
    slots: 0,
    timeoutMs: 60_000,
    pipeline: undefined,
    replaces: false,
    copies: false,
    weights: undefined,
    zones: [],
    threshold: 2,
    simulates: false,
    usesEmpty: false,
    searchesOwners: false,
    fixesUnreachable: false,
    only: undefined,
  };
}

interface ClusterRow {
  readonly name: string;
  readonly value?: string;
  readonly apply: (options: ClusterOptions, value: string) => void;
}

export const clusterRows: readonly ClusterRow[] = [
  flag('--cluster-yes', (o) => {
    o.yes = true;
  }),
  option('--cluster-replicas', 'count', (o, v) => {
    o.replicas = integer(v);
  }),
  flag('--cluster-slave', (o) => {
    o.asReplica = true;
  }),
  option('--cluster-master-id', 'id', (o, v) => {
    o.primaryId = v;
  }),
  option('--cluster-from', 'ids', (o, v) => {
    o.from = v;
  }),
  option('--cluster-to', 'id', (o, v) => {
    o.to = v;
  }),
  option('--cluster-sentinel', 'name', (o, v) => {
    o.sentinelName = v;
  }),
  option('--cluster-from-user', 'name', (o, v) => {
    o.fromUser = v;
  }),
  option('--cluster-from-pass', 'password', (o, v) => {
    o.fromPassword = v;
  }),
  flag('--cluster-from-askpass', (o) => {
    o.asksFromPassword = true;
  }),
  option('--cluster-slots', 'count', (o, v) => {
    o.slots = integer(v);
  }),
  option('--cluster-timeout', 'ms', (o, v) => {
    o.timeoutMs = integer(v);
  }),
  option('--cluster-pipeline', 'keys', (o, v) => {
    o.pipeline = integer(v);
  }),
  option('--cluster-threshold', 'percent', (o, v) => {
    o.threshold = Number.parseFloat(v) || 0;
  }),
  flag('--cluster-replace', (o) => {
    o.replaces = true;
  }),
  flag('--cluster-copy', (o) => {
    o.copies = true;
  }),
  flag('--cluster-simulate', (o) => {
    o.simulates = true;
  }),
  flag('--cluster-use-empty-masters', (o) => {
    o.usesEmpty = true;
  }),
  flag('--cluster-search-multiple-owners', (o) => {
    o.searchesOwners = true;
  }),
  flag('--cluster-fix-with-unreachable-masters', (o) => {
    o.fixesUnreachable = true;
  }),
  flag('--cluster-only-masters', (o) => {
    o.only = 'primaries';
  }),
  flag('--cluster-only-replicas', (o) => {
    o.only = 'replicas';
  }),
];

function flag(name: string, apply: (options: ClusterOptions) => void): ClusterRow {
  return { name, apply };
}

function option(name: string, value: string, apply: ClusterRow['apply']): ClusterRow {
  return { name, value, apply };
}

function integer(value: string): number {
  return Number.parseInt(value, 10) || 0;
}
