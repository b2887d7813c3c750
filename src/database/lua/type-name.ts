/**
 * The names of Lua's types.
 */
import { LuaTable } from './table.ts';
import { LuaFunction, type LuaValue, Userdata } from './value.ts';

export function typeName(value: LuaValue): string {
  switch (typeof value) {
    case 'undefined':
      return 'nil';
    case 'boolean':
    case 'number':
    case 'string':
      return typeof value;
    default:
      if (value instanceof LuaTable) return 'table';
      if (value instanceof LuaFunction) return 'function';
      return value instanceof Userdata ? 'userdata' : 'thread';
  }
}
