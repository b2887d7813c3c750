/** Runs a script beside servers that stand in for a developer's own. Needs a network namespace. */
import { spawn } from 'node:child_process';
import { startServer } from 'starling';

const directives = { bind: '0.0.0.0', 'protected-mode': false };
for (const port of [6379, 6380, 40_000]) {
  await (await startServer({ port, directives })).load({ precious: 'data' });
}
spawn(process.execPath, process.argv.slice(2), { stdio: 'inherit' }).on('exit', (code) =>
  process.exit(code ?? 1),
);
