/**
 * A map for notes about members or shards, whose IDs are never reused. It forgets the entry that
 * was set longest ago, so membership changes cannot grow it without bound.
 */

/** Several times as many as a group has members, or a cluster has shards. */
const entriesMax = 1024;

export class RecentMap<Key, Value> extends Map<Key, Value> {
  override set(key: Key, value: Value): this {
    this.delete(key);
    const [oldest] = this.keys();
    if (this.size === entriesMax) this.delete(oldest);
    return super.set(key, value);
  }
}
