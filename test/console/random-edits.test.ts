/**
 * Applies random edits to keys of every type in a cluster. Between opening an edit and confirming
 * it, another client writes and the key's slot moves. A second server gets the other client's
 * writes and the edits that must succeed, and `redis-cli` must read the same from both.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type * as Api from 'starling';
import { Prng } from '../../src/common/base/prng.ts';
import { freePort } from '../system/ports.ts';
import { Client, startServer } from '../system/program.ts';
import { openConsole, type Page, skip } from './browser.ts';
import { confirm, fill, openElement, press } from './dialogs.ts';
import { cli } from './redis-cli.ts';

const packaged = new URL('../../dist/package/index.js', import.meta.url).href;
const seed = Number(process.env.SEED ?? 1);
const rounds = Number(process.env.ROUNDS ?? 60);
const oddities = ['', ' ', '\n', 'a\r\nb', '\0\xff', '[1]*?', '"\'\\', '\xc3\xa9', '<b>&amp;'];

/** `number` is unique, and the name contains it in the form `mark` gives it. */
interface Element {
  readonly number: number;
  readonly name: string;
  readonly value: string;
}

type Command = readonly string[];
type Fields = Readonly<Record<string, string>>;

interface Kind {
  /** The first word of a command, and the words after the key. */
  readonly read: Command;
  readonly add: (element: Element) => Command;
  readonly remove?: (element: Element) => Command;
  /** By default, an element is overwritten by adding it again. */
  readonly overwrite?: (old: Element, next: Element) => Command[];
  readonly addFields?: (element: Element) => Fields;
  readonly editFields?: (element: Element) => Fields;
  /** True if two elements cannot have the same name, and an edit can change the name. */
  readonly renames?: boolean;
}

const mark = ({ number }: Element): string => `e${number}-`;
const whole = ({ name, value }: Element): string => name + value;
const score = ({ value }: Element): string => String(Number.parseInt(value, 10));
const attributes = (element: Element): string => `{"n":${score(element)}}`;

const kinds: Readonly<Record<string, Kind>> = {
  string: {
    read: ['GET'],
    add: ({ value }) => ['SET', value, 'KEEPTTL'],
    editFields: ({ value }) => ({ Value: value }),
  },
  hash: {
    read: ['HGETALL'],
    add: ({ name, value }) => ['HSET', name, value],
    remove: ({ name }) => ['HDEL', name],
    addFields: ({ name, value }) => ({ Field: name, Value: value }),
    editFields: ({ value }) => ({ Value: value }),
    renames: true,
  },
  list: {
    read: ['LRANGE', '0', '-1'],
    add: (element) => ['RPUSH', whole(element)],
    remove: (element) => ['LREM', '1', whole(element)],
    overwrite: (old, next) => [
      ['LINSERT', 'BEFORE', whole(old), whole(next)],
      ['LREM', '1', whole(old)],
    ],
    addFields: (element) => ({ Value: whole(element) }),
    editFields: (element) => ({ Value: whole(element) }),
  },
  set: {
    read: ['SORT_RO', 'ALPHA'],
    add: (element) => ['SADD', whole(element)],
    remove: (element) => ['SREM', whole(element)],
    overwrite: (old, next) => [
      ['SADD', whole(next)],
      ['SREM', whole(old)],
    ],
    addFields: (element) => ({ Member: whole(element) }),
    editFields: (element) => ({ Member: whole(element) }),
  },
  zset: {
    read: ['ZRANGE', '0', '-1', 'WITHSCORES'],
    add: (element) => ['ZADD', score(element), element.name],
    remove: ({ name }) => ['ZREM', name],
    addFields: (element) => ({ Member: element.name, Score: score(element) }),
    editFields: (element) => ({ Score: score(element) }),
    renames: true,
  },
  array: {
    read: ['ARSCAN', '0', '1000000'],
    add: (element) => ['ARSET', `${element.number}`, whole(element)],
    remove: ({ number }) => ['ARDEL', `${number}`],
    addFields: (element) => ({ Index: `${element.number}`, Value: whole(element) }),
    editFields: (element) => ({ Value: whole(element) }),
  },
  vectorset: {
    read: ['VSIM', 'VALUES', '1', '1', 'WITHATTRIBS', 'TRUTH', 'COUNT', '100'],
    add: (it) => ['VADD', 'VALUES', '1', '1', it.name, 'SETATTR', attributes(it)],
    remove: ({ name }) => ['VREM', name],
    addFields: (it) => ({ Element: it.name, Vector: '1', Attributes: attributes(it) }),
    editFields: (element) => ({ Attributes: attributes(element) }),
  },
  stream: {
    read: ['XRANGE', '-', '+'],
    add: ({ name, number, value }) => ['XADD', `${number}-1`, name, value],
    remove: ({ number }) => ['XDEL', `${number}-1`],
  },
  json: {
    read: ['JSON.GET'],
    add: (element) => ['JSON.MERGE', '$', `{"${mark(element)}":${score(element)}}`],
  },
  series: {
    read: ['TS.RANGE', '-', '+'],
    add: (element) => ['TS.ADD', `${element.number}`, score(element)],
  },
  filter: { read: ['BF.CARD'], add: ({ name }) => ['BF.ADD', name] },
};

