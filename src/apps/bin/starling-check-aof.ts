#!/usr/bin/env node
/** The AOF checker; see `src/tools/check-aof/main.ts`. */
import { runCheck } from '../programs/main.ts';

runCheck('aof');
