/** A Raft group for the maintenance simulation. A fourth member joins three founders. */
import type { ServerMember } from '../harness/member.ts';
import { worldOf } from '../harness/stage.ts';
import type { DeploymentKind } from '../maintenance/deployment.ts';
import { serverPort } from '../simulation.ts';
import { RaftMember } from './member.ts';

const founders = 3;
/** The log is short, so that a member that has missed a burst of writes needs a snapshot. */
const args = [
  ...['--raft-log-size', '4096', '--rdb-key-save-delay', '10000', '--key-load-delay', '10000'],
  ...['--loading-process-events-interval-bytes', '1024'],
];

export const raftDeployment: DeploymentKind = {
  majorOrders: [
    'primary: RAFT TRANSFER $subject',
    'subject: RAFT TRANSFER $subject',
    'primary: RAFT TRANSFER',
    'primary: RAFT ADD $subject',
    'subject: SIGTERM',
    'primary: SIGTERM',
  ],
  minorOrders: ['subject: BGSAVE', 'primary: BGSAVE', 'subject: RAFT RECOVER'],
  create(scenario) {
    const world = worldOf(scenario);
    const names = Array.from({ length: founders + 1 }, (_, i) => `m${i + 1}`);
    const servers = names.map((name, i) => {
      return new RaftMember(
        world.addMachine(name),
        names.slice(0, Math.max(founders, i + 1)),
        args,
      );
    });
    const leader = (): RaftMember | undefined => servers.find(({ raft }) => raft?.isLeading);
    return {
      world,
      servers,
      members: servers,
      get primary() {
        return leader();
      },
      start() {
        for (const member of servers.slice(0, founders)) member.boot();
      },
      join: () => servers[founders].boot(),
      erase: (server) => servers.find((member) => member === server)?.restore(new Map()),
      nameOf: ({ name }) => `${name}:${serverPort}`,
      problem: (joined) => problemOf(leader(), joined),
    };
  },
};

function problemOf(
  leader: RaftMember | undefined,
  joined: readonly ServerMember[],
): string | undefined {
  if (leader?.raft === undefined) return 'there is no leader';
  const { consensus, log } = leader.raft;
  if (log.membershipIndex > consensus.commitIndex) return 'the membership is changing';
  if (log.membership.members.length !== joined.length) return 'a member is missing or left over';
  for (const { name, server } of joined) {
    const why = server?.raft === undefined ? 'it is down' : server.raft.whyUnready;
    if (why !== undefined) return `${name}: ${why}`;
  }
  return undefined;
}
