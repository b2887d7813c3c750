/**
 * Saves a Sentinel's state in its configuration file. The file is replaced atomically, so a crash
 * leaves either the old or the new version.
 */

import { Failure } from '../../common/platform/failure.ts';
import { rewriteConfig, userLines } from '../../database/engine/config/rewrite.ts';
import { linesOf, lineText, ownedLines } from '../../topologies/sentinel/config-lines.ts';
import { oldConfiguration } from '../startup-config.ts';
import type { SentinelNode } from './node.ts';

export function saveState(node: SentinelNode): Failure | undefined {
  const { config, configFile, engine, platform, sentinel } = node;
  const { disk } = platform;
  const old = oldConfiguration(disk, configFile);
  if (old instanceof Failure) return old;
  const text = rewriteConfig(old, config, {
    providers: [
      userLines(config.text('aclfile') === '' ? engine.acl.users.lines : []),
      (lines) => {
        for (const line of linesOf(sentinel.state)) {
          lines.put(`sentinel ${line[0]}`, lineText(line), true);
        }
        for (const name of ownedLines) lines.drop(`sentinel ${name}`);
      },
    ],
    isForcingAll: false,
  });
  return disk.replaceTextNow(configFile, text);
}
