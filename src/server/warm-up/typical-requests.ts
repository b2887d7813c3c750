/** The requests of a rehearsal: what caches, session stores and job queues commonly send. */
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import { sha1OfText } from '../../common/base/sha1.ts';
import { encodeRequests, type RequestWord } from '../../common/resp/request-writer.ts';
import { typicalScripts } from './typical-scripts.ts';

/** One line for each client. */
const greetings = 'PING; HELLO 3; PING; HELLO 3, SUBSCRIBE c:0 c:1 c:2 c:3, PSUBSCRIBE c:[3-5]';

/** One client waits for what another adds, whichever is first. N is the next number. */
const handOvers = [
  'PING, BRPOP jobs 0; LPUSH jobs V',
  'PING, BRPOP jobs l:none 5; MULTI, LPUSH jobs V, EXEC',
  'PING, BZPOPMIN due 2.5; ZADD due 17000000000# v',
  'PING, BLMOVE jobs l:% RIGHT LEFT 0; LPUSH jobs v',
  'PING, XREAD COUNT 9 BLOCK 5000 STREAMS log N; XADD log MAXLEN ~ 100 N event V',
];

/** These are slow only the first time, so they are sent once. */
const firstUses = `PING; INFO; CLIENT SETINFO lib-name a; CLIENT SETNAME a; SELECT 0; HELLO 2; ROLE;
  CONFIG GET maxmemory; CLIENT LIST; COMMAND DOCS get; COMMAND INFO get; SCAN 0; DBSIZE;
  JSON.SET json $ [1]; JSON.GET json; TS.ADD series 1 1; BF.ADD filter a;
  SCRIPT LOAD =queue; SCRIPT LOAD =lock; SCRIPT LOAD =window; CLIENT SETINFO lib-ver 1`;

/**
 * `#` is one of many numbers and `%` one of a few. V is a value, v a short one, W a long one, and
 * `=name` is a script and `@name` its SHA-1. Two spaces enclose an empty word. A request with the
 * word `unknown` gets an error, as most libraries do when they probe a server.
 * Requests that are joined by a comma are pipelined.
 */
const lines = `GET s:#; GET s:#; GET s:#; GET s:%; GET n:%; SET s:# V; SET s:# V EX 600;
  SET s:% V EX 600; SET s:# v PX 60000 NX; SETEX s:# 60 V; MGET s:# s:%; DEL s:#; UNLINK h:#;
  EXISTS s:#; EXPIRE s:# 60; PEXPIRE l:# 60000; EXPIRE h:# 60; TTL s:#; INCR n:%; INCRBY n:# #;
  HSET h:# f% v; HSET h:% f% v g #; HGET h:% f%; HMGET h:# g f%; HGETALL h:#; HGETALL h:%;
  HINCRBY h:# n 1; HINCRBY h:% n 1; HDEL h:% f%; HEXISTS h:# g;
  LPUSH l:# v; LPUSH l:% V; RPUSH l:% v v; LPOP l:%; RPOPLPUSH l:% l:#; LRANGE l:# 0 -1;
  LRANGE l:% 0 19; LTRIM l:% 0 19; LTRIM l:# 0 99; LREM l:# -1 v; LLEN l:#;
  SADD t:# m%; SADD t:% m%; SADD i:% #; SREM t:% m%; SISMEMBER t:# m%; SMEMBERS t:#;
  ZADD z:% # m%; ZADD z 10# m# 20# n# # o#; ZADD z:# 17000000000# m#; ZINCRBY y 0.5 m#; ZREM z:% m%;
  ZRANGE z:% 0 4; ZREVRANGE z:% 0 4 WITHSCORES; ZREVRANGE z 0 4 WITHSCORES; ZSCORE z m#;
  ZRANGEBYSCORE z:# 0 # LIMIT 0 9; ZPOPMIN z:#; ZCARD z:#; XADD x MAXLEN ~ 100 * event v id #;
  PUBLISH c:% v; PING; MULTI, INCR n:#, EXPIRE n:# 60, EXEC; GET s:#, SET s:# V, HGET h:# g;
  GET s:#, GET s:#, GET s:#; SET s:# # EX 60, SET s:# V EX 60; HSET h:# g 1000#;
  ZADD z:% 100# m#; ZADD z 30# m#; ZREVRANGE z:# 0 9 WITHSCORES;
  HSET h:% f# v, HSET h:# f% v; SET s:# V EX 60; DEL h:% l:%; SET long W, GET long, GET long;
  EVAL =queue 1 q:% v #; EVALSHA @queue 1 q:% v #; EVAL =lock 2 k:# n:% %;
  EVALSHA @lock 2 k:% n:# %; EVALSHA @lock 2 k:# n:# %; EVALSHA @unknown 0; CLIENT unknown;
  EVALSHA @window 1 r:% 1700000000# % v; EVALSHA @window 1 r:# 1700000000# % job:#;
  EVALSHA @window 1 r:% 1700000000# % V; PUBLISH c:% V; XREVRANGE x + - COUNT 2; GET none:#;
  SET w:# W, SET w:# W, DEL w:#; INCRBY sum 17000000000#, GET sum; HSET h:% e  t 17000000000#;
  ZADD z:% 7000000000000000# m#; WATCH s:#, MULTI, SETEX s:# 60 V, PUBLISH none:# v, EXEC;
  MULTI, ZADD u 1700000000.123# m%, HSET b f% V, EXEC; ZSCORE u m%; ZRANGE z:% -2 -1 WITHSCORES;
  MULTI, ZREM u m%, HDEL b f%, EXEC;
  SUBSCRIBE none, UNSUBSCRIBE none`;

