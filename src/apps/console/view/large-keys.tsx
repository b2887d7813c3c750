/**
 * The lists of the largest keys and of the hot keys. The largest keys are found by scanning all
 * keys. The hot keys come from HOTKEYS, which makes the server sample its load for a few seconds.
 */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import {
  bytesOf,
  fieldsOf,
  listOf,
  numberOf,
  pairsOf,
  type Reply,
} from '../../../common/replies/reply.ts';
import { bytes, count, counted, micros } from '../../../common/replies/units.ts';
import { typeLabel } from '../model/key-types.ts';
import { type MeasuredKey, measureKeys } from '../model/memory/measure.ts';
import type { Missing } from '../model/topology.ts';
import { run, runOne } from './api.ts';
import { textOf, useLoaded, useUpdate } from './hooks.ts';
import type { KeyChanges } from './key-details.ts';
import type { KeyScope } from './keys.tsx';
import { useMay } from './may.ts';
import { Action, Bytes, Empty, Failure, Incomplete, RefreshButton } from './parts.tsx';
import { skippedNode, totalKeys, watchSlots } from './scan.ts';
import { Table } from './table.tsx';

const keptMax = 100;
const measuredSeconds = 10;

export interface RankedProps {
  readonly target: KeyScope;
  readonly open: string | undefined;
  readonly show: (name: string) => void;
  readonly changes: KeyChanges | undefined;
}

interface Ranking {
  readonly keys: readonly MeasuredKey[];
  readonly looked: number;
  readonly total: number;
  readonly isOn: boolean;
  readonly error?: string;
  readonly skipped: readonly Missing[];
}

export function LargeKeys(props: RankedProps & { refresh: () => void }): VNode {
  const { changes, open, refresh, show, target } = props;
  const mayScript = useMay()('eval_ro');
  const [ranking, setRanking] = useState<Ranking>({
    keys: [],
    looked: 0,
    total: Number.NaN,
    isOn: true,
    skipped: [],
  });
  const job = useRef({ isOn: false });
  const stop = (): void => {
    job.current.isOn = false;
    setRanking((old) => ({ ...old, isOn: false }));
  };
  useEffect(() => {
    const mine = { isOn: true };
    job.current = mine;
    rank({ ...target, mayScript }, (next) => {
      if (mine.isOn) setRanking(next);
      return mine.isOn;
    }).catch((error: unknown) => {
      if (mine.isOn) setRanking((old) => ({ ...old, isOn: false, error: textOf(error) }));
    });
    return () => {
      mine.isOn = false;
    };
  }, [target.database, target.nodes.join()]);
  const { error, isOn, keys, looked, skipped, total } = ranking;
  useUpdate(() => {
    if (changes?.database !== target.database) return;
    if (isOn) return refresh();
    const others = keys.filter(({ name }) => !changes.keys.some((key) => key.name === name));
    setRanking({
      ...ranking,
      keys: largest(
        others,
        changes.keys.filter(({ type }) => type !== 'none'),
      ),
    });
  }, changes);
  return (
    <>
      {error && <Failure text={error} />}
      <Incomplete skipped={skipped} />
      {keys.length === 0 && total === 0 && !isOn && !error && (
        <Empty>This database is empty.</Empty>
      )}
      <Table
        label="Largest keys"
        rows={keys}
        idOf={(key) => key.name}
        open={({ name }) => show(name)}
        openId={open}
        columns={[
          { title: 'Key', cell: (key) => <Bytes of={key.name} max={160} /> },
          { title: 'Type', width: '7.4rem', cell: (key) => typeLabel(key.type) },
          { title: 'Memory', width: '5.8rem', isNumber: true, cell: (key) => bytes(key.bytes) },
        ]}
      />
      <p class="status" role="status">
        Scanned{' '}
        {total >= 0 ? `${count(looked)} of ${counted(total, 'key')}` : counted(looked, 'key')}.{' '}
        {isOn ? (
          <button type="button" onClick={stop}>
            Stop
          </button>
        ) : (
          <RefreshButton refresh={refresh} />
        )}
      </p>
    </>
  );
}

