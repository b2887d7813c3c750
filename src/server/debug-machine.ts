/**
 * The server side of DEBUG. The server object is looked up each time a command runs, because the
 * commands are created before the server exists.
 */
import { Bug } from '../common/base/assert.ts';
import type { Crash, DebugMachine } from '../database/commands/server/debug.ts';
import { guruLines } from '../database/engine/unexpected-error.ts';
import { redisVersion } from '../database/engine/version.ts';
import { saveConfiguration } from './config/save.ts';
import type { Server } from './server.ts';

const reasons: Record<Crash, string> = {
  assert: 'DEBUG ASSERT',
  oom: 'DEBUG OOM',
  panic: 'DEBUG PANIC',
  segfault: 'DEBUG SEGFAULT',
};

export class ServerDebug implements DebugMachine {
  readonly #server: () => Server;

  constructor(server: () => Server) {
    this.#server = server;
  }

  stall(us: number): void {
    this.#server().platform.host.stall(us);
  }

  log(line: string): void {
    this.#server().log.write('warning', line);
  }

  /**
   * Logs the lines by which tools recognise this kind of crash in a Redis log. Then crashes in the
   * same way as for a failed assertion.
   */
  crash(how: Crash): never {
    for (const line of crashLines(how)) this.log(line);
    throw new Bug(reasons[how]);
  }

  rewriteWholeConfig(): string | undefined {
    const server = this.#server();
    if (server.configFile === '') return 'The server is running without a config file';
    return saveConfiguration(server, { disk: server.platform.disk, isForcingAll: true })?.message;
  }
}

function crashLines(how: Crash): string[] {
  switch (how) {
    case 'assert':
      return ['=== ASSERTION FAILED ===', "==> debug.ts 'DEBUG ASSERT' is not true"];
    case 'panic':
      return guruLines('DEBUG PANIC called');
    case 'oom':
      return ['Out Of Memory allocating 9223372036854775807 bytes!'];
    case 'segfault':
      return [`Redis ${redisVersion} crashed by signal: 11, si_code: 0`];
  }
}
