/**
 * What a command of Redis does, for the gate, footprints, rules and explanations. The server's COMMAND INFO decides. The
 * lists have what it does not tell, and the usual reads for callers that cannot ask it.
 */

/** A reply of COMMAND INFO. A negative `last` counts from the end. Redis 7 has added the last two. */
export type CommandInfo = readonly [
  name: string,
  arity: number,
  flags: readonly string[],
  first: number,
  last: number,
  step: number,
  categories?: unknown,
  tips?: unknown,
  keySpecs?: readonly unknown[],
  subcommands?: readonly CommandInfo[],
];

export interface RedisCommand {
  /** In lower case, with a subcommand that the server knows: `config set`. */
  readonly name: string;
  readonly flags: readonly string[];
  /** It prepares or tests its connection. */
  readonly isSetup: boolean;
  /** It reads keys, and changes none. */
  readonly onlyReads: boolean;
  /** It neither reads nor changes the value of a key, and changes nothing else in the server that matters. */
  readonly isWithoutData: boolean;
  /** It writes without a look at the value, as SET and RPUSH do. */
  readonly isBlind: boolean;
  /** It may wait for data. */
  readonly mayBlock: boolean;
  readonly isScript: boolean;
  /** Scripts may use keys that they have not declared, and SORT has patterns. */
  readonly hasHiddenKeys: boolean;
  /** Without the server's description, its first argument. With the flag `movablekeys`, there may be more. */
  readonly keys: readonly string[];
}

const SETUP = /^(?:auth|hello|client|info|ping|select|quit|command|readonly|script)$/;
const READS =
  /^(?:h?m?get|getrange|h?exists|h?keys|[hsz]?scan|type|p?ttl|(?:h?str|[hlx])len|l(?:index|range)|s(?:members|m?ismember|card)|h(?:getall|vals)|z(?:rev)?(?:rank|range(?:byscore|bylex)?)|z(?:m?score|card|count)|x(?:rev)?range|\w+_ro)$/;
const WITHOUT_DATA =
  /^(?:ping|echo|time|info|role|lastsave|select|multi|exec|discard|watch|unwatch|command|pubsub|config get|client (?:list|info)|script (?:load|exists)|function list|slowlog (?:get|len)|cluster (?:info|nodes)) /;
const BLOCKING = /^(?:b[lrz][a-z]+|xread(?:group)?|wait(?:aof)?)$/;

export function redisCommand(words: readonly string[], described?: CommandInfo | null): RedisCommand {
  const [verb = '', part = ''] = words.slice(0, 2).map((word) => word.toLowerCase());
  const info = described?.[9]?.find(([name]) => name === `${verb}|${part}`) ?? described;
  const [name, , flags, first, last, step]: CommandInfo = info ?? [verb, 0, [], 1, 1, 1];
  const isScript = /^(?:eval|fcall)/.test(verb);
  const range = first === 0 ? [] : words.slice(first, last < 0 ? words.length + last + 1 : last + 1);
  return {
    name: name.replace('|', ' '),
    flags,
    isSetup: SETUP.test(verb),
    onlyReads: flags.includes('readonly') || READS.test(verb),
    isWithoutData: WITHOUT_DATA.test(`${verb} ${part} `),
    isBlind: isBlind(verb, words, info?.[8]?.flat(2) ?? []),
    mayBlock: BLOCKING.test(verb),
    isScript,
    hasHiddenKeys: isScript || /^(?:sort|migrate)/.test(verb),
    keys: isScript ? words.slice(3, 3 + Number(words[2])) : range.filter((_, at) => at % step === 0),
  };
}

/** The flags of its keys leave out conditions such as NX. */
function isBlind(verb: string, words: readonly string[], keyFlags: readonly unknown[]): boolean {
  if (verb === 'set') return !words.slice(3).some((word) => /^(?:nx|xx|get)$/i.test(word));
  const has = (flag: string): boolean => keyFlags.includes(flag);
  return (has('insert') || has('update')) && !has('access') && !has('delete') && !verb.endsWith('nx');
}
