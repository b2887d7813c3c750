/** The generic commands, which work on keys of any type. */
import { family } from '../../engine/command.ts';
import { serverRows } from '../server/rows.ts';
import { blessHandlers } from './bless.ts';
import { dbsize, flushall, flushdb, swapdb } from './databases.ts';
import {
  expire,
  expireat,
  expiretime,
  persist,
  pexpire,
  pexpireat,
  pexpiretime,
  pttl,
  ttl,
} from './expire.ts';
import {
  copy,
  del,
  exists,
  keys,
  move,
  randomkey,
  rename,
  renamenx,
  touch,
  type,
  unlink,
} from './keys.ts';
import { objectHandlers } from './object.ts';
import { genericRows } from './rows.ts';
import { scan } from './scan.ts';
import { sort, sortReadOnly } from './sort.ts';
import { trimslots } from './trim-slots.ts';

export const genericCommands = family(genericRows, {
  bless: blessHandlers,
  copy,
  del,
  exists,
  expire,
  expireat,
  expiretime,
  keys,
  move,
  object: objectHandlers,
  persist,
  pexpire,
  pexpireat,
  pexpiretime,
  pttl,
  randomkey,
  rename,
  renamenx,
  scan,
  sort,
  sort_ro: sortReadOnly,
  touch,
  trimslots,
  ttl,
  type,
  unlink,
});

/** Commands on whole databases. Their arity and flags are in the table of the server commands. */
export const databaseCommands = family(
  {
    dbsize: serverRows.dbsize,
    flushall: serverRows.flushall,
    flushdb: serverRows.flushdb,
    swapdb: serverRows.swapdb,
  },
  { dbsize, flushall, flushdb, swapdb },
);
