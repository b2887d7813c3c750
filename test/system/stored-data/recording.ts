/**
 * What the recorder of a release and the test of its files share.
 *
 *   test/golden/releases/RELEASE/recording.json           the replies of that release
 *   test/golden/releases/RELEASE/DEPLOYMENT/PORT/...      the directory of each server
 *
 * (1) Files contain their servers' ports, so both use the same fixed ports.
 * (2) Configuration files contain `recordedRoot`, which the test replaces.
 */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Answer, answerOf } from '../../../src/platforms/sim/answer.ts';
import { Connection } from '../../../src/tools/client/connection.ts';
import { untilDespiteErrors } from '../../until.ts';

/** Commands, each with the reply that the release gave before it stopped. */
export type Replies = readonly (readonly [command: string, reply: Answer])[];

export interface Recording {
  /** The replies of each server that has the samples. */
  readonly samples: Replies;
  /** Further replies, by deployment and port. */
  readonly deployments: Readonly<Record<string, Readonly<Record<string, Replies>>>>;
  /** For each backup, a second at which it had only the first half of the samples. */
  readonly halfway: Readonly<Record<string, string>>;
}

export const releasesPath = join(import.meta.dirname, '../../golden/releases');
export const recordedRoot = '/tmp/starling-golden';
export const configName = 'starling.conf';
export const sentinelConfigName = 'sentinel.conf';
export const counterModule = `{ name: 'counter', commands: { 'counter.add': {
  access: 'write', keys: 1, run: (redis, [key]) => redis.call('INCR', key) } } }`;

/** Runs commands on a new connection. A space separates two words. */
export async function ask(port: number, ...commands: readonly string[]): Promise<Answer[]> {
  const connection = await Connection.open({ host: '127.0.0.1', port, socketPath: undefined });
  try {
    const answers: Answer[] = [];
    for (const command of commands) {
      connection.send(command.split(' ').map((word) => word.replaceAll('\t', ' ')));
      answers.push(answerOf(await connection.next()));
    }
    return answers;
  } finally {
    connection.close();
  }
}

export async function repliesOf(port: number, commands: readonly string[]): Promise<Replies> {
  return (await ask(port, ...commands)).map((answer, i) => [commands[i], answer]);
}

/** Repeats a command until its reply matches. */
export async function awaitReply(port: number, command: string, pattern: RegExp): Promise<void> {
  await untilDespiteErrors(`${command} on ${port} matches ${pattern}`, async () => {
    assert.match(`${await ask(port, command)}`, pattern);
    return true;
  });
}

/** Returns the relative paths of the regular files below a directory. */
export function filesIn(directory: string): string[] {
  const paths = readdirSync(directory, { recursive: true }) as string[];
  return paths.filter((path) => statSync(join(directory, path)).isFile()).sort();
}
