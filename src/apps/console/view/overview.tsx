/**
 * The Overview view: problems that need attention, metrics over time, and time spent per command.
 */
import type { VNode } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { Info } from '../../../common/replies/info.ts';
import { bytesOf, errorOf } from '../../../common/replies/reply.ts';
import { shownText } from '../../../common/replies/text.ts';
import {
  bytes,
  count,
  counted,
  grouped,
  micros,
  span,
  type Unit,
} from '../../../common/replies/units.ts';
import { backupText } from '../../../tools/doctor/rules/backup-findings.ts';
import type { Finding } from '../../../tools/doctor/rules/health-findings.ts';
import { clusterSummary } from '../model/cluster-summary.ts';
import { type CommandTime, commandTimes } from '../model/command-time.ts';
import { findingsOf, hasOtherNodes, isRaft } from '../model/findings.ts';
import { History, secondsMs } from '../model/history.ts';
import { memberFacts } from '../model/raft.ts';
import { readSlowLog, type SlowCommand } from '../model/slow-log.ts';
import type { Topology } from '../model/topology.ts';
import { isSurveyed } from '../model/topology-findings.ts';
import { readHistory, readTopology, run } from './api.ts';
import type { ViewProps } from './app.tsx';
import { Chart } from './chart.tsx';
import { type Loaded, linkTo, noteInLink, useLoaded } from './hooks.ts';
import { useMay } from './may.ts';
import { Empty, Fact, Failure, Loading, Tabs } from './parts.tsx';
import { Table } from './table.tsx';

const ranges = { '10': '10 min', '60': '1 h', '360': '6 h', '1440': '24 h' };
const metricsIntervalMs = 1000;
const infoEveryMs = 5000;
const topologyEveryMs = 2500;
/** How long a slow command counts as recent. */
const recentSlowMs = 300_000;

export function Overview({ query }: ViewProps): VNode {
  const [range, setRange] = useState(query.get('range') ?? '10');
  const history = useHistory(Number(range) * 60_000);
  const { error, value } = useInfo();
  const topology = useLoaded(readTopology, [], topologyEveryMs);
  const choose = (chosen: string): void => {
    setRange(chosen);
    noteInLink('overview', { range: chosen });
  };
  // If the latest INFO request failed, the previous reply is stale.
  const current = error === undefined ? value : undefined;
  const nodes = topology.error === undefined ? topology.value : undefined;
  const failure = error ?? history.error ?? topology.error;
  const findings = useMemo(
    () =>
      current === undefined
        ? []
        : findingsOf({ ...current, history: history.value, topology: nodes }),
    [current, history.value, nodes],
  );
  const cluster = nodes?.kind === 'cluster' ? nodes : undefined;
  const isKnown =
    failure === undefined &&
    current !== undefined &&
    topology.value !== undefined &&
    isSurveyed(topology.value);
  return (
    <>
      {failure !== undefined && <Failure text={`Cannot read the server's status: ${failure}`} />}
      {findings.length > 0 && <Attention findings={findings} />}
      {findings.length === 0 && isKnown && <p class="fine">No problems detected.</p>}
      {current && <Coverage info={current.info} topology={topology.value} />}
      <div class="bar">
        <Tabs label="Time range" tabs={ranges} chosen={range} choose={choose} />
        <span class="quiet extra">Drag across a chart to see the events in that period.</span>
      </div>
      <Charts history={history.value} info={value?.info} isStale={history.error !== undefined} />
      {current && (
        <div class="columns">
          <TimeOfCommands rows={current.times} />
          {isSentinel(current.info) ? (
            <Watched info={current.info} />
          ) : (
            <Facts info={current.info} cluster={cluster} />
          )}
        </div>
      )}
      {current === undefined && error === undefined && <Loading what="statistics" />}
    </>
  );
}

/** Says what the overview leaves out. */
function Coverage({
  info,
  topology,
}: {
  info: Info;
  topology: Topology | undefined;
}): VNode | null {
  const isPartial = hasOtherNodes({ info, topology });
  const checks = isRaft(info) ? 'memory and CPU' : 'memory, CPU and slow commands';
  const mayReadSlowLog = useMay()('slowlog|get');
  if (!isPartial && mayReadSlowLog) return null;
  return (
    <p class="quiet">
      {isPartial &&
        `The charts, the command times and the checks of ${checks} cover only this node. `}
      {isRaft(info) && "Slow commands are those of this group's leader. "}
      {!mayReadSlowLog && 'Slow commands are not checked, because you may not read the slow log.'}
    </p>
  );
}

/**
 * Loads the history of the server's metrics. It has one sample per second for short time ranges,
 * and one sample per minute for long ranges.
 */
