/**
 * Random changes to a running deployment. They come from what an operator can do, not from what the
 * doctor checks: directives are drawn from CONFIG GET, and permissions from the users' own rules.
 */
import type { Prng } from '../../../../src/common/base/prng.ts';
import { bytesOf, listOf, pairsOf } from '../../../../src/common/replies/reply.ts';
import { type Deployment, grants, type Member } from './deployment.ts';

/** Returns a description, or undefined if the change does not apply or was refused. */
type Change = (site: Deployment, random: Prng) => Promise<string | undefined>;

const triesMax = 20;

export async function changeSomething(site: Deployment, random: Prng): Promise<string> {
  const kinds = [directive, directive, permission, permission, address, command, sentinel, fault];
  for (let i = 0; i < triesMax; i++) {
    const description = await random.pick(kinds)(site, random);
    if (description !== undefined) return description;
  }
  return 'nothing';
}

/** Returns one member, all but one, or all. */
function some(members: readonly Member[], random: Prng): readonly Member[] {
  if (members.length === 0) return [];
  const one = random.pick(members);
  return random.pick([[one], [one], members.filter((other) => other !== one), members]);
}

async function run(
  site: Deployment,
  members: readonly Member[],
  text: string,
): Promise<string | undefined> {
  const changed: string[] = [];
  for (const member of members) {
    if ((await site.ask(member, text)).startsWith('-')) continue;
    changed.push(member.address);
    if (/^(?:CONFIG|ACL)/.test(text)) await site.ask(member, 'CONFIG REWRITE');
  }
  return changed.length === 0 ? undefined : `${text} on ${changed.join(' ')}`;
}

const directive: Change = async (site, random) => {
  const topic = random.pick([/./, /repl|cluster|raft/, /^max|^min|timeout/]);
  const settings = pairsOf(await site.reply(site.servers[0], 'CONFIG GET *'))
    .map((pair) => pair.map(bytesOf))
    // Ports and OOM scores would reach beyond the deployment.
    .filter(([name]) => topic.test(name) && !/port$|oom-score|slave/.test(name))
    .filter(([, value]) => /^(?:yes|no|\d+)$/.test(value))
    .sort();
  if (settings.length === 0) return undefined;
  const [name, old] = random.pick(settings);
  const value = { yes: 'no', no: 'yes' }[old] ?? random.pick([0, 1, 2, 100, 1_000_000]);
  return run(site, some(site.servers, random), `CONFIG SET ${name} ${value}`);
};

const permission: Change = async (site, random) => {
  const name = random.pick(
    site.mode === 'sentinel'
      ? ['app', 'replica', 'sentinel', 'sentinel', 'peer']
      : ['app', 'replica'],
  );
  const categories = listOf(await site.reply(site.servers[0], 'ACL CAT')).map(bytesOf);
  const revoked = random.pick(grants[name].split(' ')).replace('+', '-');
  const other = random.pick(['off', 'resetchannels', 'resetkeys', 'resetpass >other', '>other']);
  const rule = random.pick([revoked, revoked, other, `-@${random.pick(['all', ...categories])}`]);
  const members = some(name === 'peer' ? site.sentinels : site.servers, random);
  return run(site, members, `ACL SETUSER ${name} ${rule}`);
};

const address: Change = async (site, random) => {
  const member = random.pick(site.running);
  const port = random.chance(0.7)
    ? await site.hosts.closedPort()
    : random.pick(site.members).address.split(':')[1];
  if (member.isSentinel) return run(site, [member], `SENTINEL CONFIG SET announce-port ${port}`);
  const name =
    site.mode === 'cluster'
      ? random.pick(['cluster-announce', 'cluster-announce-bus'])
      : 'replica-announce';
  const description = await run(site, [member], `CONFIG SET ${name}-port ${port}`);
  await site.ask(member, 'CLIENT KILL TYPE master');
  return description;
};

const command: Change = async (site, random) => {
  const other = random.pick(site.servers);
  const texts = [
    `CLIENT PAUSE 3600000 ${random.pick(['WRITE', 'WRITE', 'ALL'])}`,
    `CLIENT KILL TYPE ${random.pick(['normal', 'pubsub', 'replica'])}`,
    `CONFIG SET ${random.pick(['masterauth', 'masteruser'])} other`,
    `REPLICAOF ${random.pick(['NO ONE', other.address.replace(':', ' ')])}`,
    `CLUSTER ${random.pick(['FORGET', 'REPLICATE'])} ${await site.ask(other, 'CLUSTER MYID')}`,
    `CLUSTER ${random.pick(['DELSLOTS 3300', 'FAILOVER', 'RESET'])}`,
  ];
  return run(site, [random.pick(site.servers)], random.pick(texts));
};

const sentinel: Change = (site, random) => {
  const text = random.pick([
    `${random.pick(['REMOVE', 'RESET'])} ours`,
    `SET ours ${random.pick(['quorum', 'parallel-syncs'])} ${1 + random.below(4)}`,
    `SET ours down-after-milliseconds ${random.pick([5000, 3_600_000])}`,
    `SET ours failover-timeout ${random.pick([10, 3000])}`,
    `SET ours ${random.pick(['auth-user', 'auth-pass'])} app`,
    `CONFIG SET ${random.pick(['sentinel-user', 'sentinel-pass'])} other`,
  ]);
  return run(site, some(site.sentinels, random), `SENTINEL ${text}`);
};

const fault: Change = async (site, random) => {
  const { hosts } = site;
  const [member, other] = [random.pick(site.running), random.pick(site.running)];
  const { machine } = member;
  const kind = random.pick(['kill', 'freeze', 'restart', 'breakDisk', 'partition']);
  if (kind === 'partition') {
    if (hosts.partition === undefined || machine === other.machine) return undefined;
    hosts.partition(machine, other.machine);
    return `partition ${member.address} ${other.address}`;
  }
  if (site.servers.length === 1) return undefined;
  await hosts[kind](machine);
  if (kind === 'kill' || kind === 'freeze') site.down.add(machine);
  if (kind === 'breakDisk') {
    // A process learns of the fault only when it writes.
    for (const one of site.running.filter((each) => each.machine === machine)) {
      await site.ask(one, one.isSentinel ? 'SENTINEL FLUSHCONFIG' : 'BGSAVE');
    }
  }
  return `${kind} ${member.address}`;
};
