/** The panel for the selected key: its metadata, value and actions. */
import type { VNode } from 'preact';
import { bytesOf, fieldsOf, numberOf } from '../../../common/replies/reply.ts';
import { promptCommand, shellCommand } from '../../../common/replies/text.ts';
import { bytes, count, span, unknown } from '../../../common/replies/units.ts';
import { containers } from '../model/containers.ts';
import { infoFacts, jsonType, moduleTypes, seriesType, typeLabel } from '../model/key-types.ts';
import { readShownKey, type ShownKey } from '../model/shown-key.ts';
import { ApiError, type CommandTarget, run, runOne, type Session, UnansweredError } from './api.ts';
import { KeyActions } from './editing/key-actions.tsx';
import { KeepsUnsaved } from './editing/unsaved.tsx';
import { ElementsOf, readFirstPage } from './elements.tsx';
import { useLoaded } from './hooks.ts';
import { JsonTree } from './json/tree.tsx';
import { type May, MayContext, readKeyMay } from './may.ts';
import { Bytes, CopyButton, Empty, Fact, Failure, Loading } from './parts.tsx';
import { sizeSamples } from './scan.ts';
import { Series } from './series.tsx';
import { StreamGroups } from './stream-groups.tsx';
import { StringValue } from './string-value.tsx';

export interface KeyPanelProps {
  readonly name: string;
  readonly database: number;
  readonly session: Session;
  /** Called when the key may have changed. */
  readonly changed: () => void;
  readonly close: () => void;
  readonly renamed: (name: string) => void;
}

export interface OpenKey {
  readonly name: string;
  readonly target: CommandTarget;
  readonly type: string;
  readonly size: number;
  /** After this time, a key of this name may be another one, such as the next holder's lock. */
  readonly deadlineMs: number;
  readonly shown: ShownKey;
  /** A new object each time the key is read. Child components reload their data when it changes. */
  readonly revision: object;
  /** Reads the key again. */
  readonly changed: () => void;
}

/** For each type, the command that reads the whole value. Used by the "Copy as command" button. */
const readers: Readonly<Record<string, (name: string) => string[]>> = {
  string: (name) => ['GET', name],
  hash: (name) => ['HGETALL', name],
  list: (name) => ['LRANGE', name, '0', '-1'],
  set: (name) => ['SMEMBERS', name],
  zset: (name) => ['ZRANGE', name, '0', '-1', 'WITHSCORES'],
  stream: (name) => ['XRANGE', name, '-', '+'],
  array: (name) => ['ARSCAN', name, '0', '18446744073709551614'],
  vectorset: (name) => ['VRANGE', name, '-', '+'],
  [jsonType]: (name) => ['JSON.GET', name],
  [seriesType]: (name) => ['TS.RANGE', name, '-', '+'],
};

export function KeyPanel(props: KeyPanelProps): VNode {
  return (
    <KeepsUnsaved>
      <KeyContents {...props} />
    </KeepsUnsaved>
  );
}

function KeyContents({ changed, close, database, name, renamed, session }: KeyPanelProps): VNode {
  const target = { database, isRedirected: true };
  const { again, error, value } = useLoaded(() => readKey(name, target), [name, database]);
  const header = (
    <header class="bar">
      <button type="button" class="plain back" onClick={close} aria-label="Close key">
        ✕
      </button>
      <h2>
        <Bytes of={name} />
      </h2>
      <CopyButton text={promptCommand([name])} label="Copy name" />
    </header>
  );
  if (value === undefined || value.type === 'none') {
    const isGone = value !== undefined;
    return (
      <>
        {header}
        {error && <Failure text={error} again={again} />}
        {isGone && <Empty>This key does not exist. It may have expired or been deleted.</Empty>}
        {!isGone && !error && <Loading what="the value" />}
      </>
    );
  }
  const { deadlineMs, shown, size, type } = value;
  const key: OpenKey = {
    ...{ deadlineMs, name, shown, size, target, type },
    revision: value,
    changed() {
      again();
      changed();
    },
  };
  const reader = readers[value.type]?.(name);
  return (
    <MayContext.Provider value={value.may}>
      {header}
      {error && <Failure text={error} again={again} />}
      <dl class="facts">
        <Fact name="Type">
          {typeLabel(value.type)}{' '}
          <span class="quiet">{moduleTypes.has(value.type) ? value.type : value.encoding}</span>
        </Fact>
        {value.type === 'string' && <Fact name="Length">{bytes(value.size)}</Fact>}
        {value.type in containers && <Fact name="Elements">{count(value.size)}</Fact>}
        <Fact name="Memory">{bytes(value.bytes)}</Fact>
        <Fact name="TTL">{value.expiresMs < 0 ? 'none' : span(value.expiresMs / 1000)}</Fact>
        <Fact name="Idle">{span(value.idle)}</Fact>
        {value.type === 'vectorset' && <VectorFacts keyed={key} />}
      </dl>
      <KeyActions keyed={key} expiresMs={value.expiresMs} close={close} renamed={renamed}>
        {reader && (
          <CopyButton
            text={shellCommand(reader, session.address, {
              database,
              isCluster: session.kind === 'cluster',
            })}
            label="Copy as command"
          />
        )}
      </KeyActions>
      {value.type === 'stream' && <StreamGroups keyed={key} />}
      <ValueOf keyed={key} />
    </MayContext.Provider>
  );
}

