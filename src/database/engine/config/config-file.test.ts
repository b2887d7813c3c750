/**
 * Loading a configuration from files, includes, standard input and options, with Redis's exact
 * error messages.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readCommandLine } from './command-line.ts';
import { Config } from './config.ts';
import { isLoadFailure, type LoadedLines, type LoadResult, loadConfig } from './config-file.ts';

interface World {
  readonly files?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
  readonly standardInput?: string;
  readonly isSentinel?: boolean;
  readonly hasBackslashes?: boolean;
}

interface Outcome {
  readonly config: Config;
  readonly result: LoadResult;
  readonly logged: string[];
}

const commands = new Set(['get', 'set', 'flushdb']);

function load(text: string, world: World = {}): Outcome {
  const files = new Map(Object.entries({ ...world.files, 'main.conf': text }));
  const logged: string[] = [];
  const config = new Config({
    directory: '/',
    changeDirectory: (path) => ({ path }),
    log: (_level, line) => logged.push(line),
    isSentinel: world.isSentinel === true,
  });
  const { options, readsStandardInput } = readCommandLine(['main.conf', ...(world.args ?? [])]);
  const standardInput = readsStandardInput ? world.standardInput : undefined;
  const texts = { configFile: 'main.conf', standardInput, options };
  const result = loadConfig(config, texts, {
    version: '7.2.6',
    hasBackslashes: world.hasBackslashes === true,
    readFile(path) {
      const found = files.get(path);
      return found === undefined ? { failure: 'No such file or directory' } : { text: found };
    },
    listDirectory: (directory) =>
      directory === 'd' ? ['b.conf', 'a.conf'].filter((name) => files.has(`d/${name}`)) : undefined,
    isCommand: (name) => commands.has(name.toLowerCase()),
    tryLogFile: (path) => (path === '/bad/log' ? 'No such file or directory' : undefined),
    checkUser: ([name]) => (name === 'bad' ? `Error in user declaration '${name}': no` : undefined),
  });
  return { config, result, logged };
}

function good(text: string, world: World = {}): Outcome & { readonly lines: LoadedLines } {
  const outcome = load(text, world);
  if (isLoadFailure(outcome.result)) assert.fail(JSON.stringify(outcome.result));
  return { ...outcome, lines: outcome.result };
}

/** Returns the fatal error message for this configuration. */
function complaint(text: string, world: World = {}): string {
  const { result } = load(text, world);
  return 'stderr' in result ? result.stderr : assert.fail('it is no failure');
}

function value(outcome: Outcome, name: string): string | undefined {
  return outcome.config.get([name])[0]?.[1];
}

function fatal(lineNumber: number, line: string, why: string): string {
  const head = '\n*** FATAL CONFIG FILE ERROR (Redis 7.2.6) ***\n';
  return `${head}Reading the configuration file, at line ${lineNumber}\n>>> '${line}'\n${why}\n`;
}

test('directives are read with comments, quotes, aliases and any case; the last line wins', () => {
  const outcome = good(
    '# comment\n\n  port 7000  \r\n\tTIMEOUT "5"\nslave-priority 3\nreplica-priority 4\nlogfile \'\'\n',
  );
  assert.equal(value(outcome, 'port'), '7000');
  assert.equal(value(outcome, 'timeout'), '5');
  assert.equal(value(outcome, 'slave-priority'), '4');
});

test('options of the command line are read last', () => {
  const outcome = good('port 1\nloglevel notice\n', {
    args: ['loglevel', 'verbose', '--port', '3', '--maxmemory 700mb', '--save'],
  });
  assert.equal(value(outcome, 'port'), '3');
  assert.equal(value(outcome, 'maxmemory'), '734003200');
  assert.equal(value(outcome, 'save'), '');
});

test('standard input is read between the file and the options', () => {
  const world = { args: ['--port', '3', '-'], standardInput: 'port 2\nhz 20\ntimeout 9' };
  const outcome = good('port 1\nhz 30\n', world);
  assert.equal(value(outcome, 'port'), '3');
  assert.equal(value(outcome, 'hz'), '20');
  assert.deepEqual(outcome.logged, ['Reading config from stdin']);
});

