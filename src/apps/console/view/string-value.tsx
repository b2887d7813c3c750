/** Shows a string value in pages, as text, indented JSON or hex. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { isUnicode, unicodeText } from '../../../common/base/byte-text.ts';
import { bytesOf } from '../../../common/replies/reply.ts';
import { bytes } from '../../../common/replies/units.ts';
import {
  hexLines,
  indentedJson,
  overhangBytes,
  stringPageBytes as pageBytes,
  textPage,
} from '../model/string-forms.ts';
import { runOne } from './api.ts';
import { useEditing } from './editing/changes.ts';
import { Editor } from './editing/editor.tsx';
import { useLoaded } from './hooks.ts';
import type { OpenKey } from './key.tsx';
import { useMay } from './may.ts';
import { Bytes, Empty, Failure, Loading, Tabs } from './parts.tsx';

type Form = 'text' | 'json' | 'hex';

export function StringValue({ keyed }: { keyed: OpenKey }): VNode {
  const { name, revision, target, size } = keyed;
  const { finish, make } = useEditing(keyed);
  const may = useMay();
  const [chosenStart, setStart] = useState(0);
  const start = chosenStart < size ? chosenStart : 0;
  const [chosen, setForm] = useState<Form>();
  // The edit is based on the value that the editor opened with, whatever is read later.
  const [edited, setEdited] = useState<string>();
  const {
    again,
    error,
    value: page,
  } = useLoaded(async () => {
    const range = ['GETRANGE', name, start, start + pageBytes + overhangBytes - 1];
    return { start, bytes: bytesOf(await runOne(range, target)) };
  }, [name, start, revision]);
  if (page === undefined)
    return error ? <Failure text={error} again={again} /> : <Loading what="the value" />;
  const value = page.bytes.slice(0, pageBytes);
  const isWhole = size <= pageBytes;
  const json = isWhole && isUnicode(value) ? indentedJson(unicodeText(value)) : undefined;
  const form = chosen ?? (json !== undefined ? 'json' : 'text');
  const save = ([next]: readonly string[]): Promise<unknown> =>
    make({
      bases: [{ command: ['GET', name], reply: edited ?? null }],
      commands: [['SET', name, next, 'KEEPTTL']],
    });
  const close = (): void => {
    setEdited(undefined);
    finish();
  };
  return (
    <>
      {error && <Failure text={error} again={again} />}
      <div class="bar">
        <Tabs
          label="Format"
          tabs={{ text: 'Text', ...(json === undefined ? {} : { json: 'JSON' }), hex: 'Hex' }}
          chosen={form}
          choose={(next) => setForm(next as Form)}
        />
        {may('set') && isWhole && (
          <button type="button" onClick={() => setEdited(value)}>
            Edit…
          </button>
        )}
        {!isWhole && <Pages start={start} size={size} choose={setStart} />}
      </div>
      {size === 0 ? (
        <Empty>The string is empty.</Empty>
      ) : (
        <pre class="value">
          {form === 'json' && json}
          {form === 'hex' && hexLines(value, page.start).join('\n')}
          {form === 'text' && (
            <TextOf value={textPage(page.bytes, page.start)} max={page.bytes.length} />
          )}
        </pre>
      )}
      {edited !== undefined && (
        <Editor
          title="Edit value"
          fields={[['Value', edited]]}
          label="Save"
          save={save}
          close={close}
        />
      )}
    </>
  );
}

/** Shows a multi-line value. Line breaks stay as they are; other unprintable bytes are escaped. */
export function TextOf({ max, value }: { max: number; value: string }): VNode {
  return (
    <>
      {value.split('\n').map((line, i) => (
        <span key={i}>
          {i > 0 && '\n'}
          {line !== '' && <Bytes of={line} max={max} />}
        </span>
      ))}
    </>
  );
}

interface PagesProps {
  readonly start: number;
  readonly size: number;
  readonly choose: (start: number) => void;
}

function Pages({ choose, size, start }: PagesProps): VNode {
  const end = Math.min(start + pageBytes, size);
  return (
    <span>
      <button type="button" disabled={start === 0} onClick={() => choose(start - pageBytes)}>
        Previous
      </button>{' '}
      {bytes(start)} to {bytes(end)} of {bytes(size)}{' '}
      <button type="button" disabled={end === size} onClick={() => choose(end)}>
        Next
      </button>
    </span>
  );
}
