/** A rewrite syncs its manifests in the background, while clients go on writing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import { type DiskCall, FaultyDisk } from '../platform/faulty-disk.ts';
import { SimServer } from '../testing.ts';

type Interruption = (trial: Trial) => Failure | undefined;

const manifestPath = '/appendonlydir/appendonly.aof.manifest';
const steps: readonly DiskCall[] = ['open', 'write', 'sync', 'rename', 'syncDirectory', 'unlink'];

class Trial extends SimServer {
  blockingSyncs = 0;
  acknowledged = 0;
  /** The number of disk calls that the rewrite has made, or -1 before it. */
  calls = -1;
  readonly #args: readonly string[];

  /** `interrupt` runs just before the rewrite's disk call number `at`, and can make it fail. */
  constructor(policy: string, at = -1, interrupt?: Interruption) {
    super(at + 2);
    this.#args = ['--appendonly', 'yes', '--appendfsync', policy];
    this.start(this.#args, (platform) => ({
      ...platform,
      disk: new FaultyDisk(this.#counting(platform.disk), (call, path) => {
        // In the simulator, a dead process finishes its event.
        if (!this.machine.isRunning) return { failure: failure('EIO'), doneBytes: 0 };
        const isAppend = path.endsWith('.incr.aof') && (call === 'write' || call === 'sync');
        if (this.calls < 0 || isAppend || !steps.includes(call)) return undefined;
        const failed = this.calls++ === at ? interrupt?.(this) : undefined;
        return failed && { failure: failed, doneBytes: 0 };
      }),
    }));
    assert(this.isReady());
    // As with `open(directory, { inline: true })`.
    this.server!.aof.log.writer.syncsInBackground = true;
    this.blockingSyncs = 0;
  }

  #counting(disk: Disk): Disk {
    const count = <Target extends object>(target: Target): Target =>
      new Proxy(target, {
        get(_, name) {
          const method = Reflect.get(target, name) as (() => unknown) | undefined;
          return typeof method === 'function' ? called(target, String(name), method) : method;
        },
      });
    const called =
      (target: object, name: string, method: () => unknown) =>
      (...args: unknown[]): unknown => {
        if (/^(?:sync|datasync|syncDirectory|replaceText)Now$/.test(name)) this.blockingSyncs++;
        const result = Reflect.apply(method, target, args);
        return name === 'openNow' && !(result instanceof Failure) ? count(result) : result;
      };
    return count(disk);
  }

  /** Increments a counter before, during and after a rewrite. */
  rewrite(): void {
    this.#increment();
    this.calls = Math.max(0, this.calls);
    this.send(['BGREWRITEAOF']);
    this.answers(1);
    do this.#increment();
    while (this.machine.isRunning && this.server?.aof.rewrite.isRunning === true);
    this.#increment();
  }

  #increment(): void {
    if (!this.machine.isRunning) return;
    const reply = this.ask('INCR', 'n');
    if (this.machine.isRunning) assert.equal(reply, this.acknowledged + 1);
    if (typeof reply === 'number') this.acknowledged = reply;
  }

  /** The last write may have been made without a reply. */
  restartAndCheck(): void {
    this.machine.stop();
    this.start(this.#args);
    assert(this.isReady());
    const extra = Number(this.ask('GET', 'n')) - this.acknowledged;
    assert(extra === 0 || extra === 1, `${extra} writes more than were acknowledged`);
  }
}

function atEachCall(policy: string, interrupt: Interruption, check?: (trial: Trial) => void): void {
  for (let at = 0; ; at++) {
    const trial = new Trial(policy, at, interrupt);
    trial.rewrite();
    if (trial.calls <= at) {
      assert(at >= 15, `only ${at} calls`);
      return;
    }
    check?.(trial);
    if (policy === 'always') trial.machine.crash();
    trial.restartAndCheck();
  }
}

for (const policy of ['everysec', 'always']) {
  test(`a rewrite blocks for no fsync, and ends with its last manifest (${policy})`, () => {
    const trial = new Trial(policy);
    trial.rewrite();
    assert.equal(trial.blockingSyncs, 0);
    assert.equal(
      String.fromCharCode(...trial.content(manifestPath)),
      'file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n',
    );
    trial.restartAndCheck();
  });

  test(`a crash at any step of a rewrite loses no acknowledged write (${policy})`, () => {
    atEachCall(policy, ({ machine }) => {
      if (policy === 'always') machine.crash();
      else machine.stop();
      return failure('EIO');
    });
  });

  test(`writes continue whichever step of a rewrite fails, and so does the next (${policy})`, () => {
    atEachCall(
      policy,
      () => failure('EIO'),
      (trial) => {
        trial.advance(200);
        trial.rewrite();
        assert.match(String(trial.ask('INFO', 'persistence')), /aof_last_bgrewrite_status:ok/);
        assert.equal(trial.blockingSyncs, 0);
      },
    );
  });
}

for (const command of ['SHUTDOWN', 'CONFIG SET appendonly no', 'FLUSHALL']) {
  test(`${command} at any step of a rewrite leaves a complete AOF`, () => {
    for (let calls = 0, isOver = false; !isOver; calls++) {
      const trial = new Trial('everysec');
      const { rewrite } = trial.server!.aof;
      trial.calls = 0;
      trial.send(['INCR', 'n'], ['BGREWRITEAOF']);
      const hasEnded = (): boolean => rewrite.count > 0 && !rewrite.isRunning;
      assert(trial.world.runUntil(() => trial.calls > calls || hasEnded(), 5_000_000));
      isOver = hasEnded();
      trial.send(['INCR', 'n'], command.split(' '));
      trial.advance(3000);
      trial.machine.crash();
      trial.start(['--appendonly', 'yes']);
      assert(trial.isReady());
      assert.equal(trial.ask('GET', 'n'), command === 'FLUSHALL' ? null : '2');
    }
  });
}

/** Starts a rewrite on a disk that stalls for a minute. */
function stalled(): Trial {
  const trial = new Trial('everysec');
  trial.machine.disk.stalledUntilUs = trial.world.nowUs + 60_000_000;
  trial.send(['BGREWRITEAOF']);
  trial.answers(1);
  return trial;
}

test('a write waits two seconds for its file, and then the server blocks and reports it', () => {
  const trial = stalled();
  trial.send(['INCR', 'n']);
  trial.advance(900);
  assert.equal(trial.blockingSyncs, 0);
  trial.advance(1300);
  assert.notEqual(trial.blockingSyncs, 0);
  assert.notEqual(trial.server!.aof.log.writer.delayedSyncs, 0);
});

test('the server blocks before the writes that wait for their file take more than 16 MiB', () => {
  const trial = stalled();
  const { stream } = trial.server!.aof.log;
  for (let i = 0; i < 24; i++) trial.send(['SETRANGE', 'a', '0', 'x'.repeat(2 ** 20)]);
  assert(trial.world.runUntil(() => stream.length > 18 * 2 ** 20 || trial.blockingSyncs > 0, 1e6));
  assert.notEqual(trial.blockingSyncs, 0);
});
