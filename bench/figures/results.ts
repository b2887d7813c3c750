/** The stored results of a run: a directory with one JSON file for each section. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Measurement } from './measurement.ts';
import { sections } from './sections.ts';

/** What was measured, and where. */
export interface Setting {
  readonly commit: string;
  readonly date: string;
  readonly machine: string;
  /** The versions of Node.js and the peers. */
  readonly software: string;
  readonly isTiny: boolean;
  readonly isOnePass?: boolean;
}

export interface Result {
  readonly setting: Setting;
  readonly measurements: readonly Measurement[];
}

/** The results by section ID. A section that has not been measured is absent. */
export type Run = ReadonlyMap<string, Result>;

export function readRun(directory: string): Run {
  const run = new Map<string, Result>();
  for (const { id } of sections) {
    const path = join(directory, `${id}.json`);
    if (existsSync(path)) run.set(id, JSON.parse(readFileSync(path, 'utf8')));
  }
  return run;
}

/** Writes one line for each measurement, with samples of five significant digits. */
export function writeResult(directory: string, id: string, result: Result): void {
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === 'number' ? Number(value.toPrecision(5)) : value;
  const lines = result.measurements.map((one) => JSON.stringify(one, rounded)).join(',\n');
  const text = `{"setting":${JSON.stringify(result.setting)},\n"measurements":[\n${lines}\n]}\n`;
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, `${id}.json`), text);
}
