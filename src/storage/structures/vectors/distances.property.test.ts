/**
 * Compares the WebAssembly distance routines (kernels) with the scalar code. A kernel reads a
 * vector in place if it can address the vector's memory, and otherwise works on a copy.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { Arena } from '../../memory/arena.ts';
import { PageCopies } from '../../memory/pages.ts';
import { SnapshotView } from '../../memory/snapshot-view.ts';
import { evacuateAll } from '../../memory/testing.ts';
import { Distances } from './distances.ts';
import { formats, type VectorFormat, vectorBytes } from './formats.ts';
import { Kernels, kernelDimensionMax } from './kernels.ts';
import { graphRootBytes, nodeHeadBytes, nodeWords } from './layout.ts';
import { NodeImage } from './node-image.ts';
import { Nodes } from './nodes.ts';
import { bitsOf, scalarDistance } from './scalar.ts';

function randomImage({ element }: VectorFormat, dimension: number, prng: Prng): NodeImage {
  const image = new NodeImage(vectorBytes(element, dimension));
  const view = new DataView(image.bytes.buffer, nodeHeadBytes);
  for (let i = 0; i < dimension; i++) {
    const value = (prng.below(2001) - 1000) / 1000;
    if (element === 'float32') view.setFloat32(4 * i, value, true);
    else if (element === 'float64') view.setFloat64(8 * i, value, true);
    else if (element === 'bfloat16') view.setUint16(2 * i, bitsOf(value) >>> 16, true);
    else if (element === 'float16') view.setUint16(2 * i, prng.below(65_536) & 0xbbff, true);
    else view.setUint8(element === 'bit' ? i >>> 3 : i, prng.below(256));
  }
  image.scale = element === 'bit' ? dimension : (1 + prng.below(8)) / 8;
  return image;
}

/** Graph nodes that have the same vector format and no links to each other. */
class Sample {
  readonly arena: Arena;
  readonly distances: Distances;
  readonly root: number;
  readonly format: VectorFormat;
  readonly dimension: number;

  constructor(arena: Arena, format: VectorFormat, dimension: number) {
    this.arena = arena;
    this.format = format;
    this.dimension = dimension;
    this.root = arena.alloc(graphRootBytes);
    new Nodes(arena).createGraph(this.root, { format, dimension, degree: 0, ownerWords: 1 });
    this.distances = new Distances(arena);
    this.distances.of(this.root);
  }

  inPlace(image: NodeImage): number {
    return new Nodes(this.arena).create(this.root, { image, owner: 0, top: 0 });
  }

  /** Returns a node in memory that the kernels cannot address, so its vector has to be copied. */
  elsewhere({ bytes }: NodeImage): number {
    const node = this.arena.alloc(bytes.length + 16);
    this.arena.copyIn(node, 0, bytes, 0, bytes.length);
    return node;
  }

  expected(query: NodeImage, image: NodeImage): number {
    const locate = ({ bytes }: NodeImage) => ({ view: new DataView(bytes.buffer), at: 0 });
    return scalarDistance(this.format, this.dimension, [locate(query), locate(image)]);
  }
}

const arena = new Arena();

for (const format of formats) {
  test(`the ${format.element} ${format.measure} kernel agrees with the scalar code`, () => {
    const prng = new Prng(7);
    const epsilon = format.element === 'float64' ? 1e-14 : format.element.includes('f') ? 1e-6 : 0;
    for (const dimension of [1, 2, 3, 7, 8, 15, 16, 17, 63, 64, 65, 100, 129, 768, 4099]) {
      const sample = new Sample(arena, format, dimension);
      const { distances } = sample;
      const count = dimension === 17 ? 600 : 6;
      const images = Array.from({ length: count }, () => randomImage(format, dimension, prng));
      const nodes = Int32Array.from(images, (it, i) =>
        i % 3 === 1 ? sample.elsewhere(it) : sample.inPlace(it),
      );
      // Try three queries: a node read in place, a node that is copied, and a vector outside the
      // graph.
      for (let query = 0; query < 3; query++) {
        if (query < 2) distances.fromNode(nodes[query]);
        else distances.from(images[query]);
        distances.measure(nodes, 1, count - 1);
        for (let i = 1; i < count; i++) {
          const error = distances.results[i - 1] - sample.expected(images[query], images[i]);
          assert.ok(Math.abs(error) <= epsilon * (dimension + 4), `${dimension}: ${error}`);
        }
      }
      assert.ok(arena.kernels[nodes[0] >>> 22] instanceof Kernels);
      assert.ok(!(arena.kernels[nodes[1] >>> 22] instanceof Kernels));
    }
  });
}