test('save lines accumulate and replace the defaults, and an empty one clears them', () => {
  assert.equal(value(good('port 1'), 'save'), '3600 1 300 100 60 10000');
  assert.equal(value(good('save 900 1\nsave 300 10 60 5'), 'save'), '900 1 300 10 60 5');
  assert.equal(value(good('save "900 1 300 10"'), 'save'), '900 1 300 10');
  assert.equal(value(good('save 900 1\nsave ""\nsave 5 5'), 'save'), '5 5');
  assert.equal(value(good('save'), 'save'), '');
  assert.equal(value(good("save ''"), 'save'), '');
});

test('directives with several arguments take separate words or one quoted string', () => {
  assert.equal(value(good('bind 127.0.0.1 ::1'), 'bind'), '127.0.0.1 ::1');
  assert.equal(value(good('bind "127.0.0.1  ::1"'), 'bind'), '127.0.0.1 ::1');
  assert.equal(value(good('bind'), 'bind'), '');
  assert.equal(
    value(good('shutdown-on-sigterm "nosave now"'), 'shutdown-on-sigterm'),
    'nosave now',
  );
  assert.equal(value(good('slaveof 10.0.0.1 6379'), 'replicaof'), '10.0.0.1 6379');
});

test('an included file is read at once, and its failures name its own lines', () => {
  const files = { 'i.conf': 'port 2\ntimeout 2', 'bad.conf': '\nport x' };
  const outcome = good('port 1\ninclude i.conf\ntimeout 3', { files });
  assert.equal(value(outcome, 'port'), '2');
  assert.equal(value(outcome, 'timeout'), '3');
  const wrong = "argument couldn't be parsed into an integer";
  const bad = 'Bad directive or wrong number of arguments';
  assert.equal(complaint('a\n', { files }), fatal(1, 'a', bad));
  assert.equal(complaint('port 1\n\ninclude bad.conf', { files }), fatal(2, 'port x', wrong));
});

test('save lines accumulate in and after an include', () => {
  const files = { 'i.conf': 'save 1 1\nsave 2 2' };
  const outcome = good('include i.conf\nsave 3 3\nsave 4 4', { files });
  assert.equal(value(outcome, 'save'), '1 1 2 2 3 3 4 4');
});

test('an include with wildcards reads the matches in order, and no match is no error', () => {
  const files = { 'd/a.conf': 'port 2\nhz 20\n', 'd/b.conf': 'port 3' };
  const outcome = good('include d/*.conf\ninclude none/*.conf', { files });
  assert.equal(value(outcome, 'port'), '3');
  assert.equal(value(outcome, 'hz'), '20');
});

test('the last line of one source does not continue in the next', () => {
  const files = { 'd/a.conf': '# no line break', 'd/b.conf': 'requirepass x' };
  assert.equal(value(good('include d/*.conf', { files }), 'requirepass'), 'x');
  const world = { args: ['-'], standardInput: 'requirepass x' };
  assert.equal(value(good('# no line break', world), 'requirepass'), 'x');
});

test('a file that cannot be opened is logged', () => {
  const log = "Fatal error, can't open config file 'gone.conf': No such file or directory";
  assert.deepEqual(load('include gone.conf').result, { log });
});

test('a file that includes itself ends with a failure', () => {
  const output = complaint('include main.conf');
  assert.equal(output, fatal(1, 'include main.conf', 'Too many levels of include'));
});

