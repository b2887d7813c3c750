/**
 * Creates the index of a GEO, GEOSHAPE or VECTOR field. These indexes are implemented in geo/ and
 * vector/.
 */
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import { GeoIndex } from '../geo/geo-index.ts';
import { ShapeIndex } from '../geo/shape-index.ts';
import type { Field } from '../schema/definition.ts';
import { VectorIndex } from '../vector/vector-index.ts';
import type { FieldIndex } from './field-index.ts';
import type { Documents } from './reader.ts';

export function createFieldIndex(
  field: Field,
  documents: Documents,
  keyspace: Keyspace,
): FieldIndex | undefined {
  if (field.type === 'GEO') return new GeoIndex(documents);
  if (field.type === 'GEOSHAPE') return new ShapeIndex(field, documents);
  if (field.type === 'VECTOR') return new VectorIndex(field, keyspace);
  return undefined;
}
