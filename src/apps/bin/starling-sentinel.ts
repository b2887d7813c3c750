#!/usr/bin/env node
/** `starling-sentinel sentinel.conf [--directive value …]`: runs a Sentinel. */
import '../programs/early-start.ts';
import { runSentinel } from '../programs/main.ts';

runSentinel();
