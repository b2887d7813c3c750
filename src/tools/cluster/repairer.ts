/** Executes the repair steps that `repair.ts` plans. */

import { SlotSet } from '../../topologies/cluster/slot-set.ts';
import { Exit } from '../cli/output.ts';
import { errorOf, numberOf } from '../client/node-client.ts';
import { address, slotText } from './description.ts';
import { type Member, type Members, primariesOf, succeeded } from './members.ts';
import {
  type Cover,
  coverSlots,
  type Holder,
  nodeWithMostKeys,
  repairOpenSlot,
  type Step,
  takeSlot,
} from './repair.ts';
import { Progress, printLine } from './screen.ts';
import { SlotMover } from './slot-mover.ts';
import type { ToolContext } from './tool-context.ts';

export class Repairer {
  readonly #context: ToolContext;
  readonly #members: Members;
  readonly #progress = new Progress();
  readonly #mover: SlotMover;
  #keys = 0;

  constructor(context: ToolContext, members: Members) {
    this.#context = context;
    this.#members = members;
    this.#mover = new SlotMover(members.all, context.moverSettings, {
      movedKeys: (count) => {
        this.#keys += count;
        this.#progress.update(`${this.#keys} keys moved`);
      },
      movedSlot: () => undefined,
    });
  }

  /** Repairs slots that are open (migrating or importing). Returns false if any repair fails. */
  async closeSlots(slots: readonly number[]): Promise<boolean> {
    this.#refuseUnreachable('open slots');
    for (const slot of slots) {
      const steps = repairOpenSlot(slot, await this.#holdersOf(slot));
      if (steps === undefined) {
        printLine('error', "[ERR] Can't select a slot owner. Impossible to fix.");
        return false;
      }
      if (!(await this.#perform(slot, steps))) return false;
    }
    return true;
  }

  /** Assigns uncovered slots. Returns true if some were assigned and none failed. */
  async coverSlots(slots: readonly number[]): Promise<boolean> {
    this.#refuseUnreachable('slots coverage');
    printLine('info', '>>> Fixing slots coverage...');
    const primaries = primariesOf(this.#members.all);
    const counts = await Promise.all(
      primaries.map(async ({ link }) =>
        (await link.askAll(slots.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', slot]))).map(
          numberOf,
        ),
      ),
    );
    const found = slots.map((slot, at) => ({
      slot,
      holders: primaries.map((node, i) => ({ node, keys: counts[i][at] })),
    }));
    const { keyless, single, scattered } = coverSlots(found, primaries);
    const covered = [
      await this.#cover(keyless, {
        title: 'The following uncovered slots have no keys across the cluster:',
        question: 'Fix these slots by covering with a random node?',
      }),
      await this.#cover(single, {
        title: 'The following uncovered slots have keys in just one node:',
        question: 'Fix these slots by covering with those nodes?',
      }),
      await this.#cover(scattered, {
        title: 'The following uncovered slots have keys in multiple nodes:',
        question: 'Fix these slots by moving keys into a single node?',
      }),
    ];
    return !covered.includes('failed') && covered.includes('done');
  }

  /**
   * Moves all keys of a slot to the node that already holds the most of them, and makes that node
   * the owner.
   */
  async chooseOwner(slot: number, owners: readonly Member[]): Promise<boolean> {
    printLine('info', `>>> Fixing multiple owners for slot ${slot}...`);
    const holders = await this.#holdersOf(slot);
    const owner = nodeWithMostKeys(holders.filter(({ node }) => owners.includes(node)));
    printLine('info', `>>> Setting slot ${slot} owner: ${address(owner)}`);
    const others = owners.filter((node) => node !== owner);
    const steps = [...takeSlot({ slot, owner, others }), { do: 'announce', owner } as const];
    return this.#perform(slot, steps);
  }

  #refuseUnreachable(what: string): void {
    const count = this.#members.unreachablePrimaries;
    if (count === 0 || this.#context.options.fixesUnreachable) return;
    printLine(
      'warning',
      `*** Fixing ${what} with ${count} unreachable masters is dangerous: starling-cli will ` +
        'assume that slots about masters that are not reachable are not covered, and will try to ' +
        'reassign them to the reachable nodes. This can cause data loss and is rarely what you ' +
        'want to do. If you really want to proceed use the ' +
        '--cluster-fix-with-unreachable-masters option.',
    );
    throw new Exit(1);
  }

  async #holdersOf(slot: number): Promise<Holder<Member>[]> {
    const primaries = primariesOf(this.#members.all);
    const counts = await Promise.all(
      primaries.map(({ link }) => link.ask('CLUSTER', 'COUNTKEYSINSLOT', slot)),
    );
    return primaries.map((node, i) => ({ node, keys: numberOf(counts[i]) }));
  }

  async #cover(
    covers: readonly Cover<Member>[],
    { title, question }: { readonly title: string; readonly question: string },
  ): Promise<'none' | 'done' | 'failed'> {
    if (covers.length === 0) return 'none';
    const slots = new SlotSet();
    for (const { slot } of covers) slots.add(slot);
    printLine('plain', `${title}\n${slotText(slots)}`);
    if (!(await this.#context.confirm(question, true))) return 'none';
    for (const cover of covers) {
      const how = cover.others.length === 0 ? 'with' : 'moving keys to';
      printLine('info', `>>> Covering slot ${cover.slot} ${how} ${address(cover.owner)}`);
      if (!(await this.#perform(cover.slot, takeSlot(cover)))) return 'failed';
    }
    return 'done';
  }

  async #perform(slot: number, steps: readonly Step<Member>[]): Promise<boolean> {
    for (const step of steps) {
      if (await this.#performStep(slot, step)) continue;
      this.#progress.end();
      return false;
    }
    this.#progress.end();
    return true;
  }

  #performStep(slot: number, step: Step<Member>): Promise<boolean> | boolean {
    switch (step.do) {
      case 'say':
        printLine(step.tone, step.text);
        return true;
      case 'take':
        return takeOwnership(slot, step.node);
      case 'yield':
        return yieldSlot(slot, step.node, step.owner);
      case 'move':
        return this.#mover.move(slot, step.source, step.target);
      case 'gather':
        return this.#gather(slot, step.source, step.owner);
      case 'close':
        return closeSlot(slot, step.node);
      case 'announce':
        return this.#mover.announce(slot, step.owner);
    }
  }

  async #gather(slot: number, source: Member, owner: Member): Promise<boolean> {
    return (await this.#mover.moveKeys(slot, source, owner)) !== undefined;
  }
}

/**
 * Makes `node` the owner of the slot. Only ADDSLOTS has to succeed. DELSLOTS clears any existing
 * assignment of the slot, whether to `node` or to another node, and fails harmlessly if the slot is
 * unassigned.
 */
async function takeOwnership(slot: number, node: Member): Promise<boolean> {
  const isDone = await transact(node, 1, [
    ['CLUSTER', 'DELSLOTS', slot],
    ['CLUSTER', 'ADDSLOTS', slot],
    ['CLUSTER', 'SETSLOT', slot, 'STABLE'],
    ['CLUSTER', 'BUMPEPOCH'],
  ]);
  if (isDone) node.slots.add(slot);
  return isDone;
}

/**
 * Makes `node` give up the slot and mark the slot as importing. The commands must run atomically.
 * Otherwise the node would delete the slot's keys when it learns of the new owner.
 */
async function yieldSlot(slot: number, node: Member, owner: Member): Promise<boolean> {
  const isDone = await transact(node, 2, [
    ['CLUSTER', 'DELSLOTS', slot],
    ['CLUSTER', 'SETSLOT', slot, 'NODE', owner.id],
    ['CLUSTER', 'SETSLOT', slot, 'IMPORTING', owner.id],
  ]);
  if (isDone) node.slots.delete(slot);
  return isDone;
}

async function closeSlot(slot: number, node: Member): Promise<boolean> {
  return succeeded(node, errorOf(await node.link.ask('CLUSTER', 'SETSLOT', slot, 'STABLE')));
}

/** Runs the commands in a transaction. Returns true if the one at index `decisive` succeeded. */
async function transact(
  node: Member,
  decisive: number,
  commands: readonly (readonly (string | number)[])[],
): Promise<boolean> {
  const replies = await node.link.askAll([['MULTI'], ...commands, ['EXEC']]);
  const done = replies[replies.length - 1];
  const reply = done.is === 'array' ? done.items[decisive] : done;
  return succeeded(node, errorOf(reply));
}
