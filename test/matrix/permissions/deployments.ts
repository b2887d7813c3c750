/** The simulated deployments of the permission tests, and the ways in which a user reaches them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type Post, poster } from '../../../src/platforms/sim/harness/http.ts';
import { consoleHost } from '../../../src/server/http.ts';
import { Console } from '../../../src/server/services/console/console.ts';
import { serverSubject } from '../../../src/server/services/console/server-subject.ts';
import { RestRoutes } from '../../../src/server/services/rest/routes.ts';
import type { Words } from '../../compat/differential/wire.ts';
import { raftGroup } from '../cluster-states.ts';
import { slot, tag } from '../data.ts';
import { type Node, Stage } from '../stage.ts';

/** Returns the arguments that define a user as a page of the operations guide does. */
export function guideUser(name: string, page = 'security'): string[] {
  const text = readFileSync(
    new URL(`../../../docs/operations/${page}.md`, import.meta.url),
    'utf8',
  );
  const [line] = new RegExp(`^user ${name} on .*`, 'm').exec(text) ?? assert.fail(name);
  return `--${line}`.split(' ');
}

export function guideLogin(name: string): string[] {
  return [...guideUser(name), '--masteruser', name, '--masterauth', 'PASSWORD'];
}

export interface Deployment {
  readonly stage: Stage;
  /** The server that has the keys. */
  readonly primary: Node;
  /** The server that the user connects to. */
  readonly front: Node;
}

/** The REST token of the user `u`. */
const token = ['--http-rest-tokens', 'u:token'];

export const deployments = {
  standalone(...args: Words): Deployment {
    const stage = new Stage(1);
    const primary = stage.add('a', ...token, ...args).boot();
    return { stage, primary, front: primary };
  },
  cluster(...args: Words): Deployment {
    const stage = new Stage(1);
    const own = ['--cluster-enabled', 'yes', ...token, ...guideLogin('node'), ...args];
    const [primary, front] = ['a', 'b'].map((name) => stage.add(name, ...own).boot());
    primary.order(`CLUSTER ADDSLOTSRANGE 1 ${slot}`);
    front.order('CLUSTER ADDSLOTS 0');
    front.order(`CLUSTER MEET ${primary.machine.address} 6379`);
    for (const node of stage.nodes) node.await(`EXISTS ${tag}`, /^0|MOVED/);
    return { stage, primary, front };
  },
  follower(...args: Words): Deployment {
    const stage = new Stage(1);
    const [primary, front] = raftGroup(stage, ['a', 'b', 'c'], ...token, ...args);
    return { stage, primary, front };
  },
};

function waiter(stage: Stage) {
  return { until: (what: string, isTrue: () => boolean) => stage.until(what, isTrue, 1) };
}

/** Logs in to the console as the user `u`. */
export function consoleOf({ front: { server }, stage }: Deployment, password = 'pw'): Post {
  const post = poster(
    waiter(stage),
    new Console(
      consoleHost(server),
      serverSubject(server, () => []),
    ),
  );
  assert.deepEqual(post('/api/login', { user: 'u', password }), { user: 'u' });
  return post;
}

export function restOf({ front, stage }: Deployment, bearer = 'token'): Post {
  const routes = new RestRoutes(consoleHost(front.server), { matches: () => false });
  return poster(waiter(stage), routes, { authorization: `Bearer ${bearer}` });
}
