/**
 * The LAB command, which `starling-lab` accepts on its control port. It lets test suites in any
 * language inject faults into the nodes and control their clock. LAB is not in any server's command
 * table, so a production server can never run it.
 */
import type {
  RunningNode,
  RunningRaftCluster,
  RunningServer,
  Side,
  WaitOptions,
} from '../index.ts';
import { addressOf, type Lab, type LabNode, primariesOf, replicasOf } from './lab-topology.ts';

/** A subcommand's result. `undefined` is sent as `+OK`. */
export type LabReply = undefined | string | number | readonly LabReply[];

interface Subcommand {
  /** Optional arguments are in brackets. */
  readonly usage: string;
  readonly run: (lab: Lab, args: readonly string[]) => Promise<LabReply> | LabReply;
}

/**
 * Defines a subcommand that acts on one node. It replies with the node's address, because a name
 * such as `primary` may refer to another node afterwards.
 */
function onNode(
  usage: string,
  act: (node: LabNode, args: readonly string[]) => Promise<void>,
): Subcommand {
  return {
    usage: `node ${usage}`.trim(),
    run: async (lab, [name, ...args]) => {
      const node = nodeNamed(lab, name);
      await act(node, args);
      return addressOf(node);
    },
  };
}

function onServer(
  usage: string,
  act: (server: RunningServer, args: readonly string[]) => Promise<void>,
): Subcommand {
  return onNode(usage, (node, args) => act(asServer(node), args));
}

function replyingOk(
  usage: string,
  act: (lab: Lab, args: readonly string[]) => unknown,
): Subcommand {
  return {
    usage,
    run: async (lab, args) => {
      await act(lab, args);
      return undefined;
    },
  };
}

const subcommands: Readonly<Record<string, Subcommand>> = {
  KILL: onNode('', (node) => node.kill()),
  RESTART: onNode('[NODISK]', (node, [flag]) => {
    if (flag !== undefined && flag.toUpperCase() !== 'NODISK') throw new Error('syntax error');
    return node.restart({ disk: flag === undefined });
  }),
  PAUSE: onNode('', (node) => node.pause()),
  RESUME: onNode('', (node) => node.resume()),
  DELAY: onNode('duration', (node, [duration]) => node.delay(numberOrText(duration))),
  DROPCONNECTIONS: onNode('', (node) => node.dropConnections()),
  FAILNEXT: onServer('command [error] [times]', (server, [command, error, times = '1']) =>
    server.failNext(command, error, Number(times)),
  ),
  LOSENEXTREPLY: onServer('command [times]', (server, [command, times = '1']) =>
    server.loseNextReply(command, Number(times)),
  ),
  FILLDISK: onServer('', (server) => server.fillDisk()),
  FREEDISK: onServer('', (server) => server.freeDisk()),
  PARTITION: replyingOk('side [side]', (lab, args) => {
    const [one, other] = args.map((side) => sideNamed(lab, side));
    return lab.group.cut(one, other);
  }),
  HEAL: replyingOk('[side] [side]', (lab, args) => {
    const [one, other] = args.map((side) => sideNamed(lab, side));
    return lab.group.heal(one, other);
  }),
  ADVANCE: replyingOk('duration', ({ group }, [time]) => group.clock.advance(numberOrText(time))),
  FREEZE: replyingOk('', ({ group }) => group.clock.freeze()),
  UNFREEZE: replyingOk('', ({ group }) => group.clock.resume()),
  SETTIME: replyingOk('time', ({ group }, [time]) => group.clock.set(timeOfDay(time))),
  NOW: { usage: '', run: ({ group }) => group.clock.now().getTime() },
  RESET: replyingOk('', ({ group }) => group.reset()),
  WAITPRIMARY: {
    usage: '[timeout]',
    run: async (lab, [timeout]) => {
      const { group } = lab;
      const options = waitOptions(timeout);
      if ('waitForPrimary' in group) return addressOf(await group.waitForPrimary(options));
      await ('leader' in group ? group.waitForLeader(options) : group.waitForClusterOk(options));
      return primariesOf(lab).map(addressOf).join(',');
    },
  },
  WAITREPLICAS: replyingOk('[timeout]', ({ group }, [timeout]) =>
    group.waitForReplicas(waitOptions(timeout)),
  ),
  ADDSHARD: {
    usage: '',
    run: async (lab) => (await shardedOf(lab).addShard()).nodes.map(addressOf).join(','),
  },
  REMOVESHARD: replyingOk('node', (lab, [name]) => {
    const cluster = shardedOf(lab);
    const node = asServer(nodeNamed(lab, name));
    const shard = cluster.shards.find(({ nodes }) => nodes.includes(node));
    if (shard === undefined) throw new Error(`the shard of ${addressOf(node)} was removed already`);
    return cluster.removeShard(shard);
  }),
  WAITBALANCE: replyingOk('[timeout]', (lab, [timeout]) =>
    shardedOf(lab).waitForBalance(waitOptions(timeout)),
  ),
  ADDRESS: onNode('', async () => {}),
  COMMANDS: { usage: 'node', run: (lab, [name]) => asServer(nodeNamed(lab, name)).commands },
  STATE: { usage: '', run: ({ group }) => group.state() },
  JOURNAL: {
    usage: '[node]',
    run: (lab, [name]) =>
      (name === undefined ? lab.group : asServer(nodeNamed(lab, name))).journal(),
  },
  HELP: {
    usage: '',
    run: () =>
      Object.entries(subcommands).map(([name, { usage }]) => `LAB ${name} ${usage}`.trim()),
  },
};

