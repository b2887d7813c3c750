/**
 * Support for the standalone executable (`scripts/executables.ts`), which embeds Node and
 * additional files as assets.
 */

/** Returns `node:sea` inside a standalone executable, and otherwise undefined. */
function inside(): typeof import('node:sea') | undefined {
  const sea = process.getBuiltinModule('node:sea');
  return sea?.isSea() === true ? sea : undefined;
}

export function isStandaloneExecutable(): boolean {
  return inside() !== undefined;
}

/** Returns the named asset, or undefined if it does not exist. */
export function assetOf(name: string): Uint8Array | undefined {
  try {
    const bytes = inside()?.getRawAsset(name);
    return bytes === undefined ? undefined : new Uint8Array(bytes as ArrayBuffer);
  } catch {
    return undefined;
  }
}