function VectorFacts({ keyed: { name, target, revision } }: { keyed: OpenKey }): VNode {
  const { value } = useLoaded(
    async () => fieldsOf(await runOne(['VINFO', name], target)),
    [revision],
  );
  return (
    <>
      <Fact name="Dimensions">{count(numberOf(value?.get('vector-dim')))}</Fact>
      <Fact name="Quantization">{bytesOf(value?.get('quant-type')) || unknown}</Fact>
    </>
  );
}

function InfoFacts({ command, keyed }: { command: string; keyed: OpenKey }): VNode {
  const { again, error, value } = useLoaded(
    async () => infoFacts(await runOne([command, keyed.name], keyed.target)),
    [keyed.revision],
  );
  if (error) return <Failure text={error} again={again} />;
  if (value === undefined) return <Loading what="the value" />;
  return (
    <dl class="facts value words">
      {value.map(([name, text]) => (
        <Fact key={name} name={name}>
          {text}
        </Fact>
      ))}
    </dl>
  );
}

function ValueOf({ keyed }: { keyed: OpenKey }): VNode {
  if (keyed.type === 'string') return <StringValue keyed={keyed} />;
  if (keyed.type === jsonType) return <JsonTree keyed={keyed} />;
  if (keyed.type === seriesType) return <Series keyed={keyed} />;
  const command = moduleTypes.get(keyed.type)?.infoCommand;
  if (command !== undefined) return <InfoFacts key={command} keyed={keyed} command={command} />;
  const container = containers[keyed.type];
  if (container === undefined)
    return <Empty>The console cannot display this type. Use the Commands view to read it.</Empty>;
  return <ElementsOf key={keyed.type} keyed={keyed} container={container} />;
}

interface KeyFacts {
  readonly type: string;
  readonly encoding: string;
  readonly size: number;
  readonly bytes: number;
  readonly expiresMs: number;
  /** When the key expires by the browser's clock, or infinity. */
  readonly deadlineMs: number;
  readonly idle: number;
  readonly shown: ShownKey;
  readonly may: May;
}

async function readKey(name: string, target: CommandTarget): Promise<KeyFacts> {
  const type = bytesOf(await runOne(['TYPE', name], target));
  const sizeCommand = type === 'string' ? 'STRLEN' : containers[type]?.sizeCommand;
  const askedMs = Date.now();
  const replies = await run(
    [
      ['OBJECT', 'IDLETIME', name],
      ['OBJECT', 'ENCODING', name],
      ['MEMORY', 'USAGE', name, 'SAMPLES', sizeSamples],
      ['PTTL', name],
      ...(sizeCommand === undefined ? [] : [[sizeCommand, name]]),
    ],
    target,
  );
  const [idle, encoding, memory, expires, size] = replies;
  // This precedes the reads of the views, so a change in between refuses an action.
  const shown = await readShownKey({
    ...{ name, type, size: numberOf(size) },
    run: (commands) => run(commands, target),
    firstPage: (container) => readFirstPage(container, { name, target }).catch(noElements),
  });
  return {
    shown,
    may: await readKeyMay(name, type, target.database ?? 0),
    type,
    encoding: bytesOf(encoding),
    size: numberOf(size),
    bytes: numberOf(memory),
    expiresMs: numberOf(expires),
    deadlineMs: numberOf(expires) >= 0 ? askedMs + numberOf(expires) : Number.POSITIVE_INFINITY,
    idle: numberOf(idle),
  };
}

/** If the server refuses to list the elements, none are shown, and the list has the error. */
function noElements(reason: unknown): [] {
  if (reason instanceof ApiError && !(reason instanceof UnansweredError)) return [];
  throw reason;
}
