/** The bar charts of the Memory tab, and the filter that a click on a bar narrows. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { bytes, grouped, shown } from '../../../../common/replies/units.ts';
import {
  type Breakdown,
  type Facet,
  type Filter,
  type Total,
  ttlLabels,
} from '../../model/memory/breakdown.ts';
import { Pager } from '../pager.tsx';
import { Bytes, Prefixes } from '../parts.tsx';

const titles = { prefix: 'Prefix', type: 'Type', ttl: 'TTL', database: 'Database' };
const separators = [':', '/', '.', '_', '-', '|'];
const pageRows = 12;

interface TotalsProps {
  readonly facet: Facet;
  readonly breakdown: Breakdown;
  readonly filter: (filter: Filter) => void;
}

export function Totals({ breakdown, facet, filter }: TotalsProps): VNode {
  const [wanted, setPage] = useState(0);
  const ranking = breakdown.totals[facet];
  const pages = Math.ceil(ranking.length / pageRows);
  const page = wanted < pages ? wanted : 0;
  const rows = ranking.slice(page * pageRows, (page + 1) * pageRows);
  if (facet === 'ttl') rows.sort((a, b) => ttlLabels.indexOf(a.id) - ttlLabels.indexOf(b.id));
  const isRest = ({ id }: Total): boolean =>
    facet === 'prefix' && id === (breakdown.filter.prefix ?? '');
  const narrow = (total: Total): void =>
    filter({
      ...breakdown.filter,
      ...(isRest(total) ? { isDirect: true } : { [facet]: total.id }),
    });
  const labelOf = (total: Total): VNode | string => {
    if (isRest(total)) return <i>{total.id === '' ? 'no prefix' : 'other keys'}</i>;
    return facet === 'prefix' ? <Bytes of={total.id} max={160} /> : total.id;
  };
  return (
    <section class={`totals by-${facet}`}>
      <div class="table">
        <table aria-label={`Memory by ${facet === 'ttl' ? 'TTL' : facet}`}>
          <thead>
            <tr>
              <th scope="col">{titles[facet]}</th>
              {['Keys', 'Memory', 'Share'].map((title) => (
                <th key={title} scope="col" class={title === 'Share' ? 'number extra' : 'number'}>
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((total) => {
              const percent = (100 * total.bytes) / breakdown.bytes;
              const style = { '--share': `${percent}%` };
              return (
                <tr key={total.id} class="opens" style={style} onClick={() => narrow(total)}>
                  <td>
                    <button type="button">{labelOf(total)}</button>
                  </td>
                  <td class="number">{grouped(total.keys)}</td>
                  <td class="number" title={`${grouped(total.bytes)} bytes`}>
                    {bytes(total.bytes)}
                  </td>
                  <td class="number extra">
                    {percent < 0.1 ? '<0.1%' : shown(percent, 'percent')}
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
      <Pager label={`Pages by ${facet}`} page={page} pages={pages} choose={setPage} />
    </section>
  );
}

interface FilterProps {
  readonly filter: Filter;
  readonly change: (filter: Filter) => void;
}

export function FilterBar({ change, filter }: FilterProps): VNode {
  const { database, isDirect, prefix = '', separator, ttl, type } = filter;
  const conditions: readonly (readonly [string | false | undefined, Partial<Filter>])[] = [
    [isDirect && (prefix === '' ? 'No prefix' : 'Other keys'), { isDirect: false }],
    [type, { type: undefined }],
    [ttl, { ttl: undefined }],
    [database && `Database ${database}`, { database: undefined }],
  ];
  const active = conditions.filter(([label]) => label);
  const choose = (next: string): void => change({ ...filter, prefix: next, isDirect: false });
  return (
    <>
      <div class="bar wide">
        <Prefixes prefix={prefix} separator={separator} choose={choose} />
        {active.map(([label, removal]) => (
          <button
            type="button"
            key={label}
            aria-label={`Remove the filter ${label}`}
            onClick={() => change({ ...filter, ...removal })}
          >
            {label} ✕
          </button>
        ))}
        {prefix === '' && active.length === 0 && (
          <span class="quiet">Select a row to see only its keys.</span>
        )}
      </div>
      <label class="quiet">
        Separator{' '}
        <select
          value={separator}
          onChange={({ currentTarget: { value } }) =>
            change({ ...filter, separator: value, prefix: '', isDirect: false })
          }
        >
          {separators.map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
      </label>
    </>
  );
}
