/**
 * Checks an RDB file by reading it completely, building each value as the server would and then
 * freeing it. The output matches redis-check-rdb.
 *
 *   header ──▶ opcode ──▶ key ──▶ value ──▶ opcode ──▶ ... ──▶ checksum
 *
 * (1) Only one value is in memory at a time, so a file may be larger than memory.
 * (2) Listpacks are always checked for duplicates.
 */
import { latin1 } from '../../common/base/bytes.ts';
import { joinInt64 } from '../../common/base/number.ts';
import { Prng } from '../../common/base/prng.ts';
import { Expansion, expansionBytesDefault } from '../../database/persistence/rdb/expansion.ts';
import { readHeader } from '../../database/persistence/rdb/header.ts';
import { readModuleId } from '../../database/persistence/rdb/module-codec.ts';
import { SectionReader } from '../../database/persistence/rdb/section-reader.ts';
import { Keyspace } from '../../storage/keyspace/keyspace.ts';
import '../../database/types/registry.ts';
import type { ModuleId } from '../../database/persistence/rdb/module-codec.ts';
import { newerFile } from '../../database/persistence/rdb/newer.ts';
import { report } from '../../database/persistence/rdb/rdb-error.ts';
import { RdbString } from '../../database/persistence/rdb/rdb-input.ts';
import {
  checksumVersionMin,
  headerBytes,
  isNewer,
  numberOf,
  opcodes,
  type RdbDialect,
  type RdbType,
  rdbTypeNames,
  typeIn,
  valueTypes,
} from '../../database/persistence/rdb/types.ts';
import { empty, more } from '../../database/persistence/rdb/value-builder.ts';
import { ValueReader } from '../../database/persistence/rdb/value-reader.ts';
import { codecOfModule } from '../../database/persistence/type-codecs.ts';
import { typeNames, typeOf } from '../../storage/values/value.ts';
import type { Input } from '../file-input.ts';
import { OtherValues } from './other-values.ts';
import { Fault, RdbSource } from './source.ts';

export interface RdbCheckHost {
  print(line: string): void;
  /** Prints a line in the format of the server's log. */
  warn(line: string): void;
  readonly nowMs: number;
  /** `rdb-version-check relaxed` and `rdb-expansion-limit`, as for a server. */
  readonly isRelaxed?: boolean;
  readonly expansionBytes?: number;
  /** Called for each key. */
  found?(key: FoundKey): void;
}

export interface FoundKey {
  readonly database: number;
  /** One character per byte. */
  readonly name: string;
  /** The type name that TYPE returns, or `module` for an unknown module type. */
  readonly typeName: string;
  /** The size of the key and its value in the file. */
  readonly fileBytes: number;
  /** The size in a server's memory, or 0 if the value was skipped. */
  readonly memoryBytes: number;
}

/** Longer messages are truncated. */
const lineBytesMax = 1023;
const checksumBytes = 8;
const int64Bytes = 8;
const secondMs = 1000;
const noExpiry = -1;

export class RdbCheck {
  readonly #host: RdbCheckHost;
  readonly #source: RdbSource;
  readonly #keyspace: Keyspace;
  readonly #values: ValueReader;
  readonly #others: OtherValues;
  readonly #text = new RdbString();
  readonly #name = new RdbString();
  readonly #sections: SectionReader;
  #dialect: RdbDialect = { version: 0, isValkey: false };
  #database = 0;
  #expiryMs = noExpiry;
  /** The explanation to print with an error, if the file's RDB version is too new. */
  #cause: string | undefined;
  /** The current step, named as in redis-check-rdb. */
  #doing = 'start';
  /** The key whose value is being read. */
  #key: string | undefined;
  #type = 0;
  #keys = 0;
  #expiring = 0;
  #expired = 0;

  constructor(file: Input, host: RdbCheckHost) {
    this.#host = host;
    const expansion = new Expansion(host.expansionBytes ?? expansionBytesDefault, file);
    this.#source = new RdbSource(file, expansion);
    this.#keyspace = new Keyspace({ databases: 1, random: new Prng(host.nowMs) });
    this.#keyspace.setTime(host.nowMs);
    this.#values = new ValueReader(this.#keyspace, this.#source.input);
    this.#values.sanitizes = true;
    this.#values.expansion = expansion;
    const listener = { command: () => undefined, skipped: () => {} };
    this.#sections = new SectionReader(this.#source.input, this.#values.templates, listener);
    this.#others = new OtherValues(this.#source);
  }

  /** The number of bytes read. */
  get position(): number {
    return this.#source.position;
  }

