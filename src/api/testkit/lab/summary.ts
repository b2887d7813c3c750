/**
 * Summarizes the commands and faults of a call to `lab.explore`, so that the user notices if a test
 * passed without being exposed to faults.
 */
import { type Faults, faultKinds } from './faults.ts';
import type { ExploreSummary, FaultKind } from './index.ts';

/** The summary warns if the fraction of seeds that had a fault is below this. */
const faultyShareMin = 0.5;
const failoverKinds: readonly FaultKind[] = ['kill', 'pause', 'split', 'failover'];

export class Tally {
  readonly #kinds: readonly FaultKind[];
  readonly #faults = Object.fromEntries(faultKinds.map((kind) => [kind, 0])) as Record<
    FaultKind,
    number
  >;
  #seeds = 0;
  #seedsWithFaults = 0;
  #commands = 0;
  #failovers = 0;
  #canFailOver = false;

  /** `kinds`: the faults that are enabled. */
  constructor(kinds: readonly FaultKind[]) {
    this.#kinds = kinds;
  }

  add({ canFailOver, failovers, observed, workload }: Faults): void {
    this.#seeds++;
    if (observed.length > 0) this.#seedsWithFaults++;
    for (const kind of observed) this.#faults[kind]++;
    this.#commands += workload.commands;
    this.#failovers += failovers;
    this.#canFailOver ||= canFailOver;
  }

  get summary(): ExploreSummary {
    return {
      seeds: this.#seeds,
      seedsWithFaults: this.#seedsWithFaults,
      commands: this.#commands,
      faults: { ...this.#faults },
      failovers: this.#failovers,
      warnings: this.#warnings(),
    };
  }

  #warnings(): string[] {
    if (this.#kinds.length === 0) return [];
    if (this.#commands === 0) return ['the test sent no commands, so no fault could affect it'];
    const warnings: string[] = [];
    if (this.#seedsWithFaults < this.#seeds * faultyShareMin) {
      warnings.push(
        `only ${this.#seedsWithFaults} of ${counted(this.#seeds, 'seed')} had a fault that the ` +
          'application could notice; send more commands or enable more kinds of faults',
      );
    }
    const isExpected =
      this.#canFailOver && this.#kinds.some((kind) => failoverKinds.includes(kind));
    if (isExpected && this.#failovers === 0) {
      warnings.push(
        'no command ran after a failover; make the test run for longer or try more seeds',
      );
    }
    return warnings;
  }
}

export function summaryText(summary: ExploreSummary): string {
  const { commands, failovers, faults, seeds, seedsWithFaults, warnings } = summary;
  const kinds = Object.entries(faults).filter(([, count]) => count > 0);
  return [
    `lab.explore: ${counted(seeds, 'seed')} passed, ${seedsWithFaults} with faults; ` +
      `${counted(commands, 'command')}, ${counted(failovers, 'failover')}`,
    `  faults: ${kinds.map(([kind, count]) => `${kind} ${count}`).join(', ') || 'none'}`,
    ...warnings.map((warning) => `  Warning: ${warning}.`),
  ].join('\n');
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
