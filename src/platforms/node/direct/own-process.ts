/**
 * Finds out whether this process runs only Starling's code. Node counts the time for which leading
 * sockets wait as active (lead.ts), so a monitoring agent or an application in the same process
 * would see a saturated event loop. Node offers no way to correct that figure.
 *
 * In doubt the answer is no, which costs only some CPU time.
 */
import { realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, sep } from 'node:path';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt } from '../failures.ts';

/** Matches the options of Node that load further code, or let a debugger do so. */
const loadingOption = /(?:^|[\s"])(?:-r|--(?:require|import|inspect|\S*loader|\S*config.file))\b/;

export function runsOnlyOurCode(): boolean {
  if (loadingOption.test([process.env.NODE_OPTIONS ?? '', ...process.execArgv].join(' '))) {
    return false;
  }
  const entry = attempt(() => realpathSync(process.argv[1]));
  if (entry instanceof Failure) return false;
  // The standalone executable is its own entry point, whatever its name.
  if (entry !== process.execPath && !basename(entry).startsWith('starling')) return false;
  // A process manager such as PM2 loads the entry point from a script of its own.
  const installation = dirname(dirname(entry)) + sep;
  const loaded = Object.keys(createRequire(entry).cache);
  return loaded.every((path) => path.startsWith(installation));
}
