/**
 * The simulated `Log`, which appends each line to `Machine.lines`. If a log file is configured, it
 * is not written, so that the simulated disk holds only the files that matter for recovery.
 */
import type { Log } from '../../../common/platform/log.ts';
import type { SimProcess } from '../machine.ts';

export class SimLog implements Log {
  readonly #simProcess: SimProcess;

  constructor(simProcess: SimProcess) {
    this.#simProcess = simProcess;
  }

  toFile(): undefined {
    return undefined;
  }

  write(line: string): void {
    const { machine } = this.#simProcess;
    machine.lines.push(line);
    machine.world.note(machine.name, line, 0);
  }
}
