/**
 * On Linux, Node.js names the process after itself, or after the first 15 bytes of the title.
 * `pidof`, `pgrep` and `killall` expect the name under which the program was started.
 */
import { writeFileSync } from 'node:fs';

export function nameProcess(): void {
  if (process.platform !== 'linux') return;
  const name = (process.argv[1] ?? process.execPath).replace(/^.*\/|\.[cm]?js$/g, '');
  try {
    writeFileSync('/proc/self/comm', name);
  } catch {
    // /proc may be absent or read-only, and the server works under any name.
  }
}
