/**
 * Input fields for byte strings. A value that contains bytes that cannot be typed is shown with
 * escape sequences (see replies/text.ts). The user can also turn on escape sequences for any field.
 */
import type { VNode } from 'preact';
import { useContext, useId, useRef, useState } from 'preact/hooks';
import { quoteText } from '../../../../common/base/words.ts';
import { bytesOfDraft, type Draft, draftOf } from '../../../../common/replies/text.ts';
import { Action, Dialog } from '../parts.tsx';
import { UnsavedContext } from './unsaved.tsx';

export interface BytesFieldProps {
  readonly name: string;
  readonly draft: Draft;
  readonly change: (draft: Draft) => void;
  readonly isLong?: boolean;
  readonly isFixed?: boolean;
}

const escapedOf = (bytes: string): Draft => ({
  isEscaped: true,
  text: quoteText(bytes).slice(1, -1),
});

/** A field of one line would drop line breaks. */
function draftIn(bytes: string, isLong = false): Draft {
  return isLong || !bytes.includes('\n') ? draftOf(bytes) : escapedOf(bytes);
}

const isLongField = (name: string): boolean => /value/i.test(name);

export function BytesField({ change, draft, isFixed, isLong, name }: BytesFieldProps): VNode {
  const { isEscaped, text } = draft;
  const id = useId();
  const common = {
    value: text,
    readOnly: isFixed === true,
    spellcheck: false,
    autocapitalize: 'none' as const,
    onInput: (event: { currentTarget: { value: string } }) =>
      change({ isEscaped, text: event.currentTarget.value }),
  };
  const isWrong = bytesOfDraft(draft) === undefined;
  const swap = (): void => {
    const bytes = bytesOfDraft(draft);
    if (bytes === undefined) return;
    change(isEscaped ? draftIn(bytes, isLong) : escapedOf(bytes));
  };
  const pasted = (event: ClipboardEvent & { currentTarget: HTMLInputElement }): void => {
    const added = event.clipboardData?.getData('text') ?? '';
    if (!/[\r\n]/.test(added)) return;
    const { selectionEnd, selectionStart } = event.currentTarget;
    const whole = text.slice(0, selectionStart ?? 0) + added + text.slice(selectionEnd ?? 0);
    const bytes = bytesOfDraft({ isEscaped, text: whole });
    event.preventDefault();
    if (bytes !== undefined) change(escapedOf(bytes));
  };
  return (
    <div class="field">
      <label for={id}>{name}</label>
      {isLong ? (
        <textarea id={id} rows={12} {...common} />
      ) : (
        <input id={id} {...common} onPaste={pasted} />
      )}
      {!isFixed && (
        <label class="check">
          <input type="checkbox" checked={isEscaped} onChange={swap} /> Use escape sequences (\n,
          \x00)
        </label>
      )}
      {isWrong && <p class="bad">Incomplete escape sequence.</p>}
    </div>
  );
}

export interface EditorProps {
  readonly title: string;
  /** The name and initial value of each field. */
  readonly fields: readonly (readonly [string, string])[];
  /** The names of a pair of fields that the user can add repeatedly. */
  readonly more?: readonly [string, string];
  readonly label: string;
  readonly save: (values: readonly string[]) => Promise<unknown>;
  readonly close: () => void;
  readonly remove?: (() => void) | undefined;
}

export function Editor({ close, fields, label, more, remove, save, title }: EditorProps): VNode {
  const [drafts, setDrafts] = useState(() =>
    fields.map(([name, bytes]) => draftIn(bytes, isLongField(name))),
  );
  const values = drafts.map(bytesOfDraft);
  const isWrong = values.includes(undefined);
  const change = (at: number) => (draft: Draft) =>
    setDrafts((old) => old.map((other, i) => (i === at ? draft : other)));
  const nameOf = (at: number): string => fields[at]?.[0] ?? more?.[(at - fields.length) % 2] ?? '';
  const { leave, restore, saved } = useUnsaved(fields, drafts, setDrafts);
  const cancel = (): void => {
    leave();
    close();
  };
  const store = (): Promise<void> => saved(() => save(values.map((it) => it ?? ''))).then(close);
  return (
    <Dialog title={title} close={cancel}>
      {drafts.map((draft, at) => (
        <BytesField
          key={at}
          name={nameOf(at)}
          draft={draft}
          change={change(at)}
          isLong={isLongField(nameOf(at))}
        />
      ))}
      <footer>
        {more && (
          <button
            type="button"
            class="plain"
            onClick={() => setDrafts([...drafts, draftOf(''), draftOf('')])}
          >
            Add {more[0].toLowerCase()}
          </button>
        )}
        {remove && (
          <button type="button" class="danger" onClick={remove}>
            Remove…
          </button>
        )}
        {restore && (
          <button type="button" onClick={restore}>
            Restore my text
          </button>
        )}
        <button type="button" onClick={cancel}>
          Cancel
        </button>
        <Action kind="main" label={label} isOff={isWrong} run={store} />
      </footer>
    </Dialog>
  );
}

/** Keeps the drafts if the dialog is left after a failed save, and restores those of another. */
function useUnsaved(
  fields: EditorProps['fields'],
  drafts: readonly Draft[],
  setDrafts: (drafts: Draft[]) => void,
): {
  leave(): void;
  restore: (() => void) | false;
  saved(save: () => Promise<unknown>): Promise<void>;
} {
  const [unsaved, keep] = useContext(UnsavedContext);
  const isUnsaved = useRef(false);
  const form = fields.map(([name]) => name).join();
  const restore = (kept: readonly (Draft | undefined)[]): void => {
    setDrafts(kept.map((draft, at) => draft ?? drafts[at]));
    keep(undefined);
    isUnsaved.current = true;
  };
  return {
    leave() {
      const typed = drafts.map((draft, at) =>
        at < fields.length && bytesOfDraft(draft) === fields[at][1] ? undefined : draft,
      );
      if (isUnsaved.current && typed.some(Boolean)) keep({ form, drafts: typed });
    },
    restore: unsaved?.form === form && (() => restore(unsaved.drafts)),
    async saved(save) {
      isUnsaved.current = true;
      await save();
      isUnsaved.current = false;
    },
  };
}
