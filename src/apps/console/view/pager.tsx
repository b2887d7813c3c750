/** The controls for moving between the pages of a long list. */
import type { VNode } from 'preact';
import { grouped } from '../../../common/replies/units.ts';

interface PagerProps {
  readonly label: string;
  /** Counted from 0. */
  readonly page: number;
  readonly pages: number;
  readonly choose: (page: number) => void;
}

export function Pager({ choose, label, page, pages }: PagerProps): VNode | null {
  if (!(pages > 1) && page === 0) return null;
  const go = (wanted: number): void => {
    if (Number.isInteger(wanted)) choose(Math.max(0, Math.min(wanted, pages - 1)));
  };
  return (
    <fieldset class="bar pager" aria-label={label}>
      <button type="button" disabled={page === 0} onClick={() => go(page - 1)}>
        Previous
      </button>
      <input
        key={page}
        aria-label="Page"
        inputMode="numeric"
        defaultValue={String(page + 1)}
        onChange={(event) => go(Number(event.currentTarget.value) - 1)}
      />
      <span class="quiet">of {grouped(pages)}</span>
      <button type="button" disabled={!(page + 1 < pages)} onClick={() => go(page + 1)}>
        Next
      </button>
    </fieldset>
  );
}
