/**
 * One generated case: changes a deployment, asks the doctor, causes a failure, and checks what the
 * report has promised. The report is read as a user reads it, and the outcome as a client sees it.
 *
 * STARLING_SEED is the first seed, and STARLING_CASES the number of cases.
 */
import assert from 'node:assert/strict';
import { Prng } from '../../../../src/common/base/prng.ts';
import { linesOf } from '../../../../src/tools/doctor/report-text.ts';
import { diagnose } from '../../../../src/tools/doctor/rules/diagnosis.ts';
import type { Report } from '../../../../src/tools/doctor/rules/report.ts';
import { survey } from '../../../../src/tools/doctor/rules/survey.ts';
import { changeSomething } from './changes.ts';
import { Deployment, type Hosts, keys, type Member } from './deployment.ts';

const readingsMax = 5;
const promise =
  /^(?:A replica takes over|Another member becomes|Service continues|It loads|It syncs|It resumes)/;

export function seeds(usual: number): number[] {
  const { STARLING_CASES = usual, STARLING_SEED = 1 } = process.env;
  return Array.from({ length: Number(STARLING_CASES) }, (_, i) => Number(STARLING_SEED) + i);
}

/** Returns a line that describes the case. */
export async function runTrial(hosts: Hosts, seed: number): Promise<string> {
  const random = new Prng(seed);
  const site = new Deployment(hosts, random);
  await site.build();
  const changes: string[] = [];
  for (let n = random.pick([0, 1, 1, 1, 2, 2, 3]); n > 0; n--) {
    changes.push(await changeSomething(site, random));
  }
  const title = `${site.mode} [${changes.join('; ')}]`;
  const report = await steadyReport(site, random.pick(site.running));
  if (report === undefined) {
    assert.notDeepEqual(changes, []);
    return `${title}: no steady report`;
  }
  try {
    const { findings, notChecked, now } = report;
    if (changes.length === 0) {
      assert.equal(now.status, 'working');
      const rules = [
        ...findings.map(({ rule }) => rule),
        ...notChecked.flatMap((one) => one.rules),
      ];
      // The machines and zones are random.
      assert.deepEqual(
        rules.filter((rule) => rule !== 'placement' && rule !== 'quorum'),
        [],
      );
    }
    if (now.text.includes('accepts writes')) {
      assert.deepEqual(await writable(site, 'default'), keys, 'writes fail now');
    }
    return `${title}: ${now.status}; ${await causeFailure(site, report, random)}`;
  } catch (error) {
    assert.fail(`${title}\n${(error as Error).message}\n${linesOf(report, []).join('\n')}`);
  }
}

/**
 * A change can start a failover. A report from before its end says nothing about the time after.
 */
async function steadyReport(
  { hosts }: Deployment,
  { address }: Member,
): Promise<Report | undefined> {
  const transport = hosts.transport('default');
  let previous = '';
  for (let i = 0; i < readingsMax; i++) {
    const found = await survey(transport, address).catch((error: Error) => {
      assert.match(error.message, /^Cannot read/);
    });
    if (found === undefined) return undefined;
    const report = diagnose(found);
    const text = JSON.stringify([report.now, report.predictions]);
    if (text === previous) return report;
    previous = text;
  }
  return undefined;
}

