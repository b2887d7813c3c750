/** Set TTL, Rename and Delete. Each acts only on the key as it was shown. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { numberOf } from '../../../../common/replies/reply.ts';
import { shownText } from '../../../../common/replies/text.ts';
import { bytes, counted, span } from '../../../../common/replies/units.ts';
import { containers } from '../../model/containers.ts';
import type { Change } from '../../model/edits.ts';
import { typeLabel } from '../../model/key-types.ts';
import type { OpenKey } from '../key.tsx';
import { useMay } from '../may.ts';
import { Action, Bytes, Dialog } from '../parts.tsx';
import { type Editing, useEditing } from './changes.ts';
import { Editor } from './editor.tsx';

interface KeyActionsProps {
  readonly keyed: OpenKey;
  readonly expiresMs: number;
  readonly close: () => void;
  readonly renamed: (name: string) => void;
  readonly children: VNode | undefined;
}

export function KeyActions({ children, close, expiresMs, keyed, renamed }: KeyActionsProps): VNode {
  const [asks, setAsks] = useState<'expire' | 'rename' | 'delete'>();
  const may = useMay();
  const { changed, name, shown } = keyed;
  const { finish, make: makeAny } = useEditing(keyed);
  const make = (change: Change): ReturnType<Editing['make']> =>
    makeAny({ ...change, bases: [...shown.value, ...shown.expiry] });
  const shut = (): void => {
    setAsks(undefined);
    finish();
  };
  const remove = (): Promise<void> =>
    make({ commands: [[may('unlink') ? 'UNLINK' : 'DEL', name]] })
      .then(shut)
      .then(close);
  const rename = async ([to]: readonly string[]): Promise<void> => {
    const reply = await make({ commands: [['RENAMENX', name, to]], newKey: to });
    if (numberOf(reply) === 0) throw new Error('A key with this name already exists.');
    renamed(to);
  };
  return (
    <div class="bar actions">
      {may('expire') && (
        <button type="button" onClick={() => setAsks('expire')}>
          Set TTL…
        </button>
      )}
      {may('renamenx') && (
        <button type="button" onClick={() => setAsks('rename')}>
          Rename…
        </button>
      )}
      {(may('unlink') || may('del')) && (
        <button type="button" class="danger" onClick={() => setAsks('delete')}>
          Delete…
        </button>
      )}
      {children}
      <button type="button" class="plain" onClick={changed}>
        Refresh
      </button>
      {asks === 'expire' && <Expiry name={name} make={make} expiresMs={expiresMs} close={shut} />}
      {asks === 'rename' && (
        <Editor
          title="Rename key"
          fields={[['New name', name]]}
          label="Rename"
          save={rename}
          close={shut}
        />
      )}
      {asks === 'delete' && (
        <Dialog title="Delete this key?" close={shut}>
          <p>
            <Bytes of={name} />
          </p>
          <p>
            Type: {typeLabel(keyed.type)}
            {keyed.type === 'string' && `, ${bytes(keyed.size)}`}
            {keyed.type in containers && `, ${counted(keyed.size, 'element')}`}. This cannot be
            undone.
          </p>
          <footer>
            <button type="button" onClick={shut}>
              Cancel
            </button>
            <Action kind="danger" label="Delete" run={remove} />
          </footer>
        </Dialog>
      )}
    </div>
  );
}

interface ExpiryProps {
  readonly name: string;
  readonly make: Editing['make'];
  readonly expiresMs: number;
  readonly close: () => void;
}

function Expiry({ close, expiresMs, make, name }: ExpiryProps): VNode {
  const [seconds, setSeconds] = useState(
    expiresMs >= 0 ? String(Math.ceil(expiresMs / 1000)) : '3600',
  );
  const mayPersist = useMay()('persist') && expiresMs >= 0;
  const isNumber = /^[1-9]\d{0,14}$/.test(seconds);
  const apply =
    (...command: string[]) =>
    (): Promise<void> =>
      make({ commands: [command] }).then(close);
  return (
    <Dialog title={`TTL of ${shownText(name, 40)}`} close={close}>
      <label>
        Seconds from now
        <input
          inputMode="numeric"
          value={seconds}
          onInput={(event) => setSeconds(event.currentTarget.value.trim())}
        />
      </label>
      <p class="quiet">
        {isNumber
          ? `The key will expire in ${span(Number(seconds))}.`
          : 'Enter a positive integer.'}
      </p>
      <footer>
        {mayPersist && <Action label="Remove TTL" run={apply('PERSIST', name)} />}
        <button type="button" onClick={close}>
          Cancel
        </button>
        <Action kind="main" label="Set" isOff={!isNumber} run={apply('EXPIRE', name, seconds)} />
      </footer>
    </Dialog>
  );
}
