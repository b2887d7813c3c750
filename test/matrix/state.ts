/** The state dimension: what a state must provide, and the refusals that states document. */
import type { Request } from './requests.ts';
import type { Node, Stage } from './stage.ts';

/** Starts servers, gives them the data, and stops when they are in the state. */
export type State = (setting: Setting) => Held;

export interface Setting {
  readonly stage: Stage;
  /** Creates the data on the first server, and the functions and scripts on all of them. */
  fill(...primaries: Node[]): void;
  /** Subscribes to the keyspace events and invalidations of these servers. */
  listen(...nodes: Node[]): void;
}

export interface Held {
  /** The server that gets the commands. */
  readonly subject: Node;
  /** The server that has the data, and gets the requests that the subject passes on. */
  readonly owner: Node;
  /** Each primary or leader, followed by the servers that copy it. */
  readonly shards: readonly (readonly Node[])[];
  readonly refusals?: readonly Refusal[];
  /** Commands that each connection begins with. */
  readonly prelude?: string;
  /** Returns false if the state has ended too early. */
  holds?(): boolean;
  /** Ends the state, and returns the new owner if there is one. */
  leave?(): Node | undefined;
  /** Requests may wait until the state ends. */
  readonly mayWait?: boolean;
  /** Expired data is not deleted until the state ends. */
  readonly defersExpiry?: boolean;
  /** Two shards believe that they own the slot. Otherwise queries go to both. */
  readonly isDisputed?: boolean;
  /** Returns true if the keys that the request finds on one node cannot be known in advance. */
  isUnpredictable?(request: Request): boolean;
  /** A command whose effect the state is documented to lose. */
  readonly loses?: string;
  /** Events that the state itself causes. */
  readonly ownEvents?: readonly string[];
}

export interface Refusal {
  readonly error: RegExp;
  readonly allows?: (request: Request) => boolean;
  /** The request goes to the owner next. Otherwise it must have had no effect. */
  readonly isPassedOn?: boolean;
}

const isScript = ({ entry }: Request): boolean => /^(eval|fcall)/.test(entry.name);
const has = ({ entry }: Request, flag: string): boolean => entry.flags.includes(flag);

export const refusals = {
  readOnly: {
    error: /^READONLY|Can not execute a script with write flag/,
    allows: (request) =>
      has(request, 'write') || isScript(request) || request.entry.name === 'cf.compact',
    isPassedOn: true,
  },
  stale: {
    error: /^MASTERDOWN/,
    allows: (request) => !has(request, 'stale') || isScript(request),
    isPassedOn: true,
  },
  loading: { error: /^LOADING/, allows: (request) => !has(request, 'loading'), isPassedOn: true },
  memory: {
    error: /^OOM/,
    allows: (request) => has(request, 'denyoom') || isScript(request) || request.isTransaction,
  },
  noCluster: { error: /cluster support disabled/ },
  cluster: { error: /in cluster mode|^ERR the slot \d+ is served by this node/i },
  oneDatabase: {
    error: /DB index is out of range/,
    allows: (request) => /^(copy|move)$/.test(request.entry.name) || isScript(request),
  },
  splitKeys: { error: /^TRYAGAIN Multiple keys/ },
  movingSlots: { error: /^TRYAGAIN The query could not cover all slots/ },
  removedShard: { error: /^CLUSTERDOWN/, allows: ({ entry }) => entry.reach !== 'keys' },
} satisfies Record<string, Refusal>;
