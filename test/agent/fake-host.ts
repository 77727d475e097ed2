/** A host without firewall rules, whose interfaces are all down. */
export class FakeHost {
  addresses = [];
  missing = [];
  runShell = async (_script) => ({ status: 0, stdout: '', stderr: '' });
  usesLegacyTables = () => false;
  listAddresses = () => this.addresses;
  hasInterface = (name) => !this.missing.includes(name);
}
