/**
 * The latest commands that kept all other clients waiting. The slow log cannot tell: it includes
 * reads that ran in slices, and leaves out EXEC.
 */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import type { Command } from '../command.ts';
import { findKeys, KeyPositions, type Request } from '../registry/key-specs.ts';
import type { Session } from '../session.ts';
import type { CommandLogEntry } from './command-log.ts';

export const blockingUsMin = 100_000;
const entriesMax = 64;
const keysMax = 3;
const keyBytesMax = 64;
const nameBytesMax = 256;

const positions = new KeyPositions();

export class BlockerLog {
  /** Oldest first. The words are the command's name and its first keys. */
  readonly entries: CommandLogEntry[] = [];

  add(
    session: Session,
    command: Command,
    request: Request,
    time: { us: number; atMs: number },
  ): void {
    const { bounds, bytes } = request;
    const words = [asciiUpper(command.name.replace('|', ' '))];
    findKeys(command, request, positions);
    for (let i = 0; i < Math.min(keysMax, positions.count); i++) {
      const at = 2 * positions.indexes[i];
      words.push(latin1(bytes, bounds[at], Math.min(bounds[at + 1], bounds[at] + keyBytesMax)));
    }
    const id = (this.entries.at(-1)?.id ?? -1) + 1;
    const { carrier, name } = session;
    this.entries.push({
      id,
      atMs: time.atMs,
      value: time.us,
      words,
      address: carrier.remoteAddress,
      // A slice would keep the whole name in memory.
      name: [...name.slice(0, nameBytesMax)].join(''),
    });
    if (this.entries.length > entriesMax) this.entries.shift();
  }
}
