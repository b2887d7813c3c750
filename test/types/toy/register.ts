/**
 * Registers the toy type. This module is preloaded, so that worker threads and tools also have the
 * type.
 */
import { registerType } from '../../../src/database/types/registry.ts';
import { toyType } from './descriptor.ts';

registerType(toyType);
