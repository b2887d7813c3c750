import { dimensions } from './dimensions.ts';
import { testHeap } from './testing.ts';

testHeap(dimensions);
