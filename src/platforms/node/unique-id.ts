/**
 * IDs for the names of files. They must differ between processes, but need not be secret.
 * Loading `node:crypto` would take a third of the time to import `starling/embedded`.
 */

/** Returns 16 hexadecimal digits. They differ even if a test has replaced `Math.random`. */
export function uniqueId(): string {
  const random = (): bigint => BigInt(Math.floor(Math.random() * 2 ** 32));
  const own = (BigInt(process.pid) << 42n) ^ process.hrtime.bigint();
  return BigInt.asUintN(64, ((random() << 32n) | random()) ^ own)
    .toString(16)
    .padStart(16, '0');
}
