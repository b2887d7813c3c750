/** The base of the observers, which check a topology's invariants and change nothing. */

export interface Violation {
  /** A number such as `I2`, or `L` for liveness, `H` for a history, `A` for a failed assertion. */
  readonly invariant: string;
  readonly text: string;
}

export class Observer<Member = unknown> {
  readonly violations: Violation[] = [];
  /** Coverage marks, which count how often the run reached rare branches. */
  readonly marks = new Map<string, number>();
  /** Figures for the summary of a run, such as the number of elections. */
  readonly totals = new Map<string, number>();

  report(invariant: string, text: string): void {
    this.violations.push({ invariant, text });
  }

  mark(name: string, times = 1): void {
    this.marks.set(name, (this.marks.get(name) ?? 0) + times);
  }

  count(name: string, amount = 1): void {
    this.totals.set(name, (this.totals.get(name) ?? 0) + amount);
  }

  /** Called after every event that may have changed the member. */
  check(_member: Member): void {}
}
