/** `reshard` and `rebalance`: migrate slots and their keys while the cluster serves clients. */
import { slotCount } from '../../common/base/crc16.ts';
import { onStopRequest } from '../../platforms/node/process/stop-request.ts';
import { print } from '../cli/output.ts';
import { isReplica } from '../client/cluster-node.ts';
import { checkCluster } from './check.ts';
import { address, describeNode } from './description.ts';
import { findMembers, type Member, primariesOf, replicaCountOf } from './members.ts';
import { chooseSlots, planBalance, type SlotMove, type Weighted } from './resharding.ts';
import { Progress, printLine, stop } from './screen.ts';
import { SlotMover } from './slot-mover.ts';
import { addressOf, type ToolContext } from './tool-context.ts';

export async function runReshard(context: ToolContext): Promise<boolean> {
  const members = await findMembers(addressOf(context.options.words), context.login);
  if ((await checkCluster(context, members)).errors > 0) {
    throw stop('*** Please fix your cluster problems before resharding');
  }
  const count = await askCount(context);
  const target = findPrimary(members.all, context.options.to ?? (await askTarget(context)));
  const sources = await chooseSources(context, members.all, target);
  if (sources.length === 0) throw stop('*** No source nodes given, operation aborted.');
  const moves = chooseSlots(sources, count);
  showPlan(members.all, { count, sources, target, moves });
  const question = 'Do you want to proceed with the proposed reshard plan (yes/no)? ';
  if (!context.options.yes && !(await context.answers.confirm(question))) return false;
  const progress = new ReshardProgress(moves.length);
  return progress.run(context, members.all, { moves, target, isQuiet: false });
}

async function askCount({ options, answers }: ToolContext): Promise<number> {
  let { slots } = options;
  while (slots <= 0 || slots > slotCount) {
    const question = `How many slots do you want to move (from 1 to ${slotCount})? `;
    slots = Number.parseInt(await answers.ask(question), 10) || 0;
  }
  return slots;
}

async function askTarget({ answers }: ToolContext): Promise<string> {
  for (;;) {
    const id = await answers.ask('What is the receiving node ID? ');
    if (id !== '') return id;
  }
}

function findPrimary(members: readonly Member[], id: string): Member {
  const node = members.find((member) => member.id === id.toLowerCase());
  if (node !== undefined && !isReplica(node)) return node;
  throw stop(`*** The specified node (${id}) is not known or not a master, please retry.`);
}

/** Returns the source nodes from the options, or prompts for them. */
async function chooseSources(
  { options, answers }: ToolContext,
  members: readonly Member[],
  target: Member,
): Promise<Member[]> {
  const given = options.from?.split(',').filter((id) => id !== '');
  const sources: Member[] = [];
  if (given === undefined) {
    print(
      'Please enter all the source node IDs.\n' +
        "  Type 'all' to use all the nodes as source nodes for the hash slots.\n" +
        "  Type 'done' once you entered all the source nodes IDs.\n",
    );
  }
  for (let i = 0; ; i++) {
    const id = given === undefined ? await answers.ask(sourceQuestion(sources)) : given[i];
    if (id === undefined || id === 'done') return sources;
    if (id === 'all') return primariesOf(members).filter((node) => node !== target);
    const source = findPrimary(members, id);
    if (source !== target) sources.push(source);
    else printLine('error', '*** It is not possible to use the target node as source node.');
  }
}

function sourceQuestion(sources: readonly Member[]): string {
  return `Source node #${sources.length + 1}: `;
}

interface Plan {
  readonly count: number;
  readonly sources: readonly Member[];
  readonly target: Member;
  readonly moves: readonly SlotMove<Member>[];
}

function showPlan(members: readonly Member[], { count, sources, target, moves }: Plan): void {
  const describe = (node: Member): string => describeNode(node, replicaCountOf(members, node), 4);
  const lines = [
    '',
    `Ready to move ${count} slots.`,
    '  Source nodes:',
    ...sources.map(describe),
    '  Destination node:',
    describe(target),
    '  Resharding plan:',
    ...moves.map(({ slot, source }) => `    Moving slot ${slot} from ${source.id}`),
  ];
  printLine('plain', lines.join('\n'));
}

