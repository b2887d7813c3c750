/** Since Redis 7, an AOF is a base file and incremental files. Joined, they form a single AOF. */

const partPattern = /^(.*)\.(\d+)\.(base\.(?:rdb|aof)|incr\.aof)$/;

/** Returns the files in the order of loading, or the reason why they are not one data set. */
export function orderedParts<Part extends { readonly name: string }>(
  files: readonly Part[],
): Part[] | string {
  const parts = files.flatMap((file) => {
    const [, log, sequence, role] = partPattern.exec(file.name) ?? [];
    return log === undefined ? [] : { file, log, sequence: +sequence, isBase: role !== 'incr.aof' };
  });
  if (files.length === 1 && parts.length === 0) return [...files];
  const bases = parts.filter(({ isBase }) => isBase);
  const increments = parts.filter(({ isBase }) => !isBase).sort((a, b) => a.sequence - b.sequence);
  const isOneLog =
    bases.length === 1 &&
    parts.every(({ log }) => log === bases[0].log) &&
    increments.every(({ sequence }, i) => sequence === increments[0].sequence + i);
  // The other files of the AOF's directory, such as the manifest, hold no data.
  const hasOtherData = files.some(
    ({ name }) => /\.(rdb|aof)$/.test(name) && !partPattern.test(name),
  );
  if (isOneLog && !hasOtherData) return [...bases, ...increments].map(({ file }) => file);
  return 'Choose one RDB file, or the .base file of an AOF together with all its .incr.aof files.';
}
