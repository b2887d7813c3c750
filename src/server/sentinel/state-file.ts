/**
 * Saves a Sentinel's state in its configuration file. The file is replaced atomically, so a crash
 * leaves either the old or the new version.
 *
 * (1) A line that an included file or the command line has is not copied. A changed one is written
 *     at the end, where it overrides the included files.
 * (2) A primary can be declared only once, so the `monitor` line of the file, which has the result
 *     of the latest failover, replaces that of another source.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import type { Failure } from '../../common/platform/failure.ts';
import type { Line } from '../../database/engine/config/config-file.ts';
import { linesOf, lineText, ownedLines } from '../../topologies/sentinel/config-lines.ts';
import { saveConfiguration } from '../config/save.ts';
import type { SentinelNode } from './node.ts';

export function saveState(node: SentinelNode): Failure | undefined {
  const { engine, platform, sentinel } = node;
  const { authPass, ownPassword } = sentinel.state;
  return saveConfiguration(node, {
    disk: platform.disk,
    sentinelLines(lines, others) {
      const given = others.filter(({ args, name }) => name === 'sentinel' && args.length > 0);
      const texts = new Set(given.map(({ args }) => lineText([kindOf(args), ...args.slice(1)])));
      const kinds = new Set(given.map(({ args }) => kindOf(args)));
      const current = linesOf(sentinel.state);
      // The other Sentinels may still expect a `requirepass` that is no longer written.
      if (authPass === '' && engine.acl.users.password.isReplaced) {
        current.push(['sentinel-pass', ownPassword]);
      }
      for (const line of current) {
        const text = lineText(line);
        if (!texts.has(text))
          lines.put(kinds.has(line[0]) ? '' : `sentinel ${line[0]}`, text, true);
      }
      for (const name of ownedLines) lines.drop(`sentinel ${name}`);
    },
    overridden(others) {
      const current = linesOf(sentinel.state);
      return others
        .filter((line) => line.name === 'sentinel' && isUndoing(line, current))
        .map(({ args }) => `sentinel ${kindOf(args)}`);
    },
  });
}

/** True for the `monitor` line of a removed primary, and for an argument that has been changed. */
function isUndoing({ args, source }: Line, current: ReturnType<typeof linesOf>): boolean {
  if (args.length === 0) return false;
  const kind = kindOf(args);
  const same = current.filter(
    (line) => line[0] === kind && (args.length < 3 || line[1] === args[1]),
  );
  if (kind === 'monitor') return same.length === 0;
  const text = lineText([kind, ...args.slice(1)]);
  const isChanged = same.length === 1 && lineText(same[0]) !== text;
  return source.kind === 'arguments' && isChanged && !kind.startsWith('known-');
}

/** Returns the `sentinel` lines without those that (2) replaces. */
export function currentLines(lines: readonly Line[]): Line[] {
  const monitors = lines.filter(({ args }) => kindOf(args) === 'monitor');
  const own = monitors.filter(({ source }) => source.kind === 'file');
  const isReplaced = (line: Line): boolean =>
    monitors.includes(line) &&
    !own.includes(line) &&
    own.some(({ args }) => args[1] === line.args[1]);
  return lines.filter((line) => !isReplaced(line));
}

function kindOf([kind]: readonly string[]): string {
  return asciiLower(kind);
}
