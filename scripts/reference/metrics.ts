/** Generates the metrics reference from the HELP texts that `/metrics` serves. */
import { helpTexts } from '../../src/server/services/http/metric-help.ts';
import { ownFields, textFields } from './info-fields.ts';
import { code, page, sortedByName, table } from './markdown.ts';

export function metricsPage(): string {
  const fromInfo = ownFields
    .flatMap(({ fields }) => fields)
    .filter(([name]) => !textFields.includes(name))
    .map(([name, meaning]): [string, string] => [`starling_${name}`, meaning]);
  const metrics = sortedByName(new Map([...fromInfo, ...helpTexts()]));
  const tableOf = (prefix: string): string =>
    table(
      ['Metric', 'Meaning'],
      metrics.filter(([name]) => name.startsWith(prefix)).map(([name, help]) => [code(name), help]),
    );
  const source = 'src/server/services/http/metric-help.ts and scripts/reference/info-fields.ts';
  return page('Prometheus metrics', source, [
    'A node serves these metrics at `/metrics` on its `http-port`. A metric is present only while it ' +
      'applies: a primary has no `redis_master_link_up`, for example. ' +
      '[Monitoring](../operations/monitoring.md) explains how to scrape the metrics and provides alert rules.',
    '## Metrics that only Starling has',
    tableOf('starling_'),
    'Other numeric INFO fields that redis_exporter does not export also appear with the prefix ' +
      '`starling_`, such as `starling_instantaneous_ops_per_sec`. A status field is exported as 1 for `ok` ' +
      'and 0 for `err`, and is omitted in any other state.',
    '## Metrics shared with redis_exporter',
    tableOf('redis_'),
  ]);
}