test('an invalid line is quoted with its number and the reason', () => {
  const bad = 'Bad directive or wrong number of arguments';
  const failures: readonly (readonly [line: string, why: string])[] = [
    ['nosuch 1', bad],
    ['include', bad],
    ['rename-command get', bad],
    ['port', 'wrong number of arguments'],
    ['port 1 2', 'wrong number of arguments'],
    ['port "1', 'Unbalanced quotes in configuration line'],
    ['port 70000', 'argument must be between 0 and 65535 inclusive'],
    ['unixsocketperm 9', "argument couldn't be parsed as an octal number"],
    ['unixsocketperm 1000', 'argument must be between 0 and 777 inclusive'],
    ['replicaof a', 'wrong number of arguments'],
    ['replicaof a 99999', 'Invalid master port'],
    ['rename-command nosuch x', 'No such command in rename-command'],
    ['rename-command get SET', 'Target command name already exists'],
    ['sentinel monitor a', 'sentinel directive while not in sentinel mode'],
    ['mod.x', 'Module config specified without value'],
    ['user bad on', "Error in user declaration 'bad': no"],
  ];
  for (const [line, why] of failures) {
    assert.equal(complaint(`\n#\n\t${line}\r\nhz 5`), fatal(3, line, why));
  }
});

test('a misspelt directive gets a suggestion', () => {
  const bad = 'Bad directive or wrong number of arguments';
  const meant = {
    maxmemmory: 'maxmemory',
    maxmemoryPolicy: 'maxmemory-policy',
    pass: 'requirepass',
  };
  for (const [written, name] of Object.entries(meant)) {
    const value = name === 'requirepass' ? '(redacted)' : '1';
    const text = `${fatal(1, `${written} ${value}`, bad)}Did you mean '${name}'?\n`;
    assert.equal(complaint(`${written} 1`), text);
  }
});

test('an invalid line has a reason for callers that use no file', () => {
  const reasons = {
    'maxmemmory 1': "there is no directive 'maxmemmory'. Did you mean 'maxmemory'?",
    'nosuch 1': "there is no directive 'nosuch'",
    'maxmemory much': 'maxmemory: argument must be a memory value',
    include: 'include: Bad directive or wrong number of arguments',
    'requirepass "secret': 'Unbalanced quotes in configuration line',
  };
  for (const [line, reason] of Object.entries(reasons)) {
    const { result } = load(line);
    assert.equal('reason' in result && result.reason, reason);
  }
});

test('line numbers of command-line options continue after those of the file', () => {
  const output = complaint('port 1', { args: ['--port', '--bla', '--hz', '5'] });
  const why = "argument couldn't be parsed into an integer";
  assert.equal(output, fatal(2, 'port "--bla"', why));
});

test('an unusable log file and replicaof in cluster mode are detected at the end', () => {
  const head = '\n*** FATAL CONFIG FILE ERROR (Redis 7.2.6) ***\n';
  const log = "Can't open the log file: No such file or directory\n";
  assert.equal(complaint('logfile /bad/log\n'), head + log);
  const cluster = 'replicaof directive not allowed in cluster mode\n';
  const text = 'cluster-enabled yes\nreplicaof a 1';
  assert.equal(complaint(text), head + cluster);
});

test('a cluster has one database, and hz is clamped to its range', () => {
  const outcome = good('cluster-enabled yes\nhz 1000');
  assert.equal(value(outcome, 'databases'), '1');
  assert.equal(value(outcome, 'hz'), '500');
  assert.deepEqual(outcome.logged, [
    'WARNING: Changing databases number from 16 to 1 since we are in cluster mode',
  ]);
});

test('lines that are not directives are kept for their own parsers', () => {
  const { lines } = good(
    'rename-command get ""\nrename-command SET get\nuser a on +@all\nuser b off\n' +
      'loadmodule /m.so 1 "2 3"\nmod.X a b\nlua-replicate-commands yes\nsentinel\n',
  );
  assert.deepEqual(lines.renames, [
    { from: 'get', to: '' },
    { from: 'SET', to: 'get' },
  ]);
  assert.deepEqual(lines.users, [
    ['a', 'on', '+@all'],
    ['b', 'off'],
  ]);
  assert.deepEqual(lines.modules, [['/m.so', '1', '2 3']]);
  assert.deepEqual([...lines.moduleSettings], [['mod.x', 'a b']]);
});

