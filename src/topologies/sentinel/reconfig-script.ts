/** Runs `client-reconfig-script`, which notifies clients or proxies of the new primary. */
import type { Address } from './address.ts';
import type { State } from './state.ts';
import type { Primary } from './watched.ts';

/** `role` is `leader` if this Sentinel performed the failover, otherwise `observer`. */
export function runReconfigScript(
  state: State,
  { name, reconfigScript }: Primary,
  role: 'leader' | 'observer',
  from: Address,
  to: Address,
): void {
  if (reconfigScript === '') return;
  const addresses = [from, to].flatMap((each) => [state.shown(each), String(each.port)]);
  state.scripts.add([reconfigScript, name, role, 'start', ...addresses]);
}
