/**
 * Decides from the checksums of one round which members are wrong. The leader's checksum counts no
 * more than any other voter's.
 *
 * (1) A member is wrong only if a majority of all voters has another checksum.
 * (2) Members are found wrong only if a majority of the voters is wrong in nothing. A member that
 *     is wrong gives up its data and answers no round, so some majority always keeps its data.
 * (3) In (1), a member and the copies of its data count once; see provenance.ts.
 */
import type { MemberId } from '../core/membership.ts';
import { unknown } from './subject.ts';

export interface Difference {
  /** The position of the subject in the round. */
  readonly at: number;
  /** The members that have a checksum for it. */
  readonly parties: readonly MemberId[];
  /** Empty if no majority decides. */
  readonly wrong: readonly MemberId[];
}

export function tally(
  answers: ReadonlyMap<MemberId, readonly number[]>,
  voters: readonly MemberId[],
  sources: ReadonlyMap<MemberId, MemberId>,
): Difference[] {
  const isMajority = (ids: readonly MemberId[]): boolean =>
    2 * ids.filter((id) => voters.includes(id)).length > voters.length;
  const [first, ...others] = answers.values();
  const differences: Difference[] = [];
  for (let at = 0; at < first.length; at++) {
    if (others.every((sums) => sums[at] === first[at])) continue;
    const sumOf = (id: MemberId): number => answers.get(id)?.[at] ?? unknown.building;
    const parties = [...answers.keys()].filter((id) => sumOf(id) > unknown.expiring);
    if (new Set(parties.map(sumOf)).size < 2) continue;
    const right = parties.map(sumOf).find((sum) =>
      decides(
        parties.filter((id) => sumOf(id) === sum),
        voters,
        sources,
      ),
    );
    const wrong = right === undefined ? [] : parties.filter((id) => sumOf(id) !== right);
    differences.push({ at, parties, wrong });
  }
  const sound = [...answers.keys()].filter(
    (id) => !differences.some(({ wrong }) => wrong.includes(id)),
  );
  return isMajority(sound) ? differences : differences.map((one) => ({ ...one, wrong: [] }));
}

/** True if these members are a majority of the voters, counted as in (3). */
export function decides(
  ids: readonly MemberId[],
  voters: readonly MemberId[],
  sources: ReadonlyMap<MemberId, MemberId>,
): boolean {
  const agreeing = ids.filter((id) => voters.includes(id));
  const origins = agreeing
    .filter((id) => !agreeing.includes(sources.get(id) ?? ''))
    .map((id) => sources.get(id) || id);
  return 2 * new Set(origins).size > voters.length;
}
