export const messagesOf = (findings) => findings.map(({ message }) => message);
