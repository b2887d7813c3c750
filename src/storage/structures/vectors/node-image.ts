/**
 * A vector in an ordinary buffer, laid out like the start of a graph node (layout.ts). It holds
 * either a query or the vector of a node that is about to be created.
 */
import { nodeHeadBytes, nodeWords, paddedBytes } from './layout.ts';

export class NodeImage {
  /** The node's header, followed by the padded vector. */
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  /** The vector without padding. */
  readonly vector: Uint8Array;
  readonly #head: Float32Array;

  constructor(vectorBytes: number) {
    const buffer = new ArrayBuffer(nodeHeadBytes + paddedBytes(vectorBytes));
    this.bytes = new Uint8Array(buffer);
    this.words = new Int32Array(buffer);
    this.vector = new Uint8Array(buffer, nodeHeadBytes, vectorBytes);
    this.#head = new Float32Array(buffer, 0, nodeWords.vector);
    this.scale = 1;
  }

  get scale(): number {
    return this.#head[nodeWords.scale];
  }

  set scale(scale: number) {
    this.#head[nodeWords.scale] = scale;
  }
}
