/** Shows a string value in pages, as text, indented JSON or hex. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { isUnicode, unicodeText } from '../../../common/base/byte-text.ts';
import { bytesOf } from '../../../common/replies/reply.ts';
import { bytes } from '../../../common/replies/units.ts';
import { hexLines, indentedJson } from '../model/string-forms.ts';
import { runOne } from './api.ts';
import { makeChange } from './changes.ts';
import { Editor } from './editor.tsx';
import { useLoaded } from './hooks.ts';
import type { OpenKey } from './key.tsx';
import { useMay } from './may.ts';
import { Bytes, Empty, Failure, Loading, Tabs } from './parts.tsx';

const pageBytes = 32_768;

type Form = 'text' | 'json' | 'hex';

export function StringValue({ keyed }: { keyed: OpenKey }): VNode {
  const { changed, name, target, size } = keyed;
  const may = useMay();
  const [start, setStart] = useState(0);
  const [chosen, setForm] = useState<Form>();
  const [isOpen, setOpen] = useState(false);
  const { error, value } = useLoaded(
    async () => bytesOf(await runOne(['GETRANGE', name, start, start + pageBytes - 1], target)),
    [name, start, keyed],
  );
  if (value === undefined) return error ? <Failure text={error} /> : <Loading what="the value" />;
  const isWhole = size <= pageBytes;
  const json = isWhole && isUnicode(value) ? indentedJson(unicodeText(value)) : undefined;
  const form = chosen ?? (json !== undefined ? 'json' : 'text');
  const save = async ([next]: readonly string[]): Promise<void> => {
    const bases = [{ command: ['GET', name], reply: value }];
    const commands = [['SET', name, next, 'KEEPTTL']];
    await makeChange(keyed, { bases, commands }, may);
    changed();
  };
  return (
    <>
      <div class="bar">
        <Tabs
          label="Format"
          tabs={{ text: 'Text', ...(json === undefined ? {} : { json: 'JSON' }), hex: 'Hex' }}
          chosen={form}
          choose={(next) => setForm(next as Form)}
        />
        {may('set') && isWhole && (
          <button type="button" onClick={() => setOpen(true)}>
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
          {form === 'hex' && hexLines(value, start).join('\n')}
          {form === 'text' && <TextOf value={value} max={pageBytes} />}
        </pre>
      )}
      {isOpen && (
        <Editor
          title="Edit value"
          fields={[['Value', value]]}
          label="Save"
          save={save}
          close={() => setOpen(false)}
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
