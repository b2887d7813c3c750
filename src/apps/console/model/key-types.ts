/** Display names of the module types, and formatting of the replies to commands such as BF.INFO. */
import { bytesOf, numberOf, pairsOf, type Reply } from '../../../common/replies/reply.ts';
import { bytes, grouped, unknown } from '../../../common/replies/units.ts';

export const jsonType = 'ReJSON-RL';
export const seriesType = 'TSDB-TYPE';

interface ModuleType {
  readonly label: string;
  /** If set, the console shows only the reply to this command, not the value itself. */
  readonly infoCommand?: string;
}

/** Keyed by the reply to TYPE. */
export const moduleTypes: ReadonlyMap<string, ModuleType> = new Map([
  [jsonType, { label: 'JSON' }],
  [seriesType, { label: 'time series' }],
  ['MBbloom--', { label: 'Bloom', infoCommand: 'BF.INFO' }],
  ['MBbloomCF', { label: 'cuckoo', infoCommand: 'CF.INFO' }],
  ['CMSk-TYPE', { label: 'count-min', infoCommand: 'CMS.INFO' }],
  ['TopK-TYPE', { label: 'top-k', infoCommand: 'TOPK.INFO' }],
  ['TDIS-TYPE', { label: 't-digest', infoCommand: 'TDIGEST.INFO' }],
  ['trietype0', { label: 'suggestions' }],
]);

export function typeLabel(type: string): string {
  return moduleTypes.get(type)?.label ?? type;
}

/** Converts the reply to an `infoCommand` to names and display values. */
export function infoFacts(reply: Reply): (readonly [string, string])[] {
  return pairsOf(reply).map(([field, value]) => {
    const name = bytesOf(field).replace(/^./, (letter) => letter.toUpperCase());
    const number = numberOf(value);
    if (name === 'Size' || name === 'Memory usage') return [name, bytes(number)];
    return [name, Number.isSafeInteger(number) ? grouped(number) : bytesOf(value) || unknown];
  });
}
