/**
 * The VRRP states of an instance. They are defined separately from the zod schemas, so that the agent can import the
 * states without loading zod.
 */
export const VRRP_STATES = ['INIT', 'BACKUP', 'MASTER', 'FAULT'] as const;
