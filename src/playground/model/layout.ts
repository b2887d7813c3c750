/**
 * Arranges the drawing of a deployment, in pixels:
 *
 *            client
 *     node    node    node       in a cluster, one shard in each column, with its primary on top
 *       └───────┴───────┘        the replication links of a single row
 *     Sentinels or replicas
 */
import type { NodePicture } from './messages.ts';

export interface Box {
  /** The center of the top edge. */
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly column: number;
}

export interface Layout {
  /** By the node's name, or `client`. */
  readonly boxes: ReadonlyMap<string, Box>;
  readonly height: number;
}

const clientHeight = 48;
const serverHeight = 112;
const sentinelHeight = 76;
const rowGap = 48;
const boxWidthMax = 180;

export function layoutOf(nodes: readonly NodePicture[], width: number): Layout {
  const boxWidth = Math.min(boxWidthMax, (width - 16) / 3);
  const boxes = new Map([
    ['client', { x: width / 2, y: 2, width: boxWidth, height: clientHeight, column: 1 }],
  ]);
  let y = clientHeight + rowGap;
  const rows = rowsOf(nodes);
  for (const row of rows) {
    const height = row[0].role === 'sentinel' ? sentinelHeight : serverHeight;
    const pitch = Math.min((width - boxWidth) / 2, 260);
    for (const [i, { name }] of row.entries()) {
      const x = width / 2 + (i - (row.length - 1) / 2) * (row.length === 2 ? 1.5 * pitch : pitch);
      boxes.set(name, { x, y, width: boxWidth, height, column: i });
    }
    y += height + rowGap;
  }
  const hasLinksBelow = rows.length === 1 && nodes.length > 1;
  return { boxes, height: hasLinksBelow ? y : y - rowGap + 2 };
}

function rowsOf(nodes: readonly NodePicture[]): NodePicture[][] {
  const sentinels = nodes.filter(({ role }) => role === 'sentinel');
  const servers = nodes.filter(({ role }) => role !== 'sentinel');
  if (servers[0].shard === undefined)
    return sentinels.length > 0 ? [servers, sentinels] : [servers];
  const rank = ({ role, state }: NodePicture): number =>
    role === 'primary' ? (state === 'running' ? 0 : 1) : 2;
  const sorted = servers.toSorted((a, b) => Number(a.shard) - Number(b.shard) || rank(a) - rank(b));
  return [0, 1].map((row) => sorted.filter((_, i) => i % 2 === row));
}

/** Returns the SVG path of an arrow between two boxes, and a point in its middle. */
export function arrowBetween(from: Box, to: Box): { path: string; x: number; y: number } {
  const startY = from.y + from.height;
  if (from.y === to.y) {
    // The arrow between the outer boxes runs below the one between neighbors.
    const isLong = Math.abs(from.column - to.column) > 1;
    const y = startY + (isLong ? 34 : 22);
    const side = Math.sign(to.x - from.x);
    const inset = side * (isLong ? -12 : 12);
    const [x1, x2] = [from.x + inset, to.x - inset];
    const bend = 8 * side;
    const down = `M${x1} ${startY}V${y - 8}q0 8 ${bend} 8`;
    const path = `${down}H${x2 - bend}q${bend} 0 ${bend} -8V${startY + 3}`;
    return { path, x: (x1 + x2) / 2, y };
  }
  const [y1, y2] = from.y < to.y ? [startY, to.y - 3] : [from.y, to.y + to.height + 3];
  const y = (y1 + y2) / 2;
  const last = y2 - 6 * Math.sign(y2 - y1);
  const path = `M${from.x} ${y1}C${from.x} ${y + 8} ${to.x} ${y - 16} ${to.x} ${last}V${y2}`;
  return { path, x: (from.x + to.x) / 2, y: y - 3 };
}
