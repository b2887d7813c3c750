/** Handles the signals that Redis ignores, and the console signals of Windows. */
import type { Host } from '../common/platform/host.ts';

/**
 * Calls `end` with the signal that should shut the server down. SIGBREAK means Ctrl-Break. SIGHUP
 * means that the console window was closed, after which Windows kills the process within seconds.
 */
export function onOtherSignals(host: Host, end: (name: 'SIGBREAK' | 'SIGHUP') => void): void {
  host.onSignal('SIGBREAK', () => end('SIGBREAK'));
  // Except on Windows, the server keeps running after its terminal is closed.
  host.onSignal('SIGHUP', () => {
    if (host.endsAfterHangup) end('SIGHUP');
  });
  // Redis uses SIGALRM for its watchdog and survives it even if the watchdog is off.
  host.onSignal('SIGALRM', () => {});
}
