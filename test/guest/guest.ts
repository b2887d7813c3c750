/**
 * A Debian virtual machine in QEMU, with an emulated CPU and no network card. The host sends it
 * scripts through a serial port, which `payload/agent.sh` serves.
 *
 * (1) The base image is never written, so several runs can share it.
 * (2) The machine ends with this process, however that ends.
 */
import assert from 'node:assert/strict';
import { type ChildProcessByStdio, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, cpSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { buildSync } from 'esbuild';

const sources = import.meta.dirname;
const scriptMsMax = 15 * 60_000;
const bootId = 0;

/** With random addresses, QEMU would translate a program again at each start. */
const kernelOptions =
  'root=/dev/vda rw console=ttyS0 quiet panic=1 norandmaps cryptomgr.notests mitigations=off ' +
  'init_on_alloc=0 tsc=reliable transparent_hugepage=madvise systemd.mask=systemd-logind.service';
const machineOptions = `
  -accel tcg,tb-size=1024 -cpu Nehalem -m 2048 -nodefaults -nic none -display none -no-reboot
  -kernel image/kernel -initrd image/initrd -serial file:console
  -drive file=disk.qcow2,if=virtio,cache=unsafe
  -drive file=payload.img,if=virtio,format=raw,readonly=on
  -device virtio-rng-pci -device virtio-serial-pci
  -chardev stdio,id=control,signal=off -device virtserialport,chardev=control,name=control`;

type Outcome = number | 'power off' | 'timeout';
type Print = (line: string) => void;

export class Guest {
  /** Receives each script of `run` and its output. */
  trace: Print | undefined;
  readonly #directory: string;
  readonly #scripts = new Map<number, { print: Print; end(outcome: Outcome): void }>();
  #qemu: ChildProcessByStdio<Writable, Readable, null> | undefined;
  #lastId = bootId;

  /** The guest sees the package `deb` as /payload/starling.deb. */
  constructor(directory: string, image: string, deb: string) {
    this.#directory = directory;
    symlinkSync(image, join(directory, 'image'));
    cpSync(join(sources, 'payload'), join(directory, 'payload'), { recursive: true });
    copyFileSync(deb, join(directory, 'payload', 'starling.deb'));
    copyFileSync(process.execPath, join(directory, 'payload', 'node'));
    buildSync({
      entryPoints: [join(sources, 'workload.ts'), join(sources, 'application.ts')],
      outdir: join(directory, 'payload'),
      outExtension: { '.js': '.mjs' },
      banner: {
        js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);",
      },
      bundle: true,
      format: 'esm',
      platform: 'node',
    });
    this.#onHost('mkfs.ext4 -q -O ^has_journal -d payload payload.img 512M');
    this.#onHost('qemu-img create -q -f qcow2 -b image/disk -F raw disk.qcow2');
  }

  async boot(): Promise<void> {
    assert(this.#qemu === undefined, 'the guest is off before it boots');
    const options = [...machineOptions.trim().split(/\s+/), '-append', kernelOptions];
    const qemu = spawn('setpriv', ['--pdeathsig', 'KILL', 'qemu-system-x86_64', ...options], {
      cwd: this.#directory,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#qemu = qemu;
    qemu.stdin.on('error', () => qemu.kill('SIGKILL'));
    createInterface(qemu.stdout).on('line', (line) => this.#received(line));
    qemu.once('close', () => {
      this.#qemu = undefined;
      for (const script of this.#scripts.values()) script.end('power off');
    });
    if ((await this.#outcomeOf(bootId, console.log)) === 0) return;
    assert.fail(`the guest did not boot:\n${readFileSync(join(this.#directory, 'console'))}`);
  }

  /** Loses everything that the guest's kernel has not written to the disk. */
  async cutPower(): Promise<void> {
    if (this.#qemu?.kill('SIGKILL')) await once(this.#qemu, 'close');
  }

  /** Powers the guest off, and remembers its disk for `reset`. */
  async checkpoint(): Promise<void> {
    await this.run('sync');
    await this.cutPower();
    this.#onHost('qemu-img snapshot -c checkpoint disk.qcow2');
  }

  async reset(): Promise<void> {
    await this.cutPower();
    this.#onHost('qemu-img snapshot -a checkpoint disk.qcow2');
    await this.boot();
  }

  /** Runs a script that must succeed, and returns its output. */
  async run(script: string): Promise<string> {
    const lines: string[] = [];
    this.trace?.(script);
    const outcome = await this.stream(script, (line) => {
      lines.push(line);
      this.trace?.(line);
    });
    const output = lines.join('\n');
    assert(outcome === 0, `a script failed (${outcome}):${script}\n\n${output}`);
    return output;
  }

  /** Runs a Bash script as root, with the functions of `payload/helpers.sh`. */
  async stream(script: string, print: Print): Promise<Outcome> {
    if (this.#qemu === undefined) return 'power off';
    const id = ++this.#lastId;
    this.#qemu.stdin.write(`${id} ${Buffer.from(script).toString('base64')}\n`);
    return this.#outcomeOf(id, print);
  }

  #outcomeOf(id: number, print: Print): Promise<Outcome> {
    return new Promise((resolve) => {
      const end = (outcome: Outcome): void => {
        clearTimeout(timer);
        this.#scripts.delete(id);
        resolve(outcome);
      };
      const timer = setTimeout(() => end('timeout'), scriptMsMax);
      this.#scripts.set(id, { print, end });
    });
  }

  #received(line: string): void {
    const [, id, kind, text] = /^(\d+) (line|exit) (.*)/.exec(line) ?? [];
    const script = this.#scripts.get(Number(id));
    if (kind === 'exit') script?.end(Number(text));
    else script?.print(text);
  }

  #onHost(command: string): void {
    const [program, ...args] = command.split(' ');
    execFileSync(program, args, { cwd: this.#directory });
  }
}

/** Builds the base image in `directory`, unless it is there already. */
export function provideImage(directory: string): void {
  if (existsSync(join(directory, 'disk'))) return;
  mkdirSync(directory, { recursive: true });
  execFileSync('bash', [join(sources, 'build-image.sh'), directory], { stdio: 'inherit' });
}
