/** Tests the programs that the `--service-*` commands run, on a simulated Windows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import type { Host } from '../../../common/platform/host.ts';
import { start } from '../../../server/startup.ts';
import { World } from '../world.ts';

const data = 'C:\\my data';
const system32 = 'C:\\Windows\\System32';
const [sc, schtasks, icacls] = ['sc', 'schtasks', 'icacls'].map((n) => `${system32}\\${n}.exe`);
const compiler = 'C:\\Windows\\Microsoft.NET\\Framework64\\v4.0.30319\\csc.exe';
const hosts = 'C:\\Program Files\\Starling Services';
const program = `${hosts}\\starling-service-Redis.exe`;
const grant = `${icacls} ${data} /grant *S-1-5-20:(OI)(CI)M`;
const noSuchService = 1060;

interface Windows {
  /** Exit codes by command line prefix; other programs succeed. By default no service exists. */
  readonly codes?: Readonly<Record<string, number>>;
  readonly hasCompiler?: boolean;
  readonly directory?: string;
  readonly host?: Partial<Host>;
}

function run(windows: Windows, ...args: readonly string[]) {
  const { codes = { [`${sc} query`]: noSuchService }, hasCompiler = true } = windows;
  const world = new World(1);
  const platform = world.addMachine('server').boot();
  const ran: string[] = [];
  const written: string[] = [];
  const removed: string[] = [];
  const messages: string[] = [];
  let directory = windows.directory ?? data;
  const host = overriding(platform.host, {
    execPath: 'C:\\Program Files\\node.exe',
    scriptPath: 'C:\\starling\\server.js',
    currentDirectory: () => directory,
    changeDirectory: (path) => {
      directory = path;
      return undefined;
    },
    runProgram: (args, ended) => {
      assert.match(args[0], /^[A-Z]:\\/, 'programs are started by full path');
      assert.match(directory, /\\System32$/, 'programs do not run in a writable directory');
      const line = args.join(' ');
      ran.push(line);
      const known = Object.keys(codes).find((prefix) => line.startsWith(prefix));
      platform.clock.after(1, () => ended({ code: known ? codes[known] : 0, signal: 0 }));
      return { pid: 1, kill: () => {} };
    },
    ...windows.host,
  });
  const disk = overriding(platform.disk, {
    mkdirNow: () => undefined,
    replaceTextNow: (path) => void written.push(path),
    unlinkNow: (path) => void removed.push(path),
    statNow: (path) => {
      if (path.endsWith('csc.exe') && !hasCompiler) return new Failure('ENOENT', 'no such file');
      const kind = path.endsWith('.exe') ? 'file' : 'directory';
      return { kind, sizeBytes: 0, mode: 0, modifiedMs: 0 };
    },
  });
  const write = (text: string): void => void messages.push(text);
  const log = { ...platform.log, write };
  start({ platform: { ...platform, disk, host, log }, args, reportError: write });
  assert(world.runUntil(() => messages.length > 0, 100_000_000));
  return { message: messages.join('\n'), ran, removed, written };
}

function overriding<T extends object>(original: T, overrides: Partial<T>): T {
  return new Proxy(original, {
    get: (_, name) => {
      const value = Reflect.get(overrides, name) ?? Reflect.get(original, name);
      return typeof value === 'function' ? value.bind(original) : value;
    },
  });
}

