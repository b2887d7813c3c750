/** The replication position recorded in an RDB file's aux fields. */
import { idLength } from '../history.ts';

export class Origin {
  id = '';
  offset = -1;
  /** The database that is selected in the replication stream, or -1 if not recorded. */
  database = -1;

  get isKnown(): boolean {
    return this.id.length === idLength && this.offset >= 0;
  }

  take(name: string, value: string): void {
    if (name === 'repl-id') this.id = value;
    else if (name === 'repl-offset') this.offset = integerOf(value);
    else if (name === 'repl-stream-db') this.database = integerOf(value);
  }
}

function integerOf(text: string): number {
  const value = Number(text);
  return Number.isSafeInteger(value) && value >= 0 ? value : -1;
}
