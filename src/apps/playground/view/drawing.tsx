/**
 * Draws a deployment. The nodes are buttons, so they work with a keyboard and a screen reader, and
 * what is drawn behind them only repeats their text and the list of votes.
 */
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { TopologyNode } from '../../console/model/topology.ts';
import { SlotStrip } from '../../console/view/topology.tsx';
import { type Box, isNarrow, layoutOf } from '../model/layout.ts';
import type { Frame, NodePicture } from '../model/messages.ts';
import { Named } from './named.tsx';
import { Network } from './network.tsx';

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
  const { boxes, height } = layoutOf(frame, width);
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
      <div
        class={isNarrow(width) ? 'drawing narrow' : 'drawing'}
        ref={element}
        data-playing={isPlaying}
        style={{ height: `${height}px` }}
      >
        <Network frame={frame} boxes={boxes} width={width} />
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

export function Legend({ frame: { nodes } }: { frame: Frame }): VNode {
  const canFailOver = nodes.some(({ role, slots }) => slots || !/primary|replica/.test(role));
  return (
    <ul class="legend" aria-label="Legend">
      <li class="of-writes">writes</li>
      <li class="of-stopped">stopped writes</li>
      {canFailOver && <li class="of-pings">ping</li>}
      {canFailOver && <li class="of-votes">question or vote</li>}
      <li class="of-partition">partition</li>
      {nodes[0].slots && <li class="of-slots">owners of the slots</li>}
    </ul>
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
