/**
 * A basic simulation of one server and several clients. The caller supplies the program, so
 * anything that runs on a `Platform` can be simulated. The same seed always gives the same result.
 */
import type { Platform } from '../../common/platform/platform.ts';
import { SimClient } from './clients.ts';
import { mixedRequest } from './workload.ts';
import { World } from './world.ts';

export interface SimulationPlan {
  readonly seed: number;
  readonly clients: number;
  readonly requestsEach: number;
  /** Starts the server, which must listen on `serverPort` on all addresses. */
  startServer(platform: Platform): void;
  /** Receives a trace line for each effect, such as a network write, disk call or log message. */
  readonly trace?: (line: string) => void;
}

export interface SimulationEnd {
  readonly hash: string;
  readonly virtualUs: number;
  readonly answered: number;
  /** Descriptions of the violations found. */
  readonly violations: readonly string[];
}

export const serverPort = 6379;

/** A simulation that takes longer than this in virtual time counts as stuck. */
const limitUs = 600_000_000;
const pipelineMax = 16;

export function simulate(plan: SimulationPlan): SimulationEnd {
  const world = new World(plan.seed);
  world.tracer = plan.trace;
  const server = world.addMachine('server');
  plan.startServer(server.boot());
  const clients = Array.from({ length: plan.clients }, (_, i) => {
    const client = new SimClient(world.addMachine(`client-${i}`).boot(), world.forkRandom(), {
      server: { host: server.address, port: serverPort },
      requests: plan.requestsEach,
      pipelineMax,
      nextRequest: mixedRequest,
    });
    client.start();
    return client;
  });
  const isFinished = world.runUntil(() => clients.every((client) => client.isDone), limitUs);
  const histories = clients.flatMap((client) => client.history);
  const violations = clients.flatMap((client) => client.violation ?? []);
  if (!isFinished) violations.push('some clients received no reply');
  return {
    hash: world.hash,
    virtualUs: world.nowUs,
    answered: histories.filter((exchange) => exchange.reply !== undefined).length,
    violations,
  };
}
