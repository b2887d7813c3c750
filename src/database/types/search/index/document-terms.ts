/** Collects the terms of one document's TEXT fields and encodes their postings. */
import { Checksum } from '../../../../common/base/checksum.ts';
import type { IndexDefinition, TextField } from '../schema/definition.ts';
import type { SearchSettings } from '../settings.ts';
import { type Analyzer, phoneticMarker, stemMarker, synonymMarker } from '../text/analysis.ts';
import type { Language } from '../text/languages.ts';
import { tokenize } from '../text/tokenizer.ts';
import type { Dictionary } from './dictionary.ts';
import { writeVarint } from './varints.ts';

/**
 * The limit on term occurrences in a document, as a multiple of `termsMax`. One word can produce
 * many occurrences, through synonym groups or because several fields have the same path.
 */
const occurrencesPerTermMax = 10;
/** A stem counts less than the word itself. */
const stemWeight = 0.2;
const frequencyMax = 2 ** 30;
const markers = stemMarker + phoneticMarker + synonymMarker;
const scratch = new Uint8Array(1024);

/** Most terms occur once, and two arrays for each would double their memory. */
type Numbers = number | number[];

interface Occurrences {
  frequency: number;
  /**
   * False if the term has so far occurred only as a derived term: a stem, a phonetic code or a
   * synonym group.
   */
  isWord: boolean;
  /** The numbers of the TEXT fields that contain the term, in increasing order. */
  fields: Numbers;
  positions: Numbers;
  /**
   * The derived term for this word's stem. It is '' if the word is its own stem, and undefined if
   * the stem has not been computed yet.
   */
  stem: string | undefined;
}

export class DocumentTerms {
  length = 0;
  frequencyMax = 0;
  /** The document's other fields are on the heap at the same time, so they count here too. */
  tags = 0;
  bytes = 0;
  readonly #analyzer: Analyzer;
  readonly #settings: SearchSettings;
  readonly #language: Language;
  readonly #terms = new Map<string, Occurrences>();
  #position = 0;
  #occurrences = 0;

  constructor(analyzer: Analyzer, settings: SearchSettings, language: Language) {
    this.#analyzer = analyzer;
    this.#settings = settings;
    this.#language = language;
  }

  get termsLeft(): number {
    return this.#settings.termsMax - this.#terms.size - this.tags;
  }

  /**
   * Describes the limit that the document exceeds, if any. Once a limit is exceeded, further words
   * are dropped.
   */
  get excess(): string | undefined {
    const { termsMax } = this.#settings;
    const occurrencesMax = termsMax * occurrencesPerTermMax;
    if (this.termsLeft <= 0) return `${termsMax} different terms`;
    return this.#occurrences > occurrencesMax ? `${occurrencesMax} terms` : undefined;
  }

  /** Fields must be added in the order of the schema. */
  addField(field: TextField, texts: readonly string[]): void {
    for (let i = 0; i < texts.length; i++) {
      // The gap keeps a phrase from matching across the elements of an array.
      if (i > 0) this.#position += Math.max(0, this.#settings.multiTextSlop - 1);
      if (texts[i] === '' && field.indexesEmpty) this.#addWord('', field);
      tokenize(texts[i], this.#language, ({ term }) => {
        if (!this.#analyzer.isStopWord(term)) this.#addWord(term, field);
      });
    }
  }

  writeTo(dictionary: Dictionary, id: number, definition: IndexDefinition): void {
    const payload = { bytes: scratch, start: 0, end: 0 };
    for (const [term, occurrences] of this.#terms) {
      const { fields, frequency, isWord } = occurrences;
      const positions = listOf(occurrences.positions);
      const lengthMax = 24 + 5 * positions.length;
      const bytes = lengthMax <= scratch.length ? scratch : new Uint8Array(lengthMax);
      let at = writeVarint(definition.hasFrequencies ? frequency : 1, bytes, 0);
      at = writeMask(listOf(fields), bytes, at);
      for (let i = 0; definition.hasPositions && i < positions.length; i++) {
        at = writeVarint(positions[i] - (i === 0 ? 0 : positions[i - 1]), bytes, at);
      }
      payload.bytes = bytes;
      payload.end = at;
      // A derived term starts with a marker character, such as `+` for a stem. A real word can
      // start with the same character if that character is escaped in the text, so a real word can
      // equal a derived term. A term that starts with a marker is made available to pattern
      // matching only if it occurred as a real word.
      dictionary.add(term, id, payload, markers.includes(term[0]) ? isWord : undefined);
    }
  }

  get checksum(): Checksum {
    const sum = new Checksum();
    for (const [term, { frequency, positions }] of this.#terms) {
      sum.text(term).word(frequency);
      sum.word(lastOf(positions));
    }
    return sum;
  }

  #addWord(term: string, field: TextField): void {
    if (this.excess !== undefined) return;
    const analyzer = this.#analyzer;
    const { phoneticLengthMin, stemLengthMin } = this.#settings;
    this.#position = Math.min(this.#position + 1, frequencyMax);
    const word = this.#add(term, field, field.weight);
    word.isWord = true;
    this.length = Math.min(this.length + countOf(field.weight), frequencyMax);
    if (field.isStemmed && term.length >= stemLengthMin) {
      if (word.stem === undefined) {
        const stem = analyzer.stem(term, this.#language);
        word.stem = stem === term ? '' : stemMarker + stem;
      }
      if (word.stem !== '') this.#add(word.stem, field, field.weight * stemWeight);
    }
    for (const group of analyzer.synonymGroups(term)) {
      this.#add(synonymMarker + group, field, field.weight);
    }
    if (field.isPhonetic && term.length >= phoneticLengthMin) {
      const code = analyzer.phoneticCode(term);
      if (code !== '') this.#add(phoneticMarker + code, field, field.weight);
    }
  }

  #add(term: string, { textNumber }: TextField, weight: number): Occurrences {
    this.#occurrences++;
    let found = this.#terms.get(term);
    if (found === undefined) {
      const positions = this.#position;
      found = { frequency: 0, isWord: false, fields: textNumber, positions, stem: undefined };
      this.#terms.set(term, found);
    } else {
      if (lastOf(found.fields) !== textNumber) found.fields = appended(found.fields, textNumber);
      found.positions = appended(found.positions, this.#position);
    }
    found.frequency = Math.min(found.frequency + countOf(weight), frequencyMax);
    this.frequencyMax = Math.max(this.frequencyMax, found.frequency);
    return found;
  }
}

function listOf(numbers: Numbers): number[] {
  return typeof numbers === 'number' ? [numbers] : numbers;
}

function lastOf(numbers: Numbers): number {
  return typeof numbers === 'number' ? numbers : numbers[numbers.length - 1];
}

function appended(numbers: Numbers, last: number): number[] {
  if (typeof numbers === 'number') return [numbers, last];
  numbers.push(last);
  return numbers;
}

/** Frequencies are integers, so a weight is rounded down to an integer, with a minimum of 1. */
function countOf(weight: number): number {
  return Math.max(1, Math.floor(Math.fround(weight)));
}

function writeMask(fields: readonly number[], target: Uint8Array, start: number): number {
  let end = start;
  for (const field of fields) {
    const at = start + Math.floor(field / 7);
    while (end <= at) target[end++] = 128;
    target[at] |= 1 << (field % 7);
  }
  target[end - 1] &= 127;
  return end;
}
