/**
 * Draws a deployment. The nodes are buttons, so they work with a keyboard and a screen reader, and
 * the arrows behind them only repeat what their text says.
 */
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { TopologyNode } from '../../console/model/topology.ts';
import { SlotStrip } from '../../console/view/topology.tsx';
import { arrowBetween, type Box, layoutOf } from '../model/layout.ts';
import type { Frame, NodePicture } from '../model/messages.ts';
import { Named } from './named.tsx';

export interface DrawingProps {
  readonly frame: Frame;
  readonly selected: string;
  readonly select: (name: string) => void;
}

export function Drawing({ frame, select, selected }: DrawingProps): VNode {
  const element = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const measure = (): void => setWidth(element.current?.clientWidth ?? 0);
    measure();
    const observer = new ResizeObserver(measure);
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  const { client, isPlaying, nodes } = frame;
  const { boxes, height } = layoutOf(nodes, width);
  const buttonOf = (name: string, isCut: boolean) => {
    const { height, width, x, y } = boxes.get(name) as Box;
    return {
      'aria-pressed': name === selected,
      'data-cut': isCut,
      style: {
        left: `${x - width / 2}px`,
        top: `${y}px`,
        width: `${width}px`,
        height: `${height}px`,
      },
      onClick: () => select(name),
    };
  };
  return (
    <>
      <div class="drawing" ref={element} data-playing={isPlaying} style={{ height: `${height}px` }}>
        <Arrows frame={frame} boxes={boxes} />
        <button type="button" class="client" {...buttonOf('client', client.isCut)}>
          <b>client</b> <span class="quiet">{client.isCut ? 'cut off' : '10 writes/s'}</span>
        </button>
        {nodes.map((node) => (
          <button
            type="button"
            key={node.name}
            class={node.shard === undefined ? undefined : `in-shard owner-${node.shard}`}
            data-role={node.role}
            data-state={node.state}
            {...buttonOf(node.name, node.isCut)}
          >
            <NodeText node={node} />
          </button>
        ))}
      </div>
      {nodes[0].slots && <SlotStrip nodes={slotOwnersOf(nodes)} />}
      <p class="legend">
        Arrows show where writes go, and turn into red dots when they stop.
        {nodes[0].slots && ' The bar shows the owners of the slots.'}
      </p>
    </>
  );
}

function NodeText({ node }: { node: NodePicture }): VNode {
  const { facts, isCut, name, role, source, state, warning } = node;
  const isDown = state === 'killed' || state === 'no power';
  const problems = [state === 'running' ? '' : state, isCut ? 'cut off' : '', warning ?? ''];
  return (
    <>
      <span class="title">
        <b>{name}</b>{' '}
        {role !== 'sentinel' && <span class="role">{isDown ? `was ${role}` : role}</span>}
      </span>{' '}
      {source && <span class="hidden">of {source.name} </span>}
      {(isDown ? [] : facts).map((fact, i) => (
        <span class="quiet" key={i}>
          <Named text={fact} />{' '}
        </span>
      ))}
      <strong>{problems.filter(Boolean).join(', ')}</strong>
    </>
  );
}

function Arrows({ boxes, frame }: { frame: Frame; boxes: ReadonlyMap<string, Box> }): VNode {
  const { client, nodes } = frame;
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
    <svg aria-hidden="true">
      <marker
        id="head"
        viewBox="0 0 8 8"
        refX="6"
        refY="4"
        markerWidth="5"
        markerHeight="5"
        orient="auto"
      >
        <path d="M0 0 8 4 0 8Z" />
      </marker>
      {links.map(({ from, isUp, to }) => {
        const [start, end] = [boxes.get(from), boxes.get(to)];
        if (start === undefined || end === undefined || start === end) return null;
        const { path, x, y } = arrowBetween(start, end);
        const [one, other] = [ends.get(from), ends.get(to)];
        const isCut = one?.isCut !== other?.isCut;
        const isFlowing = isUp && !isCut && one?.state === 'running' && other?.state === 'running';
        return (
          <g key={`${from} ${to}`} class={isFlowing ? 'flowing' : 'broken'}>
            <path d={path} marker-end={isFlowing ? 'url(#head)' : undefined} />
            {isCut && <path class="cross" d={`M${x - 5} ${y - 5}l10 10m0 -10l-10 10`} />}
          </g>
        );
      })}
    </svg>
  );
}

const unknownDetails = {
  primary: null,
  offset: null,
  lag: null,
  memory: null,
  requestsPerSecond: null,
  version: null,
  isHere: false,
};

/** A failed or isolated primary still claims its slots, so a working claim takes precedence. */
function slotOwnersOf(nodes: readonly NodePicture[]): TopologyNode[] {
  const isServing = ({ state, warning }: NodePicture) =>
    state === 'running' && warning !== 'cluster down';
  const claims = nodes.filter(({ slots }) => slots?.length);
  return claims
    .filter(
      (node) => isServing(node) || !claims.some((it) => it.shard === node.shard && isServing(it)),
    )
    .map((node) => ({
      ...unknownDetails,
      id: node.name,
      address: node.name,
      role: 'primary',
      state: isServing(node) ? 'online' : 'failed',
      slots: node.slots ?? [],
    }));
}
