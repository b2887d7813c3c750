/**
 * Keeps the text of an edit that failed. The user must close its dialog to see the current value,
 * and the key may be gone, so the text is kept by the key's panel.
 */
import { type ComponentChildren, createContext, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Draft } from '../../../../common/replies/text.ts';
import { CopyButton } from '../parts.tsx';

export interface Unsaved {
  /** The names of the dialog's fields. Any dialog with the same fields can restore the text. */
  readonly form: string;
  /** Undefined for a field that the user had not changed. */
  readonly drafts: readonly (Draft | undefined)[];
}

type Keeper = readonly [Unsaved | undefined, (unsaved: Unsaved | undefined) => void];

export const UnsavedContext = createContext<Keeper>([undefined, () => {}]);

const shownLettersMax = 80;

export function KeepsUnsaved({ children }: { children: ComponentChildren }): VNode {
  const keeper = useState<Unsaved>();
  const [unsaved, keep] = keeper;
  const text = unsaved?.drafts.flatMap((draft) => draft?.text ?? []).join('\n');
  return (
    <UnsavedContext.Provider value={keeper}>
      {text !== undefined && (
        <p class="bar" role="status">
          <span class="warn">Your text is kept for the next edit:</span>
          <bdi class="bytes">
            {text.slice(0, shownLettersMax)}
            {text.length > shownLettersMax && '…'}
          </bdi>
          <CopyButton text={text} label="Copy text" />
          <button type="button" class="plain" onClick={() => keep(undefined)}>
            Discard
          </button>
        </p>
      )}
      {children}
    </UnsavedContext.Provider>
  );
}