test('the largest vectors with the largest components do not overflow', () => {
  for (const format of formats) {
    for (const dimension of [kernelDimensionMax, kernelDimensionMax + 1]) {
      const sample = new Sample(arena, format, dimension);
      const [low, high] = [0, 1].map(() => new NodeImage(vectorBytes(format.element, dimension)));
      low.vector.fill(format.element === 'int8' ? 0x80 : 0);
      high.vector.fill({ int8: 0x7f, uint8: 0xff }[format.element as string] ?? 0x3c);
      for (const [query, image] of [
        [low, high],
        [high, high],
        [low, low],
      ]) {
        sample.distances.from(query);
        const expected = sample.expected(query, image);
        const error = sample.distances.to(sample.inPlace(image)) - expected;
        assert.ok(Math.abs(error) <= 1e-4 * Math.abs(expected), `${format.element}: ${error}`);
      }
    }
  }
});

test('a distance that is not a number is infinite', () => {
  const sample = new Sample(arena, formats[0], 4);
  const image = new NodeImage(16);
  image.vector.fill(0xff);
  sample.distances.from(image);
  assert.equal(sample.distances.to(sample.inPlace(image)), Number.POSITIVE_INFINITY);
  assert.equal(sample.expected(image, image), Number.POSITIVE_INFINITY);
});

test('nodes are read in place in several chunks, after a renewal and in a copied arena', () => {
  const prng = new Prng(9);
  const sample = new Sample(new Arena(), formats[8], 50);
  const images = Array.from({ length: 4 }, () => randomImage(sample.format, 50, prng));
  const fillers: number[] = [];
  const nodes = Int32Array.from(images, (image) => {
    const node = sample.inPlace(image);
    // Fill the chunk and close the slab, so that the next node is in another chunk.
    do fillers.push(sample.arena.allocForKernels(36 << 10));
    while (fillers[fillers.length - 1] >>> 22 === node >>> 22);
    evacuateAll(sample.arena);
    return node;
  });
  assert.equal(new Set(nodes.map((node) => node >>> 22)).size, nodes.length);
  const check = (of: Arena) => {
    const distances = new Distances(of);
    distances.of(sample.root);
    distances.fromNode(nodes[1]);
    distances.measure(nodes, 0, nodes.length);
    const expected = images.map((image) => sample.expected(images[1], image));
    assert.deepEqual([...distances.results.subarray(0, nodes.length)], expected);
    for (const node of nodes) assert.ok(of.kernels[node >>> 22] instanceof Kernels);
  };
  check(sample.arena);
  const before = sample.arena.memory[nodes[0] >>> 22];
  for (const filler of fillers) sample.arena.free(filler);
  sample.arena.purge();
  assert.notEqual(sample.arena.memory[nodes[0] >>> 22], before);
  check(sample.arena);
  const copy = new Arena();
  copy.alloc(40 << 20);
  copy.become(sample.arena);
  check(copy);
  const snapshot = new SnapshotView(structuredClone(new PageCopies(copy).begin()));
  copy.setI32(nodes[0], nodeWords.owner, 5);
  assert.equal(snapshot.i32(nodes[0], nodeWords.owner), 0);
  assert.equal(snapshot.sizeOf(nodes[0]), copy.sizeOf(nodes[0]));
});
