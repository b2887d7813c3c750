/**
 * The group version that introduced each feature; see docs/formats/raft.md. What goes into the log
 * depends on the group's version. What a member only stores or announces depends on the version of
 * its directory, which moves up first; see membership/version.ts.
 */

/** The latest version of the directory, the log and the messages. */
export const newestVersion = 2;

const firstVersions = {
  backpressure: 2,
  backupOrigin: 2,
  comparison: 2,
  keyRotation: 2,
  /** Commands and arguments that version 1 cannot apply, such as ZMOVEMEMBER. */
  newCommands: 2,
  priorities: 2,
  readReports: 2,
  sentinelPort: 2,
  /** A change of a setting records its offset and its origin, and no setting may be unknown. */
  settingRecords: 2,
  shards: 2,
  sharedLogDirectives: 2,
  sharedPause: 2,
  termHistory: 2,
  userIncarnations: 2,
  zones: 2,
} as const;

export function hasFeature(version: number, feature: keyof typeof firstVersions): boolean {
  return version >= firstVersions[feature];
}
