/**
 * A time series chart, drawn with uPlot. All charts share one cursor. Dragging across a chart
 * selects a time range, which is passed to the `chosen` callback.
 */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { shown, timeOfDay, type Unit } from '../../../common/replies/units.ts';

export interface Line {
  readonly name: string;
  readonly values: readonly (number | null)[];
}

export interface ChartProps {
  readonly title: string;
  readonly unit: Unit;
  /** Timestamps in seconds. */
  readonly times: readonly number[];
  readonly lines: readonly Line[];
  /** The y axis extends at least to this value, for example the `maxmemory` limit. */
  readonly top?: number;
  /** True if the latest samples could not be read. */
  readonly isStale: boolean;
  readonly chosen?: (fromMs: number, toMs: number) => void;
}

const height = 112;
const colours = ['--line-1', '--line-2', '--line-3'];

export function Chart({ chosen, isStale, lines, times, title, top = 0, unit }: ChartProps): VNode {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const [at, setAt] = useState<number | null>(null);
  const select = useRef(chosen);
  select.current = chosen;
  const data = [times, ...lines.map((line) => line.values)] as unknown as uPlot.AlignedData;
  const names = lines.map((line) => line.name).join();
  useEffect(() => {
    const element = container.current;
    if (element === null) return;
    const options = optionsOf({ names: names.split(','), unit, top, width: element.clientWidth });
    const drawn = new uPlot(
      {
        ...options,
        hooks: {
          setCursor: [(chart) => setAt(chart.cursor.idx ?? null)],
          setSelect: [
            (chart) => {
              const { left, width } = chart.select;
              if (width < 4) return;
              const ms = (pixels: number): number => chart.posToVal(pixels, 'x') * 1000;
              select.current?.(ms(left), ms(left + width));
            },
          ],
        },
      },
      data,
      element,
    );
    plot.current = drawn;
    const watcher = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height }));
    watcher.observe(element);
    return () => {
      watcher.disconnect();
      drawn.destroy();
    };
  }, [names, unit, top]);
  useEffect(() => plot.current?.setData(data), [times, lines]);
  // If the latest read failed, the last sample is out of date, so show no current value.
  const index = at ?? (isStale ? -1 : times.length - 1);
  return (
    <figure class="chart">
      <figcaption>
        <h3>{title}</h3>
        {at !== null && <time class="quiet">{timeOfDay(times[at] * 1000)}</time>}
        <ul>
          {lines.map((line, i) => (
            <li key={line.name}>
              {lines.length > 1 && <i class={`key key-${i + 1}`} />}
              {lines.length > 1 && <span class="quiet">{line.name} </span>}
              <b>{shown(line.values[index] ?? undefined, unit)}</b>
            </li>
          ))}
        </ul>
      </figcaption>
      <div ref={container} aria-hidden="true" />
    </figure>
  );
}

interface Look {
  readonly names: readonly string[];
  readonly unit: Unit;
  readonly top: number;
  readonly width: number;
}

function optionsOf({ names, top, unit, width }: Look): uPlot.Options {
  const style = getComputedStyle(document.documentElement);
  const colour = (name: string): string => style.getPropertyValue(name).trim();
  const axis = {
    stroke: colour('--quiet'),
    font: `11px ${style.fontFamily}`,
    ticks: { show: false },
    grid: { stroke: colour('--grid'), width: 1 },
  };
  return {
    width,
    height,
    padding: [6, 4, 0, 0],
    legend: { show: false },
    cursor: { sync: { key: 'console' }, y: false, drag: { x: true, y: false, setScale: false } },
    scales: { y: { range: (_, _min, max) => [0, Math.max(max * 1.08, top) || 1] } },
    axes: [
      { ...axis, size: 20, space: labelPixels + 16, values: timeLabels },
      {
        ...axis,
        size: 56,
        space: 28,
        values: (_, splits) => splits.map((value) => shown(value, unit)),
        ...(unit.startsWith('bytes') ? { incrs: powers } : {}),
      },
    ],
    series: [
      {},
      ...names.map((label, i) => ({
        label,
        stroke: colour(colours[i % colours.length]),
        width: 1.5,
        points: { show: false },
        ...(i === 0 ? { fill: colour('--fill-1') } : {}),
      })),
    ],
  };
}

/** Tick intervals for byte axes: powers of two. */
const powers = Array.from({ length: 50 }, (_, i) => 2 ** i);

const labelPixels = 54;

/** Shows seconds only if ticks are under a minute apart. Omits labels that would be clipped. */
function timeLabels(chart: uPlot, splits: readonly number[]): string[] {
  const length = splits.length > 1 && splits[1] - splits[0] < 60 ? 8 : 5;
  const end = chart.over.clientWidth || chart.width - labelPixels;
  return splits.map((seconds) => {
    const isWhole = chart.valToPos(seconds, 'x') + labelPixels / 2 <= end + 4;
    return isWhole ? timeOfDay(seconds * 1000).slice(0, length) : '';
  });
}
