import { commandFamilies } from './sweep.ts';
import { sample, testHeap } from './testing.ts';

testHeap(commandFamilies, { sample, variants: /(?<! bytes)$/ });
