/**
 * Simulated machines with configuration files, on which a test runs the doctor and then a fault.
 */
import assert from 'node:assert/strict';
import type { Platform } from '../../../src/common/platform/platform.ts';
import { Info } from '../../../src/common/replies/info.ts';
import { bytesOf, listOf } from '../../../src/common/replies/reply.ts';
import type { Answer } from '../../../src/platforms/sim/answer.ts';
import type { Machine } from '../../../src/platforms/sim/machine.ts';
import { PipelinedClient } from '../../../src/platforms/sim/pipelined-client.ts';
import { keepFile } from '../../../src/platforms/sim/sentinel/group.ts';
import { World } from '../../../src/platforms/sim/world.ts';
import { start } from '../../../src/server/startup.ts';
import { diagnose } from '../../../src/tools/doctor/rules/diagnosis.ts';
import type { Transport } from '../../../src/tools/doctor/rules/node.ts';
import type { Report } from '../../../src/tools/doctor/rules/report.ts';
import { survey } from '../../../src/tools/doctor/rules/survey.ts';

export const password = 'top-secret';

const common = ['bind 0.0.0.0', 'protected-mode no', `requirepass ${password}`];
const serverLines = [`masterauth ${password}`, 'appendonly yes', 'repl-diskless-sync-delay 0'];

/** A machine's number for its server on port 6379, or a whole address. */
type At = number | string;

export const addressAt = (at: At): string => (typeof at === 'number' ? `10.0.0.${at}:6379` : at);

export function configFile(text: string): string {
  const lines = [
    ...common,
    ...(text.startsWith('sentinel') ? [] : serverLines),
    ...text.split(';'),
  ];
  return `${lines.join('\n')}\n`;
}

export class Site {
  readonly world = new World(1);
  /** The arguments of AUTH for the doctor and for `ask`. */
  login = [password];
  replyMsMax = 30_000;
  readonly #files: readonly (readonly string[])[];
  readonly #platforms: Platform[] = [];
  readonly #operator: Platform;

  /** Each machine has the configuration of one program, or of several. Lines end with `;`. */
  constructor(...machines: readonly (string | readonly string[])[]) {
    this.world.isHashing = false;
    this.#files = machines.map((programs) => [programs].flat());
    for (const i of machines.keys()) this.world.addMachine(`m${i + 1}`);
    this.#operator = this.world.addMachine('operator').boot();
    for (const i of machines.keys()) this.restart(i + 1);
    this.world.advance(15_000);
  }

  machine(number: number): Machine {
    return this.world.machineNamed(`m${number}`) as Machine;
  }

  /** Kills the machine's programs, and starts them again. */
  restart(number: number): void {
    const machine = this.machine(number);
    machine.stop();
    const platform = machine.boot();
    this.#platforms[number] = platform;
    for (const [i, text] of this.#files[number - 1].entries()) {
      const path = `/etc/${i}.conf`;
      if (machine.disk.contentOf(path) === undefined) this.configure(number, text, i);
      const args = text.startsWith('sentinel') ? [path, '--sentinel'] : [path];
      start({ platform, args, reportError: (error) => platform.log.write(error) });
    }
    this.world.advance(500);
  }

  configure(number: number, text: string, program = 0): void {
    this.write(number, `/etc/${program}.conf`, configFile(text));
  }

  write(number: number, path: string, text: string): void {
    keepFile(this.#platforms[number], path, text);
  }

  ask(at: At, command: string): string {
    return String(this.send(at, [command.split(' ')])[0]);
  }

  info(at: At, field: string): string {
    return new Info(this.ask(at, 'INFO')).text(field);
  }

  /** Returns the replies, and the messages of the following `listenMs`. */
  send(at: At, commands: readonly (readonly string[])[], listenMs = 0): Answer[] {
    const [host, port] = addressAt(at).split(':');
    const client = PipelinedClient.open(this.#operator, host, Number(port));
    const wait = (isDone: () => boolean): void => {
      this.world.runUntil(() => client.isLost || isDone(), 1000 * this.replyMsMax);
      if (isDone()) return;
      client.close();
      throw new Error('No reply');
    };
    wait(() => client.connection !== undefined);
    client.send(['AUTH', ...this.login]);
    wait(() => client.replies.length > 0);
    client.send(...commands);
    wait(() => client.replies.length > commands.length);
    if (listenMs > 0) this.world.advance(listenMs);
    client.close();
    return client.replies.slice(1);
  }

  /** Cuts the machines' power, and leaves ample time for a failover. */
  fail(...numbers: readonly number[]): void {
    for (const number of numbers) this.machine(number).crash();
    this.world.advance(30_000);
  }

  /** `meanwhile` runs while the doctor measures the write rate. */
  async doctor(at: At, meanwhile = (): void => {}): Promise<Report> {
    const report = diagnose(await survey(this.transport(meanwhile), addressAt(at)));
    assert.doesNotMatch(JSON.stringify(report), /secret|[0-9a-f]{64}/);
    return report;
  }

  transport(meanwhile = (): void => {}): Transport {
    return {
      ask: async (address, commands) =>
        this.send(address, commands).map((reply) =>
          typeof reply === 'string' && reply.startsWith('-') ? { error: reply.slice(1) } : reply,
        ),
      listen: async (address, channel, ms) =>
        this.send(address, [['SUBSCRIBE', channel]], ms).map((reply) => bytesOf(listOf(reply)[2])),
      pause: async (ms) => {
        meanwhile();
        this.world.advance(ms);
      },
    };
  }
}
