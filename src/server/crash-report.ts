/**
 * The report that is logged when an assertion fails. It shows where the failure occurred and the
 * server's state. Tools search the log for the first and last lines of the report.
 */
import { redacted } from '../common/base/redacted.ts';
import { debugDirectives } from '../database/engine/config/rewrite.ts';
import { infoText } from '../database/engine/info/info.ts';
import { buildName } from '../database/engine/version.ts';
import { infoSections } from './info/sections.ts';
import type { Server } from './server.ts';

const argumentsShown = 10;
const argumentBytesShown = 64;

/** `thrown` is the error message with its stack trace. */
export function crashReport(server: Server, thrown: string): string[] {
  return [
    '=== REDIS BUG REPORT START: Cut & paste starting from here ===',
    `Starling ${buildName} crashed: ${thrown}`,
    '------ INFO OUTPUT ------',
    safely(() => infoText(infoSections(server), ['everything'])),
    '------ CLIENT LIST OUTPUT ------',
    ...safeLines(() => [...server.engine.sessions.values()].map((s) => server.engine.describe(s))),
    '------ CURRENT CLIENT INFO ------',
    ...safeLines(() => currentRequest(server)),
    '------ CONFIG DEBUG OUTPUT ------',
    safely(() => debugDirectives(server.config)),
    '=== REDIS BUG REPORT END. Make sure to include from START to END. ===',
  ];
}

/** Describes the running command and its client. */
function currentRequest({ engine }: Server): string[] {
  const { running } = engine;
  if (running === undefined) return ['no command was running'];
  const { args } = engine.context;
  const lines = [engine.describe(running), `argc: ${args.count}`];
  for (let i = 0; i < Math.min(args.count, argumentsShown); i++) {
    const shown = i > 0 && engine.hidesUserData ? redacted : args.shown(i, argumentBytesShown);
    lines.push(`argv[${i}]: ${JSON.stringify(shown)}`);
  }
  return lines;
}

/** After a crash, any part of the report may throw. */
function safely(make: () => string): string {
  return safeLines(() => [make()]).join('\n');
}

function safeLines(make: () => string[]): string[] {
  try {
    return make();
  } catch {
    return ['(not available)'];
  }
}
