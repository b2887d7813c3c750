/**
 * Builds the plan of an aggregation pipeline. A row is an array of values, and the plan resolves
 * each property name to an index in that array, called a slot. A plan depends only on the request
 * and the index definition, so every shard of a cluster derives the same plan.
 *
 * A row that enters the pipeline starts with the slots of `fixedSlots`. Next come the properties
 * that the query provides (scores and distances), then the columns (values loaded from the
 * document) and the results of APPLY. GROUPBY creates new rows, which hold the group's keys, the
 * results of its reducers, and the values listed in `GroupStage.carried`.
 */
import { refuse } from '../errors.ts';
import { type Expression, termsProperty } from '../expression/expression.ts';
import { shown } from '../query/token-stream.ts';
import type { Field, IndexDefinition } from '../schema/definition.ts';
import { propertiesMax } from './limits.ts';
import type { Reducer } from './reducers.ts';
import {
  type ArrangeStep,
  type ExpressionStep,
  type GroupStep,
  type LoadStep,
  type Step,
  tooMany,
} from './steps.ts';

/**
 * The first slots of every row that enters the pipeline. The slot `document` holds the position of
 * the row's document in the document table of this server's index.
 */
export const fixedSlots = { document: 0, score: 1, terms: 2 } as const;
export const firstSourceSlot = 3;
export const keyProperty = '__key';

/** A slot that is filled from a document. */
export interface Column {
  readonly slot: number;
  /**
   * In dialect 3 and later, a JSON path has two columns, of kinds `first` and `json`. The `first`
   * column holds the path's first match, or the first element if that match is an array. The `json`
   * column holds the JSON text of all matches. A `many` column is like `json`, but is empty if the
   * path has a single value. An `all` column holds the list of a hash's field names and values.
   */
  readonly kind: 'key' | 'sortable' | 'stored' | 'first' | 'json' | 'many' | 'all';
  readonly path: string;
  readonly field: Field | undefined;
  /**
   * False if only the reply needs the column. Such a column is loaded only for the rows that reach
   * the end of the pipeline.
   */
  isUsedByPipeline: boolean;
}

export type Stage =
  | {
      readonly kind: 'expression';
      readonly expression: Expression;
      readonly slots: ReadonlyMap<string, number>;
      /** The slot in which APPLY stores its result. Undefined for FILTER. */
      readonly target: number | undefined;
    }
  | GroupStage
  | ArrangeStage;

export interface GroupStage {
  readonly kind: 'group';
  readonly keys: readonly number[];
  /**
   * The slots of the `json` columns that belong to the group keys (see `Column.kind`). A group
   * copies the values in these slots from its first row.
   */
  readonly carried: readonly number[];
  readonly reducers: readonly { readonly reducer: Reducer; readonly slots: readonly number[] }[];
}

export interface ArrangeStage {
  readonly kind: 'arrange';
  readonly keys: readonly { readonly slot: number; readonly isAscending: boolean }[];
  readonly offset: number;
  readonly limit: number;
}

export interface Output {
  readonly name: string;
  readonly slot: number;
  /**
   * The slot of the JSON text that the reply shows instead of the value in `slot`. If the value in
   * `slot` is missing, the reply shows neither.
   */
  readonly jsonSlot?: number | undefined;
}

export interface Plan {
  readonly columns: readonly Column[];
  readonly stages: readonly Stage[];
  readonly outputs: readonly Output[];
  /** With `LOAD *`, the slot that holds the list of the hash's field names and values. */
  readonly allSlot: number | undefined;
  /**
   * The slot of the document's key. It is set only if `PlanInput.keepsKeys` is true and the rows
   * are not grouped.
   */
  readonly keySlot: number | undefined;
  readonly isGrouped: boolean;
  readonly usesTerms: boolean;
}