/** What the other client does while a dialog is open. */
type Rival = 'nothing' | 'adds' | 'overwrites' | 'deletes the key';

interface ClusterNode {
  readonly port: number;
  readonly id: string;
  readonly client: Client;
}

class Trial {
  readonly #random = new Prng(seed);
  readonly #page: Page;
  readonly #nodes: readonly ClusterNode[];
  readonly #modelPort: number;
  #count = 0;
  #kind = kinds.string;
  #key = '';

  constructor(page: Page, nodes: readonly ClusterNode[], modelPort: number) {
    this.#page = page;
    this.#nodes = nodes;
    this.#modelPort = modelPort;
  }

  #pick<One>(all: readonly One[]): One {
    return all[this.#random.below(all.length)];
  }

  #element(): Element {
    const number = ++this.#count;
    const padding = 'x'.repeat(this.#pick([0, 0, 0, 20_000]));
    const value = `${number} ${this.#pick(oddities)}${padding}`;
    return { number, name: `e${number}-${this.#pick(oddities)}`, value };
  }

  async #onModel([name, ...rest]: Command, key = this.#key): Promise<void> {
    await cli(this.#modelPort, [name, key, ...rest]);
  }

  async #onBoth(command: Command): Promise<void> {
    await this.#onModel(command);
    await cli(this.#nodes[0].port, [command[0], this.#key, ...command.slice(1)]);
  }