export async function runRebalance(context: ToolContext): Promise<boolean> {
  const { options } = context;
  const members = await findMembers(addressOf(options.words), context.login);
  const weighted = weigh(members.all, options.weights ?? []).filter(
    ({ node }) => options.usesEmpty || node.slots.size > 0,
  );
  if ((await checkCluster(context, members, { quiet: true })).errors > 0) {
    throw stop('*** Please fix your cluster problems before rebalancing');
  }
  const balance = planBalance(weighted, options.threshold);
  if (balance === undefined) {
    const reason = `All nodes are within the ${options.threshold.toFixed(2)}% threshold.`;
    printLine('warning', `*** No rebalancing needed! ${reason}`);
    return true;
  }
  const total = weighted.reduce((sum, { weight }) => sum + weight, 0).toFixed(2);
  printLine('info', `>>> Rebalancing across ${weighted.length} nodes. Total weight = ${total}`);
  if (context.isVerbose) {
    for (const { node, slots } of balance.surpluses) {
      printLine('plain', `${address(node)} balance is ${slots} slots`);
    }
  }
  const progress = new ReshardProgress(
    balance.transfers.reduce((sum, { count }) => sum + count, 0),
  );
  for (const { source, target, count } of balance.transfers) {
    printLine('plain', `Moving ${count} slots from ${address(source)} to ${address(target)}`);
    const moves = chooseSlots([source], count);
    if (options.simulates) print('#'.repeat(count));
    else if (!(await progress.run(context, members.all, { moves, target, isQuiet: true })))
      return false;
    print('\n');
  }
  return true;
}

/** Parses `id=weight` arguments. The default weight is 1, and IDs may be abbreviated. */
function weigh(members: readonly Member[], words: readonly string[]): Weighted<Member>[] {
  const weights = new Map<Member, number>();
  for (const word of words) {
    const [id, weight] = word.split('=');
    if (weight === undefined) throw stop(`*** invalid input ${word}`);
    const node = members.find((member) => member.id.startsWith(id.toLowerCase()));
    if (node === undefined) throw stop(`*** No such master node ${id}`);
    weights.set(node, Number.parseFloat(weight) || 0);
  }
  return primariesOf(members).map((node) => ({ node, weight: weights.get(node) ?? 1 }));
}

interface MoveBatch {
  readonly moves: readonly SlotMove<Member>[];
  readonly target: Member;
  /** Print one character per slot instead of a line. */
  readonly isQuiet: boolean;
}

/**
 * Migrates slots and shows progress. After the first Ctrl-C, it finishes the slots that are being
 * migrated and then stops.
 */
class ReshardProgress {
  readonly #progress = new Progress();
  readonly #slotCount: number;
  readonly #startMs = Date.now();
  #slots = 0;
  #keys = 0;

  constructor(slots: number) {
    this.#slotCount = slots;
  }

  async run(context: ToolContext, members: readonly Member[], leg: MoveBatch): Promise<boolean> {
    const { moves, target, isQuiet } = leg;
    const mover = new SlotMover(members, context.moverSettings, {
      movedKeys: (count) => {
        this.#keys += count;
        this.#update();
      },
      movedSlot: (slot, source, keys) => {
        this.#slots++;
        const way = `from ${address(source)} to ${address(target)}`;
        const line = `Moving slot ${slot} ${way}: ${'.'.repeat(keys)}\n`;
        if (isQuiet) this.#progress.mark();
        else this.#progress.print(line);
        this.#update();
      },
    });
    const interrupt = (): void => {
      this.#progress.print(
        'Finishing the slots in progress. Press Ctrl-C again to leave them open.\n',
      );
      mover.stop();
    };
    const stopListening = onStopRequest(['SIGINT'], interrupt);
    const isDone = await mover.moveAll(moves, target);
    stopListening();
    this.#progress.end();
    return isDone;
  }

  #update(): void {
    const seconds = Math.max(1, Date.now() - this.#startMs) / 1000;
    const rate = Math.round(this.#keys / seconds);
    const slots = `${this.#slots} of ${this.#slotCount} slots`;
    this.#progress.update(`${slots}, ${this.#keys} keys, ${rate} keys a second`);
  }
}
