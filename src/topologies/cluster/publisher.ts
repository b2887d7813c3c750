/**
 * Forwards Pub/Sub messages to all nodes or, if they are sharded, to the nodes of this shard.
 *
 * (1) A message has the light header only if the other end of the link has announced that it reads
 *     that header. The announcement belongs to the link, because a node can restart as an older
 *     version.
 * (2) The light header does not name its sender, and Valkey closes a link that carries one before
 *     it has recognized the sender in a full header. A node knows us soon after it has connected to
 *     us, so messages have the full header until one has been sent `handshakeMs` after that.
 */
import { encodeLightPacket } from './bus/codec.ts';
import type { Publication } from './bus/packet.ts';
import type { Cluster } from './cluster.ts';
import type { BusLink, ClusterNode } from './node.ts';

const handshakeMs = 1000;

export class Publisher {
  readonly #cluster: Cluster;
  /** The nodes of this shard, and the `version` of the view in which they were found. */
  #shard: readonly ClusterNode[] = [];
  #shardVersion = -1;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  publish(body: Publication): void {
    const cluster = this.#cluster;
    let light: Uint8Array | undefined;
    let full: Uint8Array | undefined;
    for (const node of body.is === 'publish' ? cluster.members.all : this.#shardNodes()) {
      const { link } = node;
      if (link?.isOpen !== true || node.isInHandshake) continue;
      if (takesLightHeader(node, link)) {
        light ??= encodeLightPacket(body, cluster.allocatePacket);
        cluster.sendBytes(link, body.is, light);
      } else {
        full ??= cluster.encode(body);
        link.introducedMs = cluster.nowMs;
        cluster.sendBytes(link, body.is, full);
      }
    }
  }

  /** Shard IDs are saved in nodes.conf, so none changes without a new `version`. */
  #shardNodes(): readonly ClusterNode[] {
    const { members, myself, version } = this.#cluster;
    if (version !== this.#shardVersion) {
      this.#shard = members.all.filter(({ shardId }) => shardId === myself.shardId);
      this.#shardVersion = version;
    }
    return this.#shard;
  }
}

/** See (1) and (2). */
function takesLightHeader({ inboundLink }: ClusterNode, link: BusLink): boolean {
  if (!link.takesLightHeader || inboundLink === undefined) return false;
  return link.introducedMs >= inboundLink.createdMs + handshakeMs;
}
