/** A JSON document as a tree. Children are loaded page by page when their parent is opened. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { byteText } from '../../../../common/base/byte-text.ts';
import { shownText } from '../../../../common/replies/text.ts';
import { bytes, counted, grouped, unknown } from '../../../../common/replies/units.ts';
import {
  isContainer,
  memberNames,
  pathOf,
  readNodes,
  type Step,
  type TreeNode,
} from '../../model/json-tree.ts';
import { runAll, runOne } from '../api.ts';
import { type Loaded, useLoaded } from '../hooks.ts';
import type { OpenKey } from '../key.tsx';
import { useMay } from '../may.ts';
import { Pager } from '../pager.tsx';
import { Bytes, Empty, Failure, Loading } from '../parts.tsx';
import { JsonDialog, type JsonEdit } from './dialogs.tsx';

const childrenPerPage = 100;

interface BranchProps {
  readonly keyed: OpenKey;
  readonly node: TreeNode;
  readonly ask: (edit: JsonEdit) => void;
}

function useNodes(keyed: OpenKey, paths: readonly (readonly Step[])[]): Loaded<TreeNode[]> {
  const { name, target, revision } = keyed;
  return useLoaded(
    () => readNodes((commands) => runAll(commands, target), name, paths),
    [revision, paths.map(pathOf).join()],
  );
}

export function JsonTree({ keyed }: { keyed: OpenKey }): VNode {
  const [edit, setEdit] = useState<JsonEdit>();
  const { again, error, value } = useNodes(keyed, [[]]);
  if (error) return <Failure text={error} again={again} />;
  if (value === undefined) return <Loading what="the document" />;
  if (value.length === 0) return <Empty>This key no longer exists.</Empty>;
  return (
    <>
      <ul class="tree" aria-label="Document">
        <Branch keyed={keyed} node={value[0]} ask={setEdit} />
      </ul>
      {edit && <JsonDialog keyed={keyed} edit={edit} close={() => setEdit(undefined)} />}
    </>
  );
}

function Branch({ parent, ...props }: BranchProps & { parent?: TreeNode }): VNode {
  const { ask, node } = props;
  const may = useMay();
  const [isOpen, setOpen] = useState(parent === undefined);
  const path = shownText(pathOf(node.steps));
  const step = node.steps.at(-1) ?? '$';
  const name = typeof step === 'number' ? <span class="quiet">{step}</span> : <Bytes of={step} />;
  const action = (label: string, edit: JsonEdit): VNode => (
    <button type="button" class="plain" aria-label={`${label} ${path}`} onClick={() => ask(edit)}>
      {label.split(' ')[0]}
    </button>
  );
  const mayAdd = isContainer(node) && may(node.kind === 'array' ? 'json.arrappend' : 'json.set');
  return (
    <li>
      <div class="branch">
        {isContainer(node) ? (
          <button
            type="button"
            class="name"
            aria-label={path}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            {name}
          </button>
        ) : (
          <span class="name">{name}</span>
        )}
        <span class="content">
          <Summary node={node} />
        </span>
        <span class="edits">
          {mayAdd && action('Add to', { is: 'add', node })}
          {action(may('json.set') ? 'Edit' : 'View', { is: 'open', node })}
          {parent && may('json.del') && action('Remove', { is: 'remove', node, parent })}
        </span>
      </div>
      {isOpen && node.kind === 'object' && <Members {...props} />}
      {isOpen && node.kind === 'array' && (
        <Children {...props} total={node.size} stepAt={(index) => index} />
      )}
    </li>
  );
}

function Summary({ node: { kind, size, text } }: { node: TreeNode }): VNode {
  if (text !== undefined) return <Bytes of={text} max={200} />;
  const summaries: Readonly<Record<string, string>> = {
    object: `{ ${counted(size, 'member')} }`,
    array: `[ ${counted(size, 'element')} ]`,
    string: `string of ${bytes(size)}`,
  };
  return <span class="quiet">{summaries[kind] ?? unknown}</span>;
}

function Members(props: BranchProps): VNode {
  const { keyed, node } = props;
  const [wanted, setWanted] = useState('');
  const { again, error, value } = useLoaded(
    async () =>
      memberNames(await runOne(['JSON.OBJKEYS', keyed.name, pathOf(node.steps)], keyed.target)),
    [node],
  );
  if (error) return <Failure text={error} again={again} />;
  if (value === undefined) return <Loading what="members" />;
  const names = wanted === '' ? value : [byteText(wanted)];
  const isLarge = node.size > childrenPerPage;
  return (
    <>
      {(isLarge || wanted !== '') && (
        <div class="bar children">
          <input
            aria-label="Exact member name"
            placeholder="Exact member name"
            spellcheck={false}
            autocapitalize="none"
            onChange={(event) => setWanted(event.currentTarget.value)}
          />
          {value.length < node.size && (
            <span class="warn">
              Only the first {grouped(value.length)} members are listed. Find the others by name.
            </span>
          )}
        </div>
      )}
      <Children {...props} total={names.length} stepAt={(index) => names[index]} />
    </>
  );
}

interface ChildrenProps extends BranchProps {
  readonly total: number;
  readonly stepAt: (index: number) => Step;
}

function Children({ ask, keyed, node, stepAt, total }: ChildrenProps): VNode {
  const [chosen, setPage] = useState(0);
  const pages = Math.ceil(total / childrenPerPage) || 1;
  const page = Math.min(chosen, pages - 1);
  const start = page * childrenPerPage;
  const length = Math.min(childrenPerPage, total - start);
  const paths = Array.from({ length }, (_, i) => [...node.steps, stepAt(start + i)]);
  const { again, error, isLoading, value } = useNodes(keyed, paths);
  const label = `Pages of ${shownText(pathOf(node.steps))}`;
  return (
    <div class="children">
      <Pager label={label} page={page} pages={pages} choose={setPage} />
      {error && <Failure text={error} again={again} />}
      {!error && value === undefined && <Loading what="values" />}
      {!error && !isLoading && total > 0 && value?.length === 0 && <Empty>Not found.</Empty>}
      <ul class={error ? 'stale' : undefined}>
        {value?.map((child) => (
          <Branch key={pathOf(child.steps)} keyed={keyed} node={child} parent={node} ask={ask} />
        ))}
      </ul>
    </div>
  );
}
