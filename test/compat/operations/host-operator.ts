/** An operator who also performs the steps of `variations.ts`. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Answer } from '../../../src/platforms/sim/answer.ts';
import { password, primaryName } from '../../../src/platforms/sim/operations/configuration.ts';
import { Deployment, type Instance } from '../../../src/platforms/sim/operations/deployment.ts';
import { repoint } from '../../../src/platforms/sim/operations/failover.ts';
import { Operator } from '../../../src/platforms/sim/operations/operator.ts';
import type { Settings } from '../../../src/platforms/sim/operations/sequence.ts';
import type { Command, Task } from '../../../src/platforms/sim/operations/site.ts';
import {
  copyTools,
  directoryTools,
  type FileKind,
  fileNames,
  relocationTools,
  restoreMarks,
  shell,
  touchTools,
} from './files.ts';
import type { DnsState } from './name-server.ts';
import type { Processes } from './processes.ts';
import type { Step } from './variations.ts';

/** Long enough for a replica to try to reconnect. */
const dnsFaultMs = 2500;
/** Long enough for each Sentinel to read a replica's INFO. */
const sentinelPollMs = 11_000;
/** Long enough for a primary to notice that a replica has begun or ceased to dispute its data. */
const disputeMs = 4500;

export class HostOperator extends Operator {
  /** The servers whose last run ended with SHUTDOWN NOSAVE. */
  readonly unsaved = new Set<Instance>();
  /** What has been copied back to each server since it stopped. */
  readonly copied = new Map<Instance, FileKind>();
  readonly #site: Processes;
  readonly #copies: string;
  /** The server whose whole directory was copied. */
  #directoryCopy: Instance | undefined;
  #migrationTarget: number | undefined;

