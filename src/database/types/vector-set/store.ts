/**
 * Implements the keyspace's generic value operations, such as copying, freeing and defragmenting,
 * for vector sets.
 */
import { Digest } from '../../../common/base/digest.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import { Element } from '../../../storage/structures/element.ts';
import { nodeAt, nodeWords } from '../../../storage/structures/vectors/layout.ts';
import type { TypeStore } from '../../../storage/values/type-registry.ts';
import { rootOf } from '../../../storage/values/value.ts';
import type { ValueHost } from '../../../storage/values/value-host.ts';
import { bytesOfVectors, vectorWords } from './layout.ts';
import { relocateVectorSet } from './relocation.ts';
import { VectorSets } from './vector-sets.ts';

export class VectorSetStore implements TypeStore {
  readonly vectorSets: VectorSets;
  readonly #arena: Arena;

  constructor(host: ValueHost) {
    this.#arena = host.arena;
    this.vectorSets = new VectorSets(host);
  }

  saveState(): number {
    return this.vectorSets.created;
  }

  restoreState(created: number): void {
    this.vectorSets.created = created;
  }

  length(ref: number): number {
    return this.vectorSets.fact(ref, vectorWords.count);
  }

  bytesUsed(ref: number, samples: number): number {
    return this.vectorSets.bytesUsed(ref, samples);
  }

  defragment(root: Locator, mover: Relocator): Walk {
    return relocateVectorSet(mover, root);
  }

  copy(ref: number): number {
    return this.vectorSets.copy(ref);
  }

  freeSlice(ref: number, items: number): boolean {
    return this.vectorSets.freeSlice(ref, items);
  }

  tableOf(ref: number): number {
    return this.vectorSets.fact(ref, vectorWords.elements);
  }

  /** The digest covers vectors, names and attributes, but not the links of the HNSW graph. */
  digest(ref: number, digest: Digest): void {
    const arena = this.#arena;
    const { vectorSets } = this;
    const root = rootOf(arena, ref);
    const vectorBytes = bytesOfVectors(arena, root);
    const count = this.length(ref);
    const all = new Digest();
    const one = new Digest();
    const element = new Element();
    const mixElement = () => one.mix(element.bytes, element.start, element.end);
    for (const number of [count, arena.i32(root, vectorWords.dimension)]) {
      element.setInteger(number);
      mixElement();
    }
    all.xorDigest(one);
    for (let i = 0; i < count; i++) {
      const node = nodeAt(arena, root, i);
      const start = arena.base(node) + 4 * nodeWords.vector;
      one.reset();
      one.mix(arena.bytes(node), start, start + vectorBytes);
      vectorSets.readName(node, element);
      mixElement();
      const attribute = vectorSets.attributeOf(vectorSets.elementOf(node));
      if (attribute !== 0) {
        vectorSets.readAttribute(attribute, element);
        mixElement();
      }
      all.xorDigest(one);
    }
    digest.xorDigest(all);
  }
}
