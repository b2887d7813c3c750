/** Checks the life cycle of `starling-io`, however its server was packaged. Needs Linux. */
import { readdirSync, readFileSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { Client, type Program } from '../system/program.ts';
import { until } from '../until.ts';

/** Returns undefined unless the process is a running helper. */
function parentOfHelper(pid: string): string | undefined {
  try {
    return /\(starling-io\) [^Z] (\d+)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))?.[1];
  } catch {
    return undefined;
  }
}

/** Kills the helper of a server that backs up to a directory, and then the server. */
export async function checkBackupHelper(
  t: TestContext,
  server: Program,
  at: number | string,
): Promise<void> {
  const client = await Client.connect(t, at);
  const backUp = async (): Promise<string> => {
    await until('a backup succeeds', async () => {
      await client.run('BGBACKUP');
      const [, status] = await until(
        async () => /backup_request_status:(ok|err)/.exec(await client.run('INFO')) ?? undefined,
      );
      return status === 'ok';
    });
    return until(() => readdirSync('/proc').find((pid) => parentOfHelper(pid) === `${server.pid}`));
  };
  const first = await backUp();
  process.kill(Number(first), 'SIGKILL');
  await until(() => parentOfHelper(first) === undefined);
  const second = await backUp();
  server.signal('SIGKILL');
  await until(() => parentOfHelper(second) === undefined);
}
