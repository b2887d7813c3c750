/**
 * Reads the console's files. The package has them compressed in one script, so that an
 * application's bundler includes them too.
 */
import { failure } from '../../common/platform/failure.ts';
import type { PackageFiles } from '../../common/platform/package-files.ts';
import { setImmediate } from './timers.ts';

/**
 * Returns the gzipped files in base64, keyed by path. Undefined when Starling runs from its
 * unbundled sources.
 */
declare const starlingFiles: (() => Readonly<Record<string, string>>) | undefined;

export const nodePackageFiles: PackageFiles = {
  read(path, done) {
    const found = bundled(path);
    setImmediate(() => done(found === undefined ? failure('ENOENT') : new Uint8Array(found)));
  },
};

function bundled(path: string): Uint8Array | undefined {
  const files = packedFiles();
  const packed = path.endsWith('.gz') ? path : `${path}.gz`;
  if (!Object.hasOwn(files, packed)) return undefined;
  const bytes = Buffer.from(files[packed], 'base64');
  return packed === path ? bytes : process.getBuiltinModule('node:zlib').gunzipSync(bytes);
}

function packedFiles(): Readonly<Record<string, string>> {
  try {
    return typeof starlingFiles === 'function' ? starlingFiles() : {};
  } catch {
    // The script is loaded on first use, and the package may have been removed by then.
    return {};
  }
}
