/**
 * Collects the command table rows of all commands in src/database/commands, by command name. A row
 * holds the arity, flags, key specs and ACL categories of one command.
 */
import type { CommandRows } from '../engine/command.ts';
import { aclRows } from './acl/rows.ts';
import { bitmapRows } from './bitmap/rows.ts';
import { clientRows, connectionRows } from './connection/rows.ts';
import { genericRows } from './generic/rows.ts';
import { geoRows } from './geo/rows.ts';
import { hashRows } from './hash/rows.ts';
import { hyperloglogRows } from './hyperloglog/rows.ts';
import { listRows } from './list/rows.ts';
import { pubsubRows } from './pubsub/rows.ts';
import {
  commandlogRows,
  commandRows,
  configRows,
  debugRows,
  hotkeysRows,
  latencyRows,
  memoryRows,
  serverRows,
  slowlogRows,
} from './server/rows.ts';
import { setRows } from './set/rows.ts';
import { sortedSetRows } from './sorted-set/rows.ts';
import { streamRows } from './stream/rows.ts';
import { stringRows } from './string/rows.ts';
import { transactionRows } from './transactions/rows.ts';

export const rows: CommandRows = {
  ...aclRows,
  ...bitmapRows,
  ...clientRows,
  ...commandRows,
  ...configRows,
  ...connectionRows,
  ...debugRows,
  ...genericRows,
  ...geoRows,
  ...hashRows,
  ...hotkeysRows,
  ...hyperloglogRows,
  ...latencyRows,
  ...listRows,
  ...memoryRows,
  ...pubsubRows,
  ...serverRows,
  ...setRows,
  ...commandlogRows,
  ...slowlogRows,
  ...sortedSetRows,
  ...streamRows,
  ...stringRows,
  ...transactionRows,
};
