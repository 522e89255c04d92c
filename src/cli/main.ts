#!/usr/bin/env node
/** The second documented path of the command line: see docs/reference/api.md. */
import '../main.ts';