/** Scans all keys and reports progress to `show`. The scan is cancelled if `show` returns false. */
async function rank(
  { database, nodes, ...pace }: KeyScope & { mayScript: boolean },
  show: (ranking: Ranking) => boolean,
): Promise<void> {
  const targets = nodes.map((node) => ({ node, database }));
  const movedSlots = await watchSlots(nodes);
  const total = await totalKeys(targets);
  let skipped: Missing[] = [];
  let keys: MeasuredKey[] = [];
  let looked = 0;
  const bytesMin = (): number => keys[keptMax - 1]?.bytes ?? 0;
  for (const target of targets) {
    const { node } = target;
    const steps = measureKeys({ run: (commands) => run(commands, target), ...pace, bytesMin });
    try {
      for await (const step of steps) {
        keys = largest(keys, step.keys);
        looked += step.scanned;
        if (looked > total) looked = total;
        if (!show({ keys, looked, total, skipped, isOn: true })) return;
      }
    } catch (error) {
      skipped = [...skipped, skippedNode(node, error)];
    }
  }
  skipped = [...skipped, ...(await movedSlots())];
  show({ keys, looked: total >= 0 ? total : looked, total, skipped, isOn: false });
}

/** Merges new keys into the ranking. SCAN may return a key more than once. */
function largest(keys: readonly MeasuredKey[], more: readonly MeasuredKey[]): MeasuredKey[] {
  const known = new Set(keys.map((key) => key.name));
  return [...keys, ...more.filter(({ name }) => !known.has(name))]
    .sort((a, b) => b.bytes - a.bytes)
    .slice(0, keptMax);
}

interface Measured {
  readonly isOn: boolean;
  readonly seconds: number;
  readonly keys: readonly {
    readonly name: string;
    readonly micros: number;
    readonly bytes: number;
  }[];
}

export function BusyKeys({ open, target, show }: RankedProps): VNode {
  const may = useMay();
  const [node, setNode] = useState(target.nodes[0]);
  const { again, error, value } = useLoaded(
    async () => readMeasured(await runOne(['HOTKEYS', 'GET'], { node })),
    [node],
    1000,
  );
  if (!may('hotkeys|start')) return <Empty>This view requires permission to run HOTKEYS.</Empty>;
  const start = (): Promise<unknown> => {
    const metrics = ['METRICS', '2', 'CPU', 'NET'];
    const command = ['HOTKEYS', 'START', ...metrics, 'COUNT', '50', 'DURATION', measuredSeconds];
    return runOne(command, { node }).then(again);
  };
  return (
    <>
      <div class="bar">
        {target.nodes.length > 1 && (
          <select
            aria-label="Node"
            value={node}
            onChange={(event) => setNode(event.currentTarget.value)}
          >
            {target.nodes.map((address) => (
              <option key={address}>{address}</option>
            ))}
          </select>
        )}
        <Action
          label={`Measure for ${measuredSeconds} s`}
          isOff={value?.isOn === true}
          run={start}
        />
      </div>
      {error && <Failure text={error} />}
      {value === undefined ? (
        <Empty>Start a measurement to find the keys that use the most CPU time and traffic.</Empty>
      ) : (
        <Table
          label="Hot keys"
          rows={value.keys}
          idOf={(key) => key.name}
          open={({ name }) => show(name)}
          openId={open}
          columns={[
            { title: 'Key', cell: (key) => <Bytes of={key.name} max={160} /> },
            { title: 'CPU', width: '5.8rem', isNumber: true, cell: (key) => micros(key.micros) },
            { title: 'Traffic', width: '5.2rem', isNumber: true, cell: (key) => bytes(key.bytes) },
          ]}
        />
      )}
      {value && (
        <p class="status" role="status">
          {value.isOn ? 'Measuring' : 'Measured'} for {Math.round(value.seconds)} s
        </p>
      )}
    </>
  );
}

function readMeasured(reply: Reply): Measured | undefined {
  const [first] = listOf(reply);
  if (first === undefined) return undefined;
  const facts = fieldsOf(first);
  const times = new Map(pairsOf(facts.get('by-cpu-time-us')).map(([k, v]) => [bytesOf(k), v]));
  const traffic = new Map(pairsOf(facts.get('by-net-bytes')).map(([k, v]) => [bytesOf(k), v]));
  const names = [...new Set([...times.keys(), ...traffic.keys()])];
  return {
    isOn: numberOf(facts.get('tracking-active')) === 1,
    seconds: numberOf(facts.get('collection-duration-ms')) / 1000,
    keys: names.map((name) => ({
      name,
      micros: numberOf(times.get(name)),
      bytes: numberOf(traffic.get(name)),
    })),
  };
}
