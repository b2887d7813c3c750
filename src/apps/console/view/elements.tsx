/**
 * Lists the elements of a collection, such as a hash, list, set or stream. The elements are loaded
 * page by page as the user scrolls.
 */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { draftOf, withoutHalfLetter } from '../../../common/replies/text.ts';
import { bytes, count } from '../../../common/replies/units.ts';
import type { Container, Element, Page } from '../model/containers.ts';
import { run, runPage } from './api.ts';
import { type Editing, useEditing } from './editing/changes.ts';
import { BytesField, Editor } from './editing/editor.tsx';
import { textOf } from './hooks.ts';
import type { OpenKey } from './key.tsx';
import { useMay } from './may.ts';
import { Action, Bytes, Dialog, Failure } from './parts.tsx';
import { type Column, Table } from './table.tsx';

const pageElements = 200;
/** A longer part is shown in a text field, which copes with any length. */
const inlineBytesMax = 400;

export interface ElementsProps {
  readonly keyed: OpenKey;
  readonly container: Container;
}

type Open = { readonly is: 'new' } | { readonly is: 'old'; readonly element: Element };

export function ElementsOf({ container, keyed }: ElementsProps): VNode {
  const { elements, error, isDone, more } = useElements(container, keyed);
  const [open, setOpen] = useState<Open>();
  const may = useMay();
  const mayAdd = may(container.needs.add);
  const { finish, make } = useEditing(keyed);
  const close = (): void => {
    setOpen(undefined);
    finish();
  };
  return (
    <>
      {mayAdd && (
        <div class="bar">
          <button type="button" onClick={() => setOpen({ is: 'new' })}>
            Add {container.noun}…
          </button>
        </div>
      )}
      {error && <Failure text={error} again={more} />}
      <Table
        label="Elements"
        rows={elements}
        idOf={(element) => element.id}
        columns={columnsOf(container, keyed.type)}
        open={(element) => setOpen({ is: 'old', element })}
        seen={(rows) => {
          if (rows.at(-1) === elements.at(-1)) more();
        }}
      />
      <p class="status" role="status">
        Showing {count(elements.length)} of {count(keyed.size)}.
        {!isDone && elements.length > 0 && ' Scroll to load more.'}
      </p>
      {open?.is === 'new' && (
        <NewElement container={container} make={make} keyed={keyed} close={close} />
      )}
      {open?.is === 'old' && (
        <OldElement
          container={container}
          element={open.element}
          keyed={keyed}
          make={make}
          close={close}
        />
      )}
    </>
  );
}

interface Pages {
  readonly elements: readonly Element[];
  readonly error: string;
  readonly isDone: boolean;
  readonly more: () => void;
}

function useElements(container: Container, keyed: OpenKey): Pages {
  const { name, target, revision } = keyed;
  const [elements, setElements] = useState<readonly Element[]>([]);
  const [error, setError] = useState('');
  const next = useRef<string | undefined>(container.start);
  const { pageSize = pageElements } = container;
  const wanted = useRef(pageSize);
  const turn = useRef(0);
  const isBusy = useRef(false);
  const more = (): void => {
    const at = next.current;
    if (isBusy.current || at === undefined) return;
    const mine = turn.current;
    isBusy.current = true;
    setError('');
    readPage(container, keyed, { at, wanted: wanted.current })
      .then((page) => {
        if (mine !== turn.current) return;
        next.current = page.next;
        wanted.current = Math.min(2 * page.count, pageSize);
        isBusy.current = false;
        // A scan may return an element more than once.
        setElements((old) => {
          const known = new Set(old.map((element) => element.id));
          return [...old, ...page.elements.filter((element) => !known.has(element.id))];
        });
      })
      .catch((reason: unknown) => {
        if (mine === turn.current) {
          isBusy.current = false;
          setError(textOf(reason));
        }
      });
  };
  const reset = (): void => {
    turn.current++;
    isBusy.current = false;
    next.current = container.start;
    setElements([]);
    more();
  };
  useEffect(() => {
    reset();
    return () => {
      turn.current++;
    };
  }, [name, target.database, revision]);
  return { elements, error, isDone: next.current === undefined, more };
}

type PagedKey = Pick<OpenKey, 'name' | 'target'>;

export async function readFirstPage(
  container: Container,
  key: PagedKey,
): Promise<readonly Element[]> {
  const { pageSize = pageElements, start } = container;
  return (await readPage(container, key, { at: start, wanted: pageSize })).elements;
}