const requestsOf = (text: string): string[][][] =>
  text.split(/;[ \n]+/).map((line) => line.split(', ').map((request) => request.split(' ')));

const valueBytesMax = 9000;
const shortBytesMax = 200;
const numbers = { '#': 600, '%': 8 };

const scriptWords = new Map(
  Object.entries({ ...typicalScripts, unknown: '' }).flatMap(([name, text]) => [
    [`=${name}`, text],
    [`@${name}`, sha1OfText(text)],
  ]),
);

export class TypicalRequests {
  /** The number of requests so far that are meant to get an error. */
  errorCount = 0;
  readonly #random = new Prng(1);
  readonly #first = requestsOf(firstUses);
  readonly #lines = requestsOf(lines);
  readonly #letters = latin1Bytes('v'.repeat(valueBytesMax));
  #handOvers = 0;

  /** Returns a request for each client. */
  greetings(): Uint8Array[] {
    return requestsOf(greetings).map((line) => this.#encode(line));
  }

  /** Returns a request for each of two clients. */
  handOver(): Uint8Array[] {
    const number = this.#handOvers++;
    const text = handOvers[number % handOvers.length]
      .replace('log N', `log ${number}-0`)
      .replace(' N ', ` ${number}-1 `);
    return requestsOf(text).map((line) => this.#encode(line));
  }

  /** Returns a pipeline of `count` lines. */
  next(count: number): Uint8Array {
    const requests: string[][] = [];
    for (let i = 0; i < count; i++) {
      requests.push(...(this.#first.shift() ?? this.#random.pick(this.#lines)));
    }
    return this.#encode(requests);
  }

  #encode(requests: readonly string[][]): Uint8Array {
    return encodeRequests(requests.map((words) => words.map((word) => this.#fill(word))));
  }

  #fill(word: string): RequestWord {
    const random = this.#random;
    const last = word[word.length - 1];
    if (last === '#' || last === '%') return word.slice(0, -1) + random.below(numbers[last]);
    if (word === 'V') return this.#letters.subarray(0, valueBytesMax ** random.float());
    if (word === 'W') return this.#letters;
    if (word === 'v') return this.#letters.subarray(0, shortBytesMax ** random.float());
    if (word.endsWith('unknown')) this.errorCount++;
    return scriptWords.get(word) ?? word;
  }
}
