#!/usr/bin/env node
/** The RDB checker; see `src/tools/check-rdb/main.ts`. */
import { runCheck } from '../programs/main.ts';

runCheck('rdb');