async function readPage(
  container: Container,
  { name, target }: PagedKey,
  { at, wanted }: { at: string; wanted: number },
): Promise<Page & { count: number }> {
  const { details } = container;
  const { count, reply } = await runPage(
    (most) => container.readPage(name, at, most),
    wanted,
    target,
  );
  const page = { ...container.page(reply, at, count), count };
  if (details === undefined || page.elements.length === 0) return page;
  // The names may not fit into a request. The details are then shown as unknown.
  const commands = details.read(name, page.elements);
  const replies = await run(commands, target).catch(() => commands.map(() => ({ error: '' })));
  const elements = page.elements.map((element, index) => ({
    ...element,
    parts: [...element.parts, ...details.parts(replies, index)],
  }));
  return { ...page, elements };
}

const widths: Readonly<Record<string, string>> = {
  Score: '12rem',
  Index: '6rem',
  ID: '11rem',
  Field: '34%',
  TTL: '7rem',
};

function columnsOf({ columns }: Container, type: string): Column<Element>[] {
  return columns.map((title, at) => ({
    title,
    isNumber: ['Score', 'Index', 'TTL'].includes(title),
    ...(title in widths ? { width: widths[title] } : {}),
    cell: (element) => {
      if (type !== 'stream' || at === 0) return <Bytes of={element.parts[at]} />;
      return element.parts.slice(1).map((part, i) => (
        <span key={i}>
          <Bytes of={part} max={100} />
          {i % 2 === 0 ? <span class="quiet"> = </span> : <span class="quiet"> </span>}
        </span>
      ));
    },
  }));
}

interface NewProps {
  readonly container: Container;
  readonly keyed: OpenKey;
  readonly make: Editing['make'];
  readonly close: () => void;
}

function NewElement({ close, container, keyed, make }: NewProps): VNode {
  const isStream = keyed.type === 'stream';
  const save = (values: readonly string[]): Promise<unknown> =>
    make(container.add(keyed.name, values));
  return (
    <Editor
      title={`Add ${container.noun}`}
      fields={container.addFields.map((name) => [name, ''])}
      {...(isStream ? { more: ['Field', 'Value'] as const } : {})}
      label="Add"
      save={save}
      close={close}
    />
  );
}

function OldElement({
  close,
  container,
  element,
  keyed,
  make,
}: NewProps & { element: Element }): VNode {
  const [isLeaving, setLeaving] = useState(false);
  const { edit, needs } = container;
  const may = useMay();
  if (isLeaving || edit === undefined || !may(needs.edit ?? '') || element.lengths !== undefined) {
    const { lengths, parts } = element;
    const isNameCut = lengths !== undefined && lengths[0] > parts[0].length;
    const mayRemove = may(needs.remove) && !isNameCut;
    const remove = (): Promise<void> => make(container.remove(keyed.name, element)).then(close);
    const { noun } = container;
    return (
      <Dialog title={mayRemove ? `Remove this ${noun}?` : `View ${noun}`} close={close}>
        {parts.slice(0, keyed.type === 'stream' ? undefined : 2).map((part, i) => (
          <Part key={i} part={part} length={lengths?.[i] ?? part.length} />
        ))}
        <footer>
          <button type="button" onClick={close}>
            {mayRemove ? 'Cancel' : 'Close'}
          </button>
          {mayRemove && <Action kind="danger" label="Remove" run={remove} />}
        </footer>
      </Dialog>
    );
  }
  const fields = container.editFields.map((name): [string, string] => [
    name,
    element.parts[container.columns.indexOf(name)],
  ]);
  const save = (values: readonly string[]): Promise<unknown> =>
    make(edit(keyed.name, element, values));
  return (
    <Editor
      title={`Edit ${container.noun}`}
      fields={fields}
      label="Save"
      save={save}
      close={close}
      remove={may(needs.remove) ? () => setLeaving(true) : undefined}
    />
  );
}

function Part({ length, part }: { length: number; part: string }): VNode {
  if (length <= inlineBytesMax) {
    return (
      <p>
        <Bytes of={part} max={inlineBytesMax} />
      </p>
    );
  }
  const name =
    length > part.length ? `The first ${bytes(part.length)} of ${bytes(length)}` : bytes(length);
  const shown = length > part.length ? withoutHalfLetter(part) : part;
  return <BytesField name={name} draft={draftOf(shown)} change={() => {}} isLong isFixed />;
}
