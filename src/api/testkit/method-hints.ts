/**
 * Helpful errors for methods that this API does not have. Users may guess the names of such methods
 * from Redis, other test libraries or fake timers. Calling such a method throws an error that gives
 * the correct name. The types do not declare these methods.
 */
type Guesses = Readonly<Record<string, string>>;

const ofNodes: Guesses = {
  stop: 'close(), or kill() to restart it later',
  shutdown: 'close()',
  start: 'restart()',
  disconnect: 'dropConnections()',
  slow: 'delay(50)',
  latency: 'delay(50)',
  flushall: 'reset()',
  flushAll: 'reset()',
  flush: 'reset()',
  clear: 'reset()',
  fail: "failNext('GET')",
  seed: 'load({ key: value })',
  advance: "clock.advance('1 minute')",
  tick: "clock.advance('1 minute')",
};

const waits = 'waitForPrimary(), waitForLeader() or waitForClusterOk()';

const ofGroups: Guesses = {
  stop: 'close()',
  shutdown: 'close()',
  partition: 'cut(one, other)',
  isolate: 'cut(node)',
  disconnect: 'cut(one, other)',
  reconnect: 'heal()',
  flushall: 'reset()',
  flushAll: 'reset()',
  seed: 'load({ key: value })',
  failover: `kill() of the primary, then ${waits}`,
  waitForFailover: waits,
  advance: "clock.advance('1 minute')",
  tick: "clock.advance('1 minute')",
};

const ofClocks: Guesses = {
  tick: 'advance(1000)',
  advanceBy: 'advance(1000)',
  advanceTimersByTime: 'advance(1000)',
  advanceTimersByTimeAsync: 'advance(1000)',
  stop: 'freeze()',
  pause: 'freeze()',
  restore: 'reset()',
};

const tables = { ofNodes, ofGroups, ofClocks };

/**
 * Property names that users may guess. Reading them throws, because a client that is given
 * undefined as its URL would silently connect to its default address.
 */
const properties: Guesses = { uri: 'url', connectionString: 'url' };

/**
 * Adds the throwing methods and properties to a class's prototype. Call this once for each class
 * whose instances users receive.
 */
export function addMethodHints(
  held: { readonly prototype: object },
  of: keyof typeof tables,
): void {
  const answer = (name: string, meant: string): never => {
    throw new TypeError(`${name} does not exist; use ${meant}`);
  };
  for (const [name, meant] of Object.entries(tables[of])) {
    if (name in held.prototype) continue;
    const value = (): never => answer(`${name}()`, meant);
    Object.defineProperty(held.prototype, name, { value, configurable: true, writable: true });
  }
  if (of !== 'ofNodes') return;
  for (const [name, meant] of Object.entries(properties)) {
    const get = (): never => answer(name, meant);
    Object.defineProperty(held.prototype, name, { get, configurable: true });
  }
}