function useHistory(rangeMs: number): { value: History; error: string | undefined } {
  const isShort = rangeMs <= secondsMs;
  const all = useRef({ isShort, history: new History() });
  if (all.current.isShort !== isShort) all.current = { isShort, history: new History() };
  const { error, value } = useLoaded(
    async () => {
      const known = all.current;
      const part = await readHistory(known.history.lastMs, isShort ? 1000 : 60_000);
      known.history = known.history.with(part);
      return known.history;
    },
    [isShort],
    isShort ? metricsIntervalMs : 60_000,
  );
  const shown = value ?? all.current.history;
  return {
    value: useMemo(() => shown.since(shown.lastMs - rangeMs), [shown, rangeMs]),
    error,
  };
}

interface Observation {
  readonly info: Info;
  readonly times: readonly CommandTime[];
  readonly slow: readonly SlowCommand[];
  readonly isSlowCut: boolean;
}

function useInfo(): Loaded<Observation> {
  const may = useMay();
  const before = useRef<Info>(undefined);
  return useLoaded(
    async () => {
      const [text, slowLog] = await run([
        ['INFO', 'everything'],
        ...(may('slowlog|get') ? [['SLOWLOG', 'GET', '32']] : []),
      ]);
      const refusal = errorOf(text);
      if (refusal !== undefined) throw new Error(refusal);
      const info = new Info(bytesOf(text));
      const times = commandTimes(info, before.current);
      before.current = info;
      const nowMs = info.number('server_time_usec') / 1000 || Date.now();
      const sinceMs = nowMs - recentSlowMs;
      const entries = readSlowLog(slowLog ?? []);
      const oldest = entries.at(-1);
      const isSlowCut = oldest !== undefined && oldest.id > 0 && oldest.atMs > sinceMs;
      return { info, times, slow: recentSlowCommands(entries, sinceMs), isSlowCut };
    },
    [],
    infoEveryMs,
  );
}

/** Returns the recent slow commands, excluding those that the console itself sent. */
function recentSlowCommands(slow: readonly SlowCommand[], sinceMs: number): SlowCommand[] {
  return slow.filter((command) => command.atMs > sinceMs && command.client !== 'console');
}

function Attention({ findings }: { findings: readonly Finding[] }): VNode {
  return (
    <ul class="findings" aria-label="Needs attention">
      {findings.map(({ level, text, view }) => (
        <li key={text} class={level}>
          {text} {view && <a href={`#/${view}`}>Details</a>}
        </li>
      ))}
    </ul>
  );
}

interface Drawing {
  readonly title: string;
  readonly unit: Unit;
  /** Line labels, keyed by the metric's name in the history. */
  readonly lines: Readonly<Record<string, string>>;
}

const drawings: readonly Drawing[] = [
  { title: 'Commands', unit: 'perSecond', lines: { requests: 'total', errors: 'errors' } },
  { title: 'Latency', unit: 'micros', lines: { p50: 'p50', p99: 'p99', p999: 'p99.9' } },
  { title: 'Memory', unit: 'bytes', lines: { memory: 'used', rss: 'RSS' } },
  { title: 'Clients', unit: 'count', lines: { clients: 'connected', blocked: 'blocked' } },
  { title: 'Network', unit: 'bytesPerSecond', lines: { netIn: 'in', netOut: 'out' } },
  {
    title: 'Expired and evicted keys',
    unit: 'perSecond',
    lines: { expired: 'expired', evicted: 'evicted' },
  },
];

const isSentinel = (info: Info): boolean => info.text('redis_mode') === 'sentinel';
/** The charts for a Sentinel, which has no keys and does not measure command latency. */
const ofSentinels: ReadonlySet<string> = new Set(['Commands', 'Clients', 'Network', 'CPU']);

interface ChartsProps {
  readonly history: History;
  readonly info: Info | undefined;
  readonly isStale: boolean;
}

function Charts({ history, info, isStale }: ChartsProps): VNode {
  const times = useMemo(() => history.times(), [history]);
  const charts = useMemo(() => {
    const all = drawn(history);
    return info && isSentinel(info) ? all.filter(({ title }) => ofSentinels.has(title)) : all;
  }, [history, info]);
  if (times.length === 0) return <Loading what="charts" />;
  const showEvents = (from: number, to: number): void => {
    location.hash = linkTo('events', { from: Math.round(from), to: Math.round(to) });
  };
  const limit = info?.number('maxmemory') ?? 0;
  return (
    <div class={isStale ? 'charts stale' : 'charts'}>
      {charts.map((chart) => (
        <Chart
          key={chart.title}
          {...chart}
          times={times}
          isStale={isStale}
          chosen={showEvents}
          top={chart.title === 'Memory' && limit > 0 ? limit : 0}
        />
      ))}
    </div>
  );
}

