/**
 * The machines on which an operator works, whether real or simulated. The operator's procedures are
 * generators, because the simulator has no promises. Machines are numbered from 0, servers first.
 */
import type { Answer } from '../answer.ts';
import type { Release } from './sequence.ts';

export type Command = readonly string[];
/** Yields whenever it has to wait. Its runner calls the yielded function, and awaits `resume`. */
export type Task<Result = void> = Generator<(resume: () => void) => void, Result, void>;

export interface Site {
  /** The operator lets real deployments settle after each action, but not simulated ones. */
  readonly kind: 'redis' | 'starling' | 'simulator';
  readonly nowMs: number;
  /** The size of the backlog, and of the data on a small volume. */
  readonly unitBytes: number;
  after(ms: number, done: () => void): void;
  addressOf(machine: number): readonly [host: string, port: string];
  /** Needed if `addressOf` returns host names. */
  ipOf?(machine: number): string;
  /** The directory that holds the machine's `config` file and its `data` directory. */
  rootOf(machine: number): string;
  start(machine: number, release: Release): void;
  signal(machine: number, name: 'SIGTERM' | 'SIGKILL'): void;
  isRunning(machine: number): boolean;
  /** Sends a pipeline. There are no answers if the connection fails. */
  ask(machine: number, commands: readonly Command[], done: (answers: Answer[]) => void): void;
  /** Paths are relative to `rootOf`, and contents have one character per byte. */
  read(machine: number, path: string): string | undefined;
  write(machine: number, path: string, content: string): void;
  /** Removes the files and directories in `data` whose names match. */
  remove(machine: number, names: RegExp): void;
}
