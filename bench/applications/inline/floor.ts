/** Estimates from a CPU profile how fast an application would be if its database took no time. */
import type { Profiler } from 'node:inspector';

const ofStarling = /^starling$|\/package\/[^/]+$/;
const ofApplication = /\/bench\/applications\//;

/**
 * Returns the share of the samples that no database can save: those of the application, its
 * libraries and the garbage collector, and the system call that appends to the AOF. Node's own
 * functions count for their caller.
 */
export function floorShare({ nodes }: Profiler.Profile): number {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  let [all, floor] = [0, 0];
  const visit = (
    { callFrame, children = [], hitCount = 0 }: Profiler.ProfileNode,
    was: boolean,
  ) => {
    const { functionName, url } = callFrame;
    if (url === 'node:inspector') return;
    const isFloor =
      ofApplication.test(url) ||
      url.includes('/node_modules/') ||
      (url === '' && functionName === 'writeBuffer') ||
      (was && !ofStarling.test(url));
    all += hitCount;
    if (isFloor) floor += hitCount;
    for (const id of children) visit(byId.get(id) as Profiler.ProfileNode, isFloor);
  };
  visit(nodes[0], true);
  return floor / all;
}
