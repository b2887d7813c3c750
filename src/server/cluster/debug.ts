/** DEBUG subcommands that inject faults into the cluster bus. */

import type { Handler } from '../../database/engine/command.ts';
import { fail } from '../../database/engine/reply-error.ts';
import { type PacketType, packetTypes } from '../../topologies/cluster/bus/packet.ts';
import type { Server } from '../server.ts';

/**
 * DEBUG DROP-CLUSTER-PACKET-FILTER type: drops received packets of this type. A type of -1 turns
 * the filter off.
 */
export function debugDropPackets(server: () => Server): Handler {
  return ({ args, reply }) => {
    if (args.count !== 3)
      fail('ERR wrong number of arguments for DEBUG DROP-CLUSTER-PACKET-FILTER');
    const type: PacketType | undefined = packetTypes[args.integer(2)];
    const { cluster } = server();
    if (cluster !== undefined) cluster.bus.unheard = type;
    reply.ok();
  };
}

/** DEBUG CLUSTERLINK KILL to|from|all node-id */
export function debugKillLink(server: () => Server): Handler {
  return ({ args, reply }) => {
    const mode = server().cluster;
    if (mode === undefined) fail('ERR Debug option only available for cluster mode enabled setup!');
    if (args.count !== 5 || !args.is(2, 'kill')) fail('ERR syntax error');
    const node = mode.cluster.members.get(args.text(4));
    if (node === undefined) fail(`ERR Unknown node ${args.text(4)}`);
    const way = args.word(3);
    if (way !== 'to' && way !== 'from' && way !== 'all') fail(`ERR Unknown direction ${way}`);
    mode.run(() => {
      const { members } = mode.cluster;
      if (way !== 'from') members.drop(node.link);
      if (way !== 'to') members.drop(node.inboundLink);
    });
    reply.ok();
  };
}
