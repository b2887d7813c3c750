/** Runs a script beside servers that stand in for a developer's own. Needs a network namespace. */
import { spawn } from 'node:child_process';
import { createServer } from 'node:http';
import { startServer } from 'starling';

const directives = { bind: '0.0.0.0', 'protected-mode': false };
for (const port of [6379, 6380, 40_000]) {
  await (await startServer({ port, directives })).load({ precious: 'data' });
}
// A test can ask for a server that is younger than the runner, as a container or a tunnel is.
createServer(async (_, response) => {
  const { rest, url } = await startServer({ port: 40_001, rest: true });
  response.end(JSON.stringify({ rest, url }));
}).listen(8000);
spawn(process.execPath, process.argv.slice(2), { stdio: 'inherit' }).on('exit', (code) =>
  process.exit(code ?? 1),
);
