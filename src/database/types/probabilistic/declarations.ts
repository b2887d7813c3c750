/** The parts of the type descriptor that the five probabilistic types share. */
import { moduleTypeNumber, type TypeDescriptor } from '../descriptor.ts';
import type { ModuleDescriptor } from '../module.ts';

const bloomModule: ModuleDescriptor = {
  name: 'bf',
  version: 80800,
  file: /^(redisbloom|rebloom)\b/,
  arguments: {
    error_rate: 'bf-error-rate',
    initial_size: 'bf-initial-size',
    cf_max_expansions: 'cf-max-expansions',
    'bf-error-rate': 'bf-error-rate',
    'bf-initial-size': 'bf-initial-size',
    'bf-expansion-factor': 'bf-expansion-factor',
    'cf-bucket-size': 'cf-bucket-size',
    'cf-initial-size': 'cf-initial-size',
    'cf-max-iterations': 'cf-max-iterations',
    'cf-expansion-factor': 'cf-expansion-factor',
    'cf-max-expansions': 'cf-max-expansions',
  },
};

interface Declaration
  extends Pick<TypeDescriptor, 'docs' | 'implementation' | 'name' | 'rows' | 'size' | 'tag'> {
  readonly rdbVersion: number;
  /** The newest encoding version that can be read. Defaults to `rdbVersion`. */
  readonly rdbVersionMax?: number;
  /**
   * The ACL category. A replica that supports the type announces the same name in REPLCONF CAPA.
   */
  readonly category: string;
  readonly singular: string;
  readonly plural: string;
}

export function probabilisticType(declaration: Declaration): TypeDescriptor {
  const {
    category,
    plural,
    rdbVersion,
    rdbVersionMax = rdbVersion,
    singular,
    ...common
  } = declaration;
  return {
    ...common,
    redisTypeNumber: moduleTypeNumber,
    encodingName: () => 'raw',
    rdb: { module: { name: common.name, version: rdbVersion }, versionMax: rdbVersionMax },
    support: { singular, plural, capability: category, since: 'Redis 8.0' },
    aclCategory: { name: category },
    module: bloomModule,
  };
}
