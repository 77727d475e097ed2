/**
 * Converts a recording into the conformance case conformance/NAME:
 * `node recording-to-case-program.ts RECORDING NAME RFC ASKS [OURS]`
 *
 * Make a recording with `lvs-agent ctl record start` and `stop`; it is written to /var/lib/lvs-agent/recordings. It
 * must replay without differences. The outputs show what happened, which may be wrong, so check them against the RFC
 * before you commit. If they are wrong, write the correct outputs and fix the state machine until the case passes.
 */
import { readFileSync } from 'node:fs';
import { recordingToCase, writeCase } from './conformance-case.ts';
import { findFirstDifference, readRecording } from './replay-recording.ts';

const [path, name, rfc, asks, ours] = process.argv.slice(2);
if (path === undefined || name === undefined || rfc === undefined || asks === undefined)
  throw new Error('usage: recording-to-case-program.ts RECORDING NAME RFC ASKS [OURS]');

const recording = readRecording(readFileSync(path, 'utf8'));
const difference = findFirstDifference(recording);
if (difference !== undefined) throw new Error(`the replay differs from the recording: ${JSON.stringify(difference)}`);
writeCase(recordingToCase(recording, name, { rfc, asks, ...(ours === undefined ? {} : { ours }) }));