export interface PlanInput {
  readonly definition: IndexDefinition;
  readonly steps: readonly Step[];
  /**
   * The properties that the query provides, such as scores and distances. A hidden property appears
   * in the reply only if LOAD names it.
   */
  readonly sourceProperties: readonly { readonly name: string; readonly isHidden?: boolean }[];
  /** See `QueryOptions.listsMatches`. */
  readonly listsMatches: boolean;
  readonly keepsKeys?: boolean;
}

interface Property {
  readonly slot: number;
  column?: Column;
  /** The column of JSON text that the reply shows instead of this property's value. */
  json?: Pick<Column, 'isUsedByPipeline' | 'slot'>;
  isHidden?: boolean;
}

export function planPipeline(input: PlanInput): Plan {
  return new Planner(input).plan();
}

class Planner {
  readonly #input: PlanInput;
  readonly #isJson: boolean;
  readonly #fields: ReadonlyMap<string, Field>;
  readonly #columns: Column[] = [];
  readonly #stages: Stage[] = [];
  #properties = new Map<string, Property>();
  #slotsEnd = firstSourceSlot;
  #slotCount = 0;
  #all: Column | undefined;
  #isGrouped = false;
  #usesTerms = false;

  constructor(input: PlanInput) {
    this.#input = input;
    this.#isJson = input.definition.keyType === 'JSON';
    this.#fields = new Map(input.definition.fields.map((field) => [field.name, field]));
  }

  plan(): Plan {
    const { sourceProperties, keepsKeys, steps } = this.#input;
    for (const { isHidden = false, name } of sourceProperties)
      this.#define(name).isHidden = isHidden;
    const keySlot = keepsKeys ? this.#column('key', '').slot : undefined;
    for (const step of steps) {
      if (step.kind === 'load') this.#load(step);
      else if (step.kind === 'expression') this.#expression(step);
      else if (step.kind === 'group') this.#group(step);
      else this.#arrange(step);
    }
    const isGrouped = this.#isGrouped;
    const outputs = [...this.#properties]
      .filter(([, { isHidden }]) => !isHidden)
      .map(([name, { json, slot }]) => ({ name, slot, jsonSlot: json?.slot }));
    const outputSlots = new Set([
      keySlot,
      this.#all?.slot,
      ...outputs.flatMap((o) => [o.slot, o.jsonSlot]),
    ]);
    return {
      columns: this.#columns.filter(
        (c) => c.isUsedByPipeline || (!isGrouped && outputSlots.has(c.slot)),
      ),
      stages: this.#stages,
      outputs,
      allSlot: isGrouped ? undefined : this.#all?.slot,
      keySlot: isGrouped ? undefined : keySlot,
      isGrouped,
      usesTerms: this.#usesTerms,
    };
  }

  #load({ fields }: LoadStep): void {
    if (fields === undefined && this.#isJson) this.#loadField('$', '$');
    else if (fields === undefined) this.#all ??= this.#column('all', '');
    for (const { name, path } of fields ?? []) {
      const known = this.#properties.get(path);
      if (known !== undefined && known.column === undefined) {
        // The reply lists loaded properties in the order of LOAD.
        if (known.isHidden && name === path) this.#properties.delete(name);
        this.#properties.set(name, { slot: known.slot });
      } else if ((this.#properties.get(name)?.column?.kind ?? 'sortable') === 'sortable') {
        this.#loadField(path, name);
      }
    }
  }

  #loadField(source: string, name: string): Property {
    const field = this.#fields.get(source);
    const path = field?.path ?? source;
    const isKey = field === undefined && source === keyProperty;
    const isListed = this.#isJson && this.#input.listsMatches && !isKey;
    const kind = isListed ? 'first' : 'stored';
    const column = this.#column(isKey ? 'key' : kind, path, field);
    const property: Property = { slot: column.slot, column };
    if (isListed) property.json = this.#column('json', path);
    this.#properties.set(name, property);
    return property;
  }

