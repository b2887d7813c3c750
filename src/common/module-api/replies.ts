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
  | 'DBSIZE PUBLISH SPUBLISH EXPIRETIME PEXPIRETIME PTTL TTL'
  | 'APPEND DECR DECRBY INCR INCRBY SETRANGE STRLEN BITCOUNT BITPOS PFCOUNT'
  | 'HINCRBY HLEN HSTRLEN LINSERT LLEN LPUSH LPUSHX LREM RPUSH RPUSHX SCARD XLEN XTRIM'
  | 'ZCARD ZCOUNT ZLEXCOUNT ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE'
>;
type YesNoCommand = Words<
  | 'COPY RENAMENX EXPIRE EXPIREAT PERSIST PEXPIRE PEXPIREAT'
  | 'MSETNX SETNX GETBIT SETBIT PFADD HEXISTS HSETNX SISMEMBER SMOVE'
>;
type OkCommand = Words<'HMSET LSET LTRIM MSET PSETEX RENAME SETEX'>;
type TextCommand = Words<'GETRANGE HINCRBYFLOAT INCRBYFLOAT ZINCRBY'>;
type NullableCommand = Words<'GET GETDEL GETEX GETSET HGET LINDEX LMOVE RPOPLPUSH ZSCORE'>;
type ListCommand = Words<
  | 'HGETALL HKEYS HVALS KEYS LRANGE SDIFF SINTER SMEMBERS SUNION'
  | 'ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE'
>;
type ExpiryOption = EitherCase<Words<'EX PX EXAT PXAT'>>;
type EitherCase<Word extends string> = Word | Lowercase<Word>;

interface Replies<Args extends readonly unknown[], Text>
  extends Record<IntegerCommand, number>,
    Record<YesNoCommand, 0 | 1>,
    Record<'DEL' | 'EXISTS' | 'UNLINK', ByCount<Args, 1, 0 | 1, number>>,
    Record<Words<'HDEL SADD SREM XDEL ZREM'>, ByCount<Args, 2, 0 | 1, number>>,
    Record<'HSET' | 'XACK', ByCount<Args, 3, 0 | 1, number>>,
    Record<OkCommand, 'OK'>,
    Record<TextCommand, Text>,
    Record<NullableCommand, Text | null>,
    Record<ListCommand, Text[]>,
    Record<'HSCAN' | 'SCAN' | 'SSCAN' | 'ZSCAN', [cursor: Text, elements: Text[]]>,
    Record<'XRANGE' | 'XREVRANGE', [id: Text, fields: Text[]][]>,
    Record<'HMGET' | 'ZMSCORE', Each<Tail<Args>, Text | null>>,
    Record<'LPOP' | 'RPOP', ByCount<Args, 1, Text | null, Text[] | null>>,
    Record<'SPOP' | 'SRANDMEMBER', ByCount<Args, 1, Text | null, Text[]>>,
    Record<'ZPOPMAX' | 'ZPOPMIN', ByCount<Args, 1, [member: Text, score: Text] | [], Text[]>>,
    Record<'ZRANK' | 'ZREVRANK', ByCount<Args, 2, number, [rank: number, score: Text]> | null> {
  MGET: Each<Args, Text | null>;
  SET: SetReply<Tail<Tail<Args>>, Text>;
  SMISMEMBER: Each<Tail<Args>, 0 | 1>;
  TIME: [seconds: Text, microseconds: Text];
  TYPE: string;
  XADD: ByOption<Args, 'NOMKSTREAM', Text | null, Text>;
  ZADD: Args['length'] extends 3
    ? 0 | 1
    : ByOption<Args, 'INCR', Text | null, ByCount<Args, 4, 0 | 1, number>>;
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

/**
 * `With` if an argument is the literal `Option`. The arguments are searched from both ends, because
 * a spread may be among them. A spread whose elements are literals may or may not contain it.
 */
type ByOption<
  Args extends readonly unknown[],
  Option extends string,
  With,
  Without,
> = Args extends readonly [infer First, ...infer Others]
  ? IfOption<First, Option, With, ByOption<Others, Option, With, Without>>
  : Args extends readonly [...infer Others, infer Last]
    ? IfOption<Last, Option, With, ByOption<Others, Option, With, Without>>
    : Without | IfOption<Args[number], Option, With, never>;

type IfOption<Word, Option extends string, Then, Else> =
  Word extends EitherCase<Option> ? Then : Else;

/** SET replies with the old value if it has the option GET. An expiry time is not an option. */
type SetReply<Options extends readonly unknown[], Text, Usual = 'OK'> = Options extends readonly [
  infer First,
  ...infer Others,
]
  ? First extends ExpiryOption
    ? SetReply<Tail<Others>, Text, Usual>
    : IfOption<First, 'GET', Text | null, SetReply<Others, Text, Usual | AddedBy<First, Text>>>
  : Usual | AddedBy<Options[number], Text>;

/** The replies that an argument of SET makes possible. An unknown one could be GET. */
type AddedBy<Word, Text> = Word extends number | bigint | ExpiryOption | EitherCase<'KEEPTTL'>
  ? never
  : IfOption<Word, 'NX' | 'XX', null, Text | null>;
