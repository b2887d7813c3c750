/** Collects the log lines of all nodes, and says in plain words what the important ones mean. */
import type { LogEntry } from '../model/messages.ts';
import type { Fault } from '../model/recording.ts';

const entriesMax = 200;

/** In a meaning, `$1` is the pattern's first group, with an address replaced by a node's name. */
const meanings: readonly (readonly [pattern: RegExp, meaning: string])[] = [
  [/^\+sdown master \S+ (\S+)/, 'suspects that the primary, $1, is down (SDOWN)'],
  [/^\+odown master \S+ (\S+)/, 'has found that enough Sentinels agree: $1 is down (ODOWN)'],
  [/^\+elected-leader/, 'is elected to lead the failover'],
  [/^\+selected-slave slave (\S+)/, 'chooses $1 as the next primary'],
  [/^\+switch-master \S+ \S+ \S+ (\S+)/, 'now sends clients to $1'],
  [/^\+convert-to-slave slave (\S+)/, 'tells $1 to become a replica'],
  [/^-failover-abort/, 'gives up its attempt at a failover'],
  [/^MASTER MODE enabled/, 'becomes a primary'],
  [/^REPLICAOF (\S+) enabled/, 'becomes a replica of $1'],
  [/^Connection with master lost/, 'has lost the link to its primary'],
  [/^Partial resynchronization request from (\S+) accepted/, 'sends $1 only the missing writes'],
  [/^Unable to partial resync with replica (\S+)/, 'no longer has the writes that $1 lacks'],
  [/^Successful partial resynchronization/, 'has caught up with a partial sync'],
  [/^MASTER <-> REPLICA sync: Finished with success/, 'has replaced its data in a full sync'],
  [/^DB saved on disk/, 'has saved a snapshot'],
  [/^Loaded (\d+) keys from/, 'has loaded $1 keys from its disk'],
  [/^Ready to accept connections/, 'accepts connections'],
  [/^Marking node .* as failing/, 'has found that most primaries cannot reach a node'],
  [/^Failover election won/, 'wins the election, and replaces its primary'],
  [/^Cluster state changed: fail/, 'stops serving, because the cluster is down'],
  [/^Cluster state changed: ok/, 'finds that all slots are served'],
  [/^Configuration change detected. Reconfiguring/, 'was replaced, and becomes a replica'],
  [/^Starting a Raft election for term (\d+)/, 'asks for votes to become the leader of term $1'],
  [/^This member .* is the Raft leader in term (\d+)/, 'is elected as the leader of term $1'],
  [/^This member is no longer the Raft leader/, 'gives up the leadership'],
  [/^(\S+) is the Raft leader in term (\d+)/, 'knows $1 as the leader of term $2'],
  [/^(\S+) is no longer the Raft leader/, 'no longer regards $1 as the leader'],
  [
    /^Discarding changes that the group did not commit/,
    'discards writes that were never confirmed',
  ],
];

const faultTexts: Readonly<Record<Fault, string>> = {
  kill: 'is killed',
  power: 'loses power',
  start: 'is started',
  pause: 'is paused',
  resume: 'is resumed',
  cut: 'is cut off by a network partition',
  heal: 'is reconnected',
};

export class DeploymentLog {
  /** The latest lines and faults, and the latest of those that have a meaning. */
  readonly lines: LogEntry[] = [];
  readonly events: LogEntry[] = [];
  /** The number of the latest entry. */
  count = 0;
  readonly #nameAt: (address: string) => string;

  constructor(nameAt: (address: string) => string) {
    this.#nameAt = nameAt;
  }

  addLine(atMs: number, node: string, logged: string): void {
    // The PID, the role, the simulator's date and the level come first.
    const line = logged.replace(/^\d+:\w .*? [.*#-] /, '');
    const [pattern, text = ''] = meanings.find(([one]) => one.test(line)) ?? [];
    const groups = pattern?.exec(line) ?? [];
    const meaning = text.replace(/\$(\d)/g, (_, i) => this.#nameAt(groups[i]));
    this.#add({ atMs, node, line, meaning });
  }

  addFault(atMs: number, node: string, fault: Fault): void {
    this.#add({ atMs, node, line: '', meaning: faultTexts[fault] });
  }

  /** Returns true if a node has reported an event at this time, and none since. */
  hasEventAt(atMs: number): boolean {
    const latest = this.events.at(-1);
    return latest?.atMs === atMs && latest.line !== '';
  }

  #add(given: Omit<LogEntry, 'number'>): void {
    const entry = { ...given, number: ++this.count };
    for (const list of entry.meaning === '' ? [this.lines] : [this.lines, this.events]) {
      if (list.push(entry) > entriesMax) list.shift();
    }
  }
}
