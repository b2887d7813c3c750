/**
 * The subcommands `info`, `check` and `fix`, which report the cluster's state. `check` and `fix`
 * verify that the nodes agree and that every slot is covered. `fix` also repairs the problems, as
 * planned by `repair.ts`.
 */
import { slotCount } from '../../common/base/crc16.ts';
import { errorOf, numberOf } from '../client/node-client.ts';
import { address, describeNode } from './description.ts';
import {
  agree,
  findMembers,
  type Member,
  type Members,
  primariesOf,
  replicaCountOf,
  succeeded,
} from './members.ts';
import { Repairer } from './repairer.ts';
import { printLine } from './screen.ts';
import { addressOf, type ToolContext } from './tool-context.ts';

export async function runInfo(context: ToolContext): Promise<boolean> {
  const members = await findMembers(addressOf(context.options.words), context.login);
  return showKeys(members.all);
}

export async function runCheck(context: ToolContext): Promise<boolean> {
  return checkAndRepair(context, false);
}

export async function runFix(context: ToolContext): Promise<boolean> {
  return checkAndRepair(context, true);
}

async function checkAndRepair(context: ToolContext, repairs: boolean): Promise<boolean> {
  const members = await findMembers(addressOf(context.options.words), context.login);
  await showKeys(members.all);
  return (await checkCluster(context, members, { repairs })).isSound;
}

async function showKeys(members: readonly Member[]): Promise<boolean> {
  const primaries = primariesOf(members);
  const sizes = await Promise.all(primaries.map(({ link }) => link.askSoon('DBSIZE')));
  let keys = 0;
  for (const [i, node] of primaries.entries()) {
    if (!succeeded(node, errorOf(sizes[i]))) return false;
    const size = numberOf(sizes[i]);
    const replicas = replicaCountOf(members, node);
    const figures = `${size} keys | ${node.slots.size} slots | ${replicas} slaves.`;
    printLine('plain', `${address(node)} (${node.id.slice(0, 8)}...) -> ${figures}`);
    keys += size;
  }
  printLine('success', `[OK] ${keys} keys in ${primaries.length} masters.`);
  printLine('plain', `${(keys / slotCount).toFixed(2)} keys per slot on average.`);
  return true;
}

export function showNodes(members: readonly Member[]): void {
  for (const node of members) printLine('plain', describeNode(node, replicaCountOf(members, node)));
}

export interface Finding {
  readonly isSound: boolean;
  /** The number of errors that were reported. */
  readonly errors: number;
}

interface CheckOptions {
  readonly quiet?: boolean;
  readonly repairs?: boolean;
}

export async function checkCluster(
  context: ToolContext,
  members: Members,
  { quiet = false, repairs = false }: CheckOptions = {},
): Promise<Finding> {
  printLine('info', `>>> Performing Cluster Check (using node ${address(members.all[0])})`);
  if (!quiet) showNodes(members.all);
  const check = new Check(context, members, repairs);
  await check.agreement();
  await check.openSlots();
  await check.coverage();
  if (context.options.searchesOwners) await check.owners();
  return check;
}

class Check implements Finding {
  isSound = true;
  errors = 0;
  readonly #members: Members;
  readonly #repairer: Repairer | undefined;

  constructor(context: ToolContext, members: Members, repairs: boolean) {
    this.#members = members;
    if (repairs) this.#repairer = new Repairer(context, members);
  }

  async agreement(): Promise<void> {
    if (await agree(this.#members.all)) {
      printLine('success', '[OK] All nodes agree about slots configuration.');
    } else this.#reportProblem("[ERR] Nodes don't agree about configuration!");
  }

  async openSlots(): Promise<void> {
    printLine('info', '>>> Check for open slots...');
    const open = new Set<number>();
    for (const node of this.#members.all) {
      for (const state of ['migrating', 'importing'] as const) {
        const slots = [...node[state].keys()];
        if (slots.length === 0) continue;
        const what = `has slots in ${state} state ${slots.join(',')}.`;
        this.#reportProblem(`[WARNING] Node ${address(node)} ${what}`);
        for (const slot of slots) open.add(slot);
      }
    }
    if (open.size === 0) return;
    printLine('error', `[WARNING] The following slots are open: ${[...open].join(',')}.`);
    if (this.#repairer !== undefined) this.isSound = await this.#repairer.closeSlots([...open]);
  }

  async coverage(): Promise<void> {
    printLine('info', '>>> Check slots coverage...');
    const missing = uncovered(this.#members.all);
    if (missing.length === 0) {
      printLine('success', `[OK] All ${slotCount} slots covered.`);
      return;
    }
    this.#reportProblem(`[ERR] Not all ${slotCount} slots are covered by nodes.\n`);
    if (this.#repairer !== undefined) this.isSound = await this.#repairer.coverSlots(missing);
  }

  /**
   * Finds slots that have keys on a node other than their owner. This can happen even if the slot
   * has an owner and is not being migrated.
   */
  async owners(): Promise<void> {
    printLine('info', '>>> Check for multiple slot owners...');
    const primaries = primariesOf(this.#members.all);
    const counts = await Promise.all(primaries.map(countAllKeys));
    let left = 0;
    for (let slot = 0; slot < slotCount; slot++) {
      const owners = primaries.filter((node, i) => node.slots.has(slot) || counts[i][slot] > 0);
      if (owners.length < 2) continue;
      this.isSound = false;
      printLine('error', `[WARNING] Slot ${slot} has ${owners.length} owners:`);
      for (const owner of owners) printLine('error', `    ${address(owner)}`);
      left++;
      if (this.#repairer === undefined) continue;
      this.isSound = await this.#repairer.chooseOwner(slot, owners);
      if (this.isSound) left--;
      else {
        printLine('error', `Failed to fix multiple owners for slot ${slot}`);
        break;
      }
    }
    if (left === 0) printLine('success', '[OK] No multiple owners found.');
  }

  #reportProblem(text: string): void {
    printLine('error', text);
    this.errors++;
    this.isSound = false;
  }
}

async function countAllKeys({ link }: Member): Promise<number[]> {
  const commands = Array.from({ length: slotCount }, (_, i) => ['CLUSTER', 'COUNTKEYSINSLOT', i]);
  return (await link.askAll(commands)).map(numberOf);
}

function uncovered(members: readonly Member[]): number[] {
  const slots = Array.from({ length: slotCount }, (_, slot) => slot);
  return slots.filter((slot) => !members.some((node) => node.slots.has(slot)));
}
