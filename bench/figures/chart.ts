/** Draws the timelines of a measurement as an SVG image for the README. */
import { timelineStepMs } from './measurement.ts';

const plot = { left: 70, top: 45, width: 620, height: 180 };
const colors = ['#0969da', '#cf222e'];

export function chartOf(
  title: string,
  timelines: Readonly<Record<string, readonly number[]>>,
): string {
  const all = Object.values(timelines);
  const times = ticksTo(Math.max(...all.map(({ length }) => length)) * timelineStepMs);
  const waits = ticksTo(Math.max(...all.flat()));
  const x = (ms: number): number => Math.round(plot.left + (plot.width * ms) / times.at(-1)!);
  const y = (ms: number): number => Math.round(plot.top + plot.height * (1 - ms / waits.at(-1)!));
  const lines = Object.entries(timelines).flatMap(([name, values], i) => {
    const points = values.map((ms, step) => `${x(step * timelineStepMs)},${y(ms)}`).join(' ');
    const label = `${name}: at most ${Math.round(Math.max(...values))} ms`;
    return [
      `<polyline points="${points}" fill="none" stroke="${colors[i]}" stroke-width="2"/>`,
      `<text x="${x(0) + 10}" y="${plot.top + 16 * (i + 1)}" fill="${colors[i]}">${label}</text>`,
    ];
  });
  return [
    '<svg xmlns="http://www.w3.org/2000/svg" width="720" height="260" font-family="sans-serif" font-size="13">',
    `<title>${title}</title>`,
    '<rect width="720" height="260" fill="white"/>',
    `<text x="${plot.left}" y="25" font-weight="bold">${title}</text>`,
    ...waits.map((ms) => `<path d="M${plot.left} ${y(ms)}h${plot.width}" stroke="#ddd"/>`),
    ...waits.map(
      (ms) => `<text x="${x(0) - 6}" y="${y(ms) + 4}" text-anchor="end">${ms} ms</text>`,
    ),
    ...times.map(
      (ms) => `<text x="${x(ms)}" y="${y(0) + 20}" text-anchor="middle">${ms / 1000} s</text>`,
    ),
    ...lines,
    '</svg>\n',
  ].join('\n');
}

/** Returns up to six round numbers, from 0 to at least `max`. */
function ticksTo(max: number): number[] {
  const power = 10 ** Math.floor(Math.log10(max / 5));
  const step = [1, 2, 5, 10].map((factor) => factor * power).find((one) => 5 * one >= max)!;
  return Array.from({ length: Math.ceil(max / step) + 1 }, (_, i) => i * step);
}
