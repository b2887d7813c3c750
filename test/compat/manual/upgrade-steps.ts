/** The edits that the previous release's manual needs before its samples run with this build. */

interface UpgradeStep {
  /** The path in `docs/`. */
  readonly page: string;
  readonly before: string;
  readonly after: string;
}

/** The changelog must describe each change that makes one necessary. Empty this after a release. */
export const upgradeSteps: readonly UpgradeStep[] = [
  {
    page: 'operations/raft-cluster.md',
    before: '$ starling-cli -p 7001 SET foo bar',
    after: '$ starling-cli -p 7001 SHARD CREATE\nOK\n$ starling-cli -p 7001 SET foo bar',
  },
];
