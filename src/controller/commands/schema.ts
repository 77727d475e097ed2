/**
 * `lvsctl schema`: prints a JSON Schema. The schema describes either the topology file (for use in editors) or one of
 * the JSON outputs of lvsctl and its agents.
 */
import { Argument, Command } from 'commander';
import { buildTopologyJsonSchema } from '../../model/config/explain-keys.ts';
import { buildDocumentSchema, SCHEMAS } from '../../model/status/json-schema.ts';
import { createOutput } from '../output/output.ts';

const EXAMPLES = `
  topology   the topology file
  status     the output of \`status --json\`
  state      the state of one agent: GET /v1/state, and .directors[].state in \`status --json\`
  events     one line of \`events --json\` or GET /v1/events
  alert      the request body sent to alerts.webhook

Within one \`schema\` version, fields may be added but never change their meaning. Ignore unknown fields.

Examples:
  lvsctl schema > topology.schema.json
  # then add this as the first line of topology.yaml:
  # yaml-language-server: $schema=topology.schema.json
  lvsctl schema events > events.schema.json`;

export function schemaCommand(): Command {
  return new Command('schema')
    .description('Prints a JSON Schema (draft 2020-12).')
    .addArgument(new Argument('[what]', 'the schema to print').choices(['topology', ...SCHEMAS]).default('topology'))
    .addHelpText('after', EXAMPLES)
    .action((what: string, _options: unknown, command: Command) => {
      // The output is JSON even without --json.
      const output = createOutput({ ...command.optsWithGlobals(), json: true });
      const found = SCHEMAS.find((schema) => schema === what);
      output.document(found === undefined ? buildTopologyJsonSchema() : buildDocumentSchema(found));
    });
}
