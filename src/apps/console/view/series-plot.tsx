/**
 * Plots the samples of a time series key. Unlike the server metrics that `chart.tsx` draws, the
 * samples can have any sign and magnitude, and their timestamps need not be dates.
 */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { unknown } from '../../../common/replies/units.ts';
import { isDate, type Period, type Points, tickText, timestampText } from '../model/series.ts';

const height = 260;

interface PlotProps {
  readonly points: Points;
  readonly zoom: (period: Period) => void;
}

export function SeriesPlot({ points, zoom }: PlotProps): VNode {
  const { bucketMs, lines, period, times } = points;
  const container = useRef<HTMLDivElement>(null);
  const [at, setAt] = useState<number | null>(null);
  useEffect(() => {
    const element = container.current;
    if (element === null) return;
    // Very large timestamps lose precision as doubles, so plot them as offsets from `period.from`.
    const origin = isDate(period.to) ? 0n : period.from;
    const selected = (chart: uPlot): void => {
      const { left, width } = chart.select;
      const timeAt = (pixels: number): bigint => {
        const time = origin + BigInt(Math.round(chart.posToVal(pixels, 'x')));
        return time < period.from ? period.from : time > period.to ? period.to : time;
      };
      if (width >= 4) zoom({ from: timeAt(left), to: timeAt(left + width) });
    };
    const plot = new uPlot(
      {
        ...optionsOf(points, origin),
        width: element.clientWidth,
        height,
        hooks: { setCursor: [(chart) => setAt(chart.cursor.idx ?? null)], setSelect: [selected] },
      },
      [times.map((time) => Number(time - origin)), ...lines.map(({ values }) => values)],
      element,
    );
    const watcher = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height }));
    watcher.observe(element);
    return () => {
      watcher.disconnect();
      plot.destroy();
    };
  }, [points]);
  const index = Math.min(at ?? times.length, times.length - 1);
  const text = (value: number | null): string =>
    value === null ? unknown : String(bucketMs === 0 ? value : rounded(value));
  return (
    <figure class="chart series">
      <figcaption>
        <time class="quiet">{timestampText(times[index])}</time>
        <ul>
          {lines.map(({ name, values }, i) => (
            <li key={name}>
              <i class={`key key-${i + 1}`} />
              <span class="quiet">{name} </span>
              <b>{text(values[index])}</b>
            </li>
          ))}
        </ul>
      </figcaption>
      <div ref={container} aria-hidden="true" />
    </figure>
  );
}

/** Removes the rounding errors of averages and tick positions. */
function rounded(value: number): number {
  return Number(value.toPrecision(12));
}

function optionsOf(
  { lines, period }: Points,
  origin: bigint,
): Omit<uPlot.Options, 'height' | 'width'> {
  const style = getComputedStyle(document.documentElement);
  const colour = (name: string) => (): string => style.getPropertyValue(name).trim();
  const axis = {
    stroke: colour('--quiet'),
    font: `11px ${style.fontFamily}`,
    ticks: { show: false },
    grid: { stroke: colour('--grid'), width: 1 },
  };
  const time = isDate(period.to);
  const from = Number(period.from - origin);
  return {
    ms: 1,
    padding: [8, 36, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: true, y: false, setScale: false } },
    scales: { x: { time, range: [from, Math.max(Number(period.to - origin), from + 1)] } },
    axes: [
      {
        ...axis,
        size: 24,
        space: 90,
        values: (_, splits, _axis, _space, step) =>
          splits.map((ms) => (time ? tickText(ms, step) : `+${ms}`)),
      },
      {
        ...axis,
        size: (_, labels) => 16 + 7 * Math.max(3, ...(labels ?? []).map(({ length }) => length)),
        values: (_, splits) => splits.map((value) => String(rounded(value))),
      },
    ],
    series: [
      {},
      ...lines.map(({ name }, i) => {
        const stroke = colour(`--line-${i + 1}`);
        // A value between two gaps has no line, so it is visible only as a point.
        const dots = { show: true, size: i === 0 ? 3 : 2, width: 0, fill: stroke };
        return { label: name, stroke, width: i === 0 ? 1.5 : 0.75, points: dots };
      }),
    ],
  };
}
