/**
 * Reads the files that ship next to the package's main script. If the application was bundled into
 * one file, they come from compressed copies inside the bundle.
 */
import { readFile } from 'node:fs';
import { join } from 'node:path';
import { failure } from '../platform/failure.ts';
import type { PackageFiles } from '../platform/package-files.ts';
import { builtin } from './builtin.ts';
import { assetOf } from './standalone-executable.ts';
import { setImmediate } from './timers.ts';

/** The directory of `main.cjs`. Undefined when Starling runs from its unbundled sources. */
declare const starlingDirectory: string | undefined;
/** Returns the gzipped files in base64, keyed by path. */
declare const starlingFiles: (() => Readonly<Record<string, string>>) | undefined;

export const nodePackageFiles: PackageFiles = {
  read(path, done) {
    const asset = assetOf(path);
    if (asset !== undefined) {
      setImmediate(() => done(asset));
      return;
    }
    const directory = typeof starlingDirectory === 'string' ? starlingDirectory : '';
    readFile(join(directory, path), (error, bytes) => {
      const found = error === null && directory !== '' ? bytes : bundled(path);
      done(found === undefined ? failure('ENOENT') : new Uint8Array(found));
    });
  },
};

function bundled(path: string): Uint8Array | undefined {
  if (typeof starlingFiles !== 'function') return undefined;
  const files = starlingFiles();
  const packed = path.endsWith('.gz') ? path : `${path}.gz`;
  if (!Object.hasOwn(files, packed)) return undefined;
  const bytes = Buffer.from(files[packed], 'base64');
  return packed === path ? bytes : builtin('node:zlib').gunzipSync(bytes);
}
