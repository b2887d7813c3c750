/**
 * Plays a history in the simulator, and returns all that the servers have sent, written and logged.
 */
import { createHash } from 'node:crypto';
import { Deployment } from '../../../src/platforms/sim/operations/deployment.ts';
import { Machines } from '../../../src/platforms/sim/operations/machines.ts';
import { Operator } from '../../../src/platforms/sim/operations/operator.ts';
import { describeAction } from '../../../src/platforms/sim/operations/sequence.ts';
import type { Task } from '../../../src/platforms/sim/operations/site.ts';
import { World } from '../../../src/platforms/sim/world.ts';
import type { start } from '../../../src/server/startup.ts';
import { drawHistory, type Step } from './history.ts';
import { Volume } from './volume.ts';

/** Returns the build that runs a server after it has been started `starts` times before. */
export type Builds = (server: number, starts: number) => typeof start;

const digest = (data: Uint8Array | string): string => createHash('md5').update(data).digest('hex');

export function play(seed: number, builds: Builds): string[] {
  const { settings, steps } = drawHistory(seed);
  const world = new World(seed);
  const trace = traceOf(world);
  const site = new Machines(world, settings);
  const machines = site.members.slice(0, settings.servers).map(({ machine }) => machine);
  const volumes = machines.map((it) => new Volume(it, settings.lacksBirthTimes === true));
  const starts = machines.map(() => 0);
  const startSentinel = site.start.bind(site);
  site.start = (index) => {
    if (index >= machines.length) return startSentinel(index);
    machines[index].disk.truncateAtHoles('.incr.aof');
    const platform = machines[index].boot();
    const reportError = (text: string): void => platform.log.write(text);
    builds(index, starts[index]++)({ platform, args: ['/config'], reportError });
  };
  const operator = new Operator(new Deployment(settings, site));
  const complete = (task: Task): void => {
    try {
      for (const wait of task) {
        let isOver = false;
        wait(() => (isOver = true));
        world.runUntil(() => isOver, Number.POSITIVE_INFINITY);
      }
    } catch (error) {
      // A server may refuse to start from damaged files. Both builds must then refuse.
      if (!/has exited|does not/.test(`${error}`)) throw error;
      trace.push(`${error}`);
    }
  };
  complete(operator.deployment.create());
  for (const step of steps) {
    trace.push(`step ${describeAction(step)}`);
    complete(perform(step, { operator, site, volumes }));
    for (const { modifiedMs, path, text } of volumes.flatMap((it) => it.files())) {
      const contents = /\.(own|state)$/.test(path) ? JSON.stringify(text) : digest(text);
      trace.push(`file ${path} ${modifiedMs} ${contents}`);
    }
  }
  return trace;
}

/** Reading a file is the only effect that is left out. */
function traceOf(world: World): string[] {
  const trace: string[] = [];
  world.isHashing = false;
  world.tracer = (line) => line.includes(' open read ') || trace.push(line);
  world.noteBytes = (who, what, bytes, start, end) =>
    world.note(who, `${what} ${digest(bytes.subarray(start, end))}`, end - start);
  return trace;
}

interface Stage {
  readonly operator: Operator;
  readonly site: Machines;
  readonly volumes: readonly Volume[];
}

function* perform(step: Step, { operator, site, volumes }: Stage): Task {
  const { deployment } = operator;
  yield* deployment.sleep(5);
  for (const it of deployment.servers) it.isUp &&= site.isRunning(it.machine);
  if (step.is === 'wait') {
    yield* deployment.sleep(step.ms);
    // This also puts each server's report of its start-up data in the trace.
    return yield* deployment.survey();
  }
  const server = deployment.ranks['rank' in step ? step.rank : 0];
  const { machine } = site.members[server.machine];
  switch (step.is) {
    case 'command':
      yield* deployment.order(server, ...step.words);
      return;
    case 'power-cut':
      return machine.crash();
    case 'shutdown':
      if (step.isDiskFull) {
        machine.disk.quotaBytes = machine.disk.usedBytes + 40;
        if (deployment.settings.appendfsync !== 'always') yield* operator.perform({ is: 'write' });
      }
      server.isUp = false;
      site.ask(server.machine, [['SHUTDOWN', ...step.words, 'NOW', 'FORCE']], () => {});
      yield* deployment.sleep(300);
      machine.disk.quotaBytes = Number.POSITIVE_INFINITY;
      return machine.stop();
    case 'copy-out':
      return volumes[server.machine].copyOut();
    case 'copy-back':
      return server.isUp ? undefined : volumes[server.machine].copyBack(step.files, step.tool);
    case 'mishap':
      return server.isUp ? undefined : volumes[server.machine].suffer(step.mishap);
    default:
      return yield* operator.perform(step);
  }
}
