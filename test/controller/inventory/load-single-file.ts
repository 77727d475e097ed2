/** Loads one inventory file, without group_vars, host_vars or Ansible Vault. */
import { InventoryError } from '../../../src/controller/inventory/inventory-error.ts';
import { loadInventories } from '../../../src/controller/inventory/load-inventory.ts';

export function loadInventory(text: string, file: string) {
  const decrypt = () => {
    throw new InventoryError('the content is encrypted with Ansible Vault');
  };
  return loadInventories([{ path: file, text }], { folders: [], decrypt }, file);
}
