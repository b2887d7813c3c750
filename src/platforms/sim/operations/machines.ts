/**
 * A `Site` of simulated machines. They have only the current release, so an upgrade is a restart.
 */
import { assert } from '../../../common/base/assert.ts';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { startSentinel } from '../../../server/sentinel/startup.ts';
import type { Server } from '../../../server/server.ts';
import { start } from '../../../server/startup.ts';
import { type Answer, answerOf } from '../answer.ts';
import { ServerMember } from '../harness/member.ts';
import { RequestClient } from '../request-client.ts';
import { serverPort } from '../simulation.ts';
import type { World } from '../world.ts';
import type { Settings } from './sequence.ts';
import type { Command, Site } from './site.ts';

const timeouts = { connectMsMax: 6000, replyMsMax: 6000 };

export class Machines implements Site {
  readonly kind = 'simulator';
  readonly unitBytes = 1 << 16;
  readonly members: readonly ServerMember[];
  /** Called just before a program starts. */
  starting: (machine: number) => void = () => {};
  readonly #world: World;
  readonly #operator: RequestClient;
  #removals = 0;

  constructor(world: World, { sentinels, servers, volume }: Settings) {
    this.#world = world;
    this.members = Array.from({ length: servers + sentinels }, (_, i) => {
      const machine = world.addMachine(`${i < servers ? 'server' : 'sentinel'}${i}`);
      machine.disk.mkdir('/data');
      if (volume !== undefined) machine.disk.quotaBytes = Math.ceil(volume * this.unitBytes);
      return new ConfiguredMember(machine);
    });
    this.#operator = new RequestClient(world.addMachine('operator').boot(), timeouts);
  }

  get nowMs(): number {
    return Math.floor(this.#world.nowUs / 1000);
  }

  after(ms: number, done: () => void): void {
    this.#world.after(1000 * ms, done);
  }

  addressOf(machine: number): readonly [string, string] {
    return [this.members[machine].machine.address, `${serverPort}`];
  }

  rootOf(): string {
    return '';
  }

  start(machine: number): void {
    this.starting(machine);
    this.members[machine].boot();
  }

  signal(index: number, name: 'SIGTERM' | 'SIGKILL'): void {
    const { machine } = this.members[index];
    if (name === 'SIGKILL') machine.stop();
    else machine.signal(name);
  }

  isRunning(machine: number): boolean {
    return this.members[machine].machine.isRunning;
  }

  ask(machine: number, commands: readonly Command[], done: (answers: Answer[]) => void): void {
    const [host] = this.addressOf(machine);
    const answers: Answer[] = [];
    for (const [i, command] of commands.entries()) {
      this.#operator.ask(host, command, (reply) => {
        if (reply !== undefined) answers.push(answerOf(reply));
        if (i === commands.length - 1) done(reply === undefined ? [] : answers);
      });
    }
  }

  read(machine: number, path: string): string | undefined {
    const bytes = this.members[machine].machine.disk.contentOf(`/${path}`);
    return bytes && latin1(bytes, 0, bytes.length);
  }

  write(machine: number, path: string, content: string): void {
    const inode = this.members[machine].machine.disk.open(`/${path}`, 'write');
    assert(!(inode instanceof Failure), 'operations: the file can be written');
    inode.write(0, latin1Bytes(content), 0, content.length);
    inode.modifiedMs = this.#world.wallMs;
  }

  remove(machine: number, names: RegExp, directory = '/data'): void {
    const { disk } = this.members[machine].machine;
    const all = disk.readDirectory(directory);
    assert(!(all instanceof Failure), 'operations: the directory exists');
    for (const path of all.filter((it) => names.test(it)).map((it) => `${directory}/${it}`)) {
      if (disk.unlink(path) === undefined) continue;
      // The simulated disk cannot delete a directory.
      this.remove(machine, /./, path);
      disk.rename(path, `/removed-${++this.#removals}`);
    }
  }
}

class ConfiguredMember extends ServerMember {
  protected override launch(platform: Platform, started: (server: Server) => void): void {
    const options = {
      platform,
      args: ['/config'],
      reportError: (text: string) => platform.log.write(text),
    };
    if (this.name.startsWith('sentinel')) startSentinel(options, () => {});
    else start({ ...options, started });
  }
}
