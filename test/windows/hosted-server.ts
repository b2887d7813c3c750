/** Starts a server in service mode on Linux, where `--service-run` is refused. */
import { nodePlatform } from '../../src/node/platform.ts';
import { start } from '../../src/server/startup.ts';

const platform = nodePlatform();
const [service, ...args] = platform.host.args;
start({ platform, args, service, reportError: (text) => process.stderr.write(text, 'latin1') });
