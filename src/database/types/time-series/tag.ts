/** The type tag that marks a stored key as holding a time series. */
import { typeTag } from '../../../storage/values/type-registry.ts';
import type { TimeSeriesStore } from './store.ts';

export const timeSeriesTag = typeTag<TimeSeriesStore>(3);
