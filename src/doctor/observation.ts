/** Reads the nodes again, for the evidence that one reading cannot give. */
import { Info } from '../replies/info.ts';
import { bytesOf } from '../replies/reply.ts';
import { isRaftMember, type Node, replicaRows, type Transport } from './node.ts';

const sampleMs = 1000;

export async function observe(transport: Transport, nodes: readonly Node[]): Promise<void> {
  const sources = nodes.filter((node) => !isRaftMember(node) && replicaRows(node).length > 0);
  if (sources.length > 0) await transport.pause(sampleMs);
  for (const node of sources) {
    const [reply] = await transport.ask(node.address, [['INFO']]).catch(() => []);
    const later = new Info(bytesOf(reply));
    const growth = (name: string): number => later.number(name) - node.info.number(name);
    const seconds = growth('server_time_usec') / 1e6 || growth('uptime_in_seconds');
    if (seconds > 0) node.bytesPerSecond = growth('master_repl_offset') / seconds;
  }
}
