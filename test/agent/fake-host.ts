/** A host without firewall rules, whose interfaces are all down. */
export class FakeHost {
  addresses = [];
  missing = ['lvs-sync'];
  runShell = async (_script) => ({ status: 0, stdout: '', stderr: '' });
  startDaemon = () => ({ stop: async () => {} });
  usesLegacyTables = () => false;
  listAddresses = () => this.addresses;
  hasInterface = (name) => !this.missing.includes(name);
}
