/** Error messages for invalid ACL rules, as in Redis. */
export const ruleErrors = {
  unknown: 'Unknown command or category name in ACL',
  syntax: 'Syntax error',
  allKeys:
    "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have " +
    "any effect. Try 'resetkeys' to start with an empty list of patterns",
  allChannels:
    "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not " +
    "have any effect. Try 'resetchannels' to start with an empty list of channels",
  noSuchPassword: 'The password you are trying to remove from the user does not exist',
  badHash:
    'The password hash must be exactly 64 characters and contain only lowercase hexadecimal ' +
    'characters',
  duplicate: 'Duplicate user found. A user can only be defined once in config files',
  database: 'The provided database ID is out of range',
  firstArgument: 'Allowing first-arg of a subcommand is not supported',
  roleName: "Role names can't be empty or contain spaces, quotes, backslashes or commas",
  noSuchRole: 'The specified ACL role does not exist',
} as const;

export type RuleError = keyof typeof ruleErrors;

/** Names and patterns must not contain whitespace or NUL, because rules are space-separated. */
export function hasSpaces(text: string): boolean {
  return /[\0\t-\r ]/.test(text);
}

export function isRoleName(text: string): boolean {
  return !hasSpaces(text) && /^[^"'\\,]+$/.test(text);
}

/** False for a word that may be a password without its `>`, or the rest of one with a space. */
export function resemblesRule(word: string): boolean {
  return /^(?:[-+~%&()><#!]|(?:all|no|reset|clear|skip|sanit|role|db)[a-z=-]|o(?:n|ff)$)/i.test(
    word,
  );
}

/** Returns a rule for an error message. A password or digest is redacted. */
export function shownRule(rule: string): string {
  return rule.replace(/(>|(?<=^|[ (])[#<!]).*/s, '$1(redacted)');
}
