/** Draws what lies between a deployment's boxes: the partition, the writes and the messages. */
import type { VNode } from 'preact';
import { arrowBetween, type Box, type Point, routeBetween, zoneAround } from '../model/layout.ts';
import type { Frame } from '../model/messages.ts';
import { isPing, rankOf, type Signal, shownMsOf } from '../model/signals.ts';

export interface NetworkProps {
  readonly frame: Frame;
  readonly boxes: ReadonlyMap<string, Box>;
  readonly width: number;
}

const routePoints = 24;
/** A message that cannot reach its receiver ends after this share of its way. */
const lostShares = { fromBehind: 0.2, other: 0.7 };

export function Network(props: NetworkProps): VNode {
  const { boxes, frame, width } = props;
  const endOf = ({ from, isLost }: Signal): number => {
    const isBehind = frame.nodes.some(({ isCut, name }) => isCut && name === from);
    return isLost ? lostShares[isBehind ? 'fromBehind' : 'other'] : 1;
  };
  return (
    <svg aria-hidden="true">
      {['head', 'signal-head'].map((id) => (
        <marker
          key={id}
          id={id}
          viewBox="0 0 8 8"
          refX="6"
          refY="4"
          markerWidth="5"
          markerHeight="5"
          orient="auto"
        >
          <path d="M0 0 8 4 0 8Z" />
        </marker>
      ))}
      <Partition {...props} />
      <Writes {...props} />
      {shownSignals(frame.signals).map((signal) => (
        <Message
          key={signal.number}
          signal={signal}
          end={endOf(signal)}
          route={routeBetween(boxes.get(signal.from) as Box, boxes.get(signal.to) as Box, width)}
          age={(frame.recording.endMs - signal.atMs) / shownMsOf(signal.kind)}
        />
      ))}
    </svg>
  );
}

/** An answer replaces its question, and pings give way to a vote. This leaves room for labels. */
function shownSignals(signals: readonly Signal[]): Signal[] {
  const decisions = signals.filter(({ kind }) => !isPing(kind));
  const isBetween = (a: Signal, b: Signal): boolean =>
    (a.from === b.from && a.to === b.to) || (a.from === b.to && a.to === b.from);
  const precedes = (a: Signal, b: Signal): boolean =>
    (rankOf(a.kind) - rankOf(b.kind) || a.number - b.number) > 0;
  const isFree = (signal: Signal): boolean =>
    !decisions.some((other) => isBetween(signal, other) && precedes(other, signal));
  return [...signals.filter(({ kind }) => isPing(kind)), ...decisions].filter(isFree);
}

/** The fills cover the inner parts of the outlines, which leaves the outline of the union. */
function Partition({ boxes, frame: { client, nodes }, width }: NetworkProps): VNode {
  const behind = [...nodes, { ...client, name: 'client' }].filter(({ isCut }) => isCut);
  const zone = zoneAround(
    behind.map(({ name }) => boxes.get(name) as Box),
    width,
  );
  return (
    <g class="partition">
      {['outline', 'fill'].map((layer) =>
        zone.map((area, i) => <rect key={`${layer} ${i}`} class={layer} rx="12" {...area} />),
      )}
    </g>
  );
}

function Writes({ boxes, frame: { client, nodes }, width }: NetworkProps): VNode {
  const ends = new Map(
    [...nodes, { ...client, name: 'client', state: 'running' }].map((end) => [end.name, end]),
  );
  const links = [
    ...client.targets.map(({ isUp, name }) => ({ from: 'client', to: name, isUp })),
    ...nodes.flatMap(({ name, source }) =>
      source ? { from: source.name, to: name, isUp: source.isUp } : [],
    ),
  ];
  return (
    <>
      {links.map(({ from, isUp, to }) => {
        const [start, end] = [boxes.get(from), boxes.get(to)];
        if (start === undefined || end === undefined || start === end) return null;
        const { path, ...middle } = arrowBetween(start, end, width);
        const [one, other] = [ends.get(from), ends.get(to)];
        const isCut = one?.isCut !== other?.isCut;
        const isFlowing = isUp && !isCut && one?.state === 'running' && other?.state === 'running';
        const id = `${from} ${to}`;
        return (
          <g key={id} data-link={id} class={isFlowing ? 'flowing' : 'broken'}>
            <path d={path} marker-end={isFlowing ? 'url(#head)' : undefined} />
            {isCut && <Cross at={middle} size={5} />}
          </g>
        );
      })}
    </>
  );
}

function Cross({ at: { x, y }, size }: { at: Point; size: number }): VNode {
  const side = 2 * size;
  return (
    <path
      class="cross"
      d={`M${x - size} ${y - size}l${side} ${side}m0 -${side}l-${side} ${side}`}
    />
  );
}

interface MessageProps {
  readonly signal: Signal;
  readonly route: (share: number) => Point;
  /** The share of the route that the message travels. */
  readonly end: number;
  /** From 0, when it is sent, to 1, when it disappears. */
  readonly age: number;
}

function Message({ age, end, route, signal: { isLost, kind } }: MessageProps): VNode | null {
  const points = Array.from({ length: routePoints + 1 }, (_, i) => route((end * i) / routePoints));
  const path = `M${points.map(({ x, y }) => `${x} ${y}`).join('L')}`;
  const cross = isLost && <Cross at={route(end)} size={3} />;
  if (isPing(kind)) {
    // A pong is sent at almost the same time as its ping, and is drawn after it.
    const share = kind === 'ping' ? 2 * age : 2 * age - 1;
    if (share < 0 || (share > 1 && !isLost)) return null;
    const { x, y } = route(Math.min(share, end));
    return (
      <g class={`signal ${kind}`}>
        <path d={path} />
        {share > end ? cross : <circle cx={x} cy={y} r="3.5" />}
      </g>
    );
  }
  const { x, y } = route(end / 2);
  const labelWidth = 12 + 6.6 * kind.length;
  return (
    <g class="signal decision" data-kind={kind}>
      <path d={path} marker-end={isLost ? undefined : 'url(#signal-head)'} />
      {cross}
      <rect x={x - labelWidth / 2} y={y - 8} width={labelWidth} height="16" rx="8" />
      <text x={x} y={y + 4}>
        {kind}
      </text>
    </g>
  );
}
