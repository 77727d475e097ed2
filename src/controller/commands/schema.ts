/**
 * `lvsctl schema`: prints the JSON Schema of the topology, for editors, or of a JSON output of lvsctl or its agents.
 */
import { Argument, Command } from 'commander';
import { buildTopologyJsonSchema } from '../../model/config/json-schema.ts';
import { buildDocumentSchema, SCHEMAS } from '../../model/status/json-schema.ts';
import { createOutput } from '../output/output.ts';

const EXAMPLES = `
  topology   what you write
  status     what \`status --json\` prints
  state      what one agent tells: GET /v1/state, and .directors[].state of status
  events     a line of \`events --json\`, and of GET /v1/events
  alert      the body that alerts.webhook is sent

Within a \`schema\` number fields are added and never change their meaning: ignore those that you do not know.

Examples:
  lvsctl schema > topology.schema.json
  # then, as the first line of topology.yaml:
  # yaml-language-server: $schema=topology.schema.json
  lvsctl schema events > events.schema.json`;

export function schemaCommand(): Command {
  return new Command('schema')
    .description('Prints a JSON Schema (draft 2020-12).')
    .addArgument(new Argument('[what]', 'of what').choices(['topology', ...SCHEMAS]).default('topology'))
    .addHelpText('after', EXAMPLES)
    .action((what: string, _options: unknown, command: Command) => {
      // The output is JSON even without --json.
      const output = createOutput({ ...command.optsWithGlobals(), json: true });
      const found = SCHEMAS.find((schema) => schema === what);
      output.document(found === undefined ? buildTopologyJsonSchema() : buildDocumentSchema(found));
    });
}
