/** Keeps the encoding limits of the value types in sync with the configuration. */
import type { Values } from '../../storage/values/values.ts';
import type { Config } from './config/config.ts';

export function bindValueLimits(values: Values, config: Config): void {
  config.watch(['list-max-listpack-size'], () => {
    values.lists.setMaxListpackSize(config.integer('list-max-listpack-size'));
  });
  config.watch(['hash-max-listpack-entries', 'hash-max-listpack-value'], () => {
    values.hashes.maxListpackEntries = config.integer('hash-max-listpack-entries');
    values.hashes.maxListpackValueBytes = config.integer('hash-max-listpack-value');
  });
  config.watch(['set-max-intset-entries'], () => {
    values.sets.maxIntsetEntries = config.integer('set-max-intset-entries');
  });
  config.watch(['set-max-listpack-entries', 'set-max-listpack-value'], () => {
    values.sets.maxListpackEntries = config.integer('set-max-listpack-entries');
    values.sets.maxListpackValueBytes = config.integer('set-max-listpack-value');
  });
  config.watch(['zset-max-listpack-entries', 'zset-max-listpack-value'], () => {
    values.zsets.maxListpackEntries = config.integer('zset-max-listpack-entries');
    values.zsets.maxListpackValueBytes = config.integer('zset-max-listpack-value');
  });
  config.watch(['hll-sparse-max-bytes'], () => {
    values.hllEditor.sparseBytesMax = config.integer('hll-sparse-max-bytes');
  });
  config.watch(['stream-node-max-bytes', 'stream-node-max-entries'], () => {
    values.streams.maxNodeBytes = config.integer('stream-node-max-bytes');
    values.streams.maxNodeEntries = config.integer('stream-node-max-entries');
  });
  config.watch(['stream-idmp-duration', 'stream-idmp-maxsize'], () => {
    values.streams.producers.secondsDefault = config.integer('stream-idmp-duration');
    values.streams.producers.mostDefault = config.integer('stream-idmp-maxsize');
  });
}