  /**
   * Checks the file. Returns `bad` for a structural error and `broken` for a corrupt value. The two
   * are distinct because Redis's checker exits immediately on a corrupt value, even when it is
   * checking an AOF preamble. A file that ends early is normally `bad`. It is `broken` if Redis has
   * a specific error message for a file that ends at that point (see `RdbSource.read`).
   */
  run(): 'good' | 'bad' | 'broken' {
    try {
      this.#header();
      while (this.#unit());
      this.#checksum();
      this.#source.finish();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#values.abandon();
      this.#reportError(error);
      return error.isEnd ? 'bad' : 'broken';
    }
    this.#report('\\o/ RDB looks OK! \\o/');
    this.#printStats();
    return 'good';
  }

  #header(): void {
    const { input } = this.#source;
    this.#source.read(() => input.skip(headerBytes));
    const text = latin1(input.bytes, input.at - headerBytes, input.at);
    const dialect = readHeader(text, this.#host.isRelaxed);
    if (typeof dialect === 'string') {
      this.#cause = newerFile(text);
      this.#refuse(dialect);
    }
    this.#dialect = dialect;
  }

  /** Reads one opcode with its data, or one key with its value. Returns false at the end. */
  #unit(): boolean {
    const { input } = this.#source;
    this.#doing = 'read-type';
    const startAt = this.#source.position;
    const type = typeIn(
      this.#dialect,
      this.#source.read(() => input.byte()),
    );
    switch (type) {
      case opcodes.end:
        return false;
      case opcodes.expiryMs:
      case opcodes.expirySeconds:
        this.#expiry(type === opcodes.expiryMs);
        break;
      case opcodes.noEvict:
        break;
      case opcodes.hashTemplate:
      case opcodes.moduleMetadata:
      case opcodes.inlineCommand:
        this.#sections.begin(type);
        while (this.#source.read(() => this.#sections.step()) === more);
        break;
      case opcodes.frequency:
        this.#source.read(() => input.byte());
        break;
      case opcodes.idle:
        this.#length();
        break;
      case opcodes.selectDb:
        this.#doing = 'read-len';
        this.#database = this.#length();
        this.#report(`Selecting DB ID ${this.#database}`);
        break;
      case opcodes.resizeDb:
      case opcodes.slotInfo:
        this.#doing = 'read-len';
        for (let left = type === opcodes.resizeDb ? 2 : 3; left > 0; left--) this.#length();
        break;
      case opcodes.slotImport:
        this.#doing = 'read-len';
        this.#string(this.#text);
        for (let left = 2 * this.#length(); left > 0; left--) this.#length();
        break;
      case opcodes.aux:
        this.#aux();
        break;
      case opcodes.moduleAux:
        this.#moduleAux();
        break;
      case opcodes.functionPreRelease:
        return this.#refuse(`Pre-release function format not supported ${this.#dialect.version}`);
      case opcodes.function:
        this.#doing = 'read-functions';
        this.#string(this.#text);
        break;
      default:
        if (!isValueType(type)) return this.#refuse(`Invalid object type: ${numberOf(type)}`);
        this.#keyAndValue(type, startAt);
    }
    return true;
  }

  #expiry(isInMs: boolean): void {
    const { input } = this.#source;
    this.#doing = 'read-expire';
    this.#source.read(() => input.skip(isInMs ? int64Bytes : 4));
    if (isInMs) this.#expiryMs = joinInt64(input.int32(-int64Bytes), input.int32(-4));
    else this.#expiryMs = input.int32(-4) * secondMs;
  }

  #aux(): void {
    this.#doing = 'read-aux';
    this.#string(this.#name);
    const name = textOf(this.#name);
    this.#string(this.#text);
    this.#report(`AUX FIELD ${name} = '${textOf(this.#text)}'`);
  }

  #moduleAux(): void {
    this.#doing = 'read-module-aux';
    const { name } = this.#moduleId(true);
    // The "when" field, preceded by the opcode for an unsigned integer (2).
    if (this.#length() !== 2) this.#refuse('bad when_opcode');
    this.#length();
    this.#report(`MODULE AUX for: ${name}`);
    this.#others.skipModule();
  }

  /** Reads a module ID. Unless `consumes` is set, the read position stays at the ID's start. */
  #moduleId(consumes: boolean): ModuleId {
    const { input } = this.#source;
    let id: ModuleId = { name: '', version: 0 };
    this.#source.read(() => {
      const { at } = input;
      const found = readModuleId(input);
      if (typeof found === 'number') return found;
      if (!consumes) input.at = at;
      id = found;
      return 0;
    });
    return id;
  }

  #keyAndValue(type: RdbType, startAt: number): void {
    const name = this.#name;
    this.#type = type;
    this.#doing = 'read-key';
    this.#string(name);
    // Copy the key name, because the input buffer may be reused while the value is read.
    name.copy(name.bytes, name.start, name.end);
    this.#key = textOf(name);
    this.#keys++;
    this.#doing = 'read-object-value';
    const { memoryBytes, typeName } = this.#value(type);
    if (this.#expiryMs !== noExpiry) {
      this.#expiring++;
      if (this.#expiryMs < this.#host.nowMs) this.#expired++;
    }
    this.#host.found?.({
      database: this.#database,
      name: latin1(name.bytes, name.start, name.end),
      typeName,
      fileBytes: this.#source.position - startAt,
      memoryBytes,
    });
    this.#key = undefined;
    this.#type = noType;
    this.#expiryMs = noExpiry;
  }

  #value(type: RdbType): Pick<FoundKey, 'memoryBytes' | 'typeName'> {
    const isModule = type === valueTypes.module;
    if (isModule ? codecOfModule(this.#moduleId(false)) === undefined : this.#others.has(type)) {
      this.#others.skip(type);
      return { memoryBytes: 0, typeName: isModule ? 'module' : 'stream' };
    }
    const { bytes, end, start } = this.#name;
    const values = this.#values;
    values.begin(type, bytes, start, end, this.#expiryMs !== noExpiry);
    let outcome = more;
    while (outcome === more) outcome = this.#source.read(() => values.step());
    // Redis reports an empty value as an unexpected end of file.
    if (outcome === empty) throw new Fault('Unexpected EOF reading RDB file', true);
    const ref = values.take();
    const memoryBytes = this.#keyspace.values.bytesUsed(ref, 0);
    const typeName = typeNames[typeOf(this.#keyspace.arena, ref)];
    this.#keyspace.values.free(ref);
    return { memoryBytes, typeName };
  }

  #checksum(): void {
    if (this.#dialect.version < checksumVersionMin) return;
    const source = this.#source;
    const { crc, input } = source;
    source.sum();
    this.#doing = 'check-sum';
    const sum = crc.value();
    source.read(() => input.skip(checksumBytes));
    const at = input.at - checksumBytes;
    const found = new DataView(input.bytes.buffer, input.bytes.byteOffset + at, checksumBytes);
    const expected = found.getBigUint64(0, true);
    if (source.hasFrameChecksum) {
      this.#report('The checksum of the compressed frame is checked instead of the CRC64.');
    } else if (expected === 0n) {
      if (isNewer(this.#dialect)) this.#refuse('An unknown RDB version needs a checksum');
      this.#report('RDB file was saved with checksum disabled: no check performed.');
    } else if (expected !== sum) {
      this.#refuse('RDB CRC error');
    } else {
      this.#report('Checksum OK');
    }
  }

  #length(): number {
    return this.#source.read(() => this.#source.input.length());
  }

  #string(target: RdbString): void {
    this.#source.read(() => this.#source.input.string(target));
  }

  // Output.

  #report(text: string): void {
    this.#host.print(`[offset ${this.position}] ${text.slice(0, lineBytesMax)}`);
  }

  /** Throws a Fault for a structural error. Errors inside a value are thrown while it is read. */
  #refuse(reason: string): never {
    throw new Fault(reason, true);
  }

  #reportError({ isEnd, reason }: Fault): void {
    const { print, warn } = this.#host;
    print('--- RDB ERROR DETECTED ---');
    this.#report(isEnd ? reason : report(0, reason));
    print(`[additional info] While doing: ${this.#doing}`);
    if (this.#key !== undefined) print(`[additional info] Reading key '${this.#key}'`);
    if (this.#type !== noType) {
      const name = rdbTypeNames[this.#type] ?? 'unknown';
      print(`[additional info] Reading type ${numberOf(this.#type)} (${name})`);
    }
    if (this.#cause !== undefined) print(`[additional info] ${this.#cause}`);
    this.#printStats();
    if (!isEnd) warn('Terminating server after rdb file reading failure.');
  }

  #printStats(): void {
    const { print } = this.#host;
    print(`[info] ${this.#keys} keys read`);
    print(`[info] ${this.#expiring} expires`);
    print(`[info] ${this.#expired} already expired`);
  }
}

const noType = -1;
const types = new Set<number>(Object.values(valueTypes));

function isValueType(type: number): type is RdbType {
  return types.has(type);
}

/** Returns the text up to the first NUL, as C prints it. */
function textOf({ bytes, end, start }: RdbString): string {
  const nul = bytes.subarray(start, end).indexOf(0);
  return latin1(bytes, start, nul < 0 ? end : start + nul);
}
