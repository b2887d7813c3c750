/**
 * The memory of all vector fields of one keyspace. Each vector is stored in a node, and the nodes
 * are allocated from an arena (an allocator that obtains memory in large chunks).
 *
 * This arena is separate from the keyspace's arena, because the `fork()` of the server API copies
 * the keyspace's arena but rebuilds the indexes. All fields share one arena, because each chunk is
 * WebAssembly memory, which reserves a lot of address space (memory/kernel-memory.ts).
 *
 * (1) The nodes of a closed field are freed incrementally. When the last field is closed, the whole
 *     arena is dropped.
 * (2) The memory of freed nodes is reused for new nodes. If much memory stays unused, nodes are
 *     moved incrementally out of sparse chunks, so that those chunks can be released.
 * (3) During a snapshot, no nodes are moved and the nodes of closed fields are not freed. Moving or
 *     freeing a node writes to its page, which would needlessly force a copy of that page for the
 *     snapshot.
 */
import { Arena } from '../../../../storage/memory/arena.ts';
import { beginEvacuation } from '../../../../storage/memory/evacuation.ts';
import { PageCopies, type SnapshotMemory } from '../../../../storage/memory/pages.ts';
import { GraphEditor } from '../../../../storage/structures/vectors/graph-editor.ts';
import { GraphSearch } from '../../../../storage/structures/vectors/graph-search.ts';
import { graphWords, nodeAt } from '../../../../storage/structures/vectors/layout.ts';
import { Nodes } from '../../../../storage/structures/vectors/nodes.ts';

/**
 * The keyspace. The size of released memory is added to its `arena.droppedBytes`, which the server
 * uses to schedule garbage collection.
 */
export interface VectorHost {
  readonly arena: { droppedBytes: number; onSnapshotGrowth?(bytes: number): void };
}

/** A vector field. */
export interface NodeOwner {
  readonly root: number;
  /** False while the owner holds references that `moved` would not update. */
  readonly canMove: boolean;
  moved(old: number, node: number): void;
}

const freedPerSlice = 512;
const movedPerSlice = 32;
/**
 * Compaction starts when unused memory has grown by more than this many bytes, and also by more
 * than half the size of the used memory.
 */
const wasteBytesMin = 8 << 20;

const memories = new WeakMap<VectorHost, VectorMemory>();

export class VectorMemory {
  readonly arena = new Arena();
  readonly nodes = new Nodes(this.arena);
  readonly search = new GraphSearch(this.arena);
  readonly editor = new GraphEditor(this.arena, this.search);
  readonly #host: VectorHost;
  readonly #owners = new Set<NodeOwner>();
  /** The root blocks of the graphs of closed fields, whose nodes remain to be freed. */
  readonly #closed: number[] = [];
  readonly #copies = new PageCopies(this.arena);
  #frozen: SnapshotMemory | undefined;
  #compaction: Generator<void, void> | undefined;
  /** Unused bytes that the last compaction could not release. */
  #wasteLeft = 0;

  private constructor(host: VectorHost) {
    this.#host = host;
    this.arena.onSnapshotGrowth = (bytes) => host.arena.onSnapshotGrowth?.(bytes);
  }

  static open(host: VectorHost, owner: NodeOwner): VectorMemory {
    const memory = memories.get(host) ?? new VectorMemory(host);
    memories.set(host, memory);
    memory.#owners.add(owner);
    return memory;
  }

  close(owner: NodeOwner): void {
    if (!this.#owners.delete(owner)) return;
    this.#closed.push(owner.root);
    if (this.#owners.size > 0) return;
    memories.delete(this.#host);
    this.#host.arena.droppedBytes += this.arena.residentBytes;
    this.#closed.length = 0;
    this.#compaction = undefined;
    this.arena.end();
  }

  /** Starts a snapshot of all fields, or returns the one that is active. */
  freeze(): SnapshotMemory {
    this.#frozen ??= this.#copies.begin();
    return this.#frozen;
  }

  /** Ends the snapshot, if there is one. */
  thaw(): void {
    if (this.#frozen !== undefined) this.#copies.end();
    this.#frozen = undefined;
  }

  /** Does a limited amount of freeing or compaction. Returns true if there might be more. */
  maintain(): boolean {
    const { arena } = this;
    this.#host.arena.droppedBytes += arena.droppedBytes;
    arena.droppedBytes = 0;
    if (this.#frozen !== undefined) return false;
    if (this.#closed.length > 0) {
      if (this.#freeSlice(this.#closed[0])) this.#closed.shift();
      return true;
    }
    if (this.#compaction === undefined && this.#isWasteful()) this.#compaction = this.#compact();
    if (this.#compaction === undefined) return false;
    if (this.#compaction.next().done === true) this.#compaction = undefined;
    return true;
  }

  /** Frees some nodes of a graph. Returns true once the whole graph has been freed. */
  #freeSlice(root: number): boolean {
    const { arena } = this;
    let count = arena.i32(root, graphWords.count);
    for (let left = freedPerSlice; left > 0 && count > 0; left--) {
      this.nodes.free(root, nodeAt(arena, root, --count));
    }
    if (count > 0) return false;
    arena.free(arena.i32(root, graphWords.pages));
    arena.free(root);
    return true;
  }

  #isWasteful(): boolean {
    const { compaction, usedBytes } = this.arena;
    const { wastedBytes } = compaction;
    this.#wasteLeft = Math.min(this.#wasteLeft, wastedBytes);
    return wastedBytes - this.#wasteLeft > Math.max(wasteBytesMin, usedBytes / 2);
  }

  *#compact(): Generator<void, void> {
    const { arena } = this;
    const { compaction } = arena;
    yield* beginEvacuation(arena, 0);
    for (const owner of [...this.#owners]) yield* this.#evacuate(owner);
    compaction.endEvacuations();
    compaction.paged.renewals.isIncremental = true;
    for (let chunk = 0; chunk < arena.memory.length; chunk++) {
      compaction.paged.renewals.begin(chunk);
      for (; compaction.paged.renewals.isActive; yield) arena.decaySlice(() => true);
    }
    this.#wasteLeft = compaction.wastedBytes;
  }

  /** Visits the nodes in reverse order, so that a removal cannot cause a node to be skipped. */
  *#evacuate(owner: NodeOwner): Generator<void, void> {
    const { arena } = this;
    const { root } = owner;
    for (let end = Number.POSITIVE_INFINITY; end > 0; yield) {
      if (!this.#owners.has(owner) || !owner.canMove) return;
      end = Math.min(end, arena.i32(root, graphWords.count));
      for (let left = movedPerSlice; left > 0 && end > 0; left--) {
        const old = nodeAt(arena, root, --end);
        if (!arena.compaction.mustMove(old)) continue;
        const node = arena.duplicate(old);
        this.nodes.replace(root, old, node);
        owner.moved(old, node);
        arena.free(old);
      }
    }
  }
}
