/** The dialogs that show, replace, add and remove one value of a JSON document. */
import type { VNode } from 'preact';
import { shownText } from '../../../../common/replies/text.ts';
import { bytes } from '../../../../common/replies/units.ts';
import type { Change } from '../../model/edits.ts';
import {
  addition,
  editedBytesMax,
  isWritten,
  pathOf,
  readCurrent,
  removal,
  replacement,
  type TreeNode,
} from '../../model/json-tree.ts';
import { indentedJson } from '../../model/string-forms.ts';
import { runAll } from '../api.ts';
import { useEditing } from '../editing/changes.ts';
import { Editor } from '../editing/editor.tsx';
import { useLoaded } from '../hooks.ts';
import type { OpenKey } from '../key.tsx';
import { useMay } from '../may.ts';
import { Action, Bytes, Dialog, Failure } from '../parts.tsx';
import { TextOf } from '../string-value.tsx';

export type JsonEdit =
  | { readonly is: 'add' | 'open'; readonly node: TreeNode }
  | { readonly is: 'remove'; readonly node: TreeNode; readonly parent: TreeNode };

interface JsonDialogProps {
  readonly keyed: OpenKey;
  readonly edit: JsonEdit;
  readonly close: () => void;
}

const valueField = 'Value (JSON)';

export function JsonDialog(props: JsonDialogProps): VNode {
  const { edit, keyed } = props;
  const editing = useEditing(keyed);
  const close = (): void => {
    props.close();
    editing.finish();
  };
  const { node } = edit;
  const isMember = edit.is === 'add' && node.kind === 'object';
  const make = async (change: Change): Promise<void> => {
    if (!isWritten(await editing.make(change))) {
      const exists = isMember ? 'A member with this name exists, the' : 'The';
      throw new Error(
        `Nothing was written. ${exists} document has changed, or the value is nested too deeply.`,
      );
    }
  };
  if (edit.is !== 'add') return <ExistingValue {...props} close={close} make={make} />;
  return (
    <Editor
      title={`Add to ${shownText(pathOf(node.steps), 60)}`}
      fields={(isMember ? ['Name', valueField] : [valueField]).map((name) => [name, ''])}
      label="Add"
      save={(values) => make(addition(keyed.name, node, values))}
      close={close}
    />
  );
}

interface ExistingProps extends JsonDialogProps {
  readonly make: (change: Change) => Promise<void>;
}

function ExistingValue({ close, edit, keyed, make }: ExistingProps): VNode | null {
  const { name, target } = keyed;
  const { node } = edit;
  const may = useMay();
  const path = shownText(pathOf(node.steps), 60);
  const { again, error, value } = useLoaded(
    () => readCurrent((commands) => runAll(commands, target), name, node.steps),
    [edit],
  );
  if (value === undefined) {
    return error === undefined ? null : (
      <Dialog title={path} close={close}>
        <Failure text={error} again={again} />
      </Dialog>
    );
  }
  const { basis, text } = value;
  if (edit.is === 'remove') {
    const remove = (): Promise<void> => make(removal(name, edit.parent, node, basis)).then(close);
    return (
      <Dialog title={`Remove ${path}?`} close={close}>
        <p>{text === undefined ? `A value of ${bytes(value.bytes)}.` : <Bytes of={text} />}</p>
        <footer>
          <button type="button" onClick={close}>
            Cancel
          </button>
          <Action kind="danger" label="Remove" run={remove} />
        </footer>
      </Dialog>
    );
  }
  const indented = text && (indentedJson(text) ?? text);
  if (indented === undefined || !may('json.set')) {
    return (
      <Dialog title={path} close={close}>
        {indented === undefined ? (
          <p>
            This value takes {bytes(value.bytes)}, and the console opens at most{' '}
            {bytes(editedBytesMax)} at once.{' '}
            {node.kind === 'string' ? 'Use the Commands view.' : 'Expand it to reach its parts.'}
          </p>
        ) : (
          <pre class="value">
            <TextOf value={indented} max={editedBytesMax} />
          </pre>
        )}
      </Dialog>
    );
  }
  return (
    <Editor
      title={`Edit ${path}`}
      fields={[[valueField, indented]]}
      label="Save"
      save={([next]) => make(replacement(name, node, basis, next))}
      close={close}
    />
  );
}
