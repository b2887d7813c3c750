/** The keyboard controls of `starling-lab`: select a node, then inject faults into it. */
import type { RunningNode } from '../index.ts';
import type { Lab } from './lab-topology.ts';

/** The keyboard keys that select a node, in the order in which the nodes are listed. */
const names = '123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const ctrlC = '\x03';
const lateMs = 200;

interface Trouble {
  /** The help text for the key, which describes what pressing it does in the current state. */
  readonly label: string;
  readonly run: () => Promise<void>;
}

export class LabKeys {
  chosen = 0;
  /** The last error message. */
  message = '';
  readonly #lab: Lab;
  readonly #paused = new Set<RunningNode>();
  readonly #late = new Set<RunningNode>();
  readonly #full = new Set<RunningNode>();
  #isCut = false;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  nameOf(index: number): string {
    return names[index] ?? ' ';
  }

  get help(): string {
    const troubles = [...this.#troubles].map(([key, { label }]) => `${key} ${label}`);
    return ['1-9 select', ...troubles, 'q quit'].join('   ');
  }

  /** Handles a key press. Returns false if the user asked to quit. */
  press(key: string): boolean {
    if (key === 'q' || key === ctrlC) return false;
    const index = names.indexOf(key);
    if (index >= 0 && index < this.#lab.nodes.length) this.chosen = index;
    const trouble = this.#troubles.get(key);
    if (trouble === undefined) return true;
    this.message = '';
    trouble.run().catch((error: Error) => {
      this.message = error.message;
    });
    return true;
  }

  get #troubles(): ReadonlyMap<string, Trouble> {
    const { group, nodes } = this.#lab;
    const node = nodes[this.chosen] ?? nodes[0];
    const { isRunning } = node;
    const troubles: [string, Trouble][] = [
      [
        'k',
        isRunning
          ? { label: 'kill', run: () => node.kill() }
          : { label: 'restart', run: () => node.restart() },
      ],
      [
        'p',
        this.#toggle(this.#paused, ['pause', () => node.pause()], ['resume', () => node.resume()]),
      ],
      [
        'd',
        this.#toggle(
          this.#late,
          [`delay by ${lateMs} ms`, () => node.delay(lateMs)],
          ['remove delay', () => node.delay(0)],
        ),
      ],
      ['x', { label: 'drop clients', run: () => node.dropConnections() }],
      ['c', { label: 'cut off', run: () => this.#cut(() => group.cut(node), true) }],
    ];
    if (this.#isCut)
      troubles.push(['h', { label: 'heal', run: () => this.#cut(() => group.heal(), false) }]);
    if ('fillDisk' in node) {
      const begins = () => node.fillDisk();
      const ends = () => node.freeDisk();
      troubles.push(['f', this.#toggle(this.#full, ['fill disk', begins], ['free disk', ends])]);
    }
    return new Map(troubles);
  }

  async #cut(run: () => Promise<void>, isCut: boolean): Promise<void> {
    this.#isCut = isCut;
    await run();
  }

  /** Returns an action that alternately starts and ends a fault on the selected node. */
  #toggle(
    having: Set<RunningNode>,
    [begin, begins]: readonly [string, () => Promise<void>],
    [end, ends]: readonly [string, () => Promise<void>],
  ): Trouble {
    const node = this.#lab.nodes[this.chosen] ?? this.#lab.nodes[0];
    const has = having.has(node);
    const run = async (): Promise<void> => {
      if (has) having.delete(node);
      else having.add(node);
      await (has ? ends() : begins());
    };
    return { label: has ? end : begin, run };
  }
}
