#!/usr/bin/env node
/** The benchmark; see `src/tools/benchmark/main.ts`. */
import { setConnectDefaults } from '../node/network/addresses.ts';
import { main } from '../tools/benchmark/main.ts';

// The explicit exit below prevents open connections from keeping the process alive.
setConnectDefaults();
void main().then((code) => process.exit(code));
