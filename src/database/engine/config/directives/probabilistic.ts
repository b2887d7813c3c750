/**
 * Directives that set the default parameters of Bloom and cuckoo filters. In Redis, these
 * directives belong to the `bf` module.
 */
import type { Check, DirectiveTable } from '../directive.ts';

const capacityMax = 1_073_741_824;
const integer = { kind: 'integer', isModuleSetting: true } as const;

const checkErrorRate: Check<string> = (text) =>
  /^[\d.e+-]+$/i.test(text) && Number(text) > 0 && Number(text) < 1
    ? undefined
    : 'Value for `bf-error-rate` must be in the range (0.000000, 1.000000)';

export const probabilisticDirectives = {
  'bf-error-rate': { kind: 'text', default: '0.01', check: checkErrorRate },
  'bf-initial-size': { ...integer, default: 100, min: 1, max: capacityMax },
  'bf-expansion-factor': { ...integer, default: 2, min: 0, max: 32_768 },
  'cf-bucket-size': { ...integer, default: 2, min: 1, max: 255 },
  'cf-initial-size': { ...integer, default: 1024, min: 4, max: capacityMax },
  'cf-max-iterations': { ...integer, default: 20, min: 1, max: 65_535 },
  'cf-expansion-factor': { ...integer, default: 1, min: 0, max: 32_768 },
  'cf-max-expansions': { ...integer, default: 32, min: 1, max: 65_536 },
} as const satisfies DirectiveTable;
