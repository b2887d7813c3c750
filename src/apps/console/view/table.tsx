/**
 * A virtualized table: only the visible rows are in the DOM.
 *
 * (1) All rows have the same height, which is set by the CSS variable `--row`.
 * (2) If the rows are clickable (`open` is set), the Up and Down keys move the focus between them.
 */
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** A CSS width. By default the column takes the remaining space. */
  readonly width?: string;
  readonly isNumber?: boolean;
  /** Hidden on narrow screens. */
  readonly isExtra?: boolean;
}

export interface TableProps<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly idOf: (row: Row) => string;
  readonly open?: ((row: Row) => void) | undefined;
  readonly openId?: string | undefined;
  /** Called with the visible rows. */
  readonly seen?: (rows: readonly Row[]) => void;
}

const extraRows = 10;

export function Table<Row>(props: TableProps<Row>): VNode {
  const { columns, idOf, label, open, openId, rows, seen } = props;
  const frame = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ first: 0, count: 40, rowPixels: 26 });
  const look = (): void => {
    const element = frame.current;
    if (element === null) return;
    const rowPixels = Number.parseFloat(getComputedStyle(element).getPropertyValue('--row')) || 26;
    const first = Math.max(Math.floor(element.scrollTop / rowPixels) - extraRows, 0);
    const count = Math.ceil(element.clientHeight / rowPixels) + 2 * extraRows;
    setView((old) =>
      old.first === first && old.count === count && old.rowPixels === rowPixels
        ? old
        : { first, count, rowPixels },
    );
  };
  useLayoutEffect(() => {
    look();
    const watcher = new ResizeObserver(look);
    if (frame.current !== null) watcher.observe(frame.current);
    return () => watcher.disconnect();
  }, []);
  const first = Math.min(view.first, Math.max(rows.length - 1, 0));
  const shown = rows.slice(first, first + view.count);
  useLayoutEffect(() => seen?.(shown), [rows, first, view.count]);
  const below = rows.length - first - shown.length;
  return (
    <div class="table" ref={frame} onScroll={look}>
      <table aria-label={label} aria-rowcount={rows.length + 1}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column.title} scope="col" class={classOf(column)} style={widthOf(column)}>
                {column.title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody onKeyDown={moveFocus}>
          <Gap pixels={first * view.rowPixels} />
          {shown.map((row, i) => (
            <tr
              key={idOf(row)}
              aria-rowindex={first + i + 2}
              aria-current={openId === idOf(row) ? 'true' : undefined}
              class={open && 'opens'}
              onClick={open && (() => open(row))}
            >
              {columns.map((column, at) => (
                <td key={column.title} class={classOf(column)}>
                  {at === 0 && open ? (
                    <button type="button">{column.cell(row)}</button>
                  ) : (
                    column.cell(row)
                  )}
                </td>
              ))}
            </tr>
          ))}
          <Gap pixels={below * view.rowPixels} />
        </tbody>
      </table>
    </div>
  );
}

/**
 * Browsers limit an element's height. Rows beyond this height can be reached only by filtering the
 * list.
 */
const gapPixelsMax = 8_000_000;

function Gap({ pixels }: { pixels: number }): VNode | null {
  if (pixels <= 0) return null;
  return <tr style={{ height: `${Math.min(pixels, gapPixelsMax)}px` }} />;
}

function classOf<Row>({ isExtra, isNumber }: Column<Row>): string | undefined {
  const classes = [isNumber && 'number', isExtra && 'extra'].filter(Boolean);
  return classes.length === 0 ? undefined : classes.join(' ');
}

function widthOf<Row>({ width }: Column<Row>): { width: string } | undefined {
  return width === undefined ? undefined : { width };
}

function moveFocus(event: KeyboardEvent): void {
  const row = (event.target as Element).closest('tr');
  const isDown = event.key === 'ArrowDown';
  if (row === null || (!isDown && event.key !== 'ArrowUp')) return;
  const next = isDown ? row.nextElementSibling : row.previousElementSibling;
  const button = next?.querySelector<HTMLElement>('td button');
  if (!button) return;
  event.preventDefault();
  button.focus();
  button.scrollIntoView({ block: 'nearest' });
}