  #overwriting(old: Element, next: Element): Command[] {
    return this.#kind.overwrite?.(old, next) ?? [this.#kind.add(next)];
  }

  /** Moves the key to another node. Returns a function that finishes the slot's migration. */
  async #beginMove(): Promise<() => Promise<void>> {
    const slot = await this.#nodes[0].client.run('CLUSTER', 'KEYSLOT', this.#key);
    const replies = await Promise.all(this.#nodes.map((it) => it.client.run('TYPE', this.#key)));
    const from = this.#nodes[replies.findIndex((reply) => !reply.includes('MOVED'))];
    const to = this.#pick(this.#nodes.filter((node) => node !== from));
    await to.client.run('CLUSTER', 'SETSLOT', slot, 'IMPORTING', from.id);
    await from.client.run('CLUSTER', 'SETSLOT', slot, 'MIGRATING', to.id);
    await from.client.run('MIGRATE', '127.0.0.1', `${to.port}`, this.#key, '0', '60000');
    return async () => {
      for (const { client } of new Set([to, ...this.#nodes])) {
        assert.equal(await client.run('CLUSTER', 'SETSLOT', slot, 'NODE', to.id), 'OK');
      }
    };
  }

  /** Opens a dialog. Returns the button that confirms it, and its effect. */
  async #begin(chosen: Element): Promise<{ button: string; effect: Command[]; isOfChosen?: true }> {
    const page = this.#page;
    const { add, addFields, editFields, remove, renames } = this.#kind;
    const fresh = this.#element();
    const open = (): Promise<void> =>
      remove ? openElement(page, mark(chosen)) : press(page, 'Edit…');
    const action = this.#pick([
      ...(addFields ? ['add', 'add'] : []),
      ...(editFields ? ['edit', 'edit', 'edit'] : []),
      ...(remove ? ['remove'] : []),
      ...(renames ? ['rename element', 'rename element'] : []),
      ...['expire', 'rename', 'delete'],
    ]);
    if (action === 'add' && addFields) {
      await press(page, /^Add \w+…$/);
      await fill(page, addFields(fresh));
      return { button: 'Add', effect: [add(fresh)] };
    }
    if (action === 'edit' && editFields) {
      const next = { ...chosen, value: fresh.value };
      await open();
      await fill(page, editFields(next));
      return { button: 'Save', effect: this.#overwriting(chosen, next), isOfChosen: true };
    }
    if (action === 'rename element' && remove && addFields) {
      const next = { ...fresh, value: chosen.value };
      await open();
      await fill(page, Object.fromEntries(Object.entries(addFields(next)).slice(0, 1)));
      return { button: 'Save', effect: [add(next), remove(chosen)], isOfChosen: true };
    }
    if (action === 'remove' && remove) {
      await open();
      if (editFields) await press(page, 'Remove…');
      return { button: 'Remove', effect: [remove(chosen)], isOfChosen: true };
    }
    if (action === 'rename') {
      await press(page, 'Rename…');
      await fill(page, { 'New name': `${this.#key}+` });
      return { button: 'Rename', effect: [['RENAME', `${this.#key}+`]] };
    }
    await press(page, action === 'expire' ? 'Set TTL…' : 'Delete…');
    if (action !== 'expire') return { button: 'Delete', effect: [['DEL']] };
    await page.getByRole('textbox', { name: 'Seconds from now' }).fill('7000');
    return { button: 'Set', effect: [['EXPIRE', '7000']] };
  }

  async round(kindName: string): Promise<void> {
    this.#kind = kinds[kindName];
    const tag = `{${++this.#count}}`;
    this.#key = tag + this.#pick(oddities);
    const { add, editFields } = this.#kind;
    const elements = [this.#element(), this.#element(), this.#element()];
    for (const element of elements) await this.#onBoth(add(element));
    if (this.#random.below(2) === 0) await this.#onBoth(['EXPIRE', '1000000']);
    const chosen = kindName === 'string' ? elements[2] : this.#pick(elements);
    const query = new URLSearchParams({ key: this.#key });
    await this.#page.goto(`${this.#page.url().split('#')[0]}#/keys?${query}`);
    await this.#page.getByRole('heading', { name: tag }).waitFor();
    const { button, effect, isOfChosen } = await this.#begin(chosen);
    const expiry = (): Promise<string> => cli(this.#nodes[0].port, ['PEXPIRETIME', this.#key]);
    const shownExpiry = await expiry();

    const rival = this.#pick<Rival>([
      ...(['nothing', 'nothing', 'deletes the key'] as const),
      ...(kindName === 'string' ? [] : (['adds'] as const)),
      ...(editFields ? (['overwrites', 'overwrites'] as const) : []),
    ]);
    const theirs = { ...chosen, value: this.#element().value };
    const commands = {
      nothing: [],
      adds: [add(this.#element())],
      overwrites: this.#overwriting(chosen, theirs),
      'deletes the key': [['DEL']],
    };
    for (const command of commands[rival]) await this.#onBoth(command);
    const move = this.#pick(['none', 'whole', button === 'Rename' ? 'whole' : 'half']);
    const finish = move === 'none' ? undefined : await this.#beginMove();
    if (move === 'whole') await finish?.();
    // MIGRATE sends a relative TTL, so it can change the expiry time.
    const isKeyChanged = rival !== 'nothing' || (await expiry()) !== shownExpiry;
    const error = await confirm(this.#page, button);
    if (move === 'half') await finish?.();

    const context = `seed ${seed}: ${button} on a ${kindName}; rival ${rival}; move: ${move}`;
    const isStale = ['Rename', 'Delete', 'Set'].includes(button)
      ? isKeyChanged
      : rival === 'deletes the key' || (rival === 'overwrites' && isOfChosen === true);
    assert.match(error, isStale ? /Nothing was written/ : /^$/, `${context}: ${error}`);
    for (const command of isStale ? [] : effect) await this.#onModel(command);
    for (const key of [this.#key, `${this.#key}+`]) {
      const ports = [this.#nodes[0].port, this.#modelPort];
      const [found, expected] = await Promise.all(ports.map((port) => this.#contents(port, key)));
      assert.deepEqual(found, expected, context);
    }
  }

  /** The order of the elements is compared only in a list, and the TTL only by its magnitude. */
  async #contents(port: number, key: string): Promise<string[]> {
    const [name, ...rest] = this.#kind.read;
    const words = (await cli(port, [name, key, ...rest])).split(',');
    const ttl = Number(await cli(port, ['TTL', key]));
    const isOrdered = name === 'LRANGE';
    return [...(isOrdered ? words : words.sort()), `${ttl < 0 ? ttl : Math.round(ttl / 1000)}`];
  }
}

test('the data is always what the operator confirmed', { skip, timeout: 900_000 }, async (t) => {
  const { startCluster } = (await import(packaged)) as typeof Api;
  const cluster = await startCluster({ primaries: 3, replicas: 0 });
  t.after(() => cluster.close());
  const nodes = await Promise.all(
    cluster.nodes.map(async ({ port }) => {
      const client = await Client.connect(t, port);
      return { port, client, id: await client.run('CLUSTER', 'MYID') };
    }),
  );
  const httpPort = await freePort();
  await cli(nodes[0].port, `CONFIG SET http-port ${httpPort} http-console yes`);
  const page = await openConsole(t, `http://127.0.0.1:${httpPort}/`);
  const trial = new Trial(page, nodes, (await startServer(t, [])).port);
  const names = Object.keys(kinds);
  for (let round = 0; round < rounds; round++) await trial.round(names[round % names.length]);
});
