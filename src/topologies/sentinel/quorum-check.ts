/** SENTINEL CKQUORUM: checks whether enough Sentinels are reachable for a failover. */
import type { Primary } from './watched.ts';

export function checkQuorum({ peers, quorum }: Primary): { isMet: boolean; message: string } {
  const usable = [...peers.values()].filter(({ isDown }) => !isDown).length + 1;
  const voters = peers.size + 1;
  const problems: string[] = [];
  if (usable < quorum) {
    problems.push('Not enough available Sentinels to reach the specified quorum for this master');
  }
  if (usable < Math.floor(voters / 2) + 1) {
    problems.push('Not enough available Sentinels to reach the majority and authorize a failover');
  }
  const isMet = problems.length === 0;
  const message = isMet
    ? `OK ${usable} usable Sentinels. Quorum and failover authorization can be reached`
    : `NOQUORUM ${usable} usable Sentinels. ${problems.join('. ')}`;
  return { isMet, message };
}
