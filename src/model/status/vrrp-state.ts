/** The VRRP states of an instance. They are kept apart from the schema so that the agent does not load zod. */
export const VRRP_STATES = ['INIT', 'BACKUP', 'MASTER', 'FAULT'] as const;
