/** Shared settings in the files of a real Raft member. */
import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory } from './program.ts';

for (const hasAclFile of [false, true]) {
  const command = hasAclFile ? 'ACL SAVE' : 'CONFIG REWRITE';
  test(`a restart after ${command} keeps the group's later changes`, async (t) => {
    const [directory, port] = [scratchDirectory(t), await freePort()];
    const [config, acl] = [join(directory, 'redis.conf'), join(directory, 'users.acl')];
    writeFileSync(config, `port ${port}\nraft-members 127.0.0.1:${port}\n`);
    if (hasAclFile) appendFileSync(config, 'aclfile users.acl\n');
    appendFileSync(hasAclFile ? acl : config, 'user returning on nopass\n');
    const run = async (logged: string, lines: readonly string[]): Promise<string[]> => {
      const program = new Program(t, [config], { directory });
      await program.line(logged);
      const client = await Client.connect(t, port);
      const replies: string[] = [];
      for (const line of lines) replies.push(await client.run(...line.split(' ')));
      program.signal('SIGKILL');
      await program.end();
      return replies;
    };
    await run('is the Raft leader', [
      ...[
        'ACL SETUSER dismissed on nopass',
        'ACL DELUSER returning',
        'CONFIG SET maxmemory 1000000000',
      ],
      ...(hasAclFile ? ['CONFIG REWRITE', command] : [command]),
      ...['ACL DELUSER dismissed', 'ACL SETUSER returning on nopass', 'CONFIG SET maxmemory 0'],
    ]);
    for (let restarts = 0; restarts < 2; restarts++) {
      const lines = ['INFO memory', 'AUTH dismissed x', 'AUTH returning x'];
      const [memory, dismissed, returning] = await run('The Raft group overrides', lines);
      assert.match(dismissed, /^-WRONGPASS/);
      assert.equal(returning, 'OK');
      assert.match(memory, /maxmemory:0\r/);
    }
  });
}
