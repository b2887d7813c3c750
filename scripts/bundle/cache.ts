/**
 * Creates the V8 code cache of a script; `src/apps/programs/code-cache.ts` loads the cache at
 * startup. The cache covers the code that a server needs to start and to serve its first client. It
 * is created in a separate process, because the V8 flags of a bundler or test process would become
 * part of the cache.
 */
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { cachePathOf, exportsOf, scriptFrom } from '../../src/apps/programs/code-cache.ts';

const program = import.meta.filename;

/**
 * Creates the cache in a child process. The cache is optional, so a failure (for example, if the
 * server cannot listen) only prints a warning.
 */
export function makeCache(scriptPath: string, node = process.execPath): void {
  const { status, stderr } = spawnSync(node, [program, scriptPath], {
    encoding: 'utf8',
  });
  if (status !== 0) process.stderr.write(`the package has no code cache: ${stderr}\n`);
}

async function main(scriptPath: string): Promise<void> {
  const script = scriptFrom(scriptPath);
  const require = createRequire(scriptPath);
  const make = exportsOf(script, scriptPath, require) as (require: NodeJS.Require) => unknown;
  const { startServer } = make(require) as typeof import('../../src/apps/programs/main.ts');
  const server = await startServer();
  const client = connect(server.port, server.host);
  client.write('PING\r\nINFO\r\nSET key value\r\nGET key\r\n');
  await once(client, 'data');
  client.destroy();
  await server.close();
  const path = cachePathOf(scriptPath);
  const beside = `${path}.${randomUUID()}`;
  writeFileSync(beside, script.createCachedData());
  renameSync(beside, path);
}

if (import.meta.main) await main(process.argv[2]);