async function causeFailure(
  site: Deployment,
  { notChecked, predictions }: Report,
  random: Prng,
): Promise<string> {
  const { hosts } = site;
  const primaries: Member[] = [];
  for (const server of site.servers) if (await isPrimary(site, server)) primaries.push(server);
  const target = random.pick(primaries.length > 0 && random.chance(0.7) ? primaries : site.running);
  const event = random.chance(0.8) ? 'failure' : 'restart';
  const isZone = event === 'failure' && target.zone !== '' && random.chance(0.5);
  const lost = site.running.filter((one) =>
    isZone ? one.zone === target.zone : one.machine === target.machine,
  );
  const machine = `machine ${target.address.split(':')[0]}`;
  const isAlone = lost.length === 1 || event === 'restart';
  const subject = isAlone ? target.address : isZone ? `zone ${target.zone}` : machine;
  const text =
    predictions.find((one) => one.event === event && one.subjects.includes(subject))?.text ?? '';
  const claim = `${event} of ${subject}: ${text}`;
  const isManual = text === 'Outage until you promote a replica.';
  const isPlain = !/But |Writes then fail/.test(text);
  const isPromised = text.split(' In another shard: ').every((part) => promise.test(part));
  const promotes = text.startsWith('A replica takes over');
  if (!isManual && !(isPromised && (isPlain || promotes))) return `no promise for the ${claim}`;
  const before = await writable(site, 'app');
  const heirs = await replicasOf(site, lost);
  if (isManual && heirs.length === 0) {
    assert.ok(
      notChecked.some(({ rules }) => rules.length === 0),
      `no replica for the ${claim}`,
    );
    return `no checked replica for the ${claim}`;
  }
  const expect = async (what: string, holds: () => Promise<boolean>): Promise<void> =>
    assert.ok(await hosts.eventually(holds), `${what} after the ${claim}`);
  if (event === 'restart') {
    await hosts.restart(target.machine);
    await expect('no recovery', () => hasRecovered(site, target, text));
    return `kept the promise for the ${claim}`;
  }
  const hangs = random.chance(0.2);
  for (const number of new Set(lost.map((one) => one.machine))) {
    site.down.add(number);
    await (hangs ? hosts.freeze(number) : hosts.kill(number));
  }
  if (isManual) await promoteByHand(site, heirs);
  if (promotes) {
    await expect('no promotion', async () =>
      (await Promise.all(heirs.map((one) => isPrimary(site, one)))).includes(true),
    );
  }
  if (isPlain) {
    await expect('no service', async () => {
      const after = await writable(site, 'app');
      return before.every((key) => after.includes(key));
    });
  }
  return `kept the promise for the ${claim}`;
}

async function isPrimary(site: Deployment, server: Member): Promise<boolean> {
  const role = site.mode === 'raft' ? 'raft_role:leader' : 'role:master';
  return (await site.ask(server, 'INFO')).includes(role);
}

async function replicasOf(site: Deployment, lost: readonly Member[]): Promise<Member[]> {
  const found: Member[] = [];
  for (const server of site.servers.filter((one) => !lost.includes(one))) {
    const [role, host, port] = (await site.ask(server, 'ROLE')).split(',');
    if (role === 'slave' && lost.some(({ address }) => address === `${host}:${port}`))
      found.push(server);
  }
  return found;
}

async function promoteByHand(
  site: Deployment,
  [first, ...others]: readonly Member[],
): Promise<void> {
  await site.ask(first, 'REPLICAOF NO ONE');
  for (const other of others) await site.ask(other, `REPLICAOF ${first.address.replace(':', ' ')}`);
}

async function hasRecovered(site: Deployment, member: Member, text: string): Promise<boolean> {
  const info = await site.ask(member, 'INFO');
  if (text.includes('resumes')) return info.includes('status=ok');
  if (text.includes('syncs')) return info.includes('master_link_status:up');
  if (text.includes('Raft')) return info.includes('raft_state:ok');
  return info.includes(text.includes('AOF') ? 'db0:keys' : 'loading:0');
}

/**
 * Returns the keys that some server lets a user write. For `app`, the old data must be there too.
 */
async function writable(site: Deployment, user: string): Promise<string[]> {
  const named = new Set<string>();
  for (const sentinel of site.sentinels) {
    const reply = await site.ask(sentinel, 'SENTINEL GET-MASTER-ADDR-BY-NAME ours');
    if (/^[\d.]+,/.test(reply)) named.add(reply.replace(',', ':'));
  }
  const found = new Set<string>();
  for (const server of site.servers) {
    if ((named.size > 0 && !named.has(server.address)) || !(await isPrimary(site, server)))
      continue;
    for (const key of keys) {
      if ((await site.ask(server, `SET ${key} new`, user)) !== 'OK') continue;
      if (user !== 'app' || (await site.ask(server, `GET {${key}}old`)) === 'kept') found.add(key);
    }
  }
  return keys.filter((key) => found.has(key));
}