test('the host is compiled outside the data directory and replaces an earlier task', () => {
  const { message, ran, written } = run({}, '--service-install', 'a.conf');
  assert.match(message, /^Redis is installed as a service[^\n]*$/);
  assert.deepEqual(written, [`${program}.cs`]);
  assert.deepEqual(ran, [
    `${sc} query Redis`,
    `${icacls} ${hosts} /inheritance:r /grant:r ` +
      '*S-1-5-32-544:(OI)(CI)F *S-1-5-18:(OI)(CI)F *S-1-5-20:(OI)(CI)RX',
    `${compiler} /nologo /codepage:65001 /target:winexe /out:${program} ` +
      `/r:System.ServiceProcess.dll ${program}.cs`,
    `${sc} create Redis binPath= "${program}" start= auto obj= NT AUTHORITY\\NetworkService`,
    `${sc} description Redis Starling, a Redis-compatible database server`,
    `${sc} failure Redis reset= 86400 actions= restart/5000/restart/5000/restart/60000`,
    `${sc} failureflag Redis 1`,
    `${program} register`,
    `${schtasks} /Delete /F /TN Redis`,
    grant,
  ]);
});

test('without a compiler a task is installed, and the message states its limitation', () => {
  const { message, ran } = run({ hasCompiler: false }, '--service-install');
  assert.match(message, /No C# compiler was found, so Redis is installed as a scheduled task/);
  assert.match(message, /cannot save when Windows shuts down/);
  assert(ran[2].startsWith(`${schtasks} /Create /F /XML ${hosts}\\`));
});

test('an existing service is not replaced', () => {
  const { message, ran } = run({ codes: {} }, '--service-install');
  assert.match(message, /A service named Redis already exists/);
  assert.deepEqual(ran, [`${sc} query Redis`]);
});

test('SystemRoot is used only if it is an absolute path', () => {
  const first = (value: string): string =>
    run({ host: { environment: () => value } }, '--service-uninstall').ran[0];
  assert.equal(first('D:\\WinNT\\'), 'D:\\WinNT\\System32\\sc.exe delete Redis');
  for (const value of ['', '.', 'C:']) assert.equal(first(value), `${sc} delete Redis`);
});

test('a directory that contains system code is refused as the data directory', () => {
  for (const directory of ['c:\\WINDOWS\\system32', 'C:\\', 'C:\\Program Files', hosts]) {
    const { message, ran } = run({ directory }, '--service-install');
    assert.match(message, /as the data directory/);
    assert.deepEqual(ran, []);
  }
  for (const directory of ['D:\\', 'C:\\Windows data', 'C:\\Program Files\\Redis']) {
    assert.match(run({ directory }, '--service-install').message, /^Redis is installed/);
  }
});

test('code in the data directory is write-protected before access is granted', () => {
  const host = { execPath: `${data}\\node.exe`, scriptPath: `${data}\\node_modules\\s\\s.js` };
  const { message, ran } = run({ host }, '--service-install');
  assert.match(message, /Warning: the data directory contains the program/);
  assert.deepEqual(ran.slice(-3), [
    `${icacls} ${data}\\node.exe /deny *S-1-5-20:(WD,AD,WEA,WA,DE,DC)`,
    `${icacls} ${data}\\node_modules /deny *S-1-5-20:(OI)(CI)(WD,AD,WEA,WA,DE,DC)`,
    grant,
  ]);
  const codes = { [`${sc} query`]: noSuchService, [`${icacls} ${data}\\node_modules`]: 5 };
  const failed = run({ codes, host }, '--service-install');
  assert.match(failed.message, /was not granted write access/);
  assert(!failed.ran.includes(grant));
});

test('uninstalling also removes a host that an earlier release put in the data directory', () => {
  const { removed } = run({}, '--service-uninstall');
  assert.deepEqual(removed, [program, `${data}\\starling-service-Redis.exe`]);
});

test('a task of an earlier release is started and removed', () => {
  const codes = { [sc]: noSuchService };
  const started = run({ codes }, '--service-start');
  assert.match(started.message, /did not start within 30 seconds/);
  assert.deepEqual(started.ran, [`${sc} start Redis`, `${schtasks} /Run /TN Redis`]);
  const removed = run({ codes }, '--service-uninstall', '--service-name', 'a');
  assert.match(removed.message, /^a is uninstalled/);
  assert.deepEqual(removed.ran, [`${sc} delete a`, `${schtasks} /Delete /F /TN a`]);
});
