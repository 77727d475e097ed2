/** Builds the native components once, before the namespace tests start in parallel. */
import { buildNative } from '../../bin/build-native.ts';

export const setup = buildNative;
