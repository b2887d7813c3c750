/**
 * The Events view: one timeline for all nodes. The time range is stored in the URL, so a link shows
 * other users the same events.
 */
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { counted, moment, momentWidth, span } from '../../../common/replies/units.ts';
import { type Bucket, bucketsOf, kinds } from '../model/time-line.ts';
import type { Missing } from '../model/topology.ts';
import { readEvents, type ServerEvent } from './api.ts';
import type { ViewProps } from './app.tsx';
import { linkTo, noteInLink, useLoaded } from './hooks.ts';
import { Bytes, CopyButton, Dialog, Empty, Fact, Failure, Loading, Tabs } from './parts.tsx';
import { Table } from './table.tsx';

const ranges = { '15': '15 min', '60': '1 h', '360': '6 h', '1440': '24 h' };
const levels = { '': 'All', warning: 'Warnings', error: 'Errors' };
const everyMs = 5000;

/** A time range. Without `to`, it extends to the present. */
interface Range {
  readonly minutes: string;
  readonly from?: number;
  readonly to?: number;
}

export function Events({ query }: ViewProps): VNode {
  const [range, setRange] = useState<Range>(() => rangeOf(query));
  const [kind, setKind] = useState(query.get('kind') ?? '');
  const [level, setLevel] = useState(query.get('level') ?? '');
  const [open, setOpen] = useState<ServerEvent>();
  const choose = (next: Range): void => {
    setRange(next);
    noteInLink('events', linkOf(next, kind, level));
  };
  const { again, error, value } = useLoaded(
    async () => {
      const to = range.to ?? Date.now();
      const from = range.from ?? to - Number(range.minutes) * 60_000;
      // An end time of 0 means now on the server's clock. The browser's clock may be behind.
      return { from, to, ...(await readEvents(from, range.to ?? 0)) };
    },
    [range],
    range.to === undefined ? everyMs : 0,
  );
  const events = useMemo(
    () => (value?.events ?? []).filter((event) => fits(event, kind, level)).reverse(),
    [value, kind, level],
  );
  return (
    <>
      <div class="bar">
        <Tabs
          label="Time range"
          tabs={ranges}
          chosen={range.to === undefined ? range.minutes : ''}
          choose={(minutes) => choose({ minutes })}
        />
        <Tabs label="Level" tabs={levels} chosen={level} choose={setLevel} />
        {value && (
          <CopyButton
            label="Copy link"
            text={new URL(
              linkTo('events', linkOf({ ...range, from: value.from, to: value.to }, kind, level)),
              location.href,
            ).toString()}
          />
        )}
      </div>
      {error && <Failure text={error} again={again} />}
      {value ? (
        <>
          <TimeLine events={events} from={value.from} to={value.to} choose={choose} />
          <Missed missing={value.missing} isCut={value.isCut} />
          <Kinds events={value.events} chosen={kind} choose={setKind} />
          <EventTable events={events} open={setOpen} />
        </>
      ) : (
        !error && <Loading what="events" />
      )}
      {open && <EventDialog event={open} close={() => setOpen(undefined)} choose={choose} />}
    </>
  );
}

function rangeOf(query: URLSearchParams): Range {
  const from = Number(query.get('from') ?? Number.NaN);
  const to = Number(query.get('to') ?? Number.NaN);
  const minutes = query.get('minutes') ?? '60';
  return from < to ? { minutes, from, to } : { minutes };
}

function linkOf(
  { from, minutes, to }: Range,
  kind: string,
  level: string,
): Record<string, string | number> {
  const span = from === undefined || to === undefined ? { minutes } : { from, to };
  return { ...span, kind, level };
}

function fits(event: ServerEvent, kind: string, level: string): boolean {
  const isOfLevel = level === '' || event.level === 'error' || event.level === level;
  return isOfLevel && (kind === '' || event.kind === kind);
}

interface KindsProps {
  readonly events: readonly ServerEvent[];
  readonly chosen: string;
  readonly choose: (kind: string) => void;
}

/**
 * Tabs that filter the events by kind and show a count for each kind. They make a rare event, such
 * as a failover, easy to find among many slow commands.
 */
