/**
 * Shows a time series key: its settings, labels and compaction rules, and a plot of a chosen time
 * range.
 */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { counted, grouped } from '../../../common/replies/units.ts';
import {
  durationText,
  lastPeriod,
  type Period,
  readPoints,
  type SeriesInfo,
  seriesInfo,
  timestampText,
} from '../model/series.ts';
import { runOne } from './api.ts';
import { useLoaded } from './hooks.ts';
import type { OpenKey } from './key.tsx';
import { Bytes, Empty, Fact, Failure, KeyLink, Loading, Tabs } from './parts.tsx';
import { SeriesPlot } from './series-plot.tsx';

/** The labels of the selectable time ranges, keyed by their length in milliseconds. */
const ranges = {
  0: 'All',
  300000: '5 min',
  3600000: '1 h',
  86400000: '24 h',
  604800000: '7 d',
  2592000000: '30 d',
};

export function Series({ keyed }: { keyed: OpenKey }): VNode {
  const { name, target, revision } = keyed;
  const { again, error, value } = useLoaded(
    async () => seriesInfo(await runOne(['TS.INFO', name], target)),
    [revision],
  );
  if (error) return <Failure text={error} again={again} />;
  if (value === undefined) return <Loading what="the series" />;
  return (
    <>
      <Settings keyed={keyed} info={value} />
      {value.extent && <Samples keyed={keyed} extent={value.extent} />}
      {value.samples === 0 && <Empty>This series has no samples.</Empty>}
    </>
  );
}

function Settings({ info, keyed: { target } }: { info: SeriesInfo; keyed: OpenKey }): VNode {
  const { labels, retentionMs, rules, source } = info;
  return (
    <dl>
      <Fact name="Samples">{grouped(info.samples)}</Fact>
      <Fact name="Retention">{retentionMs === 0 ? 'unlimited' : durationText(retentionMs)}</Fact>
      <Fact name="Duplicate policy">{info.duplicatePolicy}</Fact>
      <Fact name="Labels">
        {labels.length === 0 && 'none'}
        <ul class="rules">
          {labels.map(([label, text]) => (
            <li key={label}>
              <Bytes of={label} /> <span class="quiet">=</span> <Bytes of={text} />
            </li>
          ))}
        </ul>
      </Fact>
      {source !== undefined && (
        <Fact name="Compacted from">
          <KeyLink name={source} database={target.database} />
        </Fact>
      )}
      <Fact name="Rules">
        {rules.length === 0 && 'none'}
        {rules.map(({ aggregator, bucketMs, destination }) => (
          <p key={destination}>
            {aggregator} per {durationText(bucketMs)} to{' '}
            <KeyLink name={destination} database={target.database} />
          </p>
        ))}
      </Fact>
    </dl>
  );
}

function Samples({ extent, keyed }: { extent: Period; keyed: OpenKey }): VNode {
  const [range, setRange] = useState<string | Period>('0');
  const period = typeof range === 'string' ? lastPeriod(extent, Number(range)) : range;
  const { again, error, value } = useLoaded(
    () => readPoints((command) => runOne(command, keyed.target), keyed.name, period),
    [extent, range],
  );
  const points = error ? undefined : value;
  return (
    <>
      <div class="bar">
        <Tabs
          label="Range"
          tabs={ranges}
          chosen={typeof range === 'string' ? range : ''}
          choose={setRange}
        />
        <span class="quiet">Ranges end at the latest sample. Drag across the plot to zoom.</span>
      </div>
      {error && <Failure text={error} again={again} />}
      {!error && points === undefined && <Loading what="samples" />}
      {points && points.times.length > 0 && <SeriesPlot points={points} zoom={setRange} />}
      {points && (
        <p class="status" role="status">
          {points.bucketMs === 0
            ? counted(points.times.length, 'sample')
            : `${counted(points.times.length, 'bucket')} of ${durationText(points.bucketMs)}`}{' '}
          from {timestampText(points.period.from)} to {timestampText(points.period.to)}
        </p>
      )}
    </>
  );
}
