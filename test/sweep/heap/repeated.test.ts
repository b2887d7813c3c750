import { commandFamilies } from './sweep.ts';
import { testHeap } from './testing.ts';

testHeap(commandFamilies, { variants: / bytes$/ });
