/**
 * The types of the replies that a handler's `call` returns, by the command's name. Nested commands
 * always reply in RESP2. `test/package/module-replies.ts` checks each name against real replies.
 */

/** Node's `Buffer`, or its base class if Node's types are not installed. */
export type Bytes = typeof globalThis extends {
  Buffer: { isBuffer(value: unknown): value is infer NodeBuffer };
}
  ? NodeBuffer
  : Uint8Array;

/** A reply. An integer is a bigint only if a number cannot hold it. Errors occur only in arrays. */
export type Reply<Text = string> = Text | string | number | bigint | null | Error | Reply<Text>[];

/** The commands whose replies have exact types, in upper or lower case. */
export type CommandName = keyof Replies<[], string> | Lowercase<keyof Replies<[], string>>;

/** The reply to a command with these arguments. `Text` is the type of bulk strings. */
export type ReplyTo<
  Name extends CommandName,
  Args extends readonly unknown[],
  Text = string,
> = Replies<Args, Text>[Uppercase<Name> & keyof Replies<[], string>];

type Words<List> = List extends `${infer First} ${infer Others}` ? First | Words<Others> : List;

/** Only a counter beyond 2^53 makes one of these return a bigint. */
type IntegerCommand = Words<
  | 'COPY DBSIZE DEL EXISTS RENAMENX UNLINK PUBLISH SPUBLISH'
  | 'EXPIRE EXPIREAT EXPIRETIME PERSIST PEXPIRE PEXPIREAT PEXPIRETIME PTTL TTL'
  | 'APPEND DECR DECRBY INCR INCRBY MSETNX SETNX SETRANGE STRLEN'
  | 'BITCOUNT BITPOS GETBIT SETBIT PFADD PFCOUNT'
  | 'HDEL HEXISTS HINCRBY HLEN HSET HSETNX HSTRLEN'
  | 'LINSERT LLEN LPUSH LPUSHX LREM RPUSH RPUSHX'
  | 'SADD SCARD SISMEMBER SMOVE SREM XACK XDEL XLEN XTRIM'
  | 'ZCARD ZCOUNT ZLEXCOUNT ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE'
>;
type StatusCommand = Words<'HMSET LSET LTRIM MSET PSETEX RENAME SETEX TYPE'>;
type TextCommand = Words<'GETRANGE HINCRBYFLOAT INCRBYFLOAT ZINCRBY'>;
type NullableCommand = Words<'GET GETDEL GETEX GETSET HGET LINDEX LMOVE RPOPLPUSH ZSCORE'>;
type ListCommand = Words<
  | 'HGETALL HKEYS HVALS KEYS LRANGE SDIFF SINTER SMEMBERS SUNION ZPOPMAX ZPOPMIN'
  | 'ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE'
>;
type ExpiryOption = Words<'EX PX EXAT PXAT KEEPTTL'>;

interface Replies<Args extends readonly unknown[], Text>
  extends Record<IntegerCommand, number>,
    Record<StatusCommand, string>,
    Record<TextCommand, Text>,
    Record<NullableCommand, Text | null>,
    Record<ListCommand, Text[]>,
    Record<'HSCAN' | 'SCAN' | 'SSCAN' | 'ZSCAN', [cursor: Text, elements: Text[]]>,
    Record<'XRANGE' | 'XREVRANGE', [id: Text, fields: Text[]][]>,
    Record<'HMGET' | 'ZMSCORE', Each<Tail<Args>, Text | null>>,
    Record<'LPOP' | 'RPOP', ByCount<Args, 1, Text | null, Text[] | null>>,
    Record<'SPOP' | 'SRANDMEMBER', ByCount<Args, 1, Text | null, Text[]>>,
    Record<'ZRANK' | 'ZREVRANK', ByCount<Args, 2, number, [rank: number, score: Text]> | null> {
  MGET: Each<Args, Text | null>;
  SET: Tail<Tail<Args>>[number] extends number | bigint | ExpiryOption | Lowercase<ExpiryOption>
    ? string
    : Text | string | null;
  SMISMEMBER: Each<Tail<Args>, number>;
  TIME: [seconds: Text, microseconds: Text];
  XADD: ByOption<Args, 'NOMKSTREAM', Text | null, Text>;
  ZADD: ByOption<Args, 'INCR', Text | null, number>;
}

type Tail<Args extends readonly unknown[]> = Args extends readonly [unknown, ...infer Others]
  ? Others
  : Args;

/** One element for each argument. */
type Each<Args, Element> = { -readonly [I in keyof Args]: Element };

/** `Exact` if there are `Count` arguments, `More` if there are more, and both if it is unknown. */
type ByCount<Args extends readonly unknown[], Count, Exact, More> = Args['length'] extends Count
  ? Exact
  : More | (Count extends Args['length'] ? Exact : never);

/** `With` if an argument is the literal `Option`. */
type ByOption<Args, Option, With, Without> = Args extends readonly [infer First, ...infer Others]
  ? First extends Option | Lowercase<Option & string>
    ? With
    : ByOption<Others, Option, With, Without>
  : Without;
