/** Returns the version of lvsctl, which the build inserts. */
export function getVersion(): string {
  return process.env['LVSCTL_VERSION'] ?? 'development';
}