/** `words` are the arguments of LAB. Rejects with the text for an error reply. */
export async function runLabCommand(
  lab: Lab,
  [given = '', ...args]: readonly string[],
): Promise<LabReply> {
  const name = given.toUpperCase();
  if (!Object.hasOwn(subcommands, name)) {
    throw new Error(`unknown subcommand '${given}'. Try LAB HELP.`);
  }
  const { run, usage } = subcommands[name];
  const parameters = usage.split(' ').filter(Boolean);
  const required = parameters.filter((parameter) => !parameter.startsWith('['));
  if (args.length < required.length || args.length > parameters.length) {
    throw new Error(`wrong number of arguments. Usage: LAB ${name} ${usage}`.trim());
  }
  return run(lab, args);
}

/**
 * Finds a node by a name such as `primary`, `replica:1`, `sentinel:0` or `node:2`, by its port, or
 * by `host:port`. `key:user:1` names the primary that serves the key `user:1`. `leader` and
 * `follower` are Raft's words for `primary` and `replica`.
 */
function nodeNamed(lab: Lab, name: string): LabNode {
  const { group, nodes } = lab;
  if (name.startsWith('key:')) {
    return 'primaryOf' in group ? group.primaryOf(name.slice('key:'.length)) : primariesOf(lab)[0];
  }
  const roles: Readonly<Record<string, readonly LabNode[]>> = {
    primary: primariesOf(lab),
    replica: replicasOf(lab),
    leader: primariesOf(lab),
    follower: replicasOf(lab),
    sentinel: 'sentinels' in group ? group.sentinels : [],
    node: nodes,
  };
  const [, role = '', index = '0'] = /^([a-z]+)(?::(\d+))?$/.exec(name.toLowerCase()) ?? [];
  const node = Object.hasOwn(roles, role)
    ? roles[role][Number(index)]
    : nodes.find((each) => name === addressOf(each) || name === String(each.port));
  if (node !== undefined) return node;
  throw new Error(
    `no such node '${name}'. Use primary, replica:N, sentinel:N, node:N, key:KEY or an address.`,
  );
}

/**
 * Parses one side of a network partition. A side is a comma-separated list, in which each item is a
 * node name or the word `clients`.
 */
function sideNamed(lab: Lab, names: string): Side {
  return names
    .split(',')
    .map((name): RunningNode | 'clients' =>
      name.toLowerCase() === 'clients' ? 'clients' : nodeNamed(lab, name),
    );
}

function shardedOf({ group }: Lab): RunningRaftCluster {
  if ('addShard' in group) return group;
  throw new Error('this subcommand needs a cluster of Raft groups; use --shards');
}

function asServer(node: LabNode): RunningServer {
  if ('failNext' in node) return node;
  throw new Error(`${addressOf(node)} is a Sentinel; this subcommand needs a server`);
}

function numberOrText(text: string): number | string {
  return /^\d+(?:\.\d+)?$/.test(text) ? Number(text) : text;
}

/**
 * Most languages count Unix time in seconds. A number with ten digits is a date from 2001 to 2286
 * in seconds but one of early 1970 in milliseconds, so it is taken for a mistake.
 */
function timeOfDay(text: string): number | string {
  const time = numberOrText(text);
  if (typeof time === 'string' || time < 1e9 || time >= 1e10) return time;
  throw new Error(
    `${text} looks like Unix time in seconds. ` +
      `Use milliseconds (${Math.round(time * 1000)}) or an ISO 8601 date.`,
  );
}

function waitOptions(timeout: string | undefined): WaitOptions {
  return timeout === undefined ? {} : { timeout: numberOrText(timeout) };
}