  constructor(settings: Settings, site: Processes) {
    super(new Deployment(settings, site));
    this.#site = site;
    this.#copies = `${site.rootOf(0)}-copies`;
    mkdirSync(this.#copies);
  }

  override *perform(step: Step): Task {
    const server = this.deployment.ranks['rank' in step ? step.rank : 0];
    this.errors = [];
    if (server.isUp && ['stop', 'kill', 'nosave'].includes(step.is)) {
      this.unsaved.delete(server);
      this.copied.delete(server);
    }
    if (step.is === 'wipe' || step.is === 'restore') this.copied.delete(server);
    switch (step.is) {
      case 'nosave':
        return yield* this.#stopWithoutSaving(server);
      case 'touch':
        return server.isUp ? undefined : shell(this.#dataOf(server), touchTools[step.tool]);
      case 'relocate':
        return this.#relocate(server, step.tool);
      case 'copy-out':
        return yield* this.#copyOut(server);
      case 'copy-back':
        return this.#copyBack(server, step);
      case 'copy-directory-out':
        return yield* this.#copyDirectoryOut(server);
      case 'copy-directory-back':
        return this.#copyDirectoryBack(server, step);
      case 'move':
        return yield* this.#move(server, step.dns);
      case 'migrate':
        yield* this.#migrate(server, 'healthy');
        return yield* this.#migrate(server, step.dns);
      case 'lose-quorum':
      case 'regain-quorum':
        return yield* this.#setQuorum(step.is === 'regain-quorum');
      default:
        return yield* super.perform(step);
    }
  }

  /** Follows the manual when a primary cannot tell whether `cp -r` has moved or restored it. */
  *chooseAfterCopy(primary: Instance): Task {
    const { deployment } = this;
    const { layout, isSemiSync } = deployment.settings;
    yield* deployment.sleep(layout === 'sentinel' ? sentinelPollMs : disputeMs);
    yield* deployment.survey();
    const offsetOf = ({ info }: Instance): number => Number(info.get('slave_repl_offset'));
    const replicas = deployment.running
      .filter(({ info }) => info.get('master_rollback') === 'refused')
      .sort((a, b) => offsetOf(b) - offsetOf(a));
    const isRestore = primary.files === 'restored' || (isSemiSync && !deployment.isManaged);
    const promotion: Command =
      layout === 'cluster' ? ['CLUSTER', 'FAILOVER', 'FORCE'] : ['REPLICAOF', 'NO', 'ONE'];
    if (isRestore) for (const replica of replicas) yield* repoint(deployment, replica, primary);
    else if (replicas.length > 0) yield* deployment.order(replicas[0], ...promotion);
    yield* deployment.sleep(disputeMs);
  }

  *#stopWithoutSaving(server: Instance): Task {
    const { deployment } = this;
    if (!server.isUp) return;
    this.lastData.set(server, yield* deployment.dataOf(server));
    this.unsaved.add(server);
    yield* this.#askOnce(server.machine, ['SHUTDOWN', 'NOSAVE']);
    for (const sinceMs = this.#site.nowMs; this.#site.isRunning(server.machine);) {
      yield* deployment.retry(sinceMs, `${server.name} does not exit`);
    }
    yield* deployment.stop(server, 'SIGKILL');
  }

  #relocate(server: Instance, tool: keyof typeof relocationTools): void {
    if (server.isUp) return;
    shell(
      this.#dataOf(server),
      `${relocationTools[tool]} && rm -rf "$1"`,
      join(this.#copies, 'moved'),
    );
  }

  *#copyOut(server: Instance): Task {
    if (!server.isUp) return;
    yield* super.perform({ is: 'backup' });
    const data = this.#dataOf(server);
    for (const name of Object.values(fileNames)) {
      if (existsSync(join(data, name))) shell(this.#copies, copyTools['cp-a'], data, name);
    }
  }

  #copyBack(server: Instance, step: Extract<Step, { is: 'copy-back' }>): void {
    const script = copyTools[step.tool];
    const file = [step.file, 'rdb' as const].find((it) =>
      existsSync(join(this.#copies, fileNames[it])),
    );
    if (server.isUp || file === undefined) return;
    shell(this.#dataOf(server), script, this.#copies, fileNames[file]);
    shell(this.#dataOf(server), restoreMarks[file]);
    server.hasAof = file === 'aof';
    this.copied.set(server, file);
    server.files = 'restored';
  }

  *#copyDirectoryOut(server: Instance): Task {
    if (!server.isUp) return;
    yield* super.perform({ is: 'backup' });
    shell(this.#copies, 'cp -a "$1" directory', this.#dataOf(server));
    this.#directoryCopy = server;
  }

  #copyDirectoryBack(server: Instance, step: Extract<Step, { is: 'copy-directory-back' }>): void {
    if (server.isUp || this.#directoryCopy !== server) return;
    shell(this.#dataOf(server), directoryTools[step.tool], join(this.#copies, 'directory'));
    shell(this.#dataOf(server), restoreMarks.directory);
    this.copied.set(server, 'rdb');
    server.files = 'restored';
  }

  *#move({ isUp, machine, name }: Instance, dns: DnsState): Task {
    const site = this.#site;
    if (isUp) return;
    const old = site.ipOf(machine);
    site.zone.state = dns;
    site.assignAddress(name);
    // A correct answer may still be on its way to a replica.
    for (const server of this.deployment.running) yield* this.deployment.order(server, 'PING');
    yield* this.deployment.sleep(dnsFaultMs / 5);
    const stranger = site.startStranger(old, site.addressOf(machine)[1]);
    yield* this.deployment.sleep(dnsFaultMs);
    const stats = `${yield* this.#askStranger(stranger, 'INFO', 'stats')}`;
    site.zone.state = 'healthy';
    site.signal(stranger, 'SIGKILL');
    assert.ok(stats.includes('sync_full:0'), `a replica syncs with the old address of ${name}`);
  }

  *#migrate(server: Instance, dns: DnsState): Task {
    const [site, retired] = [this.#site, this.#migrationTarget];
    const [key] = server.isUp ? yield* this.deployment.dataOf(server) : [];
    if (key === undefined) return;
    const [, port] = site.addressOf(0);
    const target = site.startStranger(site.assignAddress('target'), port);
    this.#migrationTarget = target;
    yield* this.#askStranger(target, 'PING');
    // MIGRATE would reuse its connection.
    if (retired !== undefined)
      yield* this.#askStranger(retired, 'CLIENT', 'KILL', 'TYPE', 'normal');
    site.zone.state = dns;
    const words = [site.nameOf('target'), port, key, '0', '20000', 'COPY', 'REPLACE'];
    const reply = yield* this.deployment.order(server, 'MIGRATE', ...words, ...this.#login.flat());
    site.zone.state = 'healthy';
    if (retired !== undefined) site.signal(retired, 'SIGKILL');
    if (reply === 'OK')
      assert.ok(yield* this.#askStranger(target, 'DBSIZE'), 'MIGRATE used an old address');
    else if (`${reply}`.startsWith('-IOERR') && dns !== 'failing') this.errors.push('IOERR');
  }

  /** A single Sentinel is told to expect a second one. Of several, all but one are stopped. */
  *#setQuorum(hasQuorum: boolean): Task {
    const { deployment } = this;
    const [first, ...others] = deployment.sentinels;
    for (const it of others)
      yield* hasQuorum ? deployment.start(it) : deployment.stop(it, 'SIGKILL');
    if (others.length > 0) return;
    yield* deployment.order(first, 'SENTINEL', 'SET', primaryName, 'quorum', hasQuorum ? '1' : '2');
  }

  #dataOf({ machine }: Instance): string {
    return join(this.#site.rootOf(machine), 'data');
  }

  get #login(): Command[] {
    return this.deployment.settings.login === 'none' ? [] : [['AUTH', password]];
  }

  *#askStranger(machine: number, ...command: Command): Task<Answer> {
    for (const sinceMs = this.#site.nowMs; ;) {
      const answer = yield* this.#askOnce(machine, command);
      if (answer !== undefined) return answer;
      yield* this.deployment.retry(sinceMs, `machine ${machine} does not answer`);
    }
  }

  *#askOnce(machine: number, command: Command): Task<Answer | undefined> {
    let answer: Answer | undefined;
    yield (resume) =>
      this.#site.ask(machine, [...this.#login, command], (answers) => {
        answer = answers.at(-1);
        resume();
      });
    return answer;
  }
}
