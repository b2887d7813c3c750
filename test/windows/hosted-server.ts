/**
 * Starts a server in Windows service mode for tests on Linux, where the server's own
 * `--service-run` option is refused.
 */
import { nodePlatform } from '../../src/platforms/node/platform.ts';
import { start } from '../../src/server/startup.ts';

const platform = nodePlatform();
const [service, ...args] = platform.host.args;
start({ platform, args, service, reportError: (text) => process.stderr.write(text, 'latin1') });
