/** Tests the interactive `starling-lab` program and the keystrokes that inject faults. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { startReplicas } from 'starling';
import { shippedProgram } from '../../scripts/bundle.ts';
import { LabKeys } from '../../src/api/testkit/program/lab-keys.ts';
import { freePort } from './ports.ts';

test('the state is printed as it changes, and Ctrl-C ends the nodes', async (t) => {
  const program = await shippedProgram('starling-lab');
  const port = await freePort(3);
  const args = [program, 'replicas', '--port', `${port}`, '--replicas', '2'];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill('SIGKILL'));
  let text = '';
  child.stdout.on('data', (bytes) => {
    text += bytes;
  });
  const isShown = async (line: RegExp): Promise<void> => {
    while (!line.test(text)) await once(child.stdout, 'data');
  };
  await isShown(new RegExp(`^127.0.0.1:${port}  primary with 2 replicas`, 'm'));
  const replica = new Redis({ port: port + 1 });
  t.after(() => replica.disconnect());
  await replica.replicaof('NO', 'ONE');
  await isShown(new RegExp(`^127.0.0.1:${port + 1}  primary with 0 replicas`, 'm'));
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'close'), [0, null]);
});

test('starling-lab raft starts a group behind a load balancer', async (t) => {
  const args = [await shippedProgram('starling-lab'), 'raft', '--port', '0'];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill('SIGKILL'));
  const text = String(await once(child.stdout, 'data'));
  assert.equal(text.match(/ (leader|follower) in term/g)?.length, 3, text);
  const redis = new Redis(String(/^Load balancer: (.*)/.exec(text)?.[1]));
  t.after(() => redis.disconnect());
  assert.match(await redis.info('raft'), /raft_voters:3/);
  redis.disconnect();
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'close'), [0, null]);
});

test('a key applies the action in the help line to the selected node, and undoes it', async () => {
  await using group = await startReplicas();
  const [primary, replica] = group.nodes;
  const keys = new LabKeys({ group, nodes: group.nodes });
  const pressed = async (key: string, isThere: () => boolean): Promise<void> => {
    assert.equal(keys.press(key), true);
    while (!isThere()) await new Promise((resolve) => setImmediate(resolve));
  };
  assert.match(keys.help, /k kill .*p pause .*f fill disk/);
  await pressed('2', () => keys.chosen === 1);
  await pressed('k', () => !replica.isRunning);
  assert.match(keys.help, /k restart/);
  await pressed('k', () => replica.isRunning);
  await pressed('1', () => keys.chosen === 0);
  await pressed('p', () => /paused/.test(group.state()));
  await pressed('p', () => !/paused/.test(group.state()));
  await pressed('c', () => /cut off/.test(group.state()));
  await pressed('h', () => !/cut off/.test(group.state()));
  assert.equal(primary.isRunning, true);
  assert.equal(keys.press('q'), false);
});
