/** The part of the heap sweep (`test/sweep/README.md`) that runs for every commit. */
import { dimensions } from '../sweep/heap/dimensions.ts';
import { testHeap } from '../sweep/heap/testing.ts';

const { access, logs, scripts, search, sessions } = dimensions;
/** One input for each mechanism. The longest names fill a heap soonest. */
const inputs = /^(AUTH|WATCH|ACL SETUSER u\$U$|EVAL local~v)|FCALL|SYNUPDATE|DICTADD d t/;

testHeap({ access, logs, scripts, search, sessions }, { inputs, variants: / 1000000 bytes$/ });
