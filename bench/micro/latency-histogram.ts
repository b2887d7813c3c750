/** Benchmarks recording a command's latency in its histogram. */
import { LatencyHistogram } from '../../src/database/engine/stats/latency-histogram.ts';
import { leaf } from './leaf.ts';

const calls = 1000;
const histogram = new LatencyHistogram();

leaf('LatencyHistogram.record', calls, () => {
  for (let i = 0; i < calls; i++) histogram.record(i, 1);
  return histogram.total;
});
