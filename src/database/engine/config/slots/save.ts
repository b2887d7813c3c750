/**
 * The slot (the object that holds a directive's run-time value) for `save`. The value is a list of
 * save points. In a configuration file, the first `save` line replaces the defaults and later lines
 * add to the list. CONFIG SET replaces the list. An empty argument clears it.
 */
import { parseLoose, untilNul } from '../c-text.ts';
import { int32Max, type SpecialRow } from '../directive.ts';
import type { Origin, RewriteLines, SetOutcome, Slot } from './slot.ts';

/** `seconds` is a BigInt because CONFIG GET shows all 64 bits. */
interface ExactSavePoint {
  readonly seconds: bigint;
  readonly changes: number;
}

const savePointsDefault: readonly ExactSavePoint[] = [
  { seconds: 3600n, changes: 1 },
  { seconds: 300n, changes: 100 },
  { seconds: 60n, changes: 10000 },
];

export class SaveSlot implements Slot {
  readonly name = 'save';
  readonly row: SpecialRow;
  #points: readonly ExactSavePoint[] = savePointsDefault;
  /** True once a `save` line has been read from a file. Further lines then add to the list. */
  isFromFile = false;

  constructor(row: SpecialRow) {
    this.row = row;
  }

  get value(): readonly ExactSavePoint[] {
    return this.#points;
  }

  set(args: readonly string[], origin: Origin): SetOutcome {
    const isEmptied = args.length === 1 && untilNul(args[0]) === '';
    const points = isEmptied ? [] : parsePoints(args);
    if (points === undefined) return { wrong: 'Invalid save parameters' };
    const isAdded = origin === 'file' && this.isFromFile && !isEmptied;
    if (origin === 'file') this.isFromFile = true;
    this.#points = isAdded ? [...this.#points, ...points] : points;
    return 'changed';
  }

  get(): string {
    return this.#points.map(({ seconds, changes }) => `${seconds} ${changes}`).join(' ');
  }

  remember(): () => undefined {
    const points = this.#points;
    return () => {
      this.#points = points;
    };
  }

  rewrite(lines: RewriteLines): void {
    if (this.#points.length === 0) lines.put('save', 'save ""', true);
    for (const { seconds, changes } of this.#points) {
      lines.put('save', `save ${seconds} ${changes}`, true);
    }
  }
}

/** Parses pairs of seconds (at least 1) and changes (at least 0). */
function parsePoints(args: readonly string[]): ExactSavePoint[] | undefined {
  if (args.length % 2 !== 0) return undefined;
  const points: ExactSavePoint[] = [];
  for (let i = 0; i < args.length; i += 2) {
    const seconds = parseLoose(args[i], 10);
    const changes = parseLoose(args[i + 1], 10);
    if (seconds === undefined || changes === undefined) return undefined;
    if (seconds < 1n || changes < 0n) return undefined;
    // Clamp the count. Redis truncates it to 32 bits instead, which can give a negative number that
    // is invalid in a configuration file.
    points.push({ seconds, changes: Math.min(Number(changes), int32Max) });
  }
  return points;
}
