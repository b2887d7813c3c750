/** Collects the COMMAND DOCS entries of all commands in src/database/commands, by command name. */
import type { CommandDoc } from '../engine/command-doc.ts';
import { aclDocs } from './acl/docs.ts';
import { bitmapDocs } from './bitmap/docs.ts';
import { clientDocs } from './connection/client-docs.ts';
import { connectionDocs } from './connection/docs.ts';
import { genericDocs } from './generic/docs.ts';
import { geoDocs } from './geo/docs.ts';
import { hashDocs } from './hash/docs.ts';
import { hyperloglogDocs } from './hyperloglog/docs.ts';
import { listDocs } from './list/docs.ts';
import { pubsubDocs } from './pubsub/docs.ts';
import {
  commandDocs,
  commandlogDocs,
  configDocs,
  debugDocs,
  hotkeysDocs,
  latencyDocs,
  memoryDocs,
  serverDocs,
  slowlogDocs,
} from './server/docs.ts';
import { setDocs } from './set/docs.ts';
import { sortedSetDocs } from './sorted-set/docs.ts';
import { streamDocs } from './stream/docs.ts';
import { stringDocs } from './string/docs.ts';
import { transactionDocs } from './transactions/docs.ts';

export const docs: Readonly<Record<string, CommandDoc>> = {
  ...aclDocs,
  ...bitmapDocs,
  ...clientDocs,
  ...commandDocs,
  ...commandlogDocs,
  ...configDocs,
  ...connectionDocs,
  ...debugDocs,
  ...genericDocs,
  ...geoDocs,
  ...hashDocs,
  ...hotkeysDocs,
  ...hyperloglogDocs,
  ...latencyDocs,
  ...listDocs,
  ...memoryDocs,
  ...pubsubDocs,
  ...serverDocs,
  ...setDocs,
  ...slowlogDocs,
  ...sortedSetDocs,
  ...streamDocs,
  ...stringDocs,
  ...transactionDocs,
};
