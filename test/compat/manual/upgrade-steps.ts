/** The edits that the previous release's manual needs before its samples run with this build. */

interface UpgradeStep {
  /** The path in `docs/`. */
  readonly page: string;
  readonly before: string;
  readonly after: string;
}

/** The changelog must describe each change that makes one necessary. Empty this after a release. */
export const upgradeSteps: readonly UpgradeStep[] = [];
