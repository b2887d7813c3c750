#!/usr/bin/env node
/** The command-line client; see `src/tools/cli/main.ts`. */
import { disableInspectorSignal } from '../../platforms/node/debugger.ts';
import { setConnectDefaults } from '../../platforms/node/network/addresses.ts';
import { main } from '../../tools/cli/main.ts';

disableInspectorSignal();
setConnectDefaults();
// Exit without waiting for open sockets. All output is synchronous, so none is lost.
void main(async (...args) => (await import('../../api/embedded/index.ts')).open(...args)).then(
  (code) => process.exit(code),
);
