/**
 * Arranges the drawing of a deployment, in pixels:
 *
 *            client              behind a partition, above a server that it can reach
 *     node    node    node       in a cluster, one shard in each column, with its primary on top
 *       └───────┴───────┘        the replication links of a single row
 *     Sentinels or replicas
 *       ╰───────┴───────╯        the messages within a row
 */
import type { Frame, NodePicture } from './messages.ts';

export interface Box {
  /** The center of the top edge. */
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly column: number;
  /** 0 for the client. */
  readonly row: number;
}

export interface Layout {
  /** By the node's name, or `client`. */
  readonly boxes: ReadonlyMap<string, Box>;
  readonly height: number;
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** On a phone, the drawing and the guide share one screen. */
const sizes = {
  wide: { client: 40, server: 108, sentinel: 76, gap: 48, margin: 9 },
  narrow: { client: 24, server: 80, sentinel: 52, gap: 34, margin: 5 },
};
const narrowWidthMax = 560;
const boxWidthMax = 180;

export function isNarrow(width: number): boolean {
  return width <= narrowWidthMax;
}

export function layoutOf(
  { client, nodes }: Pick<Frame, 'client' | 'nodes'>,
  width: number,
): Layout {
  const size = isNarrow(width) ? sizes.narrow : sizes.wide;
  const boxWidth = Math.min(boxWidthMax, (width - 6 * size.margin) / 3);
  const pitch = Math.min((width - boxWidth) / 2 - size.margin, 260);
  const boxes = new Map<string, Box>();
  const rows = rowsOf({ client, nodes });
  let y = size.margin + size.client + size.gap;
  for (const [at, row] of rows.entries()) {
    const height = row[0].role === 'sentinel' ? size.sentinel : size.server;
    for (const [i, { name }] of row.entries()) {
      const x = width / 2 + (i - (row.length - 1) / 2) * (row.length === 2 ? 1.5 * pitch : pitch);
      boxes.set(name, { x, y, width: boxWidth, height, column: i, row: at + 1 });
    }
    y += height + size.gap;
  }
  const companion = rows[0].find(({ isCut }) => isCut && client.isCut);
  const { column, x } = boxes.get(companion?.name ?? '') ?? { x: width / 2, column: 1 };
  boxes.set('client', { x, y: size.margin, width: boxWidth, height: size.client, column, row: 0 });
  return { boxes, height: nodes.length > 1 ? y + 4 : y - size.gap + size.margin };
}

function rowsOf({ client, nodes }: Pick<Frame, 'client' | 'nodes'>): NodePicture[][] {
  const sentinels = nodes.filter(({ role }) => role === 'sentinel');
  const servers = nodes.filter(({ role }) => role !== 'sentinel');
  if (servers[0].shard === undefined)
    return sentinels.length > 0 ? [servers, sentinels] : [servers];
  // An arrow from the client to the second row would pass through the first.
  const rank = ({ name, role, state }: NodePicture): number => {
    if (client.targets.some((target) => target.name === name)) return 0;
    return role === 'primary' ? (state === 'running' ? 1 : 2) : 3;
  };
  const sorted = servers.toSorted((a, b) => Number(a.shard) - Number(b.shard) || rank(a) - rank(b));
  return [0, 1].map((row) => sorted.filter((_, i) => i % 2 === row));
}

/** Returns the SVG path of an arrow between two boxes, and a point in its middle. */
export function arrowBetween(from: Box, to: Box, width: number): Point & { path: string } {
  const startY = from.y + from.height;
  if (from.y === to.y) {
    // The arrow between the outer boxes runs below the one between neighbors.
    const isLong = Math.abs(from.column - to.column) > 1;
    const y = startY + (isLong ? 34 : 22) * (isNarrow(width) ? 0.75 : 1);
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

/**
 * Returns the route of a message, as a function from the share of the way to a point. The two
 * directions between a pair of boxes have separate routes.
 */
export function routeBetween(from: Box, to: Box, width: number): (share: number) => Point {
  const { gap } = isNarrow(width) ? sizes.narrow : sizes.wide;
  const side = Math.sign(to.x - from.x);
  if (from.row !== to.row) {
    const isDown = from.y < to.y;
    const shift =
      (isDown ? 0.36 : 0.18) * from.width * (side === 0 ? -1 : side * (isDown ? 1 : -1));
    const [x1, x2] = [from.x + shift, to.x + shift];
    const [y1, y2] = isDown ? [from.y + from.height, to.y] : [from.y, to.y + to.height];
    return (share) => ({ x: x1 + (x2 - x1) * share, y: y1 + (y2 - y1) * share });
  }
  // Replication links are below the first row, so its messages go above it.
  const [y, direction] = from.row === 1 ? [from.y, -1] : [from.y + from.height, 1];
  const isLong = Math.abs(from.column - to.column) > 1;
  const reach = gap * ((isLong ? 0.68 : 0.24) + (side > 0 ? 0 : 0.22));
  const inset = side * from.width * ((isLong ? 0.02 : 0.32) - (side > 0 ? 0 : 0.14));
  const [x1, x2] = [from.x + inset, to.x - inset];
  return (share) => ({
    x: x1 + (x2 - x1) * share,
    y: y + direction * reach * (1 - Math.abs(2 * share - 1) ** 3),
  });
}

/** Returns rectangles whose union surrounds these boxes, and joins those that are neighbors. */
export function zoneAround(boxes: readonly Box[], width: number) {
  const margin = (isNarrow(width) ? sizes.narrow : sizes.wide).margin - 2;
  const areNeighbors = (a: Box, b: Box): boolean =>
    (a.row === b.row && b.column - a.column <= 1 && a.x <= b.x) ||
    (a.x === b.x && b.row - a.row === 1);
  return boxes.flatMap((a) =>
    boxes
      .filter((b) => areNeighbors(a, b))
      .map((b) => ({
        x: a.x - a.width / 2 - margin,
        y: a.y - margin,
        width: b.x - a.x + a.width + 2 * margin,
        height: b.y + b.height - a.y + 2 * margin,
      })),
  );
}