test('a sentinel keeps its lines with their numbers', () => {
  const text = 'port 1\n sentinel monitor m 127.0.0.1 1 2 ';
  const { lines } = good(text, { isSentinel: true });
  const line = 'sentinel monitor m 127.0.0.1 1 2';
  const args = ['monitor', 'm', '127.0.0.1', '1', '2'];
  const source = { kind: 'file', name: 'main.conf' };
  assert.deepEqual(lines.sentinel, [{ args, name: 'sentinel', number: 2, source, text: line }]);
});

test('a renamed command leaves its name free and takes the new one', () => {
  const gone = complaint('rename-command get a\nrename-command get b');
  assert.equal(gone, fatal(2, 'rename-command get b', 'No such command in rename-command'));
  const taken = complaint('rename-command get a\nrename-command set A');
  assert.equal(taken, fatal(2, 'rename-command set A', 'Target command name already exists'));
});

test('an invalid line is shown without its passwords', () => {
  const count = 'wrong number of arguments';
  const quotes = 'Unbalanced quotes in configuration line';
  const user = "Error in user declaration 'bad': no";
  for (const [line, shown, why] of [
    ['requirepass not real', 'requirepass (redacted)', count],
    ['MasterAuth "not-real', 'MasterAuth (redacted)', quotes],
    ['tls-key-file-pass not real', 'tls-key-file-pass (redacted)', count],
    [
      'user bad on >not #real (~a#b <not)',
      'user bad on >(redacted) #(redacted) (~a#b <(redacted)',
      user,
    ],
    ['user bad on ">not real" +get', 'user (redacted)', user],
    ['sentinel auth-pass m "not-real', 'sentinel auth-pass (redacted)', quotes],
  ]) {
    assert.equal(complaint(line), fatal(1, shown, why));
  }
});

test('directives of the old Windows ports are skipped and logged', () => {
  const outcome = good('maxheap 1gb\nheapdir C:\\heap\npersistence-available yes\n');
  assert.match(outcome.logged.join('\n'), /'maxheap' .*no effect.*\n.*'heapdir' /);
  assert.equal(value(outcome, 'save'), '3600 1 300 100 60 10000');
  assert.equal(value(good('persistence-available no\n'), 'save'), '');
  assert.match(complaint('persistence-available 1\n'), /must be 'yes' or 'no'/);
});

test('a wrongly quoted Windows path gets the correct form as a hint', () => {
  const hint = 'must be doubled inside double quotes: "C:\\\\data", or "C:/data".';
  const world = { hasBackslashes: true };
  assert(complaint('databases "C:\\redis"\n', world).includes(hint));
  assert(!complaint('databases "C:\\redis"\n').includes(hint));
  assert(!complaint('databases "C:\\\\redis"\n', world).includes(hint));
});

test('all bad lines are reported, up to a limit', () => {
  const wrong = 'wrong number of arguments';
  assert.equal(
    complaint('port\nhz 20\ninclude a\ninclude b\ntimeout', { files: { a: 'hz' } }),
    fatal(1, 'port', wrong) +
      fatal(1, 'hz', wrong) +
      "\nFatal error, can't open config file 'b': No such file or directory\n" +
      fatal(5, 'timeout', wrong),
  );
  assert.equal(complaint('port\n'.repeat(1000)).match(/>>>/g)?.length, 50);
  assert.equal(complaint('include main.conf\n'.repeat(2)).match(/>>>/g)?.length, 1);
});

test('a protected cluster bus must require certificates', () => {
  const cluster = 'cluster-enabled yes\ncluster-bus-port-protected-mode';
  good(`${cluster} no`);
  good('cluster-bus-port-protected-mode yes');
  good(`${cluster} yes\ninclude a\ntls-cluster yes`, { files: { a: '' } });
  assert.match(complaint(`${cluster} yes`), /needs 'tls-cluster yes'/);
  assert.match(complaint(`${cluster} yes\ntls-cluster yes\ntls-auth-clients no`), /needs/);
});
