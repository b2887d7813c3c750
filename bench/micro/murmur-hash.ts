/** Benchmarks the HyperLogLog hash function at various element lengths. */
import { murmurHalves, murmurHash } from '../../src/common/base/murmur-hash.ts';
import { leaf } from './leaf.ts';

const bytes = new Uint8Array(4096).map((_, i) => i * 7);
const hashes = 1000;

for (const length of [4, 16, 64, 1024]) {
  leaf(`murmurHash of ${length} bytes`, hashes, () => {
    let sum = 0;
    for (let i = 0; i < hashes; i++) {
      murmurHash(bytes, i, i + length, 1);
      sum ^= murmurHalves[0];
    }
    return sum;
  });
}
