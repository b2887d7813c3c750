/** Test switches set by DEBUG. The defaults give production behaviour. */
export class Switches {
  /** Skips checksum verification of RDB files and RESTORE payloads. */
  skipsChecksums = false;
  /** Lets scripts call `noscript` commands. */
  allowsDeniedInScripts = false;
  /** Disables the periodic work that corresponds to Redis's `serverCron`. */
  pausesCron = false;
  /** Microseconds to wait before each write to the append-only file. */
  flushDelayUs = 0;
  /** How long a reply buffer's peak usage is remembered; negative means forever. */
  replyPeakResetMs = replyPeakResetMsDefault;
  resizesReplyBuffers = true;
}

export const replyPeakResetMsDefault = 5000;
