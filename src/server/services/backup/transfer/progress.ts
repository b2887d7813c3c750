/** Reports how far the download of a backup has come. */
import { Failure } from '../../../../common/platform/failure.ts';
import type { RestoreHost } from '../host.ts';
import type { RestoreSource } from '../restore.ts';

type Reader = RestoreSource['store'];

const logPeriodUs = 5_000_000;

/** `report` receives the percentage of `totalBytes` that has been read. */
export function withProgress(
  store: Reader,
  totalBytes: number,
  report: (percent: number) => void,
): Reader {
  let readBytes = 0;
  return {
    readAt(directory, name, range, done) {
      report(Math.min(100, Math.floor((100 * readBytes) / Math.max(1, totalBytes))));
      store.readAt(directory, name, range, (bytes) => {
        if (!(bytes instanceof Failure)) readBytes += bytes.length;
        done(bytes);
      });
    },
  };
}

export function withLoggedProgress(
  { engine, log }: RestoreHost,
  source: RestoreSource,
): RestoreSource {
  const { changes, snapshot } = source.plan;
  const totalBytes = changes.reduce((sum, { sizeBytes }) => sum + sizeBytes, snapshot.sizeBytes);
  let loggedUs = engine.monotonicUs();
  const store = withProgress(source.store, totalBytes, (percent) => {
    if (engine.monotonicUs() - loggedUs < logPeriodUs) return;
    loggedUs = engine.monotonicUs();
    log.write('notice', `Restoring ${source.directory}: ${percent}% of ${totalBytes} bytes`);
  });
  return { ...source, store };
}
