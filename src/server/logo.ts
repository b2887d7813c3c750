/** The start-up logo. Tools search it for ` PID: N`. */
import { redisVersion, starlingVersion } from '../database/engine/version.ts';

export function logo(pid: number, port: number, bits: number, mode: string): string {
  return [
    '',
    '         __',
    `        /  \\>        Starling ${starlingVersion} (Redis ${redisVersion}) ${bits} bit`,
    '   ____/   /',
    `  /  .  . /          Running in ${mode} mode`,
    ` /_.  .  /           Port: ${port}`,
    ` \`-.____/            PID: ${pid}`,
    '    | |',
    '',
  ].join('\n');
}
