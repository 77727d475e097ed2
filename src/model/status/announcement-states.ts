/** The states of an announcement. They are apart from the schema, so that the agent does not load zod. */
export const ANNOUNCEMENT_STATES = ['announced', 'waiting', 'withdrawn', 'failed'] as const;
