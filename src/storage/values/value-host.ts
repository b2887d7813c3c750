/** The dependencies shared by all value types. */
import type { Arena } from '../memory/arena.ts';
import type { Hasher } from '../structures/hasher.ts';
import type { Tables } from '../structures/table.ts';

export interface ValueHost {
  readonly arena: Arena;
  readonly tables: Tables;
  readonly hasher: Hasher;
  /**
   * Hash fields that expire before this time are hidden but not deleted. If the time is 0, no field
   * is hidden.
   */
  readonly hidesBefore?: number;
}
