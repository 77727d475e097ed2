/** `lvsctl fetch-node`: stores the Node binary for directors in the cache. */

import { Argument, Command } from 'commander';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput, type GlobalOptions } from '../output/output.ts';
import {
  type Architecture,
  cacheNodeBinary,
  NODE_SHA256,
  NODE_VERSION,
  NodeBinaryError,
} from '../release/node-binary.ts';
import { createYesOption } from './context/yes-option.ts';

const EXAMPLES = `
lvsctl apply downloads the binary with npm when a director first needs it. Use this command if the controller has no
access to an npm registry, or to prepare for a time without access.

Examples:
  lvsctl fetch-node arm64
  lvsctl fetch-node arm64 --from node-v${NODE_VERSION}-linux-arm64.tar.xz

Exit codes: 0 success; 2 the download failed; 5 the file cannot be used.`;

export function fetchNodeCommand(): Command {
  return new Command('fetch-node')
    .description('Stores the Node.js binary that the agent runs on in the cache, and verifies its checksum.')
    .addArgument(new Argument('<architecture>', "the directors' CPU architecture").choices(Object.keys(NODE_SHA256)))
    .option('--from <file>', 'use this archive of the Node.js project, or this binary, instead of downloading')
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (architecture: Architecture, _options, command: Command) => {
      const options = command.optsWithGlobals<GlobalOptions & { readonly from?: string }>();
      const output = createOutput(options);
      const path = await cacheNodeBinary(architecture, options.from).catch((error: unknown) => {
        if (!(error instanceof NodeBinaryError)) throw error;
        throw new Failure(options.from === undefined ? EXIT.failed : EXIT.badInput, error.message, error.hints);
      });
      output.document({ schema: 1, architecture, version: NODE_VERSION, sha256: NODE_SHA256[architecture], path });
      output.text(`Node.js ${NODE_VERSION} for ${architecture} is in ${path}`);
    });
}