  #expression({ expression, name }: ExpressionStep): void {
    const slots = new Map<string, number>();
    for (const property of expression.properties) {
      const slot =
        property === termsProperty
          ? this.#termsSlot()
          : (this.#resolve(property, false) ??
            refuse(
              'PROP_NOT_FOUND',
              `Property not loaded nor in pipeline: \`${shown(property)}\``,
            ));
      slots.set(property, slot);
    }
    const target = name === undefined ? undefined : this.#newSlot();
    if (name !== undefined) this.#properties.set(name, { slot: target! });
    this.#stages.push({ kind: 'expression', expression, slots, target });
  }

  #termsSlot(): number {
    if (this.#isGrouped) return this.#newSlot();
    this.#usesTerms = true;
    return fixedSlots.terms;
  }

  #group({ properties, reducers }: GroupStep): void {
    const keys = properties.map(
      (name) =>
        this.#resolve(name, true) ??
        refuse('PROP_NOT_FOUND', `No such property \`${shown(name)}\``),
    );
    const inputOf = (name: string): number =>
      this.#resolve(name, true) ??
      refuse('PROP_NOT_FOUND', `Property not loaded nor in pipeline: \`${shown(name)}\``);
    const texts = properties.flatMap((name) => {
      const { json } = this.#properties.get(name)!;
      return json === undefined ? [] : [{ name, json }];
    });
    for (const { json } of texts) json.isUsedByPipeline = true;
    this.#stages.push({
      kind: 'group',
      keys,
      carried: texts.map(({ json }) => json.slot),
      reducers: reducers.map(({ reducer }) => ({
        reducer,
        slots: reducer.properties.map(inputOf),
      })),
    });
    this.#isGrouped = true;
    this.#properties = new Map();
    this.#slotsEnd = 0;
    for (const name of [...properties, ...reducers.map((reducer) => reducer.name)]) {
      this.#define(name);
    }
    for (const { name } of texts) {
      this.#properties.get(name)!.json = { slot: this.#newSlot(), isUsedByPipeline: true };
    }
  }

  #arrange({ keys, limit = Number.POSITIVE_INFINITY, offset }: ArrangeStep): void {
    const resolved = keys.map(({ isAscending, property }) => ({
      slot:
        this.#resolve(property, true) ??
        refuse('PROP_NOT_FOUND', `Property \`${shown(property)}\` not loaded nor in schema`),
      isAscending,
    }));
    this.#stages.push({ kind: 'arrange', keys: resolved, offset, limit });
  }

  /**
   * Returns the slot of a property. A sortable field is available without LOAD. Other fields are
   * loaded implicitly only if `mayLoad` is set or after `LOAD *`.
   */
  #resolve(name: string, mayLoad: boolean): number | undefined {
    let property = this.#properties.get(name);
    if (property === undefined && !this.#isGrouped) {
      const field = this.#fields.get(name);
      if (field?.isSortable && this.#all === undefined) {
        const column = this.#column('sortable', field.path, field);
        property = { slot: column.slot, column };
        if (this.#isJson && this.#input.listsMatches)
          property.json = this.#column('many', field.path);
        this.#properties.set(name, property);
      } else if (this.#all !== undefined || (mayLoad && (field || name === keyProperty))) {
        property = this.#loadField(name, name);
      }
    }
    if (property?.column !== undefined) property.column.isUsedByPipeline = true;
    return property?.slot;
  }

  #define(name: string): Property {
    if (this.#properties.has(name))
      refuse('FIELD_DUP', `Property \`${shown(name)}\` specified more than once`);
    const property = { slot: this.#newSlot() };
    this.#properties.set(name, property);
    return property;
  }

  #column(kind: Column['kind'], path: string, field?: Field): Column {
    const column = { slot: this.#newSlot(), kind, path, field, isUsedByPipeline: false };
    this.#columns.push(column);
    return column;
  }

  #newSlot(): number {
    if (++this.#slotCount > propertiesMax) tooMany();
    return this.#slotsEnd++;
  }
}
