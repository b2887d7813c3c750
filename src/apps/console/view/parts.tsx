/**
 * Small components that all views share.
 *
 * (1) User data is rendered through `Bytes` or as a text node, never as HTML. No component accepts
 *     markup.
 */
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { piecesOf, startOf } from '../../../common/replies/text.ts';
import type { Missing } from '../model/topology.ts';
import type { Session } from './api.ts';
import { linkTo, textOf } from './hooks.ts';

const shownBytesMax = 400;

/** Shows user data, with visible escapes for everything that is not printable text. */
export function Bytes({ of, max = shownBytesMax }: { of: string; max?: number }): VNode {
  if (of === '') return <i class="quiet">empty</i>;
  return (
    <bdi class="bytes">
      {piecesOf(startOf(of, max)).map((piece) =>
        piece.isEscape ? <span class="escape">{piece.text}</span> : piece.text,
      )}
      {of.length > max && <span class="quiet"> …</span>}
    </bdi>
  );
}

interface KeyLinkProps {
  readonly name: string;
  readonly database?: number | undefined;
}

/** A link that opens a key in the Keys view. */
export function KeyLink({ database, name }: KeyLinkProps): VNode {
  return (
    <a href={linkTo('keys', { db: database || '', key: name })}>
      <Bytes of={name} />
    </a>
  );
}

interface PrefixesProps {
  readonly prefix: string;
  /** One character. */
  readonly separator?: string;
  readonly choose: (prefix: string) => void;
}

/** Breadcrumbs for the segments of a key prefix. */
export function Prefixes({ choose, prefix, separator = ':' }: PrefixesProps): VNode | null {
  const ends = [...prefix].flatMap((character, i) => (character === separator ? [i + 1] : []));
  if (ends.length === 0) return null;
  return (
    <nav class="way" aria-label="Prefix">
      <button type="button" class="plain" onClick={() => choose('')}>
        All keys
      </button>
      {ends.map((end, i) => (
        <button type="button" class="plain" key={end} onClick={() => choose(prefix.slice(0, end))}>
          <Bytes of={prefix.slice(ends[i - 1] ?? 0, end)} />
        </button>
      ))}
    </nav>
  );
}

/** Shows a command and its arguments. */
export function Words({ of }: { of: readonly string[] }): VNode {
  return (
    <code>
      {of.map((word, i) => (
        <span key={i}>
          {i > 0 && ' '}
          <Bytes of={word} max={120} />
        </span>
      ))}
    </code>
  );
}

export function CopyButton({ text, label }: { text: string; label: string }): VNode {
  const [said, setSaid] = useState('');
  useEffect(() => {
    const timer = said === '' ? undefined : setTimeout(() => setSaid(''), 2000);
    return () => clearTimeout(timer);
  }, [said]);
  const copy = (): void => {
    copyText(text).then(
      () => setSaid('Copied'),
      () => setSaid('Copy failed'),
    );
  };
  return (
    <button type="button" class="plain" onClick={copy} title={text.slice(0, 500)}>
      <span aria-live="polite">{said || label}</span>
    </button>
  );
}

/**
 * Copies text to the clipboard. Uses `execCommand` if the Clipboard API is unavailable, because
 * that API requires HTTPS or localhost.
 */
async function copyText(text: string): Promise<void> {
  if (navigator.clipboard !== undefined) return navigator.clipboard.writeText(text);
  const field = document.createElement('textarea');
  field.value = text;
  (document.querySelector('dialog[open]') ?? document.body).append(field);
  field.select();
  const isCopied = document.execCommand('copy');
  field.remove();
  if (!isCopied) throw new Error('not copied');
}

export function RefreshButton({ refresh }: { refresh: () => void }): VNode {
  return (
    <button type="button" class="plain" aria-label="Refresh the list" onClick={refresh}>
      Refresh
    </button>
  );
}

export function Failure({ text, again }: { text: string; again?: () => void }): VNode {
  return (
    <p class="notice bad" role="alert">
      {text}
      {again && (
        <button type="button" onClick={again}>
          Retry
        </button>
      )}
    </p>
  );
}

/** Shows the error of the last action, or nothing if there is none. */
export function ErrorMessage({ text }: { text: string }): VNode | null {
  if (text === '') return null;
  return (
    <span class="bad" role="alert">
      {text}
    </span>
  );
}

/** Warns that a list lacks the keys of some nodes. */
export function Incomplete({ skipped }: { skipped: readonly Missing[] }): VNode | null {
  if (skipped.length === 0) return null;
  const nodes = [...new Set(skipped.map(({ node }) => node))].join(', ');
  const are = skipped.some(({ isUncertain }) => isUncertain) ? 'may be' : 'are';
  return <Failure text={`Keys on ${nodes} ${are} missing from this list: ${skipped[0].why}`} />;
}

/** Says that a view does not cover the whole cluster. */
export function ThisNode({ session: { address, kind } }: { session: Session }): VNode | null {
  return kind === 'cluster' ? <span class="quiet">This shows only the node {address}.</span> : null;
}

export function Empty({ children }: { children: ComponentChildren }): VNode {
  return <p class="notice quiet">{children}</p>;
}

/** A loading notice. It appears after a short delay, so that fast responses cause no flicker. */
export function Loading({ what }: { what: string }): VNode {
  return (
    <p class="notice quiet late" role="status">
      Loading {what}…
    </p>
  );
}

/** A name and value in a description list. */
export function Fact({ name, children }: { name: string; children: ComponentChildren }): VNode {
  return (
    <div class="fact">
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

export interface DialogProps {
  readonly title: string;
  readonly close: () => void;
  readonly children: ComponentChildren;
}

/** A native modal dialog. It traps the focus, and Escape closes it. */
export function Dialog({ children, close, title }: DialogProps): VNode {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useEffect(() => element.current?.showModal(), []);
  return (
    <dialog ref={element} aria-labelledby={id} onClose={close}>
      <header>
        <h2 id={id}>{title}</h2>
        <button type="button" class="plain" aria-label="Close" onClick={close}>
          ✕
        </button>
      </header>
      {children}
    </dialog>
  );
}

export interface ActionProps {
  readonly label: string;
  readonly run: () => Promise<unknown>;
  readonly kind?: 'main' | 'danger' | 'plain';
  readonly isOff?: boolean;
}

/**
 * A button that runs an asynchronous action. The button is disabled while the action runs. If the
 * action fails, the error is shown next to the button.
 */
export function Action({ isOff = false, kind, label, run }: ActionProps): VNode {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState('');
  const start = (): void => {
    setBusy(true);
    setError('');
    run()
      .catch((reason: unknown) => setError(textOf(reason)))
      .finally(() => setBusy(false));
  };
  return (
    <>
      <button type="button" class={kind} disabled={isBusy || isOff} onClick={start}>
        {label}
      </button>
      <ErrorMessage text={error} />
    </>
  );
}

export interface TabsProps {
  readonly label: string;
  /** Labels, keyed by tab ID. */
  readonly tabs: Readonly<Record<string, string>>;
  readonly chosen: string;
  readonly choose: (tab: string) => void;
}

export function Tabs({ choose, chosen, label, tabs }: TabsProps): VNode {
  return (
    <fieldset class="tabs" aria-label={label}>
      {Object.entries(tabs).map(([tab, name]) => (
        <button type="button" key={tab} aria-pressed={tab === chosen} onClick={() => choose(tab)}>
          {name}
        </button>
      ))}
    </fieldset>
  );
}
