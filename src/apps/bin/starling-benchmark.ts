#!/usr/bin/env node
/** The benchmark; see `src/tools/benchmark/main.ts`. */
import { setConnectDefaults } from '../../platforms/node/network/addresses.ts';
import { main } from '../../tools/benchmark/main.ts';

// When `main` finishes, `process.exit` is called so that open connections cannot keep the process
// alive.
setConnectDefaults();
void main().then((code) => process.exit(code));
