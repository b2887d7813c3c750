#!/usr/bin/env node
/** `starling-server [file] [--directive value …]`: runs a server. */
import '../programs/early-start.ts';
import { runServer } from '../programs/main.ts';

runServer();