function drawn(history: History): Pick<Parameters<typeof Chart>[0], 'title' | 'unit' | 'lines'>[] {
  const charts = drawings.map(({ lines, title, unit }) => ({
    title,
    unit,
    lines: Object.entries(lines).map(([id, name]) => ({ name, values: history.values(id) })),
  }));
  const misses = history.values('misses');
  const rate = history.values('hits').map((hits, i) => {
    const all = (hits ?? 0) + (misses[i] ?? 0);
    return all === 0 ? null : (100 * (hits ?? 0)) / all;
  });
  const cpu = history.values('cpu').map((share) => share && share * 100);
  const lag = history.values('lag');
  return [
    ...charts,
    { title: 'Hit rate', unit: 'percent', lines: [{ name: 'hit rate', values: rate }] },
    {
      title: 'CPU',
      unit: 'percent',
      lines: [{ name: 'main thread', values: cpu }],
    },
    ...(lag.some((value) => value !== null)
      ? [
          {
            title: 'Replication lag',
            unit: 'bytes' as const,
            lines: [{ name: 'lag', values: lag }],
          },
        ]
      : []),
  ];
}

function TimeOfCommands({ rows }: { rows: readonly CommandTime[] }): VNode {
  return (
    <section>
      <h2>Time by command</h2>
      {rows.length === 0 ? (
        <Empty>No commands ran in the last few seconds.</Empty>
      ) : (
        <Table
          label="Time by command"
          rows={rows.slice(0, 12)}
          idOf={(row) => row.name}
          columns={[
            { title: 'Command', cell: (row) => row.name.toUpperCase().replace('|', ' ') },
            {
              title: 'Share',
              isExtra: true,
              width: '7rem',
              cell: (row) => (
                <meter value={row.share} aria-label={`${Math.round(row.share * 100)}%`} />
              ),
            },
            { title: 'Calls', isNumber: true, width: '5rem', cell: (row) => count(row.calls) },
            { title: 'Average', isNumber: true, width: '6rem', cell: (r) => micros(r.meanMicros) },
            {
              title: 'p99',
              isExtra: true,
              isNumber: true,
              width: '6rem',
              cell: (row) => (row.p99Micros >= 0 ? micros(row.p99Micros) : '–'),
            },
          ]}
        />
      )}
    </section>
  );
}

/** Lists the primaries that a Sentinel monitors. */
function Watched({ info }: { info: Info }): VNode {
  return (
    <section>
      <h2>Monitored primaries</h2>
      <dl>
        {[...info.rows('master')].map(([id, row]) => (
          <Fact key={id} name={shownText(row.get('name') ?? '')}>
            {row.get('status') === 'ok' ? 'ok' : <b class="bad">{row.get('status')}</b>}
            {`, primary ${row.get('address')}`}
            {`, ${counted(Number(row.get('slaves')), 'replica')}`}
            {`, ${counted(Number(row.get('sentinels')), 'Sentinel')}`}
          </Fact>
        ))}
        <Fact name="Uptime">{span(info.number('uptime_in_seconds'))}</Fact>
      </dl>
    </section>
  );
}

function Facts({ cluster, info }: { cluster: Topology | undefined; info: Info }): VNode {
  const isCluster = info.text('cluster_enabled') === '1';
  const summary = cluster && clusterSummary(cluster, info);
  const member = memberFacts(info);
  const ownRole =
    info.text('role') === 'slave'
      ? `replica of ${info.text('master_host')}:${info.text('master_port')}`
      : `primary, ${counted(info.number('connected_slaves'), 'replica')}`;
  // Until the first save, INFO reports the start-up time as the time of the last save.
  const hasSaved = info.number('rdb_saves') !== 0;
  const age = span(info.number('server_time_usec') / 1e6 - info.number('rdb_last_save_time'));
  return (
    <section>
      {summary && (
        <>
          <h2>Cluster</h2>
          <dl>
            <Fact name="Keys">{summary.keys}</Fact>
            <Fact name="Backups">{summary.backups}</Fact>
          </dl>
        </>
      )}
      <h2>{isCluster ? 'This node' : 'Server'}</h2>
      <dl>
        <Fact name="Role">{member?.role ?? ownRole}</Fact>
        <Fact name="Uptime">{span(info.number('uptime_in_seconds'))}</Fact>
        <Fact name="Keys">{info.text('loading') === '1' ? 'loading' : grouped(info.keyCount)}</Fact>
        <Fact name="Memory">
          {bytes(info.number('used_memory'))}
          {info.number('maxmemory') > 0 && ` of ${bytes(info.number('maxmemory'))}`}, peak{' '}
          {bytes(info.number('used_memory_peak'))}
        </Fact>
        {member === undefined ? (
          <>
            <Fact name="Last save">
              {hasSaved ? `${age} ago` : 'none since start-up'},{' '}
              {counted(info.number('rdb_changes_since_last_save'), 'unsaved change')}
            </Fact>
            <Fact name="Append-only file">{info.text('aof_enabled') === '1' ? 'on' : 'off'}</Fact>
          </>
        ) : (
          <>
            <Fact name="Raft log">{member.log}</Fact>
            <Fact name="Forwarding">{member.forwarding}</Fact>
          </>
        )}
        {!isCluster && <Fact name="Backups">{backupText(info)}</Fact>}
      </dl>
    </section>
  );
}
