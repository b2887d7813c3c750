/** Assigns new addresses to machines, as Kubernetes does when it reschedules pods. */
import type { Machine } from '../machine.ts';

export class AddressPool {
  /** Released addresses, oldest first. */
  readonly #released: string[] = [];
  #issued = 0;

  /**
   * Changes the address of each machine. The machines must not be running. With `reuses`, a
   * machine takes an address that another machine has released, if there is one.
   */
  reassign(machines: readonly Machine[], reuses: boolean): void {
    this.#released.push(...machines.map(({ address }) => address));
    for (const machine of machines) {
      const at = reuses ? this.#released.findIndex((each) => each !== machine.address) : -1;
      machine.address = at < 0 ? `10.0.1.${++this.#issued}` : this.#released.splice(at, 1)[0];
    }
  }
}