function Kinds({ choose, chosen, events }: KindsProps): VNode {
  const counts = new Map<string, number>();
  for (const { kind } of events) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  const known = Object.keys(kinds).filter((kind) => counts.has(kind) || kind === chosen);
  const tabs = known.map((kind) => [kind, `${kinds[kind]} ${counts.get(kind) ?? 0}`]);
  return (
    <Tabs
      label="Category"
      tabs={{ '': `All ${events.length}`, ...Object.fromEntries(tabs) }}
      chosen={chosen}
      choose={choose}
    />
  );
}

interface TimeLineProps {
  readonly events: readonly ServerEvent[];
  readonly from: number;
  readonly to: number;
  readonly choose: (range: Range) => void;
}

/** A histogram of the events. The table below it gives the same information as text. */
function TimeLine({ choose, events, from, to }: TimeLineProps): VNode {
  const buckets = bucketsOf(events, from, to);
  const most = Math.max(...buckets.map((bucket) => bucket.count), 1);
  return (
    <section class="time-line" aria-label="Events over time">
      <div>
        {buckets.map((bucket) => (
          <button
            type="button"
            key={bucket.from}
            disabled={bucket.count === 0}
            class={bucket.level}
            style={{ '--share': String(bucket.count / most) }}
            title={textOf(bucket)}
            aria-label={textOf(bucket)}
            onClick={() => choose({ minutes: '', from: bucket.from, to: bucket.to })}
          />
        ))}
      </div>
      <p class="quiet">
        <time>{moment(from)}</time>
        <time>{moment(to)}</time>
      </p>
    </section>
  );
}

function textOf({ count, from, to }: Bucket): string {
  return `${counted(count, 'event')} within ${span((to - from) / 1000)} from ${moment(from)}`;
}

function Missed({ isCut, missing }: { missing: readonly Missing[]; isCut: boolean }): VNode | null {
  if (missing.length === 0 && !isCut) return null;
  return (
    <ul class="findings">
      {isCut && <li class="warn">Older events are not shown. Select a shorter time range.</li>}
      {missing.length > 0 && (
        <li class="warn">
          Events are missing from {missing[0].node}
          {missing.length > 1 && ` and ${counted(missing.length - 1, 'other node')}`}:{' '}
          <Bytes of={missing[0].why} />
        </li>
      )}
    </ul>
  );
}

interface EventTableProps {
  readonly events: readonly ServerEvent[];
  readonly open: (event: ServerEvent) => void;
}

function EventTable({ events, open }: EventTableProps): VNode {
  if (events.length === 0) return <Empty>No events in this time range.</Empty>;
  return (
    <Table
      label="Events"
      rows={events}
      idOf={(event) => `${event.at} ${event.node} ${event.kind} ${event.text}`}
      open={open}
      columns={[
        { title: 'Time', width: momentWidth(events.at(-1)?.at), cell: (event) => moment(event.at) },
        { title: 'Node', width: '11rem', isExtra: true, cell: (event) => event.node },
        {
          title: 'Category',
          width: '9rem',
          isExtra: true,
          cell: (event) => kinds[event.kind] ?? event.kind,
        },
        {
          title: 'Event',
          cell: (event) => (
            <span class={event.level === 'info' ? undefined : classes[event.level]}>
              <Words event={event} />
            </span>
          ),
        },
      ]}
    />
  );
}

const classes: Readonly<Record<string, string>> = { warning: 'warn', error: 'bad' };

function Words({ event }: { event: ServerEvent }): VNode {
  return (
    <span class="words">
      <Bytes of={event.text} max={2000} />
      {event.reason !== '' && (
        <span class="quiet">
          {' — '}
          <Bytes of={event.reason} max={2000} />
        </span>
      )}
    </span>
  );
}

interface EventProps {
  readonly event: ServerEvent;
  readonly close: () => void;
  readonly choose: (range: Range) => void;
}

const aroundMs = 60_000;

function EventDialog({ choose, close, event }: EventProps): VNode {
  const around = (): void => {
    choose({ minutes: '', from: event.at - aroundMs, to: event.at + aroundMs });
    close();
  };
  return (
    <Dialog title={kinds[event.kind] ?? event.kind} close={close}>
      <p>
        <Words event={event} />
      </p>
      <dl>
        <Fact name="Time">{moment(event.at)}</Fact>
        <Fact name="Node">{event.node}</Fact>
      </dl>
      <footer>
        <button type="button" class="main" onClick={around}>
          Show surrounding events
        </button>
      </footer>
    </Dialog>
  );
}
