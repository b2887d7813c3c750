/** Checks of JSON from another server or a file. Each also defines the type that it accepts. */

export type Check<Value> = (value: unknown) => value is Value;
export type Checked<Of> = Of extends Check<infer Value> ? Value : never;
type Checks = Readonly<Record<string, Check<unknown>>>;
type Optional<Of> = { [Name in keyof Of]: undefined extends Checked<Of[Name]> ? Name : never };
type All<Of> = { readonly [Name in keyof Of]: Checked<Of[Name]> };
type Fields<Of> = Partial<All<Of>> & Omit<All<Of>, Optional<Of>[keyof Of]>;

export const isText = (value: unknown) => typeof value === 'string';
export const isFlag = (value: unknown) => typeof value === 'boolean';
export const isInteger = (value: unknown): value is number => Number.isInteger(value);
export const isCount = where(isInteger, (value) => value >= 0 && Number.isSafeInteger(value));

export function where<Value>(check: Check<Value>, test: (value: Value) => boolean): Check<Value> {
  return (value): value is Value => check(value) && test(value);
}

export function oneOf<const Values extends unknown[]>(...values: Values) {
  return (value: unknown): value is Values[number] => values.includes(value);
}

export function list<Item>(check: Check<Item>, lengthMax = Number.POSITIVE_INFINITY) {
  return (value: unknown): value is readonly Item[] =>
    Array.isArray(value) && value.length <= lengthMax && value.every(check);
}

export function record<Item>(check: Check<Item>) {
  return (value: unknown): value is Readonly<Record<string, Item>> =>
    value instanceof Object && Object.values(value).every(check);
}

export function optional<Value>(check: Check<Value>) {
  return (value: unknown): value is Value | undefined => value === undefined || check(value);
}

export function shape<Of extends Checks>(fields: Of): Check<Fields<Of>> {
  const checks = Object.entries(fields);
  return (value): value is Fields<Of> =>
    value instanceof Object && checks.every(([name, check]) => check(Reflect.get(value, name)));
}

/** Returns undefined if the text is not JSON, or fails the check. */
export function parseJson<Value>(json: string, check: Check<Value>): Value | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return check(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
