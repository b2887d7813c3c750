/**
 * Implements `tls-auto-reload-interval`: reloads the TLS files when they have changed. If the new
 * files are invalid, for example because only the certificate has been replaced so far, the old
 * ones stay in use and the next check tries again.
 */
import { sha256Hex } from '../../common/base/sha256.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Runtime } from '../runtime.ts';
import { applyTlsConfig, isTlsUsed } from './tls.ts';

const fileDirectives = [
  'tls-cert-file',
  'tls-key-file',
  'tls-client-cert-file',
  'tls-client-key-file',
  'tls-dh-params-file',
  'tls-ca-cert-file',
] as const;

export function reloadTlsPeriodically(runtime: Runtime): void {
  const { config, log, platform } = runtime;
  /**
   * The state of the files at the last reload. It is unknown at first, so the first check reloads.
   */
  let loaded: string | undefined;
  let seconds = 0;
  let isCounting = false;
  const reload = (): void => {
    const state = stateOfFiles(runtime);
    if (state === loaded) return;
    if (applyTlsConfig(runtime, true) !== undefined) return;
    loaded = state;
    log.write('notice', 'TLS materials reloaded successfully');
  };
  const count = (): void => {
    const interval = config.integer('tls-auto-reload-interval');
    isCounting = interval > 0;
    if (!isCounting) return;
    if (seconds >= interval) {
      seconds = 0;
      if (isTlsUsed(config)) reload();
    }
    seconds++;
    platform.clock.after(1000, count);
  };
  config.watch(['tls-auto-reload-interval'], () => {
    if (!isCounting) count();
  });
}

/** Returns a text that changes whenever a TLS file does. */
function stateOfFiles({ config, platform: { disk } }: Runtime): string {
  const files = fileDirectives.map((name) => {
    const content = config.text(name) === '' ? undefined : disk.readAllNow(config.text(name));
    return content instanceof Uint8Array ? sha256Hex(content) : '';
  });
  // The directory can hold hundreds of certificates, which would take too long to read each time.
  const directory = config.text('tls-ca-cert-dir');
  const names = directory === '' ? [] : disk.readDirectoryNow(directory);
  const entries = (names instanceof Failure ? [] : names).map((name) => {
    const stat = disk.statNow(`${directory}/${name}`);
    return stat instanceof Failure ? name : `${name} ${stat.sizeBytes} ${stat.modifiedMs}`;
  });
  return [...files, ...entries].join('\n');
}
